using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Interception;
using Baton.Core.Monitoring.Status;
using Baton.Core.Runtime.Errors;
using Baton.Edge.Jobs;
using Baton.Gateway.Monitoring.Status;
using Microsoft.Extensions.DependencyInjection;
using static Baton.Cluster.Tests.Harness.Interception.ResponseFaults;
using static Baton.Cluster.Tests.Http.HttpScenario;

namespace Baton.Cluster.Tests.Http;

/// <summary>What a gateway says of its work.</summary>
public sealed class GatewayStatusTests
{
    [Fact, Tier(Tier.Nightly)]
    public Task The_metrics_count_requests_retries_and_polls_with_the_labels_of_the_manual() => RunAsync(nodes: 1, async s =>
    {
        await s.RestartGatewayAsync();
        Tap.Intercept(s.Leader, Appends, First(1, (http, _) => RejectAsync(http, ApiErrorCode.Unavailable)));
        await s.AppendAsync();
        await s.AppendAsync();
        await s.FailAppendAsync(ApiErrorCode.NotFound, "nothing");

        var families = PrometheusText.Parse(await s.MetricsAsync());

        Assert.Equal(2, families.Value("baton_gateway_requests_total", ("code", "200")));
        Assert.Equal(1, families.Value("baton_gateway_requests_total", ("code", "404")));
        Assert.Equal(3, families.Value("baton_gateway_request_seconds_count"));
        Assert.Equal(1, families.Value("baton_gateway_held_seconds_count"));
        Assert.Equal(0, families.Value("baton_gateway_held_requests"));
        Assert.Equal(1, families.Value("baton_gateway_retries_total", ("reason", "unavailable")));
        Assert.Equal(1, families.Value("baton_gateway_route_polls_total", ("outcome", "changed"), ("source", "controlPlane")));
        Assert.Equal(s.Routes.Version, families.Value("baton_gateway_route_version"));
        Assert.Equal(2, families.Value("baton_gateway_route_channels"));
        Assert.Equal(1, families.Value("baton_gateway_producers"));
        await MetricsPage.HasTheLabelsOfAsync(families);
    });

    [Fact]
    public Task The_service_check_adds_the_gateways_jobs_with_causes_and_its_health_has_them_without() => RunAsync(nodes: 1, async s =>
    {
        // A heartbeat must have reported the new channel open.
        await s.Cluster.Operator.InsistAsync("status");
        await FailJobAsync(s.Leader, "log-paging");
        await FailJobAsync(s.Gateway, "node-pings");

        var report = (await s.CallAsync<ServiceReport>("status/service")).Value;
        var health = (await s.CallAsync<GatewayHealth>("health")).Value;

        Assert.Collection(
            report.Problems.Select(p => p.Cause),
            cause => Assert.Matches($"log-paging .*node {s.Leader}: a private path", cause),
            cause => Assert.Matches($"node-pings .*gateway {s.Gateway}: a private path", cause));
        Assert.EndsWith(": its log has the cause.", Assert.Single(health.Problems!).Cause, StringComparison.Ordinal);
    });

    private static async Task FailJobAsync(Server server, string name)
    {
        var job = server.Services.GetRequiredService<RunningJobs>()[name];
        await job.StopAsync(CancellationToken.None);
        job.Health.Failed("a private path", isFinal: true);
    }
}
