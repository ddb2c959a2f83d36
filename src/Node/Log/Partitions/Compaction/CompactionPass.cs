using System.Runtime.CompilerServices;
using System.Text;
using Baton.Core.Coordination.Transactions;
using Baton.Core.Log.Wal;
using Baton.Core.Pairs.Cdc;
using Baton.Kafka;
using Baton.Kafka.Records;
using Baton.Node.Log.Readers;
using Baton.Storage.Wal;

namespace Baton.Node.Log.Partitions.Compaction;

/// <summary>What a pass must leave in the log although its key may not need it.</summary>
/// <param name="LastMessageLsns">Where the partition ends for each isolation. The next leader finds the same end by its record.</param>
/// <param name="ProducerLsns">The last write of each producer. A new secondary learns its sequence from it.</param>
/// <param name="Voids">Tails that were lost in a promotion. They replace nothing, and stay to be salvaged.</param>
internal sealed record KeptRecords(
    (long All, long Committed) LastMessageLsns, IReadOnlySet<long> ProducerLsns, IReadOnlyList<LsnRange> Voids)
{
    /// <summary>How far all secondaries have the log. A promotion may yet abort a Kafka transaction whose marker lies behind it.</summary>
    public long MirroredLsn { get; init; } = long.MaxValue;

    /// <summary>A cluster that had the log is not attached now. It can continue its copy only if it misses no marker.</summary>
    public bool IsClusterAway { get; init; }

    /// <summary>Where the records to be salvaged begin. That may be below the log's start.</summary>
    public long SalvagedFromLsn { get; init; } = long.MaxValue;

    /// <summary>Commits that a promotion has aborted. They replace nothing, and stay to be salvaged.</summary>
    public IReadOnlySet<long> SalvagedTxnIds { get; init; } = new HashSet<long>();
}

/// <summary>
/// One pass of compaction: collects the keys of the dirty records, then reads the log from its start and gives what stays.
/// <code>
/// message without a key, broadcast, configuration, gap   stays
/// message with a later record of its key                 goes
/// tombstone                                              goes when its mark has expired
/// transaction that did not commit                        goes, and replaces nothing
/// begin, commit and marker                               stay while a message between them does, or a gap lists the transaction
/// marker that another cluster may lack                   stays at least as long as a tombstone
/// batch that cannot be unpacked                          stays, and so do all tombstones behind it
/// </code>
/// </summary>
/// <param name="log">The records, void or not.</param>
/// <param name="lastLsn">The log's end. No transaction that the pass meets is open there.</param>
/// <param name="kept">What stays in any case.</param>
/// <param name="known">The outcomes that need no scan.</param>
internal sealed class CompactionPass(ReadLog log, long lastLsn, KeptRecords kept, RecentOutcomes? known = null)
{
    private KeyOffsets _keys = new(0);
    private bool _hasUnknownKeys;

    /// <summary>The LSN of the last tombstone that stayed; 0 where none has.</summary>
    public long LastTombstoneLsn { get; private set; }

    /// <summary>
    /// The LSN of the last tombstone that expired; 0 where none has. A removed marker counts as one: a detached secondary that lacks it
    /// would keep its transaction open for ever.
    /// </summary>
    public long RemovedTombstoneLsn { get; private set; }

    /// <summary>The payload of the records that <see cref="CollectAsync"/> has read.</summary>
    public long DirtyBytes { get; private set; }

    /// <summary>Collects keys until there are <paramref name="maxKeys"/>. Returns the LSN through which the pass can compact.</summary>
    public async Task<long> CollectAsync(long fromLsn, long throughLsn, int maxKeys, CancellationToken ct)
    {
        _keys = new KeyOffsets((int)Math.Clamp(throughLsn - fromLsn + 1, 0, maxKeys));
        var outcomes = NewOutcomes();
        var mirrored = kept.MirroredLsn >= lastLsn ? outcomes : new TransactionOutcomes(Effective, kept.MirroredLsn);
        await foreach (var entry in Effective(fromLsn, throughLsn, ct))
        {
            var record = entry.Record;
            if ((record.Type == WalRecordType.KafkaBatch || record.Key is not null) && !_keys.Reaches(entry.Lsn))
            {
                return entry.FirstLsn - 1;
            }

            DirtyBytes += record.Payload.Length;
            if (record.Type == WalRecordType.KafkaBatch)
            {
                if ((record.TxnId == 0 ? true : await mirrored.IsCommittedAsync(entry, ct)) is not { } counts)
                {
                    return entry.FirstLsn - 1;
                }

                if (counts)
                {
                    Collect(entry);
                }
            }
            else if (record.Key is { } key
                && (record.Type == WalRecordType.Message
                    || (record.Type == WalRecordType.TxnBody && await outcomes.IsCommittedAsync(entry, ct) == true)))
            {
                _keys.Put(record.VChannel, Encoding.UTF8.GetBytes(key), entry.Lsn);
            }

            if (_keys.Count >= maxKeys)
            {
                return entry.Lsn;
            }
        }

        return throughLsn;
    }

