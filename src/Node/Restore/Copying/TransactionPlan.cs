using Baton.Core.Coordination.Transactions;
using Baton.Core.Log.Wal;
using Baton.Core.Metadata;
using Baton.Core.Restore;
using Baton.Node.Log;
using Baton.Storage.Wal;

namespace Baton.Node.Restore.Copying;

/// <summary>
/// Finds where a restored partition ends, from its log and the metadata of that time. Two leaders' clocks date those, so they may disagree
/// about what happened within <see cref="ClockMargin"/>. The plan reads that part of the log, and goes by the transactions' ids.
/// <para>
/// One state of the metadata defines the moment and gives the groups' offsets, as in a pair's cut. A transaction counts if that state has
/// its commit. The partition ends at that time, or after the last record that a decided transaction or a group's offset needs. A promoted
/// secondary has the state of its cut, so its result is whole too, and older by its lag.
/// </para>
/// </summary>
/// <param name="log">The records that are not void.</param>
/// <param name="byTime">The partition up to the last record that was appended by that time.</param>
/// <param name="then">The metadata of that time.</param>
internal sealed class TransactionPlan(ReadLog log, PastPartition byTime, MetadataState then)
{
    /// <summary>One wrong clock moves a node's time by two seconds at most.</summary>
    public static readonly TimeSpan ClockMargin = TimeSpan.FromSeconds(5);

    private const int MaxNames = 5;

    private readonly PartitionKey? _key = then.FindPartition(byTime.Channel) is { } found ? new(found.Topic.Name, found.Partition) : null;

    /// <summary>The transactions that have records in the part that was read.</summary>
    private readonly HashSet<long> _seen = [];

    /// <summary>The earliest end that tears no transaction.</summary>
    private End _end = new(byTime.EndOffset, byTime.StartOffset, UndecidedRecords: 0);
    private long _undecidedRecords;

    /// <summary>No transaction that was open then has an earlier record; null if the cluster had no transactional producer.</summary>
    public DateTimeOffset? ReadFrom()
    {
        if (then is { Transactions.Producers.IsEmpty: true, Mirror: not { IsCopy: true } })
        {
            return null;
        }

        // A secondary's metadata is only as new as its cut.
        var listed = then.Transactions.ById.Values.Where(t => t.Partitions.Any(p => p.Key == _key));
        var knownAt = then.Mirror is { IsCopy: true } ? then.Cut?.At ?? DateTimeOffset.UnixEpoch : byTime.At;
        return listed.Select(t => TransactionIds.TimeOf(t.TxnId)).Concat([knownAt, byTime.At]).Min() - ClockMargin;
    }

    /// <param name="fromLsn">The last record by <see cref="ReadFrom"/>.</param>
    /// <param name="ct">Gives up.</param>
    public async Task<PastPartition> MakeAsync(long fromLsn, CancellationToken ct)
    {
        await ScanAsync(Math.Max(fromLsn, byTime.StartOffset + 1), ct);
        var decisions = Decisions();
        var open = decisions.Uncommitted.Where(txnId => !then.Transactions.IsDecided(txnId));
        var offset = Math.Max(_end.Offset, byTime.StartOffset);
        return byTime with
        {
            EndOffset = offset,
            Transactions = new(offset, _end.MinOffset, [.. open.Take(MaxNames).Select(NameOf)], decisions),
        };
    }

    private async Task ScanAsync(long fromLsn, CancellationToken ct)
    {
        var lastMs = (byTime.At + ClockMargin).ToUnixTimeMilliseconds();
        var readOffset = _key is var (topic, partition) ? PastTopic.HighestCommittedOffset(then, topic, partition) : 0;
        await foreach (var entry in log(fromLsn, byTime.CurrentEndOffset, ct))
        {
            var (record, isEarlier) = (entry.Record, entry.Lsn <= byTime.EndOffset);
            if (!isEarlier && record.Type != WalRecordType.Gap && MessageTimes.AppendMs(record) > lastMs)
            {
                break;
            }

            if (record.Type is WalRecordType.KafkaBatch or WalRecordType.Message)
            {
                // What a group had committed, it had read. So its output may be among the committed transactions.
                AddRecords(entry, isEarlier, wasRead: entry.FirstLsn <= readOffset);
            }
        }
    }

    private void AddRecords(WalEntry entry, bool isEarlier, bool wasRead)
    {
        var txnId = entry.Record.TxnId;
        var isDecided = txnId != 0 && then.Transactions.IsDecided(txnId);
        _undecidedRecords += txnId == 0 || isDecided ? 0 : entry.Lsn - entry.FirstLsn + 1;
        if (isEarlier || isDecided || wasRead)
        {
            _end = new(Math.Max(_end.Offset, entry.Lsn), entry.Lsn, _undecidedRecords);
        }

        if (txnId != 0)
        {
            _seen.Add(txnId);
        }
    }

    private PastDecisions Decisions()
    {
        var incomplete = then.Transactions.ById.Values.Where(t => _seen.Contains(t.TxnId)).ToLookup(t => t.IsCommit, t => t.TxnId);
        return new(then.Transactions.KnownId, [.. incomplete[false]], [.. incomplete[true]], _end.UndecidedRecords);
    }

    private string NameOf(long txnId) => then.Transactions.ById[txnId].TransactionalId;

    /// <param name="Offset">A possible end of the partition.</param>
    /// <param name="MinOffset">The end of the last batch before it that was read.</param>
    /// <param name="UndecidedRecords">See <see cref="PastDecisions.UndecidedRecords"/>.</param>
    private sealed record End(long Offset, long MinOffset, long UndecidedRecords);
}
