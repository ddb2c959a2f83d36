using Baton.Core.Pairs.Cdc;
using Baton.Core.Promotion;

namespace Baton.Core.Monitoring.Lag;

/// <summary>A record that a <see cref="MessageSearch"/> has read.</summary>
/// <param name="FirstLsn">Its first LSN.</param>
/// <param name="LastLsn">Its last LSN.</param>
/// <param name="Messages">The LSNs of its messages, in order. A marker, a hole, a gap and an aborted batch have none.</param>
public sealed record SearchedRecord(long FirstLsn, long LastLsn, IReadOnlyList<long> Messages);

/// <summary>
/// Moves a consumer's position by a number of messages. The caller reads <see cref="NextRead"/> and gives the records to
/// <see cref="Pass"/>, until there is no next read or it has read enough. A gap or hole costs at most one read, however wide it is.
/// </summary>
/// <param name="lsn">The position: the next LSN that the consumer would read. It is limited to the log.</param>
/// <param name="count">The messages to skip, or to replay if it is negative.</param>
/// <param name="log">The LSNs that can be read.</param>
/// <param name="gaps">See <see cref="LogGaps.Of"/>. They are not read.</param>
public sealed class MessageSearch(long lsn, int count, LsnRange log, IReadOnlyList<LsnRange> gaps)
{
    /// <summary>Reads start small and double, since the size of the messages is not known.</summary>
    private const int FirstReadLsns = 16, MaxReadLsns = 8_192;

    private long _readLsns = Math.Min(Math.Abs(count), FirstReadLsns);
    private long _emptyLsns;

    /// <summary>The position so far: at the end, after the last skipped message or at the first replayed one.</summary>
    public long Lsn { get; private set; } = Math.Clamp(lsn, log.FirstLsn, log.LastLsn + 1);

    /// <summary>The part of the count that is not passed yet, with its sign.</summary>
    public int Remaining { get; private set; } = count;

    /// <summary>The LSNs to read next; null if the count or an end of the log is reached.</summary>
    public LsnRange? NextRead
    {
        get
        {
            var next = LogTail.Move(Lsn, Math.Sign(Remaining), gaps);
            var read = Remaining > 0
                ? new LsnRange(next - 1, Math.Min(log.LastLsn, next + _readLsns - 2))
                : new LsnRange(Math.Max(log.FirstLsn, next - _readLsns + 1), next);
            return Remaining != 0 && read.FirstLsn <= read.LastLsn ? read : null;
        }
    }

    /// <summary>Passes the records that hold any LSN of <see cref="NextRead"/>. They come in the log's order.</summary>
    public void Pass(IReadOnlyList<SearchedRecord> records)
    {
        var read = NextRead ?? throw new InvalidOperationException("The search has ended.");
        var (isForward, wanted) = (Remaining > 0, Math.Abs(Remaining));
        var (firstLsn, lastLsn) = isForward
            ? (Lsn, Math.Min(log.LastLsn, records.Select(r => r.LastLsn).Append(read.LastLsn).Max()))
            : (Math.Max(log.FirstLsn, records.Select(r => r.FirstLsn).Append(read.FirstLsn).Min()), Lsn - 1);
        var found = records.SelectMany(r => r.Messages).Where(message => firstLsn <= message && message <= lastLsn).ToList();
        if (found.Count >= wanted)
        {
            (Lsn, Remaining) = (isForward ? found[wanted - 1] + 1 : found[^wanted], 0);
            return;
        }

        (Lsn, Remaining) = isForward ? (lastLsn + 1, Remaining - found.Count) : (firstLsn, Remaining + found.Count);

        // While every LSN has a message, no more than the count is read.
        _emptyLsns += Math.Max(0, _readLsns - found.Count);
        _readLsns = Math.Min(Math.Min(2 * _readLsns, MaxReadLsns), Math.Abs(Remaining) + _emptyLsns);
    }
}
