using System.Collections.Concurrent;
using Baton.Core.Pairs.Mirroring;
using Baton.Core.Pairs.Protection;
using Baton.Core.Pairs.Roles;
using Baton.Node.Runtime;

namespace Baton.Node.Cluster;

/// <summary>Lets the channels that ask a cluster for its role at the same time, or within its lease, share one call.</summary>
internal sealed class SharedPeerRoles(PeerClusters peers, TimeProvider time)
{
    private readonly ConcurrentDictionary<string, PeerCheck> _checks = new(StringComparer.Ordinal);

    /// <summary>The role of <paramref name="peer"/> by its metadata leader, which knows of a promotion before any client writes.</summary>
    /// <exception cref="PeerException">That has not responded within <see cref="TimeoutStreak.Wait"/>.</exception>
    public Task<MirrorRoleView> RoleAsync(MirrorPeer peer) =>
        _checks.AddOrUpdate(peer.ClusterId, _ => CheckOf(peer), (_, known) => known.Peer == peer ? known : CheckOf(peer)).Role.ReadAsync();

    private PeerCheck CheckOf(MirrorPeer peer) =>
        new(peer, new(() => peers.RoleAsync(peer, TimeoutStreak.Wait, CancellationToken.None), LeaseOf, time));

    private static TimeSpan LeaseOf(MirrorRoleView view) => TimeSpan.FromMilliseconds(view.LeaseMs ?? 0);

    private sealed record PeerCheck(MirrorPeer Peer, LeasedCheck<MirrorRoleView> Role);
}
