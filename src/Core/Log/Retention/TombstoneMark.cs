using Baton.Core.Metadata.Topics;

namespace Baton.Core.Log.Retention;

/// <summary>When the tombstones from an LSN up to the next mark were first compacted: <c>delete.retention.ms</c> starts there.</summary>
/// <param name="FirstLsn">The LSN.</param>
/// <param name="CompactedAtMs">The time, in Unix milliseconds.</param>
public sealed record TombstoneMark(long FirstLsn, long CompactedAtMs)
{
    /// <summary>Marks of one log. They are in its manifest.</summary>
    public const int MaxCount = 16;

    /// <summary>Whether its tombstones may be removed.</summary>
    public bool IsExpired(TopicPolicy policy, long nowMs) => nowMs - CompactedAtMs >= policy?.DeleteRetentionMs;

    /// <summary><paramref name="marks"/> and this one. Above the bound, the two neighbours that span the least time are merged.</summary>
    public IReadOnlyList<TombstoneMark> AddTo(IEnumerable<TombstoneMark> marks)
    {
        List<TombstoneMark> all = [.. marks, this];
        if (all.Count > MaxCount)
        {
            var at = Enumerable.Range(1, all.Count - 2).MinBy(i => all[i + 1].CompactedAtMs - all[i - 1].CompactedAtMs);
            all[at] = all[at] with { CompactedAtMs = Math.Max(all[at].CompactedAtMs, all[at + 1].CompactedAtMs) };
            all.RemoveAt(at + 1);
        }

        return all;
    }
}
