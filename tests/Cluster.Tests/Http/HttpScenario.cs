using System.Net.Http.Headers;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Http.Messages;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Json;
using Baton.Edge.Connections;
using Baton.Edge.Tls;
using Baton.Gateway.Cluster;
using Baton.Gateway.Failover.Forwarding;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;

namespace Baton.Cluster.Tests.Http;

/// <summary>
/// An HTTP client of one gateway. One node leads the empty channel <c>ch</c> and the metadata. Failure reports are lost until a test
/// delivers them, and the gateway's timeouts are long unless a test sets them.
/// </summary>
internal sealed class HttpScenario
{
    /// <summary>Routes for a <see cref="Tap"/>.</summary>
    public const string Appends = "POST /messages", Reads = "GET /messages";

    private const string RouteAtNode = "GET /route", RouteAtControlPlane = "GET /api/gateway/route";

    private static readonly string[] Defaults =
        ["Gateway:HoldMs=60000", "Gateway:AttemptTimeoutMs=60000", "Gateway:ConnectTimeoutMs=30000", "Placement:AutoRebalance=false"];

    private readonly HttpClient _http;

    private HttpScenario(TestCluster cluster, Server leader)
    {
        (Cluster, Leader, Queue) = (cluster, leader, new UrgentQueue(cluster.A));
        _http = new Connector(cluster.Network.TransportOf(cluster.Test), TlsTrust.Public, cluster.Test)
            .CreateClient(new ConnectionOptions { Forwards = true });
    }

    public TestCluster Cluster { get; }

    public RegionClient Client => Cluster.A.Client;

    public UrgentQueue Queue { get; }

    /// <summary>The first leader.</summary>
    public Server Leader { get; }

    /// <summary>The second of two nodes.</summary>
    public Server Other => Cluster.A.Nodes.Single(node => node != Leader);

    public Server Gateway => Cluster.A.Gateways[0];

    public RouteTable Routes => Gateway.Services.GetRequiredService<RouteTable>();

    /// <summary>The leader of <c>ch</c> as the gateway knows it.</summary>
    public RouteEntry? Route => Routes.Find("ch")?.Leader;

    /// <summary>What the gateway has reported.</summary>
    public List<UrgentFailoverMessage> Reports => Queue.ReportsOf(Gateway);

    public static Task RunAsync(int nodes, Func<HttpScenario, Task> test) => RunAsync(nodes, [], test);

    public static Task RunAsync(int nodes, string[] settings, Func<HttpScenario, Task> test) =>
        TestCluster.RunAsync(new() { Nodes = nodes, Gateways = 1, Settings = [.. Defaults, .. settings] }, async cluster =>
        {
            var client = cluster.A.Client;
            await client.CreateChannelAsync("ch", copies: 1);
            var scenario = new HttpScenario(cluster, await client.LeaderAsync("ch"));
            await cluster.UntilAsync("the gateway has ch", () => scenario.Route is not null && scenario.Routes.Nodes == nodes);
            await test(scenario);
        });

    public static JsonContent Json(object body) => JsonContent.Create(body, options: BatonJson.Options);

    /// <summary>One request to the gateway. It has the client secret, unless <paramref name="setHeaders"/> replaces that.</summary>
    public async Task<HttpResponseMessage> SendAsync(
        string method, string path, HttpContent? body = null, Action<HttpRequestHeaders>? setHeaders = null, CancellationToken ct = default)
    {
        using var request = new HttpRequestMessage(new HttpMethod(method), $"http://{Gateway}/{path}") { Content = body };
        request.Headers.Authorization = new AuthenticationHeaderValue("Bearer", Region.ClientSecret);
        setHeaders?.Invoke(request.Headers);
        return await _http.SendAsync(request, ct);
    }

    public Task<Response<T>> CallAsync<T>(string path, object? body = null, string? producer = null) =>
        Client.CallAsync<T>(Gateway.Host, path, body, producer);

