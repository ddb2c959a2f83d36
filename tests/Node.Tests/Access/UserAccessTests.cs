using System.Text.Json;
using Baton.Core.Access;
using Baton.Core.Cluster;
using Baton.Core.Coordination.Groups;
using Baton.Core.Http.Messages;
using Baton.Core.Metadata;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Json;
using Baton.Node.Tests.Harness;
using Baton.Node.Tests.Metadata;
using static Baton.Core.Access.AclOperation;
using static Baton.TestLibrary.TestUsers;

namespace Baton.Node.Tests.Access;

/// <summary>Requests of named users at nodes. <see cref="RouteRightsTests"/> has the right of each route.</summary>
public sealed class UserAccessTests(NodeFixture fixture) : IClassFixture<NodeFixture>
{
    private const string Alice = "alice";
    private const string Message = """{"messages":[{"payload":"YQ=="}]}""";

    [Fact, Tier(Tier.Gate)]
    public async Task A_new_user_and_a_new_acl_work_at_once_at_a_follower()
    {
        await using var scene = await StartAsync(nodes: 2, new CreateTopic("t"));
        for (var i = 0; i < 10; i++)
        {
            var user = $"user-{i}";
            await CatalogueScene.WriteAsync(scene.Leader, Put(user));
            await ForbiddenAsync(GetAsync(scene.Follower, "metadata/topics/t?local=true", user));
            await CatalogueScene.WriteAsync(scene.Leader, new CreateAcls([OnTopic(user, Describe, "t")]));
            await TestNode.OkAsync<MetadataAnswer>(GetAsync(scene.Follower, "metadata/topics/t?local=true", user));
        }

        var wrong = scene.Follower.Anonymous.SendAsAsync(Basic(Alice, "wrong"), "GET", "metadata/topics");
        await TestNode.ProblemAsync(wrong, ApiErrorCode.Unauthorized);
    }

    [Fact, Tier(Tier.Gate)]
    public async Task Without_a_metadata_leader_known_rights_work_and_rejections_become_503()
    {
        await using var scene = await StartAsync(nodes: 1, new CreateTopic("t"), new CreateAcls([OnTopic(Alice, Describe, "t")]));
        var follower = await scene.AddAsync("n2", ("Metadata:ForwardTimeoutMs", "200"));
        await scene.KnownByAllAsync();
        await scene.LoseAsync(scene.Leader.Id, noticed: false);

        await TestNode.OkAsync<MetadataAnswer>(GetAsync(follower, "metadata/topics/t?local=true"));
        await TestNode.ProblemAsync(GetAsync(follower, "metadata/topics/other?local=true"), ApiErrorCode.Unavailable);
        await TestNode.ProblemAsync(GetAsync(follower, "metadata/topics/t?local=true", "unknown"), ApiErrorCode.Unavailable);
    }

    [Fact]
    public async Task A_node_that_has_not_loaded_the_metadata_responds_503()
    {
        await using var plane = await TestControlPlane.StartAsync(fixture);
        plane.Joins.IsDown = true;
        await using var node = await TestNode.StartAsync(fixture, plane);

        var problem = await TestNode.ProblemAsync(GetAsync(node, "channels/t-0/messages"), ApiErrorCode.Unavailable);

        Assert.Contains("has not loaded the metadata", problem.Detail, StringComparison.Ordinal);
    }

