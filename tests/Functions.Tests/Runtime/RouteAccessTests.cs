using System.Reflection;
using Baton.Core.Http.Messages;
using Baton.Core.Http.Routes;
using Baton.DevHost.ServiceBus;
using Baton.Functions.Runtime;
using Baton.Functions.Tests.Harness;
using Microsoft.Azure.Functions.Worker;
using Configuration = Baton.Core.Pairs.Configuration.ReplicateConfiguration;

namespace Baton.Functions.Tests.Runtime;

/// <summary>
/// Every route of the control plane with every credential. The Functions host checks keys by the level that a route declares, so the
/// test does the same; the functions themselves check bearer tokens.
/// </summary>
public sealed class RouteAccessTests(ModelAccounts storage) : IClassFixture<ModelAccounts>
{
    private const string Token = "replication-secret-of-cluster-a";

    private static readonly Dictionary<string, string> Secrets = new(StringComparer.Ordinal)
    {
        ["Secret"] = ControlPlane.Secret,
        ["AlternateSecret"] = "alternate-cluster-secret",
        ["ReplicationSecret"] = "the-replication-secret",
        ["AlternateReplicationSecret"] = "alternate-replication-secret",
        ["GatewaySecret"] = "the-secret-of-gateways",
        ["AlternateGatewaySecret"] = "alternate-gateway-secret",
    };

    private static readonly Dictionary<Who, string[]> Table = new()
    {
        [Who.Anyone] =
            ["GET health", "HEAD health", "GET health/primary", "HEAD health/primary", "GET status", "GET status/files/{name}"],
        [Who.Gateway] = ["GET gateway/route", "POST gateway/nodes/{nodeId}/failed"],
        [Who.Peer] = ["GET replication/route"],
        [Who.Node] =
        [
            "PUT nodes/{nodeId}", "POST nodes/{nodeId}/heartbeat", "POST topics/channels", "DELETE topics/channels",
            "POST broadcasts/{id}/acks", "POST cdc-tasks/{channel}/{targetCluster}/report", "POST witness/reports",
            "POST supersession",
        ],
        [Who.Operator] =
        [
            "GET topology", "GET route", "GET status/cluster", "GET timeline", "GET operations", "GET operations/{id}", "GET mirror",
            "GET replicate-configuration", "GET switchover", "GET cdc-tasks", "GET salvage", "GET queues", "GET status/service",
            "GET status/lag", "GET status/topics", "GET status/topic", "GET status/groups", "GET status/group", "POST mirror/probe",
            "DELETE queues/{name}/dead-letters", "GET broadcasts", "GET broadcasts/{id}", "POST broadcasts", "PUT channels/{name}",
            "POST channels/{name}/move", "POST rebalance", "DELETE rebalance", "POST nodes/{nodeId}/failed", "POST nodes/{nodeId}/drain",
            "DELETE nodes/{nodeId}/drain", "PUT drills/{drillId}", "GET recovery/replicas", "GET recovery/log",
            "POST recovery/assignments", "DELETE recovery/channels/{channel}/replicas/{nodeId}/session", "POST probes", "GET probes/{id}",
            "GET channels/{name}/past", "GET restores", "GET restores/{id}", "GET repairs/{id}",
        ],
        [Who.Admin] =
        [
            "PUT replicate-configuration", "PUT switchover", "DELETE switchover", "PUT pause", "DELETE pause", "DELETE nodes/{nodeId}",
            "POST nodes/{nodeId}/drill", "DELETE cdc-tasks/{targetCluster}", "POST mirror/sync-topics",
            "PUT mirror/suspended", "POST mirror/confirm-primary", "POST topics/restore", "POST restores/{id}/cancel",
            "POST restores/{id}/undo", "POST repairs/scan", "POST repairs/{id}/confirm",
        ],
    };

    private enum Who
    {
        Anyone,
        Gateway,
        Peer,
        Node,
        Operator,
        Admin,
    }

    [Fact]
    public void The_table_lists_every_route_once() => Assert.Equal(
        HttpRoutes.All.Select(NameOf).Order(StringComparer.Ordinal), Table.Values.SelectMany(r => r).Order(StringComparer.Ordinal));

    [Fact]
    public void Tokens_open_only_the_routes_of_operators_and_a_reader_only_the_reads() => Every.Item(HttpRoutes.All, function =>
    {
        var expected = Table.Single(row => row.Value.Contains(NameOf(function), StringComparer.Ordinal)).Key switch
        {
            Who.Anyone when function.Route.StartsWith("health", StringComparison.Ordinal) => TokenRight.Read,
            Who.Operator when function.Verb == "GET" => TokenRight.Read,
            Who.Operator or Who.Admin => TokenRight.Operate,
            _ => TokenRight.None,
        };

        var matched = RoutedFunction.Match(function.Verb, function.Route)!.Value.Function;

        Assert.Equal((function.Name, expected), (matched.Name, matched.Route.TokenRight));
    });

