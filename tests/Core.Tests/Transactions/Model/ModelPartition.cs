using Baton.Core.Api;
using Baton.Core.Channels;
using Baton.Core.Metadata;
using Baton.Core.Mirror;
using Baton.Core.Tests.Mirror.Model;
using Baton.Core.Time;
using Baton.Core.Transactions;
using Baton.Core.Wal;

namespace Baton.Core.Tests.Transactions.Model;

/// <summary>A partition and its leader, in the order of the node's LedChannel and PartitionTransactionLog.</summary>
internal sealed class ModelPartition(TransactionWorld world, Region region, int number)
{
    private const string Channel = "out";

    private readonly List<Entry> _entries = [];
    private (int Count, byte[] Bytes)? _snapshot;
    private int _durable;

    public PartitionKey Key { get; } = new(TransactionWorld.Output, number);

    public ChannelMachine Machine { get; private set; } = new(region.Id, Channel);

    public ReadableEnds Ends { get; private set; } = new();

    /// <summary>The leader's copy of the metadata, which lags.</summary>
    public MetadataState Copy { get; private set; } = MetadataState.Empty;

    public int Term { get; private set; }

    public long DurableLsn => _durable == 0 ? 0 : _entries[_durable - 1].Lsn;

    /// <summary>How far the secondary has it; -1 until that has no tail of its own.</summary>
    public long AckedLsn { get; set; } = -1;

    public long Epoch => Copy.Mirror?.Epoch ?? 0;

    /// <summary>The durable records that are not void.</summary>
    public IEnumerable<Entry> Live =>
        _entries.Take(_durable).Where(e => !Machine.Voids.Any(v => v.FirstLsn <= e.Lsn && e.Lsn <= v.LastLsn));

    private Scheduler Scheduler => world.Scheduler;

    private Moment Now => new(region.Date, TimeSpan.FromMilliseconds(Scheduler.Now));

    /// <summary>Follows the metadata, and aborts what that says is over.</summary>
    public async Task RunAsync()
    {
        var seen = (Lsn: 0L, Term, region.Standing.Version);
        bool HasNews() => seen != (Machine.LastLsn, Term, region.Standing.Version);
        while (true)
        {
            await Scheduler.Until(() => Copy.LastLsn < region.Metadata.Durable.LastLsn || HasNews());
            await Scheduler.Sleep(1, Scheduler.Chance(Scheduler.FaultPercent) ? 150 : 10);
            Copy = region.Metadata.At(Math.Min(region.Metadata.Durable.LastLsn, Copy.LastLsn + Scheduler.Random.Next(1, 30)));
            seen = (Machine.LastLsn, Term, region.Standing.Version);
            foreach (var orphan in Orphans().ToList().Where(_ => Admit()))
            {
                world.Note("orphan", $"{this} aborts {world.Shown(orphan.TxnId)}");
                Put(Machine.PrepareMarker(new(orphan.TxnId, orphan.ProducerId, Commit: false), Now));
            }
        }
    }

    /// <summary>Whether the partition accepts a record of its own cluster now. If so, its epoch has begun.</summary>
    public bool Admit()
    {
        if (!region.AcceptsWrites(Copy))
        {
            return false;
        }

        if (Machine.PrepareEpoch(Epoch) is { Records: [var gap] })
        {
            var planted = (LogGap.Of(gap) with { Open = null }).ToRecord(0, gap.Positions, gap.TimeTick);
            Append([world.Fault == TransactionFault.GapAbortsAll ? planted : gap]);
        }

        return true;
    }

    public async Task<Prepared<WriteAnswer>?> ProduceAsync(KafkaBatch batch, ClientTransaction sentIn)
    {
        if (!Admit())
        {
            return null;
        }

        var request = new AppendRequest([]) { Kafka = batch with { IsOrphan = Copy.IsOver(batch.TxnId, isMirrored: true) } };
        var prepared = Put(Machine.PrepareAppend(request, Now));
        var kind = prepared.Error is not null ? "refusal" : prepared.Records.Count > 0 ? "batch" : "repeat";
        world.Note(kind, $"{this}: of {sentIn} in {world.Shown(batch.TxnId)} {prepared.Error?.Detail}");
        var isInPlace = prepared.Error is not null || batch.TxnId == sentIn.TxnId;
        world.Rules.Check(Invariant.BatchInItsTransaction, isInPlace, () => $"a batch of {sentIn} is in another transaction");
        return await SettleAsync(prepared.DurableLsn, prepared.DurableLsn) ? prepared : null;
    }

