using System.Net;
using System.Net.Sockets;
using Baton.Core.Failover.Detection;
using Baton.Core.Http.Messages;
using Baton.Core.Http.Routes;
using Baton.Core.Pairs.Roles;
using Baton.Edge.Connections;
using Baton.Edge.Hosting;
using Baton.Edge.Peers;
using Baton.Edge.Tls;
using Baton.Node.Cluster;
using Baton.Node.Http;
using Baton.Node.Pairs.Cdc;
using Baton.Node.Runtime.Settings;
using Microsoft.Extensions.DependencyInjection;

namespace Baton.Node.Tests.Runtime;

/// <summary>A node's clients as it composes them, on a scripted network and a clock that the test advances.</summary>
public sealed class PeerTests : IDisposable
{
    private const string Secret = "secret-of-cluster-a";
    private const string FromNode2 = $"{BatonHeaders.Node}: a/node-2";

    private static readonly TimeSpan CallTimeout = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(2);
    private static readonly Uri Own = new("http://own.invalid/base");
    private static readonly Uri Other = new("http://other.invalid");

    private readonly ScriptedTransport _network = new();
    private readonly ServiceProvider _services;

    public PeerTests()
    {
        var services = new ServiceCollection();
        NodeServices.Add(services);
        services.AddSingleton(TlsTrust.Public).AddSingleton<ITransport>(_network).AddKeyedSingleton(MachineTime.Key, TestMachine.Time);
        services.Configure<NodeSettings>(node => node.Id = "node-1");
        services.Configure<ClusterSettings>(cluster => (cluster.Id, cluster.Secret) = ("a", Secret));
        _services = services.BuildServiceProvider();
    }

    private OwnNodes Nodes => _services.GetRequiredService<OwnNodes>();

    private Peer Node2 => Nodes.Node("node-2", Own);

    private string Sent => string.Concat(_network.Sent.Select(write => write.Text));

