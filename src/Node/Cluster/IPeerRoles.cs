using Baton.Core.Pairs.Mirroring;
using Baton.Core.Pairs.Protection;
using Baton.Core.Pairs.Roles;

namespace Baton.Node.Cluster;

/// <summary>The one call that a channel makes to another cluster. The simulation has its own network for it.</summary>
internal interface IPeerRoles
{
    /// <summary>The role of <paramref name="peer"/> by its metadata leader, which knows of a promotion before any client writes.</summary>
    /// <exception cref="PeerException">That has not responded within <see cref="TimeoutStreak.Wait"/>.</exception>
    public Task<MirrorRoleView> RoleAsync(MirrorPeer peer);
}
