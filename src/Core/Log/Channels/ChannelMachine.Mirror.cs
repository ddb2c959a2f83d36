using Baton.Core.Coordination.Transactions;
using Baton.Core.Log.Wal;
using Baton.Core.Pairs.Cdc;
using Baton.Core.Pairs.Mirroring;
using Baton.Core.Promotion;
using Baton.Core.Runtime.Errors;

namespace Baton.Core.Log.Channels;

/// <content>A partition that is mirrored: its epochs, its void tails, and the records that it takes from the primary.</content>
public sealed partial class ChannelMachine
{
    private const int MaxSkipped = 64;

    private IReadOnlyList<EpochStart> _epochs = [];

    /// <summary>Where the log ends.</summary>
    public LogEnd End => new(LastLsn, LastTimeTick, _epochs);

    /// <summary>The epoch of the last record.</summary>
    public long Epoch => _epochs.Count == 0 ? 0 : _epochs[^1].Epoch;

    /// <summary>
    /// Tails that a promoted cluster never had, in order. One at most for each forced promotion. Replaced, never changed.
    /// </summary>
    public IReadOnlyList<LsnRange> Voids { get; private set; } = [];

    /// <summary>
    /// The widest gaps that no epoch lists: those of restores, imports and repairs. It is stored beside <see cref="EncodeSnapshot"/>.
    /// Replaced, never changed.
    /// </summary>
    public IReadOnlyList<LsnRange> Skipped { get; private set; } = [];

    /// <summary>All known ranges without a message: see <see cref="LogGaps.Of"/>.</summary>
    public IReadOnlyList<LsnRange> Gaps => LogGaps.Of(_epochs, Skipped);

    /// <summary>Where its last epoch begins; null in epoch 0.</summary>
    public EpochStart? EpochGap => Epoch == 0 ? null : _epochs.First(e => e.Epoch == Epoch);

    /// <summary>How many LSNs that gap has voided.</summary>
    public long VoidedByEpoch =>
        EpochGap is { } epoch && Voids is [.., var last] && last.LastLsn > epoch.PreviousLsn ? last.LastLsn - epoch.PreviousLsn : 0;

    /// <summary>Whether the log has a <see cref="GapStep.Jump"/> in its last epoch.</summary>
    public bool HasJumped => _epochs is [.., var last] && last != EpochGap;

    /// <summary>
    /// Prepares the gap with which <paramref name="epoch"/> begins; null where the log is in that epoch already. It depends on no clock, so
    /// any cluster that writes it behind the same record writes the same bytes.
    /// </summary>
    /// <param name="epoch">The epoch.</param>
    /// <param name="cut">The place behind which the log becomes void; null keeps all.</param>
    /// <param name="isSmall">The gap is a <see cref="SmallGap"/>.</param>
    /// <param name="primaryBaseLsn">See <see cref="LogEnd.LargeGapEnd"/>.</param>
    public Prepared<WriteAnswer>? PrepareEpoch(long epoch, CutPoint? cut = null, bool isSmall = false, long primaryBaseLsn = 0)
    {
        if (epoch <= Epoch)
        {
            return null;
        }

        // A primary that has jumped no longer keeps the small gap's bound.
        var lsn = isSmall && !HasJumped ? SmallGap.EndAfter(LastLsn) : End.LargeGapEnd(epoch, primaryBaseLsn);
        var (keptLsn, open) = cut ?? new(LastLsn, OpenKafkaTransactions);
        var gap = new LogGap(keptLsn, [.. _epochs, new EpochStart(epoch, keptLsn, lsn)]) { Open = open.Count > 0 ? open : null };
        return Append(
            new WriteAnswer(LastLsn + 1, lsn, LastTimeTick), [gap.ToRecord(LastLsn, lsn, LastTimeTick)], exclusive: keptLsn < LastLsn);
    }

    /// <summary>Prepares the gap of <see cref="GapStep.Jump"/>. The epoch and the Kafka transactions continue behind it.</summary>
    public Prepared<WriteAnswer> PrepareJump()
    {
        var lsn = LastLsn + SmallGapBound.JumpLsns;
        var gap = new LogGap(LastLsn, [.. _epochs, new EpochStart(Epoch, LastLsn, lsn)]) { Open = OpenKafkaTransactions };
        return Append(new WriteAnswer(LastLsn + 1, lsn, LastTimeTick), [gap.ToRecord(LastLsn, lsn, LastTimeTick)]);
    }

