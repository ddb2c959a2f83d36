using Baton.Functions.Cluster.Operations;

namespace Baton.Functions.Promotion;

/// <summary>The steps' released names and numbers, as the API and the timeline show them.</summary>
internal enum PromotionStep
{
    FenceIn = 1,
    Append,
    Persist,
    Supplement,
    Report,
}

/// <summary>The result of an activity.</summary>
internal enum PromotionRound
{
    /// <summary>The operation has ended, in this round or before.</summary>
    Ended,

    /// <summary>Every channel accepts writes.</summary>
    Promoted,

    /// <summary>The round made progress, and the next can start at once.</summary>
    Advanced,

    /// <summary>Other operations hold the cluster lock.</summary>
    LockHeld,

    /// <summary>Calls to nodes failed, and the round made no progress.</summary>
    NodesMissing,
}

internal static class PromotionSteps
{
    /// <summary>
    /// A round starts no more calls after this. Those in flight time out before the sweep counts the attempt as lost, and long before the
    /// host's limit of ten minutes for an activity.
    /// </summary>
    public static readonly TimeSpan MaxRound = TimeSpan.FromSeconds(5);

    public static Task RecordAsync(this OperationStore operations, string id, PromotionStep step, string? detail, CancellationToken ct) =>
        operations.RecordStepAsync(id, (int)step, step.ToString(), detail, ct);
}
