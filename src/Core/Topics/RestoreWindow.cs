using System.Runtime.InteropServices;

namespace Baton.Core.Topics;

/// <summary>How long a partition keeps what it has removed.</summary>
/// <param name="LengthMs">The window.</param>
/// <param name="DeadlineMs"><c>max.compaction.lag.ms</c>, if that applies. It overrides the other two.</param>
/// <param name="RestoringAtMs">The earliest time that a running restore copies.</param>
public sealed record RestoreWindow(long LengthMs, long? DeadlineMs = null, long? RestoringAtMs = null)
{
    /// <summary>The window of a topic, but no longer than <paramref name="max"/>.</summary>
    public static RestoreWindow Of(TopicPolicy policy, TimeSpan max)
    {
        ArgumentNullException.ThrowIfNull(policy);
        var deadlineMs = policy.HasCompactionDeadline ? policy.MaxCompactionLagMs : (long?)null;
        return new(Math.Min(policy.RestoreWindowMs, (long)max.TotalMilliseconds), deadlineMs);
    }

    /// <summary>When the records of a removal are to be erased, unless a restore still copies them.</summary>
    public long EndMs(Removal removal) => Math.Min(removal.AtMs + LengthMs, DeadlineOf(removal));

    /// <summary>Whether they are to be erased now.</summary>
    public bool IsOver(Removal removal, long nowMs) => nowMs >= (RestoringAtMs <= removal.AtMs ? DeadlineOf(removal) : EndMs(removal));

    private long DeadlineOf(Removal removal) =>
        removal.DirtySinceMs + Math.Min(DeadlineMs ?? long.MaxValue, long.MaxValue - removal.DirtySinceMs);
}

/// <summary>A move of a partition's start, or a pass of compaction. Times are Unix milliseconds.</summary>
/// <param name="AtMs">When it began.</param>
/// <param name="DirtySinceMs">No value that it removes was replaced or deleted by a record older than this.</param>
[StructLayout(LayoutKind.Auto)]
public readonly record struct Removal(long AtMs, long DirtySinceMs)
{
    /// <summary>This and another one as a single removal.</summary>
    public Removal And(Removal other) => new(Math.Max(AtMs, other.AtMs), Math.Min(DirtySinceMs, other.DirtySinceMs));
}
