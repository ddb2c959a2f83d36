using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Platform;
using Baton.Core.Cluster;
using Baton.Functions.Cluster;
using Baton.Node.Log.Channels;
using Baton.Storage.Cluster;
using Microsoft.Extensions.DependencyInjection;

namespace Baton.Cluster.Tests.Cluster;

/// <summary>What the tests of membership do to a node, and see of it.</summary>
internal static class NodeControls
{
    /// <summary>No node is failed over for its silence, and none is pinged.</summary>
    public const string NoFailover = "Failover:HeartbeatTimeoutMs=600000";

    public static string JoinRoute(this Server node) => $"PUT /api/nodes/{node}";

    /// <summary>The only heartbeats that go to the control plane are those of a node that leaves.</summary>
    public static string LeaveRoute(this Server node) => $"POST /api/nodes/{node}/heartbeat";

    public static T Service<T>(this Server server)
        where T : notnull => server.Services.GetRequiredService<T>();

    public static bool Leads(this Server node, string channel) => node.IsStarted && node.Service<ChannelTable>().Find(channel) is not null;

    /// <summary>Fails its calls to the tables of nodes and of the cluster state. It still reaches its logs.</summary>
    public static void FailHeartbeatsOf(this Region region, Server node) => region.Storage.Faults = (caller, call) =>
        caller.Host == node.Host && call.RequestUri!.AbsolutePath.Split('/', '(').Any(t => t is TableNames.Nodes or TableNames.ClusterState)
            ? StorageFault.Throttled
            : StorageFault.None;

    public static async Task<ClusterState> StateAsync(this Region region) =>
        (await region.ControlPlane.Service<ClusterStateStore>().ReadAsync(CancellationToken.None)).State;

    /// <summary>Starts a cluster with the channel <c>ch</c>, and gives the test the node that leads everything.</summary>
    public static Task RunAsync(int nodes, string[] settings, Func<TestCluster, Server, Task> test) =>
        TestCluster.RunAsync(new() { Nodes = nodes, Gateways = 1, Settings = settings, Timeout = TimeSpan.FromMinutes(1) }, async cluster =>
        {
            await cluster.Operator.InsistAsync("create ch");
            await cluster.Operator.InsistAsync("status");
            await cluster.UntilAsync("ch is open", () => cluster.A.Nodes.Any(node => node.Leads("ch")));
            await test(cluster, cluster.A.Nodes.Single(node => node.Leads("ch")));
        });

    public static Server OtherThan(this Region region, Server node) => region.Nodes.Single(other => other != node);
}
