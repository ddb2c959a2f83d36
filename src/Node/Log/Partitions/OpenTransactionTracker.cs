using Baton.Core.Coordination.Transactions;
using Baton.Core.Log.Wal;
using Baton.Node.Log.Readers;

namespace Baton.Node.Log.Partitions;

/// <summary>A transaction that is open in a partition.</summary>
/// <param name="Session">The transaction.</param>
/// <param name="BlockingSince">Since when it is known to block; null if it does not.</param>
internal sealed record TrackedTransaction(TransactionSession Session, DateTimeOffset? BlockingSince);

/// <summary>
/// Knows which open transactions of a led partition block: a write that began after them is committed, and <c>read_committed</c>
/// consumers cannot get it. Age alone says nothing, because a healthy Flink job keeps its transactions open until its next checkpoint.
/// </summary>
/// <remarks>Writes of this term are observed. For an inherited transaction the log is read once, up to the first such write.</remarks>
internal sealed class OpenTransactionTracker(ChannelLog log, TimeProvider time) : IChannelObserver
{
    /// <summary>What one refresh reads. The next continues.</summary>
    private const int MaxScanBytes = 16 * 1024 * 1024;

    private readonly long _openedLsn = log.Machine.LastLsn;

    // These change under the log's lock.
    private volatile TrackedTransaction[] _open = [];
    private long _committedFromLsn;
    private long _scannedLsn;

    /// <summary>Of the transactions of the last refresh, the one at which consumers stop now.</summary>
    public TrackedTransaction? Oldest => Array.Find(_open, t => t.Session.BeginLsn == log.ConfirmedLsn + 1);

    public void OnApplied(in AppliedRecord applied) =>
        _committedFromLsn = Math.Max(_committedFromLsn, CommittedFrom(applied.Lsn, applied.Record));

    /// <summary>Returns the transaction that began first; null if none is open.</summary>
    /// <exception cref="Core.Runtime.Errors.ApiException">NotLeader.</exception>
    public async ValueTask<TrackedTransaction?> RefreshAsync(CancellationToken ct)
    {
        if (log.OpenTransactions == 0)
        {
            return null;
        }

        if (await log.LockedAsync(Reload, ct: ct) is { } fromLsn)
        {
            await ScanAsync(fromLsn, ct);
        }

        return await log.LockedAsync(() => Mark(_committedFromLsn, time.GetUtcNow()).FirstOrDefault(), ct: ct);
    }

    /// <summary>Where the write began that this record commits; 0 if it commits none.</summary>
    private static long CommittedFrom(long lsn, WalRecord record) => record.Type switch
    {
        WalRecordType.Message or WalRecordType.KafkaBatch when record.TxnId == 0 => lsn,
        WalRecordType.TxnCommit => record.TxnBeginLsn,
        _ => 0,
    };

    /// <summary>Returns where a scan has to continue, if one has to.</summary>
    private long? Reload()
    {
        var known = _open.ToDictionary(t => t.Session.TxnId, t => t.BlockingSince);
        _open = [.. log.Machine.OpenTransactions.Select(s => new TrackedTransaction(s, known.GetValueOrDefault(s.TxnId)))];
        var fromLsn = Math.Max(FirstNonBlockingLsn(), _scannedLsn + 1);
        return fromLsn <= _openedLsn ? fromLsn : null;
    }

    private long FirstNonBlockingLsn() => Array.Find(_open, t => t.BlockingSince is null)?.Session.BeginLsn ?? long.MaxValue;

    private TrackedTransaction[] Mark(long committedFromLsn, DateTimeOffset at) => _open = Array.ConvertAll(
        _open, t => t.BlockingSince is null && t.Session.BeginLsn < committedFromLsn ? t with { BlockingSince = at } : t);

    private async Task ScanAsync(long fromLsn, CancellationToken ct)
    {
        var (bytes, throughLsn) = (0L, _openedLsn);
        await foreach (var entry in log.RecordsAsync(fromLsn, _openedLsn, ct))
        {
            var committedFromLsn = CommittedFrom(entry.Lsn, entry.Record);
            if (committedFromLsn > FirstNonBlockingLsn())
            {
                var at = DateTimeOffset.FromUnixTimeMilliseconds(MessageTimes.AppendMs(entry.Record));
                await log.LockedAsync(() => Mark(committedFromLsn, at), ct: ct);
            }

            bytes += LogReader.SizeOf(entry.Record);
            if (bytes > MaxScanBytes || FirstNonBlockingLsn() > _openedLsn)
            {
                throughLsn = entry.Lsn;
                break;
            }
        }

        await log.LockedAsync(() => _scannedLsn = Math.Max(_scannedLsn, throughLsn), ct: ct);
    }
}