    [Fact]
    public async Task A_call_to_a_node_has_the_secret_the_user_agent_and_JSON_with_a_length()
    {
        _network.Response = ScriptedTransport.Http(200, "[7]", FromNode2);
        var response = await Node2.CallAsync(
            new PeerRequest(HttpMethod.Post, "a/b?c=1", new { Term = 3 }, CallTimeout), CancellationToken.None);

        Assert.Equal([7], response.Read<List<int>>());
        Assert.Equal(
            [
                "POST /base/a/b?c=1 HTTP/1.1", "Host: own.invalid", $"Authorization: Bearer {Secret}", "User-Agent: baton-node/node-1",
                "Content-Type: application/json", "Content-Length: 10", "", """{"term":3}""",
            ],
            Sent.Split("\r\n").Where(line => !line.StartsWith("traceparent", StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData(null)]
    [InlineData("token-of-b")]
    public async Task Another_cluster_gets_its_own_token_and_never_the_secret(string? token)
    {
        _network.Response = ScriptedTransport.Http(200, "1", $"{BatonHeaders.Node}: b/node-1");
        var mirrored = new MirrorPeer("b", Other.AbsoluteUri, token, Kafka: null);
        await _services.GetRequiredService<PeerClusters>().CallAsync(
            mirrored, Other, MirrorRoutes.MirrorRole.As<int>(), CallTimeout, CancellationToken.None);
        await GetAsync(_services.GetRequiredService<TargetHttp>().Client.OtherCluster(Other, token));

        Assert.DoesNotContain(Secret, Sent, StringComparison.Ordinal);
        Assert.Equal(
            token is null ? [] : [$"Authorization: Bearer {token}", $"Authorization: Bearer {token}"],
            Sent.Split("\r\n").Where(line => line.StartsWith("Authorization", StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData("x")]
    [InlineData("http://other.invalid/x")]
    [InlineData("//other.invalid/x")]
    [InlineData("@other.invalid/x")]
    [InlineData(".other.invalid/x")]
    public async Task No_path_and_no_redirect_takes_the_secret_to_another_host(string path)
    {
        _network.Response = ScriptedTransport.Http(307, "", FromNode2, $"Location: {Other}");
        var node = Nodes.Node("node-2", new Uri("http://own.invalid"));
        var response = await node.CallAsync(new PeerRequest(HttpMethod.Get, path, null, CallTimeout), CancellationToken.None);

        Assert.Equal(HttpStatusCode.TemporaryRedirect, response.Status);
        Assert.Equal("own.invalid", Assert.Single(_network.Sent).Host);
    }

    [Theory]
    [InlineData("")]
    [InlineData("Basic dTpw")]
    public async Task A_forwarded_request_has_only_its_clients_authority(string authorization)
    {
        _network.Response = ScriptedTransport.Http(200, "", FromNode2);
        await GetAsync(Node2.OnBehalfOf(authorization));

        Assert.Contains($"Authorization: {authorization}\r\n", Sent, StringComparison.Ordinal);
        Assert.DoesNotContain(Secret, Sent, StringComparison.Ordinal);
    }

    [Fact]
    public void A_peer_does_not_print_its_secret() => Assert.DoesNotContain(Secret, Node2.ToString(), StringComparison.Ordinal);

    [Theory]
    [InlineData(200, "[1]", "b/node-2", PeerFault.Stranger, "the address of node node-2 is served by node node-2 of cluster b")]
    [InlineData(404, "[1]", "a/node-3", PeerFault.Stranger, "the address of node node-2 is served by node node-3 of cluster a")]
    [InlineData(503, "[1]", "a/node-2", PeerFault.Rejected, "node node-2 responded 503")]
    [InlineData(200, "<p>", "a/node-2", PeerFault.InvalidResponse, "node node-2 sent an invalid response")]
    [InlineData(200, "null", "a/node-2", PeerFault.InvalidResponse, "node node-2 sent an invalid response")]
    public async Task A_response_that_cannot_be_used_is_classified(int status, string body, string from, PeerFault fault, string message)
    {
        _network.Response = ScriptedTransport.Http(status, body, $"{BatonHeaders.Node}: {from}");
        var failure = await Assert.ThrowsAsync<PeerCallException>(async () => (await GetAsync(Node2)).Read<int[]>());
        Assert.Equal((fault, message), (failure.Fault, failure.Message));
    }

    [Theory]
    [InlineData(200, 2)]
    [InlineData(404, 1)]
    public async Task A_server_that_does_not_name_itself_is_asked_only_after_a_checked_status(int status, int requests)
    {
        _network.Response = ScriptedTransport.Http(status, """{"nodeId":"node-2","clusterId":"a"}""");
        await GetAsync(Node2.CheckingOriginOf(HttpStatusCode.OK));
        Assert.Equal(requests, _network.Sent.Count);
    }

    [Fact]
    public async Task A_response_above_the_limit_is_not_read()
    {
        _network.Response = "HTTP/1.1 200 OK\r\nContent-Length: 5000000\r\n\r\n";
        var target = _services.GetRequiredService<TargetHttp>().Client.OtherCluster(Other, token: null);
        Assert.Equal(PeerFault.InvalidResponse, await FaultOfAsync(GetAsync(target)));
    }

    [Fact]
    public async Task A_refused_connection_keeps_its_cause_for_failure_detection()
    {
        _network.Refuses = true;
        var failure = await Assert.ThrowsAsync<PeerCallException>(() => GetAsync(Node2));

        Assert.Equal(PeerFault.Unreachable, failure.Fault);
        Assert.Equal(SocketError.ConnectionRefused, Assert.IsType<SocketException>(failure.GetBaseException()).SocketErrorCode);
        Assert.Equal(ProbeResult.Unreachable, await Nodes.PingAsync(Own, CancellationToken.None));
    }

    [Theory]
    [InlineData("")]
    [InlineData($"HTTP/1.1 200 OK\r\n{FromNode2}\r\nContent-Length: 9\r\n\r\nhalf")]
    public async Task The_timeout_covers_the_whole_response_and_runs_on_the_machines_clock(string received)
    {
        _network.Response = received;
        var call = GetAsync(Node2);
        await _network.Waiting;
        await TestMachine.AdvanceAsync(CallTimeout);
        Assert.Equal(PeerFault.TimedOut, await FaultOfAsync(call));
    }

    [Theory]
    [InlineData("http://own.invalid", true)]
    [InlineData("https://own.invalid", false)]
    public async Task The_connect_timeout_covers_connecting_and_the_TLS_handshake(string address, bool dropsConnects)
    {
        _network.DropsConnects = dropsConnects;
        var call = GetAsync(Nodes.Node("node-2", new Uri(address)));
        await _network.Waiting;
        await TestMachine.AdvanceAsync(ConnectTimeout);
        Assert.Equal(PeerFault.TimedOut, await FaultOfAsync(call));
    }

    [Fact]
    public async Task A_callers_cancellation_is_no_fault_of_the_peer()
    {
        using var stop = new CancellationTokenSource();
        var call = Node2.CallAsync(new PeerRequest(HttpMethod.Get, "x", null, CallTimeout), stop.Token);
        await _network.Waiting;
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => call);
    }

    public void Dispose() => _services.Dispose();

    private static Task<PeerResponse> GetAsync(Peer peer) =>
        peer.CallAsync(new PeerRequest(HttpMethod.Get, "x", null, CallTimeout), CancellationToken.None);

    private static async Task<PeerFault> FaultOfAsync(Task call) =>
        (await Assert.ThrowsAsync<PeerCallException>(() => call.AtOnceAsync())).Fault;
}
