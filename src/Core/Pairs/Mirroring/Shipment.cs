using Baton.Core.Log.Wal;
using Baton.Core.Promotion;

namespace Baton.Core.Pairs.Mirroring;

/// <summary>
/// Turns the primary's records into the batches that one secondary appends unchanged. Gaps and holes are fitted to its log. A batch never
/// ends inside a client's append, so a promotion finds each append whole or not at all.
/// <para>
/// After <c>attach --since</c>, the gap for omitted history ends before the first open transaction and at a range of the time index, so the
/// secondary may get some older records. As with retention, it may lack the beginning of a finished transaction, and does not know
/// producers that wrote only before the gap. The gap names the last omitted message, so a group that stands on a commit marker continues at
/// the start. A topic that becomes compacted later lacks its older keys on the secondary.
/// </para>
/// </summary>
/// <param name="targetLsn">The secondary's last LSN.</param>
/// <param name="keptLsn">The last LSN through which both logs are the same.</param>
/// <param name="maxBytes">Size from which on no further append is added.</param>
public sealed class Shipment(long targetLsn, long keptLsn, int maxBytes)
{
    /// <summary>Size at which a batch ends. One more Kafka batch still fits a block of the log.</summary>
    private const int BatchBytes = 3 * 1024 * 1024;

    /// <summary>The largest request body. A longer run of messages without a producer id is more than one append.</summary>
    private const int MaxAppendBytes = 8 * 1024 * 1024;

    private readonly List<byte[]> _batches = [];
    private readonly List<WalRecord> _records = [];
    private long _keptLsn = keptLsn;
    private long _firstLsn = targetLsn + 1;
    private int _batchBytes;
    private int _appendBytes;
    private int _bytes;

    /// <summary>The secondary's last LSN once it has appended everything.</summary>
    public long LastLsn { get; private set; } = targetLsn;

    /// <summary>Puts a gap in place of records that the primary has deleted.</summary>
    /// <param name="firstLsn">The first LSN that the primary retains.</param>
    /// <param name="epochs">The primary's epochs.</param>
    /// <param name="start">Set if the primary still has those records: see <see cref="LogGap.Start"/>.</param>
    public void SkipTo(long firstLsn, IReadOnlyList<EpochStart> epochs, Log.Retention.LogStart? start = null)
    {
        var gap = new LogGap(_keptLsn, [.. epochs.Where(e => e.Lsn < firstLsn)]) { OmitsHistory = start is not null, Start = start };
        Add(firstLsn - 1, gap.ToRecord(LastLsn, firstLsn - 1, timeTick: 0));
    }

    /// <summary>Adds the next record that is not void. False where the shipment is full.</summary>
    public bool TryAdd(long lsn, WalRecord record)
    {
        ArgumentNullException.ThrowIfNull(record);
        if (!ContinuesAppend(record))
        {
            if (_bytes >= maxBytes)
            {
                return false;
            }

            _appendBytes = 0;
            if (_batchBytes >= BatchBytes)
            {
                EndBatch();
            }
        }

        Add(lsn, record switch
        {
            { Type: WalRecordType.Gap } => (LogGap.Of(record) with { KeptLsn = _keptLsn }).ToRecord(LastLsn, lsn, record.TimeTick),
            { Type: WalRecordType.Hole } => record with { Positions = lsn - LastLsn },
            { Type: WalRecordType.Broadcast or WalRecordType.AlterReplicateConfig } or { Source: not null } =>
                record with { IsInert = true },
            _ => record,
        });
        return true;
    }

    /// <summary>The batches, in the log's own format.</summary>
    public IReadOnlyList<byte[]> ToBatches()
    {
        EndBatch();
        return _batches;
    }

    private bool ContinuesAppend(WalRecord record) =>
        record.Type is WalRecordType.Message or WalRecordType.TxnBody
        && _records is [.., var last]
        && (last.Type, last.ProducerId, last.ProducerSequence) == (record.Type, record.ProducerId, record.ProducerSequence)
        && (record.ProducerId is not null || (record.TimeTick == last.TimeTick + 1 && _appendBytes < MaxAppendBytes));

    private void Add(long lsn, WalRecord record)
    {
        var size = WalBatchCodec.RecordSize(record);
        _records.Add(record);
        (LastLsn, _keptLsn) = (lsn, lsn);
        (_bytes, _batchBytes, _appendBytes) = (_bytes + size, _batchBytes + size, _appendBytes + size);
    }

    private void EndBatch()
    {
        if (_records.Count > 0)
        {
            _batches.Add(WalBatchCodec.Encode(_firstLsn, _records));
            _records.Clear();
            (_firstLsn, _batchBytes) = (LastLsn + 1, 0);
        }
    }
}
