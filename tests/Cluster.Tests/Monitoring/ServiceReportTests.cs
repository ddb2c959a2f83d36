using Baton.Cluster.Tests.Cluster;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Monitoring.Status;

namespace Baton.Cluster.Tests.Monitoring;

/// <summary><c>GET /api/status/service</c>.</summary>
public sealed class ServiceReportTests
{
    [Fact]
    public Task A_node_that_does_not_respond_is_a_problem() =>
        TestCluster.RunAsync(new() { Nodes = 2, Gateways = 1, Settings = [NodeControls.NoFailover] }, async cluster =>
        {
            var silent = cluster.A.OtherThan(cluster.A.BusiestNode);
            silent.KillForNow();

            var report = await cluster.A.Client.GetAsync<ServiceReport>("api/status/service");

            Assert.Contains(report.Problems, p => p.Cause.StartsWith($"Node {silent} could not be checked", StringComparison.Ordinal));
        });
}
