namespace Baton.Core.Promotion;

/// <summary>
/// The gap of a lossless promotion, and the bound that keeps the old primary's offsets inside it. LSNs are divided into spans. A primary
/// enters a span only when its secondary has entered the one before, so a new leader needs no stored state to keep the bound. The next
/// large gap makes up for small ones, so a later epoch lies beyond every earlier one. A topic that is still being copied gets the large
/// gap, since the primary may be any distance ahead.
/// </summary>
public static class SmallGap
{
    /// <summary>LSNs of a span. A gap skips one to two spans.</summary>
    public const long Span = 1L << 21;

    /// <summary>The last LSN of the gap behind a log that ends at <paramref name="lastLsn"/>.</summary>
    public static long EndAfter(long lastLsn) => ((lastLsn / Span) + 2) * Span;

    /// <summary>Whether a primary's log may grow from <paramref name="lastLsn"/> to <paramref name="nextLastLsn"/>.</summary>
    /// <param name="lastLsn">Where it ends.</param>
    /// <param name="nextLastLsn">Where it would end.</param>
    /// <param name="ackedLsn">How far the secondary is known to have it; 0 if that is not known.</param>
    public static bool Allows(long lastLsn, long nextLastLsn, long ackedLsn) =>
        nextLastLsn / Span == lastLsn / Span || nextLastLsn < EndAfter(ackedLsn);
}
