using System.Net;
using System.Text;
using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Http.Messages;
using Baton.Core.Runtime.Errors;
using static Baton.Cluster.Tests.Http.HttpScenario;

namespace Baton.Cluster.Tests.Http;

/// <summary>How much a gateway holds at most, and what becomes of it at SIGTERM.</summary>
public sealed class LimitAndStopTests
{
    [Fact, Tier(Tier.Nightly)]
    public Task Requests_for_an_offline_channel_are_held_up_to_the_limit_and_others_get_429() =>
        RunAsync(nodes: 1, ["Gateway:MaxHeldRequests=2"], async s =>
        {
            s.DeliverReports();
            s.Leader.KillForNow();
            Task[] held = [s.AppendAsync(), s.AppendAsync()];
            await s.Cluster.UntilAsync("the channel is offline", () => s.Routes.Find("ch") is { Leader: null });
            await s.UntilHeldAsync(2);

            var problem = await s.FailAppendAsync(ApiErrorCode.Overloaded);

            Assert.Contains("Gateway:MaxHeldRequests", problem.Detail, StringComparison.Ordinal);
            Assert.Contains("{limit=\"held_requests\"} 1\n", await s.MetricsAsync(), StringComparison.Ordinal);
            s.Leader.Start();
            await Task.WhenAll(held);
            await s.UntilHeldAsync(0);
            await s.AppendAsync();
        });

    [Fact]
    public Task Large_bodies_beyond_the_budget_get_429_and_small_ones_go_on() =>
        RunAsync(nodes: 1, ["Gateway:MaxRequestBytesInFlight=8388608"], async s =>
        {
            var (arrival, text) = (new TaskCompletionSource(), new string('x', 100_000));
            var appends = Tap.Intercept(s.Leader, Appends, ResponseFaults.DelayUntil(arrival.Task));
            var json = """{"messages":[{"payload":"AAAA"}]}""".PadRight(8 << 20);
            using var body = new StringContent(json, Encoding.UTF8, "application/json");
            var large = s.SendAsync("POST", "channels/ch/messages", body);
            await s.Cluster.UntilAsync("the node has the large body", () => appends.Count == 1);

            var problem = await s.FailAppendAsync(ApiErrorCode.Overloaded, text: text);
            var small = s.AppendAsync();

            Assert.Contains("Gateway:MaxRequestBytesInFlight", problem.Detail, StringComparison.Ordinal);
            Assert.Contains("{limit=\"request_bytes_in_flight\"} 1\n", await s.MetricsAsync(), StringComparison.Ordinal);
            await s.Cluster.UntilAsync("the node has the small body", () => appends.Count == 2);
            arrival.SetResult();
            using var response = await large;
            Assert.Equal(HttpStatusCode.OK, response.StatusCode);
            await small;
            await s.AppendAsync(text);
        });

    [Fact, Tier(Tier.Nightly)]
    public Task After_SIGTERM_the_gateway_refuses_connections_and_finishes_what_it_holds() => RunAsync(nodes: 2, async s =>
    {
        s.Leader.KillForNow();
        var append = s.AppendAsync();
        await s.UntilHeldAsync(1);

        var ended = s.Gateway.TerminateAsync();
        await s.Cluster.AdvanceAsync(TimeSpan.FromSeconds(1));
        await Assert.ThrowsAsync<HttpRequestException>(() => s.CallAsync<object>("health"));
        Assert.False(append.IsCompleted);
        s.DeliverReports();

        await append;
        await ended.WaitAsync(TimeSpan.FromSeconds(5), s.Cluster.Test);
        Assert.Equal("m", await s.Client.TextsAsync("ch"));
    });

    [Fact, Tier(Tier.Nightly)]
    public Task After_SIGTERM_a_long_poll_of_an_offline_channel_gets_503_with_the_reason() =>
        RunAsync(nodes: 1, ["Gateway:HoldMs=1000"], async s =>
        {
            s.DeliverReports();
            s.Leader.KillForNow();
            var read = s.CallAsync<ReadResponse>("channels/ch/messages?waitMs=60000");
            await s.Cluster.UntilAsync("the channel is offline", () => s.Routes.Find("ch") is { Leader: null });

            await s.Gateway.TerminateAsync().WaitAsync(TimeSpan.FromSeconds(5), s.Cluster.Test);

            Assert.Contains("no live node", (await read).AssertProblem(ApiErrorCode.Unavailable).Detail, StringComparison.Ordinal);
        });

    [Fact]
    public Task After_SIGTERM_a_long_poll_returns_what_there_is() => RunAsync(nodes: 1, async s =>
    {
        var next = await s.NextLsnAsync();
        var reads = Tap.Watch(s.Leader, Reads);
        var read = s.CallAsync<ReadResponse>($"channels/ch/messages?from={next}&waitMs=60000");
        await s.Cluster.UntilAsync("the read waits at the node", () => reads.Count == 1);

        await s.Gateway.TerminateAsync().WaitAsync(TimeSpan.FromSeconds(5), s.Cluster.Test);

        Assert.Empty((await read).Value.Messages);
    });
}