    public async Task<PartitionTransactions?> ServeAsync(PartitionsRequest request)
    {
        if (request.Commit is { } commit)
        {
            if (!Admit())
            {
                return null;
            }

            var marker = Put(Machine.PrepareMarker(new(request.TxnId, request.ProducerId, commit), Now));
            world.Note("marker", $"{this}: {world.Shown(request.TxnId)} commit {commit}, {marker.Records.Count} written");
            if (world.Fault != TransactionFault.MarkerAcknowledgedEarly && !await SettleAsync(marker.DurableLsn, marker.DurableLsn))
            {
                return null;
            }
        }

        if (!region.AcceptsWrites(Copy))
        {
            return null;
        }

        var found = Machine.DescribeTransactions(request) with
        {
            MirroredLsn = Epoch > 0 && Machine.Epoch == Epoch ? Machine.End.Epochs[^1].PreviousLsn : Machine.LastLsn,
            AckedLsn = region.HasSecondary ? Math.Max(0, AckedLsn) : Machine.LastLsn,
        };
        return await SettleAsync(request.SinceTxnId is null ? 0 : Machine.LastLsn, found.LastLsn) ? found : null;
    }

    public Prepared<WriteAnswer> Put(Prepared<WriteAnswer> prepared)
    {
        Append(prepared.Records);
        return prepared;
    }

    /// <summary>The next leader finds some of what was not durable, and begins from the last snapshot.</summary>
    public void Crash()
    {
        var (live, count) = (Machine.Describe(), _entries.Count);
        _durable = Scheduler.Random.Next(_durable, count + 1);
        _entries.RemoveRange(_durable, count - _durable);
        Term++;

        var (replayed, ends) = (new ChannelMachine(region.Id, Channel), new ReadableEnds());
        var restored = _snapshot is null ? new ChannelMachine(region.Id, Channel)
            : ChannelMachine.TryRestore(region.Id, Channel, _snapshot.Value.Bytes, out _);
        Assert.NotNull(restored);
        foreach (var (index, (lsn, record)) in _entries.Index())
        {
            replayed.Apply(lsn, record);
            ends.Apply(lsn, record, replayed);
            if (index >= (_snapshot?.Count ?? 0))
            {
                restored.Apply(lsn, record);
            }
        }

        var isSame = restored.Describe() == replayed.Describe() && (_durable < count || live == replayed.Describe());
        world.Rules.Check(Invariant.ReplayEqualsLive, isSame, () => $"{this} differs after a restart");
        (Machine, Ends, _snapshot) = (restored, ends, (_durable, restored.EncodeSnapshot()));
    }

    public override string ToString() => $"{region}/{number}@{Machine.LastLsn}";

    private IEnumerable<OpenTransaction> Orphans() =>
        Machine.OpenKafkaTransactions.Where(t => Copy.IsOver(t.TxnId, isMirrored: true) && world.Fault != TransactionFault.OrphansStayOpen);

    private async Task<bool> SettleAsync(long durableLsn, long mirroredLsn)
    {
        var term = Term;
        await Scheduler.Until(() => Term != term || DurableLsn >= durableLsn);
        return await region.ConfirmAsync(() => Term != term || Math.Max(0, AckedLsn) >= mirroredLsn) && Term == term;
    }

    private void Append(IReadOnlyList<WalRecord> records)
    {
        foreach (var record in records)
        {
            var lsn = Machine.LastLsn + record.Positions;
            _entries.Add(new Entry(lsn, record));
            Machine.Apply(lsn, record);
            Ends.Apply(lsn, record, Machine);
            world.Rules.Check(Invariant.NoAbortedRead, Ends.Committed <= Machine.LastConfirmedLsn, () => $"{this} shows an open batch");
        }

        if (records.Count > 0)
        {
            Scheduler.Start(FlushAsync(Term, _entries.Count));
        }
    }

    private async Task FlushAsync(int term, int count)
    {
        await Scheduler.Sleep(1, Scheduler.Chance(10) ? 20 : 3);
        _durable = Term == term ? Math.Max(_durable, count) : _durable;
    }
}
