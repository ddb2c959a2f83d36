using System.Net;
using System.Net.Http.Headers;
using System.Text;
using System.Text.Json;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Interception;
using Baton.Core.Access;
using Baton.Core.Metadata;
using Baton.Core.Runtime.Json;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using static Baton.Cluster.Tests.Http.HttpScenario;
using static Baton.TestLibrary.TestUsers;

namespace Baton.Cluster.Tests.Http;

/// <summary>The gateway authenticates HTTP users. The nodes authorize them, so they must get the user's own credentials.</summary>
public sealed class CredentialTests
{
    private const string Secret = $"Bearer {Region.ClientSecret}";
    private const string Offsets = """{"channels":[{"channel":"ch","timestamp":-1}]}""";
    private const string Append = """{"messages":[{"payload":"AAAA"}]}""";

    private static readonly string Command =
        JsonSerializer.Serialize(new MetadataCommandsRequest([new DeleteTopic("absent")]), BatonJson.Options);

    private static readonly string[] Anonymous =
    [
        "GET /health", "HEAD /health", "GET /health/primary", "HEAD /health/primary", "GET /status", "GET /status/files/{name}",
    ];

    /// <summary>They filter by the user's rights instead of denying: see <see cref="Monitoring.OverviewTests"/>.</summary>
    private static readonly string[] Filtered = ["GET /status/topics", "GET /status/topic", "GET /status/groups", "GET /status/group"];

    /// <summary>A node gets these under another path. <see cref="TopicMessageTests"/> has their rights.</summary>
    private static readonly string[] ByTopic =
    [
        "GET /topics/{topic}/partitions/{partition}/messages", "POST /topics/{topic}/partitions/{partition}/messages",
        "GET /topics/{topic}/search",
    ];

    /// <summary>Any user may call them, since they tell nothing about the cluster.</summary>
    private static readonly string[] ForAllUsers = ["GET /status/time"];

    /// <summary>The gateway serves them itself: the first to superusers only, the others with a right on the cluster.</summary>
    private static readonly string[] Own = ["GET /status/problems", "GET /status/throttled", "GET /metrics"];

    private static readonly (string Route, string Path, string? Body)[] Forwarded =
    [
        ("POST /channels/{channel}/messages", "channels/ch/messages", Append),
        ("GET /channels/{channel}/messages", "channels/ch/messages", null),
        ("POST /channels/{channel}/erase", "channels/ch/erase", """{"topicId":1}"""),
        ("GET /channels/{channel}/checksum", "channels/ch/checksum", null),
        ("POST /channels/{channel}/transactions/{id}/messages", "channels/ch/transactions/1/messages", Append),
        ("POST /channels/{channel}/transactions/{**rest}", "channels/ch/transactions/1/commit", "{}"),
        ("POST /channels/{channel}/import", "channels/ch/import", "{}"),
        ("POST /channels/offsets", "channels/offsets", Offsets),
        ("GET /status/cluster", "status/cluster", null),
        ("GET /status/service", "status/service", null),
        ("GET /status/lag", "status/lag", null),
        ("GET /status/transactions", "status/transactions", null),
        ("GET /metrics/lag", "metrics/lag", null),
        ("GET /metadata/{**rest}", "metadata/nodes", null),
        ("POST /metadata/commands", "metadata/commands", Command),
        ("POST /metadata/{**rest}", "metadata/wanted-topics", "{}"),
    ];

    [Fact]
    public Task Every_route_sends_the_users_own_credentials_whatever_its_rights_and_returns_the_denial() => RunAsync(nodes: 1, async s =>
    {
        Acl[] acls = [.. Enum.GetValues<AclOperation>().Select(operation => OnTopic($"{operation}", operation, "ch"))];
        string[] users = ["none", .. acls.Select(a => a.User)];
        await CreateUsersAsync(s, users, acls);
        var mapped = s.Gateway.Services.GetServices<EndpointDataSource>().SelectMany(d => d.Endpoints).OfType<RouteEndpoint>()
            .SelectMany(e => e.Metadata.GetRequiredMetadata<HttpMethodMetadata>().HttpMethods.Select(m => $"{m} {e.RoutePattern.RawText}"))
            .ToHashSet(StringComparer.Ordinal);
        mapped.SymmetricExceptWith([.. Anonymous, .. ForAllUsers, .. Own, .. Filtered, .. ByTopic, .. Forwarded.Select(f => f.Route)]);
        Assert.True(mapped.Count == 0, $"Mapped but not listed in this test, or the reverse: {string.Join(", ", mapped)}");

        foreach (var (route, path, body) in Forwarded)
        {
            var method = route.Split(' ')[0];
            var (tap, statuses) = (Tap.Watch(s.Leader, $"{method} /{path}"), new List<int>());
            string[] headers = [.. users.Select(user => Basic(user)), Secret];
            foreach (var header in headers)
            {
                statuses.Add(await StatusAsync(s, header, method, path, body));
            }

            var wrong = await StatusAsync(s, Basic("All", "wrong"), method, path, body);

            Assert.Equal((route, 403, 401), (route, statuses[0], wrong));
            Assert.True(method == "GET" ? statuses[^1] == 200 : statuses[^1] is not (401 or 403), $"{route}: {statuses[^1]}");
            Assert.Equal(headers.Select(h => (route, (string?)h)), tap.Requests.Select(r => (route, r.Authorization())));
            tap.Remove();
        }
    });

