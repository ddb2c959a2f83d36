using Baton.Core.Pairs.Mirroring;
using Baton.Core.Pairs.Roles;
using Baton.Node.Cluster;
using Baton.Simulation.Tests.Clusters;

namespace Baton.Simulation.Tests.DataPath;

/// <summary>Asks the other region's metadata leader over the simulated network, which has its own timeout.</summary>
internal sealed class PeerRoles(SimNode node) : IPeerRoles
{
    public async Task<MirrorRoleView> RoleAsync(MirrorPeer peer)
    {
        var region = node.Region.Peer;
        return await region.CallAsync(
                node.Actor, region.Metadata, led => Task.FromResult<MirrorRoleView?>(led.Node.Real!.Get<MirrorRole>().View()))
            ?? throw new PeerException($"cluster {peer.ClusterId} did not respond");
    }
}
