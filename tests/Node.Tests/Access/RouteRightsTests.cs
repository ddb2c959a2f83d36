using System.Net;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization;
using Baton.Core.Access;
using Baton.Core.Metadata;
using Baton.Core.Restore;
using Baton.Core.Runtime.Json;
using Baton.Node.Tests.Harness;
using Baton.Node.Tests.Metadata;
using Microsoft.AspNetCore.Routing;
using Microsoft.AspNetCore.Routing.Patterns;
using Microsoft.Extensions.DependencyInjection;
using static Baton.Core.Access.AclOperation;
using static Baton.Core.Access.AclResource;
using static Baton.TestLibrary.TestUsers;

namespace Baton.Node.Tests.Access;

/// <summary>Every route and every command of a node, with each right and with none. The topic is <c>t</c> and the group <c>g</c>.</summary>
public sealed class RouteRightsTests(NodeFixture fixture) : IClassFixture<NodeFixture>
{
    private const string Messages = """{"messages":[{"payload":"YQ=="}]}""";

    /// <summary>Has every right on the topic, the group and the cluster.</summary>
    private const string Admin = "admin";

    private static readonly (AclResource Kind, string Name)[] Resources =
        [(Topic, "t"), (Group, "g"), (AclResource.Cluster, Acl.ClusterName)];

    private static readonly Acl[] Acls =
    [
        .. Resources.SelectMany(r => Enum.GetValues<AclOperation>()
            .Select(o => new Acl($"{r.Kind}-{o}", r.Kind, r.Name, AclPattern.Literal, o))),
        .. Resources.Select(r => new Acl(Admin, r.Kind, r.Name, AclPattern.Literal, All)),
        OnTopic("elsewhere", All, "t-0"),
        OnTopic("elsewhere", All, "g"),
        OnGroup("elsewhere", All, "t"),
    ];

    private static readonly string[] Everyone = ["none", .. Acls.Select(a => a.User).Distinct(StringComparer.Ordinal)];

    private static readonly string[] SuperuserRoutes =
    [
        "GET /route", "POST /metadata/wanted-topics", "POST /outage",
        "GET /metadata/primary-topics", "GET /mirror/topics", "POST /metadata/past-transactions",
        "GET /link", "GET /probe", "GET /mirror/health", "POST /groups/starts",
        "GET /status/problems", "POST /status/positions", "POST /status/usage",
        "GET /status/http-transactions", "POST /metadata/abort-transaction",
        "POST /groups/join", "POST /groups/sync", "POST /groups/heartbeat", "POST /groups/leave", "POST /groups/commit",
        "POST /groups/offsets", "POST /groups/forget", "POST /groups/describe", "POST /groups/list", "POST /groups/delete",
        "POST /groups/consumer-heartbeat", "POST /groups/consumer-describe", "POST /groups/resume",
        "POST /transactions/init", "POST /transactions/add-partitions", "POST /transactions/add-offsets", "POST /transactions/end",
        "POST /transactions/commit-offsets", "POST /transactions/describe", "POST /transactions/list", "POST /transactions/lookup",
        "POST /transactions/partitions", "POST /transactions/producer-id", "GET /channels/{channel}/producers",
        "POST /channels/open", "POST /channels/{channel}/open", "POST /channels/{channel}/close", "POST /channels/{channel}/control",
        "POST /channels/{channel}/replicate", "GET /channels/{channel}/history",
        "POST /channels/{channel}/import",
        "POST /replicas/{channel}/connect", "POST /replicas/{channel}/handshake", "POST /replicas/{channel}/position",
        "POST /replicas/{channel}/catch-up", "POST /replicas/{channel}/truncate", "POST /replicas/{channel}/rebuild",
        "POST /replicas/{channel}/release", "POST /replicas/steps",
        "GET /mirror/history", "POST /mirror/cluster-history", "POST /mirror/probe", "GET /mirror/peer", "GET /mirror/in-sync",
        "POST /restore/plan", "POST /restore/copy", "POST /restore/end", "POST /restore/skip",
        "POST /restores/preview", "POST /restores/begin", "POST /restores/copied", "POST /restores/watch", "POST /restores/end",
        "POST /restores/list", "POST /repair/metadata", "POST /mirror/metadata-copy", "POST /channels/{channel}/replicated",
        "POST /repair", "POST /replicas/{channel}/records", "POST /mirror/records", "POST /mirror/voids", "POST /mirror/sync-topics",
        "POST /mirror/fetch", "POST /mirror/compare", "POST /mirror/metadata", "POST /mirror/topics", "POST /mirror/commit",
        "GET /mirror/route", "GET /mirror/role", "GET /mirror/status", "GET /mirror/node", "GET /mirror/salvage", "POST /mirror/barrier",
        "POST /mirror/role", "POST /mirror/confirm-primary",
    ];

