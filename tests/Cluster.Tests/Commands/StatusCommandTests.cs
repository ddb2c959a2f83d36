using System.Text.Json.Nodes;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Cluster;
using Baton.Core.Http.Messages;
using Baton.Core.Metadata;
using Baton.Core.Monitoring.Status;
using Baton.Core.Runtime;
using Microsoft.AspNetCore.Http;

namespace Baton.Cluster.Tests.Commands;

/// <summary>What <c>status</c> reads and waits for, and when it does not say that all is well.</summary>
public sealed class StatusCommandTests
{
    private const string Service = "GET /api/status/service";

    private static readonly ClusterPlan Plan = new() { Nodes = 1, Gateways = 1 };

    [Fact]
    public Task Versions_are_those_that_the_programs_report_and_a_gateway_that_is_down_is_no_problem() =>
        TestCluster.RunAsync(Plan, async cluster =>
        {
            var (version, gateway) = (ProgramVersion.Number, cluster.A.Gateways[0]);
            Tap.Intercept(gateway, "GET /health", (http, next) =>
            {
                // As a gateway responds that has no route yet.
                http.Response.OnStarting(() => Task.FromResult(http.Response.StatusCode = 503));
                return next(http);
            });

            await cluster.ExpectAsync("status", 0, $"Versions: control plane {version}; nodes {version} (1); gateway {version}\n");
            var json = JsonNode.Parse(await cluster.ExpectAsync("status --json"))!;
            Every.Item(
                [json["topology"], json["topology"]!["nodes"]![0], json["gateway"]],
                program => Assert.Equal(version, (string?)program!["programVersion"]));

            var olderNode = Tap.Rewrite<TopologyView>(cluster.A.ControlPlane, "GET /api/topology", (_, topology) => topology with
            {
                Nodes = [topology.Nodes[0] with { ProgramVersion = null }],
            });
            Assert.Null(JsonNode.Parse(await cluster.ExpectAsync("status --json"))!["topology"]!["nodes"]![0]!["programVersion"]);
            olderNode.Remove();

            var proxyError = Results.Content("<html>Bad gateway</html>", "text/html", statusCode: 502);
            Tap.Intercept(gateway, "GET /health", (http, _) => proxyError.ExecuteAsync(http));
            var down = await cluster.ExpectAsync("status", 0, "(1); gateway did not respond\n");
            Assert.Matches("not respond.*clients", down.Split('\n')[^1]);
        });

    [Fact, Tier(Tier.Nightly)]
    public Task It_waits_for_a_channel_that_is_opening() =>
        TestCluster.RunAsync(Plan, async cluster =>
        {
            List<ServiceProblem> seen = [];
            Tap.Rewrite<ServiceReport>(cluster.A.ControlPlane, Service, (_, report) =>
            {
                seen.AddRange(report.Problems);
                return report;
            });
            cluster.A.Nodes[0].Pause(TimeSpan.FromSeconds(3));
            await cluster.ExpectAsync("create ch");

            await cluster.ExpectAsync("status", 0, "All is well.");
            Assert.Contains(seen, problem => problem.Cause.StartsWith("ch cannot be written or read", StringComparison.Ordinal));
        });

    [Fact, Tier(Tier.Nightly)]
    public Task It_waits_for_a_new_replica_and_reports_one_that_stays_behind() =>
        TestCluster.RunAsync(Plan with { Nodes = 2 }, async cluster =>
        {
            var a = cluster.A.Client;
            CutBetweenNodes(TimeSpan.FromSeconds(3));
            await a.CreateChannelAsync("late", copies: 2);
            Assert.NotEqual(ReplicaProgress.InSync, Assert.Single((await a.ChannelAsync("late")).Replicas).State);
            await cluster.ExpectAsync("status", 0, "All is well.");

            CutBetweenNodes(TimeSpan.FromHours(1));
            await a.CreateChannelAsync("behind", copies: 2);
            var run = await cluster.Operator.RunAsync("status");
            Assert.Equal(1, run.ExitCode);
            Assert.Matches(@"! \d channels? with an out-of-sync replica: [^.]*behind", run.Printed);

            void CutBetweenNodes(TimeSpan duration) => cluster.Network.Cut(
                (from, to) => (from.Host, to.Host) is ("a-node1", "a-node2") or ("a-node2", "a-node1"), duration);
        });

    [Fact]
    public Task Storage_that_throttles_is_named_also_when_the_state_cannot_be_read() => TestCluster.RunAsync(Plan, async cluster =>
    {
        cluster.A.Storage.Throttle();

        var run = await cluster.Operator.RunAsync("status");

        Assert.Equal((2, ""), (run.ExitCode, run.Printed));
        Assert.Matches("^The cluster's state cannot be read.*throttl", run.Error);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_failing_job_of_the_gateway_is_shown_with_the_next_step() => TestCluster.RunAsync(Plan, async cluster =>
    {
        cluster.A.Gateways[0].Settings.AddRange(["Oidc:Issuer=https://issuer.test", "Oidc:Audience=baton"]);
        await cluster.A.Gateways[0].RestartAsync();

        await cluster.ExpectEventuallyAsync("status", 1, "! Job issuer-keys is failing on gateway a-gateway1");

        await cluster.ExpectAsync("status", 1, "Check Oidc:Issuer");
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_primary_reads_the_lag_of_each_partition_and_a_mirror_that_cannot_be_checked_is_a_problem() =>
        Pair.RunAsync(Pair.Plan, async pair =>
        {
            await pair.AttachAsync("--exclude tmp");
            await pair.Primary.RunAsync(new CreateTopic("orders", 1), new CreateTopic("tmp", 1));
            await pair.Cluster.ExpectEventuallyAsync("status -c a", 0, "All is well.");

            var run = await pair.Cluster.Operator.RunAsync("status -c a");
            Assert.Matches(@" b [\d.]+ m?s$", run.Row("orders-0 "));
            Assert.EndsWith("not mirrored", run.Row("tmp-0 "), StringComparison.Ordinal);

            Tap.Reject(pair.Cluster.A.ControlPlane, "GET /api/mirror", 503);
            await pair.Cluster.ExpectAsync("status -c a", 1, "! Mirroring could not be checked.");
        });
}
