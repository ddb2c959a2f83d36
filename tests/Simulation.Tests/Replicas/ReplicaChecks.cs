using Baton.Core.Cluster;
using Baton.Core.Http.Messages;
using Baton.Core.Log.Wal;
using Baton.Core.Recovery;
using Baton.Simulation.Tests.Clusters;
using Baton.Storage.Replicas;

namespace Baton.Simulation.Tests.Replicas;

/// <summary>Compares the replicas in a region's block stores with its ledgers.</summary>
internal sealed class ReplicaChecks(World world, Region region)
{
    private IEnumerable<(Ledger Ledger, SimNode Node, bool IsInSync)> Live => ReplicasIn(region.State).Where(r => !r.Node.Actor.IsDead);

    /// <summary>Only a forged replica may differ from the log, and it must not follow then.</summary>
    public void CheckHeartbeat(SimNode node, IEnumerable<HeartbeatChannel> accounts)
    {
        foreach (var account in accounts.Where(a => a.State == FollowState.Following || !node.Real!.Disk.WasForged))
        {
            var ledger = region.Channels[account.Name];
            world.Check(Invariant.ReplicaIsAPrefix, EndsInLog(node, ledger), () => $"{node.Id} has a record that {ledger} lacks");
        }
    }

    /// <summary>Checks a write of the cluster state. A restarted node's disk counts from its join.</summary>
    public void CheckInSync(ClusterState before, ClusterState next)
    {
        foreach (var (ledger, node, _) in ReplicasIn(next).Where(r => r.IsInSync && next.Nodes[r.Node.Id].Instance == r.Node.Instance))
        {
            var mayLack = node.Real!.Disk.WasCorrupted || ReplicasIn(before).Contains((ledger, node, true));
            var leastLsn = mayLack ? 0 : ledger.Entries.LastOrDefault(e => e.Term < next.Channels[ledger.Channel].Term)?.Lsn ?? 0;
            var lastLsn = LogOf(node, ledger)?.LastLsn ?? 0;
            world.Check(
                Invariant.NoFalseInSync,
                EndsInLog(node, ledger) && lastLsn >= leastLsn,
                () => $"{node.Id} is in sync with {ledger} at LSN {lastLsn}, which is wrong or below {leastLsn}");
        }
    }

    /// <summary>Waits until the replicas of all live nodes are in sync and complete, and compares every record.</summary>
    public async Task CheckCaughtUpAsync()
    {
        await world.ExpectAsync(
            () => Live.All(r => r.IsInSync && LogOf(r.Node, r.Ledger)?.LastLsn == r.Ledger.LastLsn), $"the replicas of {region}");
        await Task.WhenAll(Live.Select(r => CompareAsync(r.Node, r.Ledger)));
    }

    private static ReplicaLog? LogOf(SimNode node, Ledger ledger) => node.Real!.Replicas.Store.Find(ledger.Channel);

    private static bool EndsInLog(SimNode node, Ledger ledger) =>
        LogOf(node, ledger)?.Last is not { Lsn: > 0 } last || ledger.At(last.Lsn)?.Mark == new RecordMark(last.Term, last.Crc);

    private async Task CompareAsync(SimNode node, Ledger ledger)
    {
        var log = LogOf(node, ledger)!;
        var (firstLsn, lastLsn) = (log.FirstLsn, log.LastLsn);
        var held = (from batch in await log.ReadBatchesAsync(firstLsn, int.MaxValue, CancellationToken.None)
                    from entry in WalBatchCodec.Decode(batch.Bytes).Entries
                    select new Entry(entry.Lsn, batch.Term, entry.Record, ledger.State).Mark).ToList();

        // The read ends early at a corrupt batch, or at one that is evicted meanwhile.
        var expected = ledger.Entries.Where(e => e.Lsn >= firstLsn && e.Lsn <= lastLsn).Select(e => e.Mark)
            .Take(node.Real!.Disk.WasCorrupted || log.FirstLsn > firstLsn ? held.Count : int.MaxValue);
        world.Check(Invariant.ReplicaIsAPrefix, held.SequenceEqual(expected), () => $"the replica of {ledger} at {node.Id} differs");
    }

    private IEnumerable<(Ledger Ledger, SimNode Node, bool IsInSync)> ReplicasIn(ClusterState state) =>
        from ledger in region.Partitions
        from replica in state.Channels[ledger.Channel].Replicas
        select (ledger, region.Nodes[replica.NodeId], replica.State == ReplicaProgress.InSync);
}