    private static readonly Row[] Routes =
    [
        new("GET /ready", Everyone),
        new("HEAD /ready", Everyone),
        new("GET /health", Everyone),
        new("HEAD /health", Everyone),
        new("GET /channels/{channel}/messages", With(Topic, Read)),
        new("GET /channels/{channel}/records", With(Topic, Read)),
        new("GET /channels/{channel}/scan", With(Topic, Read)),
        new("GET /channels/{channel}/checksum", With(Topic, Read)),
        new("GET /channels/{channel}/status", Describing(Topic)),
        new("POST /channels/{channel}/messages", With(Topic, Write), Messages),
        new("POST /channels/{channel}/erase", With(Topic, Delete), """{"topicId":0}"""),
        new("POST /channels/{channel}/messages/delete", With(Topic, Delete), """{"beforeLsn":1}"""),
        new("POST /channels/{channel}/transactions", With(Topic, Write)),
        new("POST /channels/{channel}/transactions/{id:long}/messages", With(Topic, Write), Messages),
        new("POST /channels/{channel}/transactions/{id:long}/commit", With(Topic, Write)),
        new("POST /channels/{channel}/transactions/{id:long}/rollback", With(Topic, Write)),
        new("POST /channels/offsets", Describing(Topic), """{"channels":[{"channel":"t-0","timestamp":-1}]}"""),
        new("GET /metadata/topics", Everyone),
        new("GET /metadata/deleted-topics", Everyone),
        new("POST /metadata/erase-remnants", With(Topic, Delete), """{"topic":"t"}"""),
        new("GET /metadata/topics/{id}", Describing(Topic), Id: "t"),
        new("GET /metadata/groups", Everyone),
        new("GET /metadata/groups/{id}", Describing(Group), Id: "g"),
        new("GET /metadata/group-configs", With(AclResource.Cluster, DescribeConfigs, AlterConfigs)),
        new("GET /metadata/group-configs/{id}", With(Group, DescribeConfigs, AlterConfigs), Id: "g"),
        new("GET /metadata/quotas", With(AclResource.Cluster, DescribeConfigs, AlterConfigs)),
        new("POST /metadata/quotas", With(AclResource.Cluster, AlterConfigs), """{"quotas":[{"key":"producer_byte_rate","user":"u"}]}"""),
        new("GET /metadata/nodes", Describing(AclResource.Cluster)),
        new("GET /metadata/nodes/{id}", Describing(AclResource.Cluster), Id: "n1"),
        new("GET /metadata/role", Describing(AclResource.Cluster)),
        new("GET /metadata/users", Describing(AclResource.Cluster)),
        new("GET /metadata/login", Everyone),
        new("GET /metadata/lag", Everyone),
        new("POST /metadata/check-rights", With(Topic, Read), """{"rights":[{"operation":"Read","resource":"Topic","name":"t"}]}"""),
        new("POST /metadata/past-offsets", Describing(Group), $$"""{"group":"g","at":"{{TestMachine.Time.GetUtcNow().AddDays(-1):O}}"}"""),
        new("POST /metadata/reset-offsets", [Admin], """{"group":"g","offsets":[{"topic":"t","partition":0,"offset":0}]}"""),
        new("GET /metadata/status", Describing(AclResource.Cluster)),
        new("POST /metadata/commands", With(Topic, Alter), BodyOf(new GrowTopic("t", 1))),
        new("GET /metrics", Describing(AclResource.Cluster)),
        new("GET /metrics/lag", Describing(AclResource.Cluster)),
        new("GET /status/lag", Describing(AclResource.Cluster)),
        new("GET /status/topics", Everyone),
        new("GET /status/groups", Everyone),
        new("GET /status/topic", Describing(Topic), Query: "?name=t"),
        new("GET /status/group", Describing(Group), Query: "?name=g"),

        // They need rights on every topic and group, which nobody has here.
        new("GET /status/cluster", []),
        new("GET /status/service", []),
        new("GET /status/transactions", []),
        .. SuperuserRoutes.Select(route => new Row(route, [])),
    ];

    // None of them changes what a later one needs.
    private static readonly (MetadataCommand Command, string[] Allowed)[] Commands =
    [
        (new CreateTopic("t"), [.. With(Topic, Create), .. With(AclResource.Cluster, Create)]),
        (new GrowTopic("t", 1), With(Topic, Alter)),
        (new SetReplicationFactor("none", 1), With(AclResource.Cluster, Alter)),
        (new DeleteTopic("t", TopicId: 999_999), With(Topic, Delete)),
        (new RestoreTopic("t", TopicId: 999_999), With(Topic)),
        (new UpdateTopicConfig("t", new Dictionary<string, string?>(StringComparer.Ordinal) { ["a"] = "b" }), With(Topic, AlterConfigs)),
        (new GroupConfig("g").ToCommand(), With(Group, AlterConfigs)),
        (new CreateConsumerGroup("g"), With(Group, Read)),
        (new UpdateConsumerGroup("g"), With(Group, Read)),
        (new CommitOffset("g", "t", 0, 1), [Admin]),
        (new DeleteConsumerGroup("g"), With(Group, Delete)),
        (Put("new"), With(AclResource.Cluster, Alter)),
        (new DeleteUser("new"), With(AclResource.Cluster, Alter)),
        (new CreateAcls([OnTopic("new", Read, "t")]), With(AclResource.Cluster, Alter)),
        (new DeleteAcls([OnTopic("new", Read, "t")]), With(AclResource.Cluster, Alter)),
        (new RemoveNode("gone"), []),
    ];