    /// <summary>
    /// Prepares a batch of a <see cref="Shipment"/>. One that does not follow the log's end is refused, so a repeat changes nothing.
    /// </summary>
    public Prepared<WriteAnswer> PrepareMirrored(WalBatch batch)
    {
        ArgumentNullException.ThrowIfNull(batch);
        if (batch.FirstLsn != LastLsn + 1)
        {
            return Refuse<WriteAnswer>(ApiError.Conflict($"channel {Channel} ends at LSN {LastLsn}, the batch begins at {batch.FirstLsn}"));
        }

        // What Apply refuses must not get into the log, or the channel would never open again.
        try
        {
            var (tick, voids) = (LastTimeTick, false);
            foreach (var (lsn, record) in batch.Entries)
            {
                CheckFollows(lsn, record, lsn - record.Positions, tick);
                voids |= record.Type == WalRecordType.Gap && LogGap.Of(record).KeptLsn < lsn - record.Positions;
                if ((Content(lsn, record) is not null || record.Source is not null) && !record.IsInert)
                {
                    throw new InvalidDataException($"channel {Channel}: mirrored record {lsn} would change the channel's role");
                }

                tick = record.TimeTick;
            }

            return Append(new WriteAnswer(batch.FirstLsn, batch.LastLsn, tick), batch.Records, exclusive: voids);
        }
        catch (InvalidDataException e)
        {
            return Refuse<WriteAnswer>(new ApiError(ApiErrorCode.CorruptMessage, e.Message));
        }
    }

    // A gap is exempt from rising ticks: a void tail may have later ones than the records that replace it.
    private void CheckFollows(long lsn, WalRecord record, long lastLsn, long lastTimeTick)
    {
        if (lsn != lastLsn + record.Positions || (record.Type != WalRecordType.Gap && record.TimeTick < lastTimeTick + record.Positions))
        {
            throw new InvalidDataException(
                $"channel {Channel}: record {lsn} with time tick {record.TimeTick} cannot follow record {lastLsn} "
                + $"with time tick {lastTimeTick}");
        }
    }

    private Applied ApplyGap(long lsn, WalRecord record)
    {
        var gap = LogGap.Of(record);
        Reopen(gap.Open ?? []);
        long[] open = [.. _transactions.Open.Where(s => s.ProducerId is null).Select(s => s.TxnId)];
        if (gap.KeptLsn < LastLsn)
        {
            Voids = [.. Voids.Where(v => v.LastLsn <= gap.KeptLsn), new LsnRange(gap.KeptLsn + 1, LastLsn)];
            _producers.ForgetAfter(gap.KeptLsn);
            _markers.ForgetAfter(gap.KeptLsn);
            _transactions.ForgetEndedAfter(gap.KeptLsn);
        }

        // What a promotion has lost is covered by the epoch in a producer's id.
        if (!gap.Epochs.Any(start => start.Lsn == lsn && start.PreviousLsn <= LastLsn))
        {
            _producers.MissRecords();
        }

        // A gap without a time stands for messages that this secondary never got.
        if (record.TimeTick != 0 && !gap.Epochs.Any(start => start.Lsn == lsn))
        {
            Skipped = [.. Skipped.Append(new(LastLsn + 1, lsn)).OrderByDescending(g => g.LastLsn - g.FirstLsn).Take(MaxSkipped)];
        }

        RollBack(open, lsn, record);
        (_epochs, LastLsn, LastTimeTick) = (gap.Epochs, lsn, record.TimeTick);
        return new Applied(null, open);
    }

    private void RollBack(IEnumerable<long> txnIds, long lsn, WalRecord record)
    {
        foreach (var txnId in txnIds)
        {
            _transactions.End(new EndedTransaction(txnId, TransactionState.RolledBack, lsn, record.TimeTick, ByConfiguration: true));
        }
    }

    private void WriteEpochs(SnapshotWriter writer)
    {
        writer.Number(_epochs.Count);
        foreach (var start in _epochs)
        {
            writer.Number(start.Epoch);
            writer.Number(start.PreviousLsn);
            writer.Number(start.Lsn);
        }

        writer.Ranges(Voids);
    }

    private void ReadEpochs(ref SnapshotReader reader)
    {
        var epochs = new EpochStart[reader.Count("epochs")];
        for (var i = 0; i < epochs.Length; i++)
        {
            epochs[i] = new EpochStart(reader.Number("epoch"), reader.Number("LSN before an epoch"), reader.Number("LSN of an epoch"));
        }

        (_epochs, Voids) = (epochs, reader.Ranges("void records"));
    }
}
