using Baton.Cluster.Tests.Clusters;
using Baton.Cluster.Tests.Interception;
using Baton.Cluster.Tests.Nodes;
using Baton.Cluster.Tests.Scenarios;
using Baton.Core.Status;
using Microsoft.AspNetCore.Http;

namespace Baton.Cluster.Tests.Status;

/// <summary><c>GET /api/status/service</c>.</summary>
public sealed class ServiceReportTests
{
    [Fact]
    public Task A_node_without_the_route_is_not_checked_and_one_that_does_not_respond_is_a_problem() =>
        TestCluster.RunAsync(new() { Nodes = 2, Gateways = 1, Settings = [NodeControls.NoFailover] }, async cluster =>
        {
            var older = cluster.A.BusiestNode;
            var silent = cluster.A.OtherThan(older);
            Tap.Reject(older, "GET /status/problems", StatusCodes.Status404NotFound);
            silent.KillForNow();

            var report = await cluster.A.Client.GetAsync<ServiceReport>("api/status/service");

            Assert.EndsWith($": {older}.", report.NotChecked, StringComparison.Ordinal);
            Assert.Contains(report.Problems, p => p.Cause.StartsWith($"Node {silent} could not be checked", StringComparison.Ordinal));
        });
}
