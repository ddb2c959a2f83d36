using Baton.Core.Promotion;

namespace Baton.Core.Pairs.Mirroring;

/// <summary>Where a partition's log ends, and by which epochs it got there: enough to tell how far two logs are the same.</summary>
/// <param name="Lsn">Its last LSN; 0 where it is empty.</param>
/// <param name="TimeTick">The time tick of that record; 0 where there is none to compare.</param>
/// <param name="Epochs">Its epochs, oldest first.</param>
public sealed record LogEnd(long Lsn, long TimeTick, IReadOnlyList<EpochStart> Epochs)
{
    /// <summary>The epoch of the last record.</summary>
    [System.Text.Json.Serialization.JsonIgnore]
    public long Epoch => Epochs.Count == 0 ? 0 : Epochs[^1].Epoch;

    /// <summary>
    /// The last LSN of the large gap with which this log begins <paramref name="epoch"/>. It makes up for earlier small gaps. So the log is
    /// then beyond every log of a lower epoch, also one that forked from it and has had only large gaps.
    /// </summary>
    /// <param name="epoch">The epoch.</param>
    /// <param name="primaryBaseLsn">The <see cref="BaseLsn"/> of a primary that was far ahead; else 0.</param>
    public long LargeGapEnd(long epoch, long primaryBaseLsn = 0) => Math.Max(BaseLsn(), primaryBaseLsn) + (epoch * LogGap.LsnsPerEpoch);

    /// <summary>
    /// What a primary reports to a secondary that is far behind: its <see cref="BaseLsn"/>, rounded down so that the secondary seldom has
    /// a new value to store. 0 for one that is close.
    /// </summary>
    public long BaseLsnFor(LogEnd secondary)
    {
        ArgumentNullException.ThrowIfNull(secondary);
        const long step = LogGap.LsnsPerEpoch / 32;
        var own = BaseLsn();
        return own - secondary.BaseLsn() < step ? 0 : own - (own % step);
    }

    /// <summary>Where the log would end without the distances that its epochs have skipped. Large gaps count from there.</summary>
    public long BaseLsn()
    {
        var (previous, skipped) = (0L, 0L);
        foreach (var start in Epochs)
        {
            // A jump begins no epoch, and a gap may span a void tail too.
            if (start.Epoch > previous)
            {
                skipped = Math.Min(start.Epoch, skipped + ((start.Lsn - start.PreviousLsn) / LogGap.LsnsPerEpoch));
            }

            previous = start.Epoch;
        }

        return Lsn - (skipped * LogGap.LsnsPerEpoch);
    }

    /// <summary>The last LSN through which this log and <paramref name="other"/> hold the same records.</summary>
    public long CommonLsn(LogEnd other)
    {
        ArgumentNullException.ThrowIfNull(other);
        var shared = SharedEpochs(other);
        return Math.Min(EndOfEpoch(shared), other.EndOfEpoch(shared));
    }

    /// <summary>How many epochs begin alike in both logs.</summary>
    internal int SharedEpochs(LogEnd other) => Epochs.Zip(other.Epochs).TakeWhile(pair => pair.First == pair.Second).Count();

    /// <summary>The LSNs behind <paramref name="lsn"/> that are no gap between epochs.</summary>
    public long PositionsAfter(long lsn) =>
        Math.Max(0, Lsn - lsn) - Epochs.Where(e => e.Lsn > lsn).Sum(e => e.Lsn - Math.Max(lsn, e.PreviousLsn));

    private long EndOfEpoch(int index) => index < Epochs.Count ? Epochs[index].PreviousLsn : Lsn;
}
