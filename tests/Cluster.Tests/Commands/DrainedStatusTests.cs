using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Scenarios;

namespace Baton.Cluster.Tests.Commands;

public sealed class DrainedStatusTests
{
    [Fact]
    public Task The_replica_of_a_drained_leader_is_no_problem() => TestCluster.RunAsync(new() { Nodes = 3, Gateways = 1 }, async cluster =>
    {
        await cluster.ExpectAsync("create events --copies 3");
        await cluster.ExpectEventuallyAsync("status", 0, "3 of 3");
        await cluster.ExpectAsync("move events a-node3");
        await cluster.ExpectAsync("drain a-node3 --keep --yes");

        await cluster.ExpectEventuallyAsync("status", 0, "Drained: a-node3");
    });
}
