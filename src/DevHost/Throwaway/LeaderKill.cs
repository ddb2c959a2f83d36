using Baton.Core.Http.Routes;
using Baton.DevHost.Chaos;
using Baton.DevHost.Clusters;

namespace Baton.DevHost.Throwaway;

/// <summary>Kills a partition's leader. Nodes that were killed before are restarted first, so every kill causes a failover.</summary>
internal static class LeaderKill
{
    /// <returns>The id of the killed node. Its failover has only begun.</returns>
    public static async Task<string> RunAsync(LocalCluster cluster, string topic, int partition, CancellationToken ct)
    {
        if (cluster.NodeCount < 2)
        {
            throw new ControlException(StatusCodes.Status409Conflict, "The cluster has 1 node, so none could take over. Start 2 or more.");
        }

        // Lets the previous failover finish: a node that is back before that would stay the leader.
        await FindLiveLeaderAsync(cluster, topic, partition, ct);
        await Task.WhenAll(Enumerable.Range(0, cluster.NodeCount).Select(node => EnsureReadyAsync(cluster, node, ct)));

        var leader = await FindLiveLeaderAsync(cluster, topic, partition, ct);
        await cluster.KillNodeAsync(cluster.NodeIndex(leader));
        return leader;
    }

    private static async Task EnsureReadyAsync(LocalCluster cluster, int node, CancellationToken ct)
    {
        if (!cluster.IsNodeRunning(node))
        {
            // A cancelled start would leave a running node whose address is unknown.
            await cluster.StartNodeAsync(node, CancellationToken.None);
        }

        await ClusterClient.UntilAsync(
            $"node {cluster.NodeId(node)} has joined",
            async () =>
            {
                var address = cluster.NodeAddress(node);
                var response = await cluster.Client.NodeAsync(address, StatusRoutes.ReadReadinessOfNode, asControlPlane: false, ct);
                return response.Status == 200;
            },
            TwoClusters.Patience,
            ct);
    }

    private static async Task<string> FindLiveLeaderAsync(LocalCluster cluster, string topic, int partition, CancellationToken ct)
    {
        string? leader = null;
        await ClusterClient.UntilAsync(
            $"{topic}-{partition} has a live leader",
            async () =>
            {
                leader = await ReadLeaderAsync(cluster, topic, partition, ct);
                return leader is not null && cluster.IsNodeRunning(cluster.NodeIndex(leader));
            },
            TwoClusters.Patience,
            ct);
        return leader!;
    }

    private static async Task<string?> ReadLeaderAsync(LocalCluster cluster, string topic, int partition, CancellationToken ct)
    {
        var route = StatusRoutes.ReadTopicReport.With(InQuery.Name, topic).With(InQuery.Skip, partition).With(InQuery.Max, 1);
        var response = await cluster.Client.NodeAsync(cluster.Gateway, route, asControlPlane: false, ct);
        return response switch
        {
            { Status: 404 } => throw new ControlException(
                response.Status, $"Topic '{topic}' does not exist. Create it, or produce to it, before you kill its leader."),
            { Status: 400 or 401 or 403 } => throw new ControlException(
                response.Status, $"Could not find the leader of {topic}-{partition}: {response.Problem?.Detail}"),
            { Body: { Partitions: [] } report } => throw new ControlException(
                StatusCodes.Status404NotFound, $"Topic '{topic}' has no partition {partition}. Give 0 to {report.Usage.Partitions - 1}."),
            _ => response.Value.Partitions[0].Leader,
        };
    }
}
