using System.Text.Json.Serialization;
using Baton.Core.Mirror;
using Baton.Core.Operations;
using Baton.Functions.Operations;

namespace Baton.Functions.ForcedPromotion;

/// <summary>
/// A forced promotion. What it promotes to is no business of an orchestration: see
/// <see cref="Replication.WantedConfiguration"/>.
/// </summary>
/// <param name="OperationId">Its operation: the same configuration asked for at the same version is the same promotion.</param>
/// <param name="RequestedAt">When it was asked for (UTC).</param>
/// <param name="Order">Who asked for it, and why, if they said so.</param>
internal sealed record PromotionInput(string OperationId, DateTimeOffset RequestedAt, OrderNote? Order = null)
{
    /// <summary>The operator's choice of mode. The stored input has it as text, which the task hub's serializer must read too.</summary>
    [JsonConverter(typeof(JsonStringEnumConverter<PromotionMode>))]
    public PromotionMode? PromoteAs { get; init; }

    /// <summary>The operator's override of the witness.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IgnoreWitness { get; init; }

    /// <summary>The operator lets a primary be promoted.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool TakeBack { get; init; }

    /// <summary>See <see cref="PairEvent.Forced.AboveEpoch"/>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public long AboveEpoch { get; init; }
}

/// <summary>A promotion as its activities get it.</summary>
/// <param name="OperationId">Its operation.</param>
/// <param name="InstanceId">The orchestration instance that they work for.</param>
/// <param name="RequestedAt">When it was asked for (UTC).</param>
/// <param name="Order">Who asked for it, and why, if they said so.</param>
internal sealed record PromotionWork(string OperationId, string InstanceId, DateTimeOffset RequestedAt, OrderNote? Order = null)
{
    /// <summary>The operator's choice of mode.</summary>
    public PromotionMode? PromoteAs { get; init; }

    /// <summary>The operator's override of the witness.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IgnoreWitness { get; init; }

    /// <summary>The operator lets a primary be promoted.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool TakeBack { get; init; }

    /// <summary>See <see cref="PairEvent.Forced.AboveEpoch"/>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public long AboveEpoch { get; init; }
}

/// <summary>How far a round of a promotion came.</summary>
internal enum PromotionRound
{
    /// <summary>There is nothing left to do: the operation is ended, by this round or before.</summary>
    Ended,

    /// <summary>Every channel takes writes.</summary>
    Promoted,

    /// <summary>It got on, and more is to be done at once.</summary>
    Advanced,

    /// <summary>Others hold the cluster.</summary>
    LockHeld,

    /// <summary>Nodes could not do what was asked of them, and it got no further.</summary>
    NodesMissing,
}

/// <summary>
/// Promotes a secondary at once, without its primary. An activity costs a round trip through the task hub, so there are two: one
/// until every channel takes writes, one for the rest. Each does a round, bounded in time; waits lie between rounds. All progress
/// is in rows, none in the history: whatever dies, the next round, attempt or late repeat reads them and goes on.
/// <code>
/// step        who changes what, in this order                 a crash before, in the middle or after leaves
/// PromoteChannels
///  FenceIn    step row; lock row (exclusive cluster);         a running operation, perhaps with the lock: the next run enters
///             note "fence"; broadcast task and                again. Without note: the checks run again. With note: the same
///             timeline row                                    broadcast id, no check (it has been decided), the missing rows
///  Append     step row; each node's log; note "appended"      promoted channels stay promoted. Those in the note are not asked
///             and the step's text                             again; others answer from their log, by the same broadcast id
/// CompletePromotion
///  Persist    step row; the task's acks; the configuration    acks without configuration: written then. Configuration: known
///             row in one conditional write                    by the operation's id and the broadcast's, not written again
///  Supplement step row; note "supplement"; for each 100       the plan is what the note says; there is none before the
///             broadcasts: task rows (ignored), nodes' logs,   configuration. Each hundred is idempotent, a tombstone is left
///             task rows (acks, after the callback             alone, and the note "supplemented" says which are done
///             tombstone), note "supplemented" and text
///  Report     step row; result row; timeline row and the      a result means that everything before is done: the next run
///             promotion's own tombstone                       writes the rest of this line from it
///  (end)      lock row; head row                              no lock, a result, a running head: the next run ends it
/// </code>
/// The result is stored before the lock goes, so a run that finds no result still holds the lock. One that comes late, after the
/// operation's end, finds that and does nothing. An instance that is lost is followed by the next attempt
/// (<see cref="OperationSweep"/>), from the operation's input.
/// </summary>
internal static class ForcedPromotionOrchestration
{
    /// <summary>The orchestration's name, and its operations' kind.</summary>
    public const string Name = "ForcedPromotion";

    /// <summary>The orchestrator. ContinueAsNew bounds the history; what is done stays done.</summary>
    [Function(Name)]
    public static async Task RunAsync([OrchestrationTrigger] TaskOrchestrationContext context)
    {
        var promotion = context.GetInput<PromotionInput>()!;
        var work = new PromotionWork(promotion.OperationId, context.InstanceId, promotion.RequestedAt, promotion.Order)
        {
            PromoteAs = promotion.PromoteAs,
            IgnoreWitness = promotion.IgnoreWitness,
            TakeBack = promotion.TakeBack,
            AboveEpoch = promotion.AboveEpoch,
        };
        var (activity, waits) = (nameof(PromoteChannels), 0);
        for (var round = 0; round < Backoff.RoundsPerExecution; round++)
        {
            switch (await context.CallActivityAsync<PromotionRound>(activity, work, Backoff.Storage))
            {
                case PromotionRound.Ended:
                    return;
                case PromotionRound.Promoted:
                    (activity, waits) = (nameof(CompletePromotion), 0);
                    break;
                case PromotionRound.Advanced:
                    waits = 0;
                    break;
                case PromotionRound.LockHeld:
                    await Backoff.HeldLock.WaitAsync(context, waits++);
                    break;
                default:
                    await Backoff.Append.WaitAsync(context, waits++);
                    break;
            }
        }

        context.ContinueAsNew(promotion);
    }
}

/// <summary>The steps' names, the same in code, API, timeline and docs, and their order.</summary>
internal static class PromotionSteps
{
    /// <summary>Takes the cluster lock and checks again.</summary>
    public const int FenceIn = 1;

    /// <summary>Appends the forced configuration to every channel.</summary>
    public const int Append = 2;

    /// <summary>Writes the configuration.</summary>
    public const int Persist = 3;

    /// <summary>Completes half-delivered broadcasts.</summary>
    public const int Supplement = 4;

    /// <summary>Reports.</summary>
    public const int Report = 5;

    /// <summary>
    /// A round begins nothing more after this. What is under way then ends by the limits of calls to nodes: before the sweep takes the
    /// attempt for lost, and far from the ten minutes after which the host ends an activity.
    /// </summary>
    public static readonly TimeSpan MaxRound = TimeSpan.FromSeconds(5);
}