    [Theory, Tier(Tier.Gate)]
    [InlineData("MyTopic")]
    [InlineData("page_views")]
    [InlineData("orders")]
    public async Task Every_name_of_a_partition_has_the_acls_of_the_kafka_name(string topic)
    {
        await using var scene = await StartAsync(
            nodes: 1,
            new CreateTopic(topic),
            new DeleteTopic(topic),
            new CreateTopic(topic),
            Put("bob"),
            new CreateAcls([OnTopic(Alice, Write, topic), OnTopic("bob", All, Acl.Wildcard), OnTopic("bob", All, topic, deny: true)]));
        var own = KafkaNames.TopicOf(topic);

        foreach (var (channel, named) in new[] { ($"{topic}-0-g2", topic), (PartitionChannels.NameOf(own, 0, 2), own) })
        {
            await TestNode.OkAsync<AppendResponse>(AppendAsync(scene.Leader, channel));
            var problem = await ForbiddenAsync(AppendAsync(scene.Leader, channel, "bob"));
            Assert.Matches("user bob needs .*Write ", problem.Detail);
            Assert.Contains($"topic '{named}'", problem.Detail, StringComparison.Ordinal);
        }

        await ForbiddenAsync(GetAsync(scene.Leader, $"channels/{PartitionChannels.NameOf(own, 0, 1)}/messages", "bob"));
        await ForbiddenAsync(GetAsync(scene.Leader, $"metadata/topics/{own}", "bob"));
        await ForbiddenAsync(SendAsync(scene.Leader, "bob", new DeleteTopic(own)));
        await ForbiddenAsync(GetAsync(scene.Leader, "channels/__metadata/status", "bob"));
        Assert.Equal(2, (await scene.Leader.TextsAsync($"{topic}-0-g2")).Length);
    }

    [Fact]
    public async Task A_channel_without_a_topic_has_the_acls_of_its_own_name_even_if_it_looks_like_a_partition()
    {
        await using var scene = await StartAsync(
            nodes: 1,
            Put("bob"),
            new CreateAcls([OnTopic(Alice, Write, "side-0"), OnTopic(Alice, Write, "plain"), OnTopic("bob", All, "side")]));
        WantedChannel[] channels = [new("side-0", 1), new("plain", 1)];
        scene.Plane.Change(s => PartitionInitializer.Initialize(s, channels, scene.Plane.Policy).State);

        foreach (var channel in new[] { "side-0", "plain" })
        {
            await scene.Leader.LeadsAsync(channel, 1);
            await TestNode.OkAsync<AppendResponse>(AppendAsync(scene.Leader, channel));
            await ForbiddenAsync(AppendAsync(scene.Leader, channel, "bob"));
        }
    }

    [Fact]
    public async Task Neither_the_kafka_name_config_nor_an_internal_name_gets_around_an_acl()
    {
        var (mine, secret, group) = (KafkaNames.TopicOf("Mine"), KafkaNames.TopicOf("Secret"), KafkaNames.GroupOf("MyGroup"));
        await using var scene = await StartAsync(nodes: 1, new CreateTopic("Mine"), new CreateAcls(
            [OnTopic(Alice, All, Acl.Wildcard), OnTopic(Alice, All, "Secret", deny: true), OnGroup(Alice, All, Acl.Wildcard)]));
        var node = scene.Leader;
        MetadataCommand[] forbidden =
        [
            new CreateTopic(secret),
            new CreateTopic(secret, Config: Config("Secret")!),
            new CreateTopic(secret, Config: Config("Mine")!),
            new CreateTopic("Secret", Config: Config("Mine")!),
            new UpdateTopicConfig("Mine", Config(null)),
            new UpdateTopicConfig(mine, Config("Other")),
            new CreateConsumerGroup(group),
        ];

        foreach (var command in forbidden)
        {
            await ForbiddenAsync(SendAsync(node, Alice, command));
        }

        await ForbiddenAsync(AppendAsync(node, $"{secret}-0"));
        await TestNode.OkAsync<MetadataCommandsResponse>(SendAsync(node, Alice, new UpdateTopicConfig(mine, Config("Mine"))));
        await TestNode.ProblemAsync(SendAsync(node, Alice, new DeleteTopic("Absent")), ApiErrorCode.NotFound);
        Assert.Equal([mine], (await CatalogueScene.ReadAsync(node, "topics")).Topics!.Select(t => t.Name));

        static Dictionary<string, string?> Config(string? name) => new(StringComparer.Ordinal) { ["kafka.name"] = name };
    }

    [Fact]
    public void A_group_with_an_internal_name_has_the_acls_of_its_kafka_name()
    {
        var id = KafkaNames.GroupOf("MyGroup");
        var joined = new SetGroupMembership(id, "MyGroup", new GroupMembership(1, null, null, null, []));
        var state = MetadataState.Empty.Apply(1, DateTimeOffset.UnixEpoch, joined);

        Assert.Equal("MyGroup", RequiredRight.OnGroup(Read, id, state).Name);
    }

