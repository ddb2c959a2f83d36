using Baton.Core.Http.Routes;
using Baton.Core.Pairs.Roles;
using Baton.Node.Cluster;

namespace Baton.Node.Pairs.Mirroring;

/// <summary>
/// Passes a member's commit from a secondary to the primary. After a switchover the last commit of each member arrives at the former
/// primary. kafkajs drops a commit that gets NOT_COORDINATOR, rejoins, and would consume those messages again. Members still move to the
/// primary, with their next heartbeat.
/// </summary>
internal sealed class CommitRelay(MirrorRole role, PeerClusters peers, ILogger<CommitRelay> log)
{
    /// <summary>The primary's response to <paramref name="request"/>; null where there is none, and the client is sent there.</summary>
    public async Task<byte[]?> SendAsync(byte[] request, CancellationToken ct)
    {
        if (role.Mirror is not PairRole.Secondary { Source: var primary })
        {
            return null;
        }

        try
        {
            var leader = await peers.MetadataLeaderAsync(primary, ct);
            var route = MirrorRoutes.MirrorCommit.Sending(new RelayedCommit(request));
            var response = await peers.CallAsync(primary, leader, route, PeerClusters.ShortTimeout, ct);
            return response.Kafka;
        }
        catch (PeerException e)
        {
            log.LogWarning(
                "Failed to relay a commit to cluster {Primary}; redirecting the client there: {Reason}", primary.ClusterId, e.Message);
            return null;
        }
    }
}