    /// <summary>One append without a producer id, which must succeed.</summary>
    public Task<AppendResponse> AppendAsync(string text = "m", string channel = "ch") => Gateway.AppendAsync(channel, text);

    /// <summary>The same, but it must fail with <paramref name="code"/>.</summary>
    public async Task<Problem> FailAppendAsync(ApiErrorCode code, string channel = "ch", string text = "m") =>
        (await Gateway.TryAppendAsync(channel, text)).AssertProblem(code);

    /// <summary>Where a read of <c>ch</c> must begin in order to wait.</summary>
    public async Task<long> NextLsnAsync() => (await CallAsync<ReadResponse>("channels/ch/messages")).Value.LastLsn + 1;

    public Task<string> MetricsAsync() => Gateway.ScrapeAsync();

    public async Task AssertRetriedAsync(string reason) =>
        Assert.Contains($"baton_gateway_retries_total{{reason=\"{reason}\"}}", await MetricsAsync(), StringComparison.Ordinal);

    /// <summary>A report would have reached the queue by the end of this.</summary>
    public async Task AssertNoReportAsync()
    {
        await Cluster.AdvanceAsync(TimeSpan.FromMilliseconds(100));
        Assert.Empty(Reports);
    }

    public Task UntilHeldAsync(int requests) =>
        Cluster.UntilAsync($"{requests} requests are held", () => Gateway.Services.GetRequiredService<HeldRequests>().Now == requests);

    public void DeliverReports() => Queue.Delivers = _ => true;

    /// <summary>Moves <c>ch</c> to the other node, and waits until the first leader gives that hint.</summary>
    public async Task MoveAsync()
    {
        await Client.MoveAsync("ch", Other);
        await Cluster.EventuallyAsync(
            "the first leader names the next",
            async () => (await Leader.GetAsync<ReadResponse>("channels/ch/messages")).Problem?.Leader?.NodeId == Other.Host);
    }

    /// <summary>Starts another process of the gateway, and waits for its first route.</summary>
    public async Task RestartGatewayAsync()
    {
        Gateway.Kill(TimeSpan.Zero);
        await Cluster.UntilAsync("the gateway has a route", () => Gateway.IsStarted && Routes.Version >= 0);
    }

    /// <summary>The gateway keeps its present route until the result is completed.</summary>
    public async Task<TaskCompletionSource> DelayRoutesAsync()
    {
        var arrival = new TaskCompletionSource();
        foreach (var node in Cluster.A.Nodes)
        {
            Tap.Intercept(node, RouteAtNode, ResponseFaults.DelayUntil(arrival.Task));
        }

        // Its waiting polls have passed the taps already.
        await RestartGatewayAsync();
        Tap.Intercept(Cluster.A.ControlPlane, RouteAtControlPlane, ResponseFaults.DelayUntil(arrival.Task));
        return arrival;
    }

    /// <summary>As in the first release, only the control plane serves the route. The gateway gets it with this change.</summary>
    public async Task RewriteRoutesAsync(Func<RouteView, RouteView> change)
    {
        foreach (var node in Cluster.A.Nodes)
        {
            Tap.Reject(node, RouteAtNode, StatusCodes.Status404NotFound);
        }

        Tap.Rewrite<RouteView>(Cluster.A.ControlPlane, RouteAtControlPlane, (_, route) => change(route));
        await RestartGatewayAsync();
    }
}

/// <summary>What the gateway adds to a request.</summary>
internal static class ForwardedHeaders
{
    /// <summary>The producer id and sequence, as in <c>id;1</c>; null if it has none.</summary>
    public static string? Producer(this TappedRequest request) => request.Headers[BatonHeaders.Producer];

    public static string ProducerId(this TappedRequest request) => request.Producer()!.Split(';')[0];

    public static string Sequence(this TappedRequest request) => request.Producer()!.Split(';')[1];

    public static string? Term(this TappedRequest request) => request.Headers[BatonHeaders.Term];

    public static string? Authorization(this TappedRequest request) => request.Headers.Authorization;
}