    /// <summary>The compacted log from the record that holds <paramref name="startLsn"/> on, without a gap.</summary>
    /// <param name="startLsn">Where the log starts for readers.</param>
    /// <param name="throughLsn">What <see cref="CollectAsync"/> returned.</param>
    /// <param name="expiredThroughLsn">Tombstones through it may go.</param>
    /// <param name="reusable">Is told of every change.</param>
    /// <param name="ct">Gives up.</param>
    public async IAsyncEnumerable<WalEntry> RewriteAsync(
        long startLsn, long throughLsn, long expiredThroughLsn, ReusableSegments reusable, [EnumeratorCancellation] CancellationToken ct)
    {
        var (outcomes, output) = (NewOutcomes(), new CompactedRecords(reusable));
        await foreach (var entry in log(Math.Min(startLsn, kept.SalvagedFromLsn), throughLsn, ct))
        {
            var record = entry.Record;
            if (kept.Voids.Any(v => v.FirstLsn <= entry.Lsn && entry.Lsn <= v.LastLsn)
                || kept.SalvagedTxnIds.Contains(record.TxnId)
                || (IsLast(entry.Lsn) && TransactionMarker.AbortsRecords(record)))
            {
                output.Keep(entry);
            }
            else if (IsAwaitedMarker(entry) && entry.Lsn > expiredThroughLsn)
            {
                output.Keep(entry);
                LastTombstoneLsn = entry.Lsn;
            }
            else
            {
                var isAborted = record.Type is WalRecordType.TxnBegin or WalRecordType.TxnBody or WalRecordType.KafkaBatch
                    && record.TxnId != 0 && await outcomes.IsCommittedAsync(entry, ct) != true;
                output.Add(entry, isAborted ? FilterAborted(entry) : Filter(entry, startLsn, expiredThroughLsn));
            }

            while (output.TryTake(isEnd: false, out var ready))
            {
                yield return ready;
            }
        }

        RemovedTombstoneLsn = Math.Max(RemovedTombstoneLsn, output.RemovedMarkerLsn);
        while (output.TryTake(isEnd: true, out var ready))
        {
            yield return ready;
        }
    }

    private IAsyncEnumerable<WalEntry> Effective(long fromLsn, long throughLsn, CancellationToken ct) =>
        VoidFilter.ReadAsync(log, kept.Voids, fromLsn, throughLsn, ct);

    private TransactionOutcomes NewOutcomes() => new(Effective, lastLsn, known);

    private bool IsLast(long lsn) => lsn == kept.LastMessageLsns.All || lsn == kept.LastMessageLsns.Committed;

    private bool IsAwaitedMarker(WalEntry entry) => (kept.IsClusterAway || entry.Lsn > kept.MirroredLsn)
        && entry.Record.TxnBeginLsn > 0 && TransactionMarker.Of(entry.Record) is not null;

    private void Collect(WalEntry entry)
    {
        var batch = RecordBatch.First(entry.Record.Payload);
        KafkaRecord[] records;
        try
        {
            records = [.. batch.Records(RecordBatch.MaxUnpackedBytes)];
        }
        catch (KafkaFormatException)
        {
            // No consumer gets a value from it, so it replaces none.
            return;
        }

        foreach (var record in records.Where(r => r.Key is not null))
        {
            _keys.Put(entry.Record.VChannel, record.Key!.Value.Span, entry.FirstLsn + record.Offset - batch.BaseOffset);
        }
    }

    /// <summary>What stays of a record; null for nothing.</summary>
    private WalRecord? Filter(WalEntry entry, long startLsn, long expiredThroughLsn) => entry.Record switch
    {
        { Type: WalRecordType.KafkaBatch } => FilterBatch(entry, startLsn, expiredThroughLsn),
        { Type: WalRecordType.Message or WalRecordType.TxnBody, Key: { } key } record
            when !IsLast(entry.Lsn) && _keys.IsReplaced(record.VChannel, Encoding.UTF8.GetBytes(key), entry.Lsn) => null,
        var marker when TransactionMarker.Of(marker) is not null => marker,
        { Type: WalRecordType.Hole or WalRecordType.TxnRollback } or { Type: WalRecordType.TimeTick, Source: null } => null,
        var record => record,
    };

    private WalRecord? FilterAborted(WalEntry entry)
    {
        if (IsLast(entry.Lsn) || entry.Record.Type != WalRecordType.KafkaBatch || !kept.ProducerLsns.Contains(entry.Lsn))
        {
            return IsLast(entry.Lsn) ? entry.Record : null;
        }

        try
        {
            var emptied = RecordBatch.First(entry.Record.Payload).Retain(_ => false, RecordBatch.MaxUnpackedBytes);
            return entry.Record with { Payload = emptied.Bytes };
        }
        catch (KafkaFormatException)
        {
            return entry.Record;
        }
    }

    private WalRecord? FilterBatch(WalEntry entry, long startLsn, long expiredThroughLsn)
    {
        var batch = RecordBatch.First(entry.Record.Payload);
        try
        {
            var left = batch.Retain(Stays, RecordBatch.MaxUnpackedBytes);
            return left.Count > 0 || (batch.ProducerId >= 0 && kept.ProducerLsns.Contains(entry.Lsn))
                ? entry.Record with { Payload = left.Bytes }
                : null;
        }
        catch (KafkaFormatException)
        {
            _hasUnknownKeys = true;
            return entry.Record;
        }

        bool Stays(KafkaRecord record)
        {
            var lsn = entry.FirstLsn + record.Offset - batch.BaseOffset;
            if (lsn < startLsn || (record.Key is { } key && _keys.IsReplaced(entry.Record.VChannel, key.Span, lsn)))
            {
                return false;
            }

            if (record is { Key: not null, Value: null })
            {
                if (lsn <= expiredThroughLsn && !IsLast(lsn) && !_hasUnknownKeys)
                {
                    RemovedTombstoneLsn = lsn;
                    return false;
                }

                LastTombstoneLsn = lsn;
            }

            return true;
        }
    }
}