    [Fact, Tier(Tier.Gate)]
    public async Task Each_route_is_allowed_with_its_right_and_forbidden_with_every_other()
    {
        await using var scene = await StartAsync();
        var mapped = scene.Leader.Services.GetServices<EndpointDataSource>().SelectMany(s => s.Endpoints).OfType<RouteEndpoint>()
            .SelectMany(e => e.Metadata.GetRequiredMetadata<HttpMethodMetadata>().HttpMethods.Select(m => $"{m} {e.RoutePattern.RawText}"))
            .ToHashSet(StringComparer.Ordinal);
        mapped.SymmetricExceptWith(Routes.Select(r => r.Route));
        Assert.True(mapped.Count == 0, $"Mapped but not listed in this test, or the reverse: {string.Join(", ", mapped)}");

        foreach (var row in Routes)
        {
            var (method, pattern) = (row.Route.Split(' ')[0], RoutePatternFactory.Parse(row.Route.Split(' ')[1]));
            var path = string.Join('/', pattern.PathSegments.Select(s => s.Parts[0] switch
            {
                RoutePatternLiteralPart literal => literal.Content,
                RoutePatternParameterPart { Name: "channel" } => "t-0",
                _ => row.Id,
            }));
            await AssertAllowedAsync(scene.Leader, row.Route, row.Allowed, method, path + row.Query, method == "POST" ? row.Body : null);
        }
    }

    [Fact, Tier(Tier.Gate)]
    public async Task Each_command_is_allowed_with_its_right_and_forbidden_with_every_other()
    {
        await using var scene = await StartAsync();
        foreach (var (command, allowed) in Commands)
        {
            await AssertAllowedAsync(scene.Leader, command.GetType().Name, allowed, "POST", "metadata/commands", BodyOf(command));
        }

        var unlisted = typeof(MetadataCommand).GetCustomAttributes<JsonDerivedTypeAttribute>().Select(a => a.DerivedType)
            .Except(Commands.Select(c => c.Command.GetType()))
            .Select(type => (MetadataCommand)RuntimeHelpers.GetUninitializedObject(type));
        foreach (var command in unlisted)
        {
            Assert.True(command.IsInternal, $"{command.GetType().Name} is not listed in this test");
            Assert.False(Assert.Single(RequiredRight.For(command, MetadataState.Empty)).IsIn(new Rights(Acls)));
        }
    }

    private static string[] With(AclResource resource, params AclOperation[] operations) =>
        [Admin, .. operations.Append(All).Select(operation => $"{resource}-{operation}")];

    private static string[] Describing(AclResource resource) => With(resource, Describe, Read, Write, Delete, Alter);

    private static string BodyOf(MetadataCommand command) =>
        JsonSerializer.Serialize(new MetadataCommandsRequest([command]), BatonJson.Options);

    private static async Task AssertAllowedAsync(TestNode node, string what, string[] allowed, string method, string path, string? body)
    {
        foreach (var user in Everyone)
        {
            using var response = await node.Anonymous.SendAsAsync(Basic(user), method, path, body);
            var isRight = allowed.Contains(user, StringComparer.Ordinal)
                ? response.IsSuccessStatusCode || response.StatusCode is HttpStatusCode.NotFound or HttpStatusCode.Conflict
                : response.StatusCode == HttpStatusCode.Forbidden;
            Assert.True(isRight, $"{what} as {user}: {(int)response.StatusCode} {await response.Content.ReadAsStringAsync()}");
        }
    }

    private async Task<CatalogueScene> StartAsync()
    {
        var scene = await CatalogueScene.StartAsync(fixture, nodes: 1);
        await CatalogueScene.WriteAsync(
            scene.Leader,
            [new CreateTopic("t"), new CreateConsumerGroup("g"), new CreateAcls(Acls), .. Everyone.Select(user => Put(user))]);
        await scene.Leader.AppendAsync("t-0", "first");
        await scene.Leader.HeartbeatsAsync(1);
        return scene;
    }

    private sealed record Row(string Route, string[] Allowed, string Body = "{}", string Id = "1", string Query = "");
}
