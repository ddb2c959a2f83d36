using Baton.Core.Cluster;
using Baton.Core.Pairs.Mirroring;
using Baton.Simulation.Tests.Clusters;
using Baton.Simulation.Tests.Runtime;

namespace Baton.Simulation.Tests.Cuts;

/// <summary>Both sides of a barrier, in the order of the node's Barriers.</summary>
internal sealed class Barriers(World world, SimNode node)
{
    /// <summary>Longer than a fetch of an idle partition waits.</summary>
    private const int WaitTicks = 80;

    private Region Region => node.Region;

    /// <summary>One round. It calls the leaders that this node last heard of.</summary>
    public async Task<bool> TryPassAsync(CutBarrier barrier, long metadataLsn = 0, bool needsNewAcks = false)
    {
        var known = node.Known;
        var byLeader = barrier.Left.ToLookup(c => known.Channels[c.Key].Leader);
        var responses = await Task.WhenAll(
            from other in known.Nodes
            where byLeader.Contains(other.Key) || (metadataLsn > 0 && other.Value.IsLive)
            select CallAsync(Region.Nodes[other.Key], new(Region.Peer.Id, byLeader[other.Key].ToDictionary(), metadataLsn, needsNewAcks)));
        if ((metadataLsn == 0 || !responses.Contains(null))
            && (world.Fault == PlantedFault.DeposedLeaderPassesBarrier ? known : await ReadStateAsync()) is { } state)
        {
            var parts = responses.SelectMany(r => r?.Parts ?? []).ToList();
            foreach (var part in parts.Where(p => p.IsReached && p.Term < state.Channels[p.Channel].Term))
            {
                world.Note("deposed at barrier")?.Add($"{part}");
            }

            node.Known = state;
            barrier.Take(parts, state);
            if (barrier.Left.Count == 0)
            {
                return true;
            }
        }

        await node.Actor.Sleep(10);
        return false;
    }

    private Task<ClusterState?> ReadStateAsync() =>
        world.Network.CallAsync(node.Actor, Region.Storage, () => Task.FromResult<ClusterState?>(Region.State), isStorage: true);

    private Task<BarrierResponse?> CallAsync(SimNode to, BarrierRequest request) => to == node
        ? ServeAsync(to, request)
        : world.Network.CallAsync(node.Actor, to.Actor, () => ServeAsync(to, request), Network.CallTimeout + WaitTicks);

    private async Task<BarrierResponse?> ServeAsync(SimNode at, BarrierRequest request)
    {
        if (!await at.Actor.Until(() => at.Metadata.LastLsn >= request.MetadataLsn, WaitTicks))
        {
            return null;
        }

        var began = world.Scheduler.Now;
        var targets = (from channel in request.Channels
                       let led = at.Leader(Region.Channels[channel.Key])
                       where led is not null
                       select (Led: led, Lsn: channel.Value ?? led.DurableLsn)).ToList();
        await at.Actor.Until(() => targets.TrueForAll(IsReached), WaitTicks);
        return new([.. targets.Select(t => new BarrierPart(t.Led.Ledger.Channel, t.Led.Term, t.Lsn, IsReached(t)))]);

        bool IsReached((ILeader Led, long Lsn) target) => target.Lsn == 0
            || (target.Led.Ack is { HasTail: false } ack && ack.Lsn >= target.Lsn && (!request.NeedsNewAcks || ack.HeardAt >= began));
    }
}
