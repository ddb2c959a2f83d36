using System.Runtime.InteropServices;
using Baton.Core.Metadata.Topics;

namespace Baton.Core.Restore;

/// <summary>How long a partition keeps what it has removed.</summary>
/// <param name="LengthMs">The window.</param>
/// <param name="DeadlineMs"><c>max.compaction.lag.ms</c>, if that applies. It overrides the other two.</param>
/// <param name="RestoringAtMs">The earliest time that a running restore copies.</param>
public sealed record RestoreWindow(long LengthMs, long? DeadlineMs = null, long? RestoringAtMs = null)
{
    /// <summary>A century. A longer deadline counts as this one, so that no time overflows.</summary>
    private const long MaxDeadlineMs = 100L * 366 * 24 * 60 * 60 * 1_000;

    /// <summary>The window of a topic, but no longer than <paramref name="max"/>.</summary>
    public static RestoreWindow Of(TopicPolicy policy, TimeSpan max)
    {
        ArgumentNullException.ThrowIfNull(policy);
        var deadlineMs = policy.HasCompactionDeadline ? Math.Min(policy.MaxCompactionLagMs, MaxDeadlineMs) : (long?)null;
        return new(Math.Min(policy.RestoreWindowMs, (long)max.TotalMilliseconds), deadlineMs);
    }

    /// <summary>The window of a topic with these configs, without <c>Wal:RetainDeletedMs</c>.</summary>
    public static RestoreWindow Of(IReadOnlyDictionary<string, string> config, TopicDefaults defaults) =>
        Of(TopicPolicy.Of(config, defaults), TimeSpan.FromMilliseconds(MaxDeadlineMs));

    /// <summary>The deadline of a topic with these configs; null if it has none.</summary>
    public static long? DeadlineOf(IReadOnlyDictionary<string, string> config) =>
        config.ContainsKey("max.compaction.lag.ms") ? Of(config, TopicDefaults.Standard).DeadlineMs : null;

    /// <summary>When the records of a removal are to be erased, unless a restore still copies them.</summary>
    /// <param name="removal">The removal.</param>
    /// <param name="replacedMs">From when its deadline counts; null if no value is known to be replaced.</param>
    public long EndMs(Removal removal, long? replacedMs) => Math.Min(removal.AtMs + LengthMs, DueMs(replacedMs ?? long.MaxValue));

    /// <summary>Whether they are to be erased now.</summary>
    public bool IsOver(Removal removal, long? replacedMs, long nowMs) =>
        nowMs >= (RestoringAtMs <= removal.AtMs ? DueMs(replacedMs ?? long.MaxValue) : EndMs(removal, replacedMs));

    /// <summary>When a value that was replaced at a time must be erased. <see cref="long.MaxValue"/> stands for never, in both.</summary>
    public long DueMs(long replacedMs) => replacedMs + Math.Min(DeadlineMs ?? long.MaxValue, long.MaxValue - replacedMs);

    /// <summary>Whether its deadline is earlier than that of <paramref name="old"/>, or new.</summary>
    public bool HasEarlierDeadline(RestoreWindow old) => DeadlineMs < (old.DeadlineMs ?? long.MaxValue);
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
