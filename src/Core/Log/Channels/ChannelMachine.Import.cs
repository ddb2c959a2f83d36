using Baton.Core.Coordination.Transactions;
using Baton.Core.Log.Import;
using Baton.Core.Log.Wal;
using Baton.Core.Pairs.Cdc;
using Baton.Core.Promotion;
using Baton.Core.Runtime.Time;

namespace Baton.Core.Log.Channels;

/// <content>
/// An importing partition, whose batches land at their source's offsets. It adds no state.
/// </content>
public sealed partial class ChannelMachine
{
    /// <summary>How far back a record is dated at most: 17 minutes, or a billion offsets. Its retention begins that much earlier.</summary>
    private const long MaxReservedTicks = 1L << 30;

    /// <summary>Transaction ids come from the clock, so no real transaction has this one.</summary>
    private static readonly TransactionMarker EndMarker = new(TxnId: 1, ProducerId: 0, Commit: false);

    /// <summary>Whether it remembers a producer. Imported batches have none.</summary>
    public bool HasProducers => !_producers.IsEmpty;

    /// <summary>
    /// Prepares one write of an import, which makes <paramref name="endOffset"/> the log's end unless the log is there already. The last
    /// record is a batch or an abort marker: both count for the end offset that clients see, which a hole does not.
    /// </summary>
    /// <remarks>
    /// Each offset outside a gap takes a time tick, and a copy is far faster than 1,024 offsets per millisecond. So each record is dated
    /// back by the ticks that the rest of the copy needs, and the last one gets the clock's time.
    /// </remarks>
    /// <param name="batches">The source's batches between the log's end and <paramref name="endOffset"/>, in order.</param>
    /// <param name="endOffset">The offset after the write.</param>
    /// <param name="sourceEnd">The offset after the last write, as far as it is known.</param>
    /// <param name="sourceGaps">The source's <see cref="Gaps"/>, which stay gaps.</param>
    /// <param name="now">The present.</param>
    public Prepared<WriteAnswer> PrepareImport(
        IEnumerable<ImportedBatch> batches, long endOffset, long sourceEnd, IReadOnlyList<LsnRange> sourceGaps, Moment now)
    {
        ArgumentNullException.ThrowIfNull(batches);
        if (endOffset <= LastLsn)
        {
            return PrepareProbe();
        }

        // The last LSN is also the next offset.
        var (records, lsn, tick, clock) = (new List<WalRecord>(), LastLsn, LastTimeTick, TimeTicks.FromInstant(now.Date));
        foreach (var batch in batches)
        {
            SkipTo(batch.FirstOffset);
            var positions = batch.LastOffset - batch.FirstOffset + 1;
            Add(new()
            {
                Type = WalRecordType.KafkaBatch,
                TimeTick = TickAfter(positions),
                Positions = positions,
                VChannel = batch.VChannel,
                Payload = batch.Bytes,
            });
        }

        if (lsn < endOffset)
        {
            SkipTo(endOffset - 1);
            Add(EndMarker.ToRecord(TickAfter(1), firstLsn: endOffset));
        }

        return Append(new WriteAnswer(LastLsn + 1, lsn, tick), records);

        void SkipTo(long offset)
        {
            ArgumentOutOfRangeException.ThrowIfLessThan(offset, lsn, nameof(batches));
            foreach (var gap in sourceGaps)
            {
                if (gap.LastLsn > lsn && gap.FirstLsn <= offset && lsn < offset)
                {
                    AddHoleTo(gap.FirstLsn - 1);
                    AddGapTo(Math.Min(gap.LastLsn, offset));
                }
            }

            AddHoleTo(offset);
        }

        // A wide hole for which no ticks are left becomes a gap. That takes none, but compaction never merges it with its neighbours.
        void AddHoleTo(long offset)
        {
            var positions = offset - lsn;
            if (positions > TimeTicks.PerMillisecond && tick + positions > DueTick(offset))
            {
                AddGapTo(offset);
            }
            else if (positions > 0)
            {
                Add(new() { Type = WalRecordType.Hole, TimeTick = TickAfter(positions), Positions = positions });
            }
        }

        void AddGapTo(long offset) => Add(new LogGap(lsn, _epochs).ToRecord(lsn, offset, Math.Max(tick, DueTick(offset))));

        long TickAfter(long positions) => Math.Max(tick + positions, DueTick(lsn + positions));

        long DueTick(long lastLsn) =>
            clock - Math.Min(LogGaps.Between(lastLsn + 1, Math.Max(sourceEnd, endOffset) + 1, sourceGaps), MaxReservedTicks);

        void Add(WalRecord record)
        {
            records.Add(record);
            (lsn, tick) = (lsn + record.Positions, record.TimeTick);
        }
    }

    /// <summary>Prepares a gap, so that the next message gets at least <paramref name="offset"/>. The clients' end offset stays.</summary>
    public Prepared<WriteAnswer> PrepareSkip(long offset, Moment now)
    {
        var tick = Math.Max(LastTimeTick, TimeTicks.FromInstant(now.Date));
        var gap = new LogGap(LastLsn, _epochs) { Open = OpenKafkaTransactions is [_, ..] open ? open : null };
        return offset <= LastLsn
            ? PrepareProbe()
            : Append(new WriteAnswer(LastLsn + 1, offset, tick), [gap.ToRecord(LastLsn, offset, tick)]);
    }
}
