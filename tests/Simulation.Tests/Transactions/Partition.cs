using Baton.Core.Api;
using Baton.Core.Channels;
using Baton.Core.Mirror;
using Baton.Core.Transactions;
using Baton.Simulation.Tests.Clusters;

namespace Baton.Simulation.Tests.Transactions;

/// <summary>A partition's leader, in the order of the node's LedChannel and PartitionTransactionLog.</summary>
internal sealed class Partition(World world, LedChannel log)
{
    private Node Node => log.Node;

    private ChannelMachine Machine => log.Machine;

    private bool AcceptsWrites => log.IsServing && Node.AcceptsWrites(Node.Metadata) && Machine.Epoch <= Node.Epoch;

    /// <summary>Aborts the transactions that the node's metadata says are over.</summary>
    public async Task RunAsync()
    {
        while (!log.HasEnded && world.Fault != PlantedFault.OrphansStayOpen)
        {
            await Node.Actor.Until(() => log.HasEnded || Machine.OpenTransactionCount > 0);
            await Node.Actor.Sleep(5, 40);
            foreach (var orphan in Machine.OpenKafkaTransactions.Where(t => IsOver(t.TxnId)).ToList().Where(_ => Admit()))
            {
                world.Note("orphan")?.Add($"{log} aborts {world.Trace!.Shown(orphan.TxnId)}");
                log.Put(Machine.PrepareMarker(new(orphan.TxnId, orphan.ProducerId, Commit: false), Node.Actor.Now));
            }
        }
    }

    /// <summary>Whether the partition accepts a record of its own cluster now. If so, its epoch has begun.</summary>
    public bool Admit()
    {
        if (AcceptsWrites && world.Fault != PlantedFault.GapLeftOut && Machine.PrepareEpoch(Node.Epoch) is { Records: [var gap] })
        {
            var planted = (LogGap.Of(gap) with { Open = null }).ToRecord(0, gap.Positions, gap.TimeTick);
            log.Append([world.Fault == PlantedFault.GapAbortsAll ? planted : gap]);
        }

        return AcceptsWrites;
    }

    public async Task<Prepared<WriteAnswer>?> ProduceAsync(KafkaBatch batch, ClientTransaction sentIn)
    {
        if (!Admit())
        {
            return null;
        }

        var request = new AppendRequest([]) { Kafka = batch with { IsOrphan = IsOver(batch.TxnId) } };
        var prepared = log.Put(Machine.PrepareAppend(request, Node.Actor.Now));
        var kind = prepared.Error is not null ? "refusal" : prepared.Records.Count > 0 ? "batch" : "repeat";
        world.Note(kind)?.Add($"{log}: of {sentIn} in {world.Trace!.Shown(batch.TxnId)} {prepared.Error?.Detail}");
        var isInPlace = prepared.Error is not null || batch.TxnId == sentIn.TxnId;
        world.Check(Invariant.BatchInItsTransaction, isInPlace, () => $"a batch of {sentIn} is in another transaction");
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

            var marker = log.Put(Machine.PrepareMarker(new(request.TxnId, request.ProducerId, commit), Node.Actor.Now));
            world.Note("marker")?.Add($"{log}: {world.Trace!.Shown(request.TxnId)} commit {commit}, {marker.Records.Count} written");
            if (world.Fault != PlantedFault.MarkerAcknowledgedEarly && !await SettleAsync(marker.DurableLsn, marker.DurableLsn))
            {
                return null;
            }
        }

        if (!AcceptsWrites)
        {
            return null;
        }

        var found = Machine.DescribeTransactions(request) with
        {
            MirroredLsn = Node.Epoch > 0 && Machine.Epoch == Node.Epoch ? Machine.End.Epochs[^1].PreviousLsn : Machine.LastLsn,
            AckedLsn = Node.HasSecondary ? Math.Min(log.Ack.Lsn, Machine.LastLsn) : Machine.LastLsn,
        };
        return await SettleAsync(request.SinceTxnId is null ? 0 : Machine.LastLsn, found.LastLsn) ? found : null;
    }

    private bool IsOver(long txnId) => Node.Metadata.IsOver(txnId, isMirrored: true);

    private async Task<bool> SettleAsync(long durableLsn, long mirroredLsn) =>
        await log.SettleAsync(durableLsn) && await log.ConfirmAsync(mirroredLsn);
}