    [Fact, Tier(Tier.Gate)]
    public async Task A_first_append_creates_its_topic_under_its_kafka_name_only_with_create()
    {
        await using var scene = await StartAsync(nodes: 2, new CreateAcls([OnTopic(Alice, Write, Acl.Wildcard)]));
        foreach (var node in scene.Nodes)
        {
            var topic = $"At-{node.Id}";
            var problem = await ForbiddenAsync(AppendAsync(node, $"{topic}-0"));
            Assert.Matches($"user alice needs .*Create .*topic '{topic}'", problem.Detail);
            await TestNode.ProblemAsync(node.Client.GetAsync($"metadata/topics/{topic}"), ApiErrorCode.NotFound);

            await CatalogueScene.WriteAsync(scene.Leader, new CreateAcls([OnTopic(Alice, Create, topic)]));
            await TestNode.OkAsync<AppendResponse>(AppendAsync(node, $"{topic}-0"));
            Assert.Equal(topic, KafkaNames.Of((await CatalogueScene.ReadAsync(node, $"topics/{topic}")).Topic!));
        }
    }

    [Fact]
    public async Task One_forbidden_command_or_channel_rejects_the_whole_request()
    {
        await using var scene = await StartAsync(
            nodes: 1, new CreateTopic("mine"), new CreateTopic("other"), new CreateAcls([OnTopic(Alice, All, "mine")]));
        var node = scene.Leader;

        await ForbiddenAsync(SendAsync(node, Alice, new DeleteTopic("mine"), new DeleteTopic("other")));
        await ForbiddenAsync(PostAsync(node, "channels/offsets", new OffsetsRequest([new("mine-0", -1), new("other-0", -1)])));
        await TestNode.ProblemAsync(PostAsync(node, "channels/offsets", new OffsetsRequest([null!])), ApiErrorCode.InvalidArgument);
        var elsewhere = """{"messages":[{"payload":"YQ==","vchannel":"other-0_v1"}]}""";
        await TestNode.ProblemAsync(AppendAsync(node, "mine-0", body: elsewhere), ApiErrorCode.InvalidArgument);

        Assert.Equal(2, (await CatalogueScene.ReadAsync(node, "topics")).Topics!.Count);
    }

    [Fact, Tier(Tier.Gate)]
    public async Task Lists_configs_and_offsets_show_only_what_the_user_may_describe_also_when_forwarded()
    {
        var config = new Dictionary<string, string>(StringComparer.Ordinal) { ["owner"] = "x" };
        await using var scene = await StartAsync(
            nodes: 2,
            [
                .. "abcd".Select(name => new CreateTopic($"{name}", Config: config)),
                new CreateConsumerGroup("g"),
                new CreateConsumerGroup("h"),
                new CommitOffset("g", "a", 0, 1),
                new CommitOffset("g", "b", 0, 1),
                new CreateAcls([OnTopic(Alice, Read, "b"), OnTopic(Alice, Read, "c")]),
                new CreateAcls([OnTopic(Alice, DescribeConfigs, "c"), OnGroup(Alice, Read, "g")]),
            ]);
        foreach (var node in scene.Nodes)
        {
            var first = await TestNode.OkAsync<MetadataAnswer>(GetAsync(node, "metadata/topics?max=1"));
            var second = await TestNode.OkAsync<MetadataAnswer>(GetAsync(node, $"metadata/topics?max=1&after={first.Next}"));
            var one = await TestNode.OkAsync<MetadataAnswer>(GetAsync(node, "metadata/topics/b"));
            var groups = await TestNode.OkAsync<MetadataAnswer>(GetAsync(node, "metadata/groups"));
            var group = await TestNode.OkAsync<MetadataAnswer>(GetAsync(node, "metadata/groups/g"));

            Assert.Equal([("b", 0), ("c", 1)], first.Topics!.Concat(second.Topics!).Select(t => (t.Name, t.Config.Count)));
            Assert.Equal(("b", null), (first.Next, second.Next));
            Assert.Empty(one.Topic!.Config);
            Assert.Equal("g", Assert.Single(groups.Groups!).GroupId);
            Assert.Equal("b", Assert.Single(group.Group!.Offsets!).Topic);
        }
    }