    [Fact, Tier(Tier.Nightly)]
    public Task Describe_on_the_cluster_reads_no_message_and_changes_nothing() => RunAsync(nodes: 1, async s =>
    {
        await CreateUsersAsync(s, ["monitor"], Access.KafkaUsers.OnCluster("monitor", AclOperation.Describe));
        await s.Client.RunAsync(new CreateTopic("t"));
        var byPattern = ByTopic.Concat(Own).Select(route => (
            Route: route,
            Path: route.Split(" /")[1].Replace("{topic}", "t", StringComparison.Ordinal)
                .Replace("{partition}", "0", StringComparison.Ordinal),
            Body: route.StartsWith("POST", StringComparison.Ordinal) ? Append : null));

        List<string> served = [];
        foreach (var (route, path, body) in Forwarded.Concat(byPattern))
        {
            if (await StatusAsync(s, Basic("monitor"), route.Split(' ')[0], path, body) is var status and not 403)
            {
                served.Add($"{path} {status}");
            }
        }

        Assert.Equal(["status/lag 200", "metrics/lag 200", "metadata/nodes 200", "metrics 200"], served);
    });

    [Fact]
    public Task A_user_gets_neither_the_gateways_cache_of_users_nor_a_route_that_the_gateway_serves_itself() =>
        RunAsync(nodes: 1, async s =>
        {
            await CreateUsersAsync(s, ["alice"], OnTopic("alice", AclOperation.All, "ch"));

            foreach (var path in (string[])["metadata/users", "metrics", "status/problems", "status/throttled"])
            {
                var (user, superuser) = (await StatusAsync(s, Basic("alice"), "GET", path), await StatusAsync(s, Secret, "GET", path));
                Assert.Equal((path, 403, 200), (path, user, superuser));
            }
        });

    [Fact]
    public Task A_user_learns_that_a_channel_does_not_exist_only_with_the_right_to_read_it() => RunAsync(nodes: 1, async s =>
    {
        await CreateUsersAsync(s, ["alice", "bob"], OnTopic("alice", AclOperation.Read, "absent"));

        Assert.Equal(404, await StatusAsync(s, Basic("alice"), "GET", "channels/absent/messages"));
        Assert.Equal(403, await StatusAsync(s, Basic("bob"), "GET", "channels/absent/messages"));
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_retry_at_another_leader_still_has_the_users_credentials() => RunAsync(nodes: 2, async s =>
    {
        await CreateUsersAsync(s, ["alice"], OnTopic("alice", AclOperation.Write, "ch"));
        await s.DelayRoutesAsync();
        await s.MoveAsync();
        var (rejected, appends) = (Tap.Watch(s.Leader, Appends), Tap.Watch(s.Other, Appends));

        Assert.Equal(200, await StatusAsync(s, Basic("alice"), "POST", "channels/ch/messages", Append));

        Assert.NotEmpty(rejected.Requests);
        Assert.Equal(Basic("alice"), Assert.Single(appends.Requests).Authorization());
    });

    [Fact]
    public Task A_wrong_password_is_rejected_before_the_body_is_sent() => RunAsync(nodes: 1, async s =>
    {
        await CreateUsersAsync(s, ["alice"], OnTopic("alice", AclOperation.Write, "ch"));
        await using var connection = await s.Cluster.Network.TransportOf(s.Cluster.Test)
            .ConnectAsync(new DnsEndPoint(s.Gateway.Host, Server.HttpPort), CancellationToken.None);
        var wrong = Basic("alice", "wrong");
        var head = $"POST /channels/ch/messages HTTP/1.1\r\nHost: x\r\nAuthorization: {wrong}\r\nContent-Length: 9\r\n\r\n";

        await connection.WriteAsync(Encoding.ASCII.GetBytes(head));

        using var reader = new StreamReader(connection);
        Assert.Equal("HTTP/1.1 401 Unauthorized", await reader.ReadLineAsync());
    });

    [Fact, Tier(Tier.Nightly)]
    public Task The_alternate_client_secret_is_accepted_and_not_sent_to_nodes() =>
        RunAsync(nodes: 1, ["Cluster:AlternateClientSecret=alternate-client-secret"], async s =>
        {
            var appends = Tap.Watch(s.Leader, Appends);

            Assert.Equal(200, await StatusAsync(s, Secret, "POST", "channels/ch/messages", Append));
            Assert.Equal(200, await StatusAsync(s, "Bearer alternate-client-secret", "POST", "channels/ch/messages", Append));

            Assert.Equal([Secret, Secret], appends.Requests.Select(r => r.Authorization()));
        });

    // The gateway's long poll is lost, so each user is as new to it as one that was created a moment ago.
    private static async Task CreateUsersAsync(HttpScenario s, string[] users, params Acl[] acls)
    {
        foreach (var node in s.Cluster.A.Nodes)
        {
            Tap.Intercept(node, "GET /metadata/users", (http, next) =>
                http.Request.Query.ContainsKey("since") && http.Request.Headers.Authorization == Secret
                    ? ResponseFaults.LoseRequestAsync(http, next)
                    : next(http));
        }

        await s.RestartGatewayAsync();
        await s.Client.RunAsync([.. users.Select(user => Put(user)), new CreateAcls(acls)]);
    }

    private static async Task<int> StatusAsync(HttpScenario s, string authorization, string method, string path, string? json = null)
    {
        using var body = json is null ? null : new StringContent(json, Encoding.UTF8, "application/json");
        using var response = await s.SendAsync(method, path, body, h => h.Authorization = AuthenticationHeaderValue.Parse(authorization));
        return (int)response.StatusCode;
    }
}
