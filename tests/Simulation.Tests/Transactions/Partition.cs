using System.Text;
using Baton.Core.Coordination.Transactions;
using Baton.Core.Http.Messages;
using Baton.Core.Log.Channels;
using Baton.Core.Log.Producers;
using Baton.Core.Pairs.Mirroring;
using Baton.Core.Promotion;
using Baton.Core.Runtime.Errors;
using Baton.Simulation.Tests.Clients;
using Baton.Simulation.Tests.Clusters;

namespace Baton.Simulation.Tests.Transactions;

/// <summary>The response to a batch, with the epoch of the cluster that gave it.</summary>
internal sealed record Produced(ApiError? Error, long ClusterEpoch, long LastLsn = 0);

/// <summary>A modelled partition's leader, in the order of the node's LedChannel and PartitionTransactionLog.</summary>
internal sealed class Partition(World world, ModelChannel log)
{
    private SimNode Node => log.Node;

    private ChannelMachine Machine => log.Machine;

    private bool AcceptsWrites => log.IsServing && Node.AcceptsWrites(Node.Metadata) && Machine.Epoch <= Node.Epoch;

    /// <summary>Aborts the transactions that the node's metadata says are over.</summary>
    public async Task RunAsync()
    {
        while (!log.HasEnded && world.Fault != PlantedFault.OrphansStayOpen)
        {
            await Node.Actor.Until(() => log.HasEnded || Machine.OpenTransactionCount > 0);
            await Node.Actor.Sleep(5, 40);
            var orphans = Machine.OpenKafkaTransactions.Where(t => IsOver(t.TxnId)).ToList();
            foreach (var orphan in orphans.Where(_ => Admit() && MakeRoom(Machine.LastLsn + 1)))
            {
                world.Note("orphan")?.Add($"{log} aborts {world.Trace!.Shown(orphan.TxnId)}");
                log.Put(Machine.PrepareMarker(new(orphan.TxnId, orphan.ProducerId, Commit: false), Node.Actor.Now));
            }
        }
    }

    /// <summary>Whether the partition accepts a record of its own cluster now. If so, its epoch has begun.</summary>
    public bool Admit()
    {
        if (AcceptsWrites && world.Fault != PlantedFault.GapLeftOut && Machine.Epoch < Node.Epoch)
        {
            var isSmall = EpochChange.HasSmallGap(Node.Metadata.Mirror, Node.Metadata.Topics[World.Topic], Machine.Epoch);
            var cut = world.Fault == PlantedFault.GapAbortsAll ? new CutPoint(Machine.LastLsn, []) : log.Cut.Find();
            log.Put(Machine.PrepareEpoch(Node.Epoch, cut, isSmall)!);
            world.Note(cut is not null ? "set aside" : isSmall ? "small gap" : "gap")?.Add($"{log} keeps {Machine.EpochGap!.PreviousLsn}");
        }

        return AcceptsWrites;
    }

    public async Task<Produced?> ProduceAsync(KafkaBatch batch, ClientTransaction? sentIn)
    {
        if (!Admit())
        {
            return null;
        }

        var request = new AppendRequest([]) { Kafka = batch with { IsOrphan = sentIn is not null && IsOver(batch.TxnId) } };
        if (TryPut(() => Machine.PrepareAppend(request, Node.Actor.Now), batch.TxnId) is not { } prepared)
        {
            return null;
        }

        var kind = prepared.Error is not null ? "refusal" : prepared.Records.Count > 0 ? "batch" : "repeat";
        world.Note(kind)?.Add($"{log}: {Encoding.UTF8.GetString(batch.Bytes.Span)} {sentIn} {prepared.Error?.Detail}");
        var isInPlace = prepared.Error is not null || batch.TxnId == (sentIn?.TxnId ?? 0);
        world.Check(Invariant.BatchInItsTransaction, isInPlace, () => $"a batch of {sentIn} is in another transaction");
        if (prepared.Error?.Code == ApiErrorCode.OutOfOrderSequence
            && world.Fault != PlantedFault.DeposedLeaderRejectsSequence && !await log.StillLeadsAsync())
        {
            return null;
        }

        var produced = new Produced(prepared.Error, Node.Epoch);
        return await SettleAsync(prepared.DurableLsn) && !IsFenced(batch.TxnId, prepared.DurableLsn) ? produced : null;
    }

    public async Task<PartitionTransactions?> ServeAsync(PartitionsRequest request)
    {
        if (request.Commit is { } commit)
        {
            var wanted = new TransactionMarker(request.TxnId, request.ProducerId, commit);
            if (!Admit() || TryPut(() => Machine.PrepareMarker(wanted, Node.Actor.Now)) is not { } marker)
            {
                return null;
            }

            world.Note("marker")?.Add($"{log}: {world.Trace!.Shown(request.TxnId)} commit {commit}, {marker.Records.Count} written");
            if (world.Fault != PlantedFault.MarkerAcknowledgedEarly && !await SettleAsync(marker.DurableLsn))
            {
                return null;
            }
        }
        else if (world.Fault != PlantedFault.RecoveryBeforeGaps && !(Admit() && await log.SettleAsync(Machine.LastLsn)))
        {
            return null;
        }

        return AcceptsWrites ? Machine.DescribeTransactions(request) : null;
    }

    private bool IsOver(long txnId) => Node.Metadata.IsOver(txnId, isMirrored: true);

    private bool IsFenced(long txnId, long lsn) =>
        Node.Sync?.Fences(txnId) == true && Node.HasSecondary && log.Ack.Lsn < lsn && world.Fault != PlantedFault.FencedBatchAcknowledged;

    /// <summary>Null if the request must be retried.</summary>
    private Prepared<WriteAnswer>? TryPut(Func<Prepared<WriteAnswer>> prepare, long txnId = 0)
    {
        var (prepared, lastLsn) = (prepare(), Machine.LastLsn);
        return IsFenced(txnId, prepared.DurableLsn) || (prepared.Records.Count > 0 && !MakeRoom(prepared.DurableLsn))
            ? null
            : log.Put(Machine.LastLsn == lastLsn ? prepared : prepare());
    }

    /// <summary>Whether the log may grow to <paramref name="lsn"/>. It may jump for that.</summary>
    private bool MakeRoom(long lsn)
    {
        switch (log.GapBound.Next(Node.Sync, Machine.LastLsn, lsn, Node.HasSecondary ? Math.Min(log.Ack.Lsn, lsn) : lsn))
        {
            case GapStep.Wait when world.Fault != PlantedFault.NoWaitAtSpan:
                world.Note("wait at span")?.Add($"{log}");
                return false;
            case GapStep.Jump when world.Fault != PlantedFault.NoJumpAtSpan:
                log.Put(Machine.PrepareJump());
                log.GapBound.Jumped(Node.Sync!, Machine.LastLsn);
                world.Note("jump")?.Add($"{log}");
                return true;
            default:
                var copy = Node.Region.Peer.Channels[log.Ledger.Channel];
                var isBound = Node is { HasSecondary: true, Sync.Waits: true } && lsn / SmallGap.Span > Machine.LastLsn / SmallGap.Span;
                world.Check(Invariant.TailFitsSmallGap, !isBound || lsn < SmallGap.EndAfter(copy.LastLsn), () => $"{log} outruns {copy}");
                return true;
        }
    }

    private async Task<bool> SettleAsync(long lsn)
    {
        var role = Node.Role;
        return await log.SettleAsync(lsn) && await log.ConfirmAsync(lsn, role);
    }
}
