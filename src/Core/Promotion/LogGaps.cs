using Baton.Core.Pairs.Cdc;

namespace Baton.Core.Promotion;

/// <summary>The ranges of a log that hold no message.</summary>
public static class LogGaps
{
    /// <summary>The gaps of promotions, with their void tails, and the other ones: in order, and without overlaps.</summary>
    public static IReadOnlyList<LsnRange> Of(IEnumerable<EpochStart> epochs, IEnumerable<LsnRange> others)
    {
        var (gaps, nextLsn) = (new List<LsnRange>(), 0L);
        foreach (var gap in epochs.Select(e => new LsnRange(e.PreviousLsn + 1, e.Lsn)).Concat(others).OrderBy(g => g.FirstLsn))
        {
            if (gap.LastLsn >= nextLsn)
            {
                gaps.Add(new LsnRange(Math.Max(gap.FirstLsn, nextLsn), gap.LastLsn));
                nextLsn = gap.LastLsn + 1;
            }
        }

        return gaps;
    }

    /// <summary>How many LSNs of a range lie outside the gaps.</summary>
    public static long Between(long fromLsn, long endLsn, IReadOnlyList<LsnRange> gaps) =>
        endLsn - fromLsn - gaps.Sum(gap => Math.Max(0, Math.Min(gap.LastLsn + 1, endLsn) - Math.Max(gap.FirstLsn, fromLsn)));
}