    [Fact, Tier(Tier.Gate)]
    [RealTime("The Service Bus client's own sockets and timers")]
    public async Task Each_credential_opens_its_own_routes_and_no_response_shows_a_secret()
    {
        await using var broker = ServiceBusBroker.Start(new ServiceBusBrokerOptions());
        await using var plane = await StartAsync(("ServiceBusConnection", broker.ConnectionString));
        await plane.PutInForceAsync(new Configuration([Clusters.A with { Token = Token }, Clusters.B], Clusters.AToB.Topology));
        var cases = from function in HttpRoutes.All
                    from key in new[] { AuthorizationLevel.Anonymous, AuthorizationLevel.Function, AuthorizationLevel.Admin }
                    from bearer in Secrets.Keys.Append("ClientSecret").Append("nothing")
                    select (function, key, bearer);
        List<string> wrong = [];

        foreach (var (function, key, bearer) in cases)
        {
            var hasKey = key != AuthorizationLevel.Anonymous;
            var expected = Table.Single(row => row.Value.Contains(NameOf(function), StringComparer.Ordinal)).Key switch
            {
                Who.Gateway => bearer is "GatewaySecret" or "AlternateGatewaySecret",
                Who.Peer => bearer is "ReplicationSecret" or "AlternateReplicationSecret",
                Who.Node => hasKey && bearer is "Secret" or "AlternateSecret",
                Who.Operator => hasKey,
                Who.Admin => key == AuthorizationLevel.Admin,
                _ => true,
            };
            var response = HostAllows(function, key) ? await SendAsync(plane, function, bearer) : new Answer(401, "");
            if (expected == (response.Status == 401))
            {
                wrong.Add($"{NameOf(function)} with key {key} and bearer {bearer}: {response.Status}");
            }

            Every.Item(Secrets.Values.Append(Token), secret => Assert.DoesNotContain(secret, response.Body, StringComparison.Ordinal));
        }

        Assert.Empty(wrong);
    }

    [Fact]
    public async Task A_function_key_alone_cannot_register_an_address_that_would_be_sent_the_cluster_secret()
    {
        await using var plane = await StartAsync();

        var joined = await plane.SendAsync("PUT nodes/n1", $$"""{"endpoint":"{{NodeNetwork.EndpointOf("n1")}}"}""");

        Assert.Equal(401, joined.Status);
        Assert.Empty((await plane.StateAsync()).Nodes);
    }

    [Theory]
    [InlineData("""{"reason":"refused","observedBy":"gateway-1"}""", 202)]
    [InlineData("""{"reason":"refused","observedBy":"operator"}""", 400)]
    [InlineData("""{"reason":"refused","observedBy":"heartbeat-sweep"}""", 400)]
    [InlineData("""{"reason":"refused","leaderships":[{"channel":"ch1","term":1}]}""", 400)]
    public async Task A_gateway_reports_only_suspicions(string report, int status)
    {
        await using var plane = await StartAsync();

        var response = await plane.SendAsync("POST gateway/nodes/n1/failed", report, Bearer(Secrets["GatewaySecret"]));

        Assert.Equal(status, response.Status);
        Assert.Equal(status == 202 ? 1 : 0, plane.Sent.In(QueueNames.Urgent).Count);
    }

    private static string NameOf(HttpFunction function) => $"{function.Verb} {function.Route}";

    private static (string, string) Bearer(string secret) => ("Authorization", $"Bearer {secret}");

    private static bool HostAllows(HttpFunction function, AuthorizationLevel key)
    {
        var level = function.Method.GetParameters().SelectMany(p => p.GetCustomAttributes<HttpTriggerAttribute>()).Single().AuthLevel;
        return level == AuthorizationLevel.Anonymous || key == AuthorizationLevel.Admin || key == level;
    }

    // The body is invalid and the path names nothing that exists, so no write does anything once it is authorized.
    private static Task<Answer> SendAsync(ControlPlane plane, HttpFunction function, string bearer)
    {
        var path = string.Join('/', function.Route.Split('/').Select(part => part.StartsWith('{') ? "1" : part));
        return plane.SendAsync(
            $"{function.Verb} {path}",
            "[]",
            bearer == "nothing" ? [] : [Bearer(Secrets.GetValueOrDefault(bearer, "the-secret-of-clients"))]);
    }

    private Task<ControlPlane> StartAsync(params (string Name, string Value)[] settings) =>
        ControlPlane.StartAsync(storage.NewAccount(), [.. Secrets.Select(s => ($"Cluster:{s.Key}", s.Value)), .. settings]);
}