    [Fact, Tier(Tier.Gate)]
    public async Task A_producer_id_deduplicates_only_the_writes_of_its_own_user_through_any_node()
    {
        const string Stamped = """{"messages":[{"payload":"YQ=="}],"producer":{"id":"p","sequence":7}}""";
        await using var scene = await StartAsync(
            nodes: 2, new CreateTopic("t"), Put("bob"), new CreateAcls([OnTopic(Acl.Wildcard, All, "t"), OnGroup(Acl.Wildcard, All, "*")]));
        List<long> appended = [];
        foreach (var node in scene.Nodes)
        {
            foreach (var user in new[] { Alice, "bob" })
            {
                appended.Add((await TestNode.OkAsync<AppendResponse>(AppendAsync(node, "t-0", user, Stamped))).FirstLsn);
                using var http = TestMachine.NewClient(node.Client.BaseAddress);
                http.DefaultRequestHeaders.Add("Authorization", Basic(user));
                await TestNode.OkAsync<MetadataCommandsResponse>(
                    CatalogueScene.SendAsync(node, "p;7", http, new CreateConsumerGroup(user)));
            }

            appended.Add((await TestNode.OkAsync<AppendResponse>(node.PostRawAsync("channels/t-0/messages", Stamped))).FirstLsn);
        }

        Assert.Equal([1, 2, 3, 1, 2, 3], appended);
        Assert.Equal([Alice, "bob"], (await CatalogueScene.ReadAsync(scene.Leader, "groups")).Groups!.Select(g => g.GroupId));
    }

    [Fact]
    public async Task A_long_poll_ends_when_its_user_loses_the_right_or_is_removed_and_outlasts_other_changes()
    {
        await using var scene = await StartAsync(
            nodes: 1, new CreateTopic("t"), Put("bob"), Put("carol"), new CreateAcls([OnTopic(Acl.Wildcard, Read, "t")]));
        var node = scene.Leader;
        await node.AppendAsync("t-0", "first");
        string[] readers = [Alice, "bob", "carol"];
        var polls = readers.Select(user => GetAsync(node, "channels/t-0/messages?from=2&waitMs=60000", user)).ToArray();
        await Eventually.HoldsAsync(() => node.WaitingReaders("t-0") == 3, "the polls wait");

        await CatalogueScene.WriteAsync(node, new DeleteUser(Alice), new CreateAcls([OnTopic("bob", Read, "t", deny: true)]));

        await Eventually.HoldsAsync(() => node.WaitingReaders("t-0") == 1, "two polls have ended");
        await TestNode.ProblemAsync(polls[0], ApiErrorCode.Unauthorized);
        await ForbiddenAsync(polls[1]);
        await node.AppendAsync("t-0", "second");
        Assert.Single((await TestNode.OkAsync<ReadResponse>(polls[2])).Messages);
    }

    private static Task<Problem> ForbiddenAsync(Task<HttpResponseMessage> call) => TestNode.ProblemAsync(call, ApiErrorCode.Forbidden);

    private static Task<HttpResponseMessage> GetAsync(TestNode node, string path, string user = Alice) =>
        node.Anonymous.SendAsAsync(Basic(user), "GET", path);

    private static Task<HttpResponseMessage> PostAsync<T>(TestNode node, string path, T body, string user = Alice) =>
        node.Anonymous.SendAsAsync(Basic(user), "POST", path, JsonSerializer.Serialize(body, BatonJson.Options));

    private static Task<HttpResponseMessage> AppendAsync(TestNode node, string channel, string user = Alice, string body = Message) =>
        node.Anonymous.SendAsAsync(Basic(user), "POST", $"channels/{channel}/messages", body);

    private static Task<HttpResponseMessage> SendAsync(TestNode node, string user, params MetadataCommand[] commands) =>
        PostAsync(node, "metadata/commands", new MetadataCommandsRequest(commands), user);

    private async Task<CatalogueScene> StartAsync(int nodes, params MetadataCommand[] commands)
    {
        var scene = await CatalogueScene.StartAsync(fixture, nodes);
        await CatalogueScene.WriteAsync(scene.Leader, [Put(Alice), .. commands]);
        return scene;
    }
}
