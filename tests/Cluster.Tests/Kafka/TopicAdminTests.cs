using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Http.Messages;
using Baton.Core.Metadata;
using Baton.Kafka;
using Baton.Kafka.Messages;

namespace Baton.Cluster.Tests.Kafka;

/// <summary>CreateTopics, DeleteTopics and CreatePartitions: Kafka's validation, and their timeout.</summary>
public sealed class TopicAdminTests
{
    private const int Long = 60_000;
    private const string Commands = "POST /metadata/commands";

    [Fact]
    public Task Each_topic_of_a_request_gets_Kafkas_error_and_only_valid_ones_are_created() => KafkaScenario.RunAsync(async s =>
    {
        await CreateAsync(s.Client, Long, Topic("there"), Topic("used"));
        (NewTopic Topic, KafkaError Error)[] cases =
        [
            (Topic("good"), KafkaError.None),
            (Placed("placed", new(1, [1]), new(0, [1])), KafkaError.None),
            (Topic("there"), KafkaError.TopicAlreadyExists),
            (Topic("used") with { ReplicationFactor = 99, Configs = [new("retention.ms", "soon")] }, KafkaError.TopicAlreadyExists),
            (Topic("twice"), KafkaError.InvalidRequest),
            (Topic("a/b"), KafkaError.InvalidTopicException),
            (Topic("value") with { Configs = [new("retention.ms", "soon")] }, KafkaError.InvalidConfig),
            (Topic("name") with { Configs = [new("retention.sm", "1")] }, KafkaError.InvalidConfig),
            (Topic("nameless") with { Configs = [new("", "no name")] }, KafkaError.InvalidConfig),
            (Topic("null") with { Configs = [new("retention.ms", null)] }, KafkaError.InvalidConfig),
            (Topic("none") with { Partitions = 0 }, KafkaError.InvalidPartitions),
            (Topic("factor") with { ReplicationFactor = -2 }, KafkaError.InvalidReplicationFactor),
            (Topic("many") with { ReplicationFactor = 99 }, KafkaError.InvalidReplicationFactor),
            (Placed("counted", new NewTopicAssignment(0, [1])) with { Partitions = 1 }, KafkaError.InvalidRequest),
            (Placed("stranger", new NewTopicAssignment(0, [99])), KafkaError.InvalidReplicaAssignment),
            (Placed("doubled", new NewTopicAssignment(0, [1, 1])), KafkaError.InvalidReplicaAssignment),
            (Placed("nowhere", new NewTopicAssignment(0, [])), KafkaError.InvalidReplicaAssignment),
            (Placed("gap", new(0, [1]), new(2, [1])), KafkaError.InvalidReplicaAssignment),
        ];

        foreach (var validateOnly in (bool[])[true, false])
        {
            var response = await s.Client.CallAsync<CreateTopicsResponse>(
                new CreateTopicsRequest([.. cases.Select(c => c.Topic), Topic("twice")], Long, validateOnly));

            Assert.Equal(cases.Select(c => (c.Topic.Name, c.Error)), response.Topics.Select(t => (t.Name, t.Error)));
            Assert.Equal([(1, 3), (2, 1)], response.Topics.Take(2).Select(t => (t.Partitions, (int)t.ReplicationFactor)));
            Assert.Equal("delete", response.Topics[0].Configs!.Single(c => c.Name == "cleanup.policy").Value);
            Assert.Equal(validateOnly ? "there used" : "good placed there used", await ListAsync(s.Client));
        }
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_topic_that_asks_for_more_than_Baton_can_do_is_created_with_its_configs() =>
        KafkaScenario.RunAsync(["Kafka:BrokerIds=9"], async s =>
        {
            var topic = Topic("mirrored") with
            {
                ReplicationFactor = 9,
                Configs = [new("cleanup.policy", "compact"), new("max.message.bytes", "10485760"), new("retention.ms", "-1")],
            };

            var created = (await CreateAsync(s.Client, Long, topic))[0];

            Assert.Equal((KafkaError.None, 7), (created.Error, (int)created.ReplicationFactor));
            Every.Item(topic.Configs, given => Assert.Equal(given.Value, created.Configs!.Single(c => c.Name == given.Name).Value));
            Assert.DoesNotContain(created.Configs!, c => c.Name == "internal.segment.bytes");
        });

    [Fact, Tier(Tier.Nightly)]
    public Task A_hundred_topics_are_in_flight_together() => KafkaScenario.RunAsync(async s =>
    {
        var (arrived, all) = (0, new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously));
        Tap.Intercept(s.Node, Commands, async (http, next) =>
        {
            if (++arrived == 100)
            {
                all.SetResult();
            }

            await all.Task;
            await next(http);
        });

        // Less than an attempt may take, so no retry counts.
        var created = await CreateAsync(s.Client, 10_000, [.. Enumerable.Range(0, 100).Select(i => Topic($"t{i}"))]);

        Every.Item(created, t => Assert.Equal(KafkaError.None, t.Error));
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_creation_that_outlasts_its_timeout_gets_REQUEST_TIMED_OUT_and_goes_on() => KafkaScenario.RunAsync(async s =>
    {
        s.Node.Pause(TimeSpan.FromSeconds(1));

        var created = await CreateAsync(s.Client, 100, Topic("slow"));

        Assert.Equal(KafkaError.RequestTimedOut, created[0].Error);
        await s.Cluster.EventuallyAsync("the topic exists", async () => await ListAsync(s.Client) == "slow");
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_creation_is_retried_with_one_sequence_for_longer_than_the_gateway_holds_other_requests() =>
        KafkaScenario.RunAsync(["Gateway:HoldMs=1000", "Metadata:ForwardTimeoutMs=500"], async s =>
        {
            var sequences = new List<string?>();
            Tap.Intercept(s.Node, Commands, (http, next) =>
            {
                if (http.Request.Headers.Authorization == $"Bearer {Region.ClientSecret}")
                {
                    sequences.Add(http.Request.Headers[BatonHeaders.Producer]);
                }

                return next(http);
            });
            s.Cluster.A.ControlPlane.Kill(downtime: TimeSpan.FromSeconds(5));

            Assert.Equal(KafkaError.None, (await CreateAsync(s.Client, Long, Topic("t")))[0].Error);

            Assert.True(sequences.Count > 1);
            Assert.NotNull(Assert.Single(sequences.Distinct(StringComparer.Ordinal)));
        });

    [Fact]
    public Task Without_a_timeout_a_creation_succeeds_once_it_is_stored_although_its_leaders_are_late() => KafkaScenario.RunAsync(async s =>
    {
        s.Cluster.A.ControlPlane.KillForNow();

        Assert.Equal(KafkaError.None, (await CreateAsync(s.Client, 0, Topic("a")))[0].Error);
        Assert.Equal(KafkaError.None, (await CreateAsync(s.Client, -1, Topic("b")))[0].Error);
        Assert.Equal("a b", await ListAsync(s.Client));
    });

    [Fact]
    public Task A_topic_that_is_stored_and_cannot_get_its_channels_is_not_said_to_exist_already() => KafkaScenario.RunAsync(async s =>
    {
        // An operator takes the channel's name after the node has checked it.
        var taken = new Lazy<Task>(() => s.Http.CreateChannelAsync("t-0", copies: 1));
        Tap.Intercept(s.Cluster.A.ControlPlane, "POST /topics/channels", async (http, next) =>
        {
            await taken.Value;
            await next(http);
        });

        var created = (await CreateAsync(s.Client, Long, Topic("t")))[0];

        Assert.Equal(KafkaError.PolicyViolation, created.Error);
        Assert.Contains("was created, but creating its channels failed", created.ErrorMessage, StringComparison.Ordinal);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task Under_RPO_0_a_topic_is_said_to_exist_once_the_secondary_has_the_metadata_of_that_moment() =>
        Pair.RunAsync(Pair.Plan, async pair =>
        {
            var (cluster, outage) = (pair.Cluster, TimeSpan.FromSeconds(3));
            await cluster.Operator.InsistAsync("rpo 0 -c a --yes");
            using var client = await cluster.ConnectAsync(cluster.A);
            await CreateAsync(client, Long, Topic("first"));
            var healsAt = cluster.Now + outage;
            cluster.Network.Cut((from, to) => (from.Region, to.Region) is ("a", "b") or ("b", "a"), outage);
            Assert.Equal(KafkaError.RequestTimedOut, (await CreateAsync(client, 1_000, Topic("t")))[0].Error);

            // As in a busy cluster, whose secondary never has the latest change.
            var polls = 0;
            Tap.Rewrite<MetadataAnswer>(cluster.A.Nodes[0], "GET /metadata/topics", (_, page) => page with { Lsn = page.Lsn + polls++ });

            Assert.Equal(KafkaError.TopicAlreadyExists, (await CreateAsync(client, Long, Topic("t")))[0].Error);
            Assert.True(cluster.Now > healsAt);
        });

    [Fact]
    public Task A_topic_that_a_deletion_names_twice_stays() => KafkaScenario.RunAsync(async s =>
    {
        var created = await CreateAsync(s.Client, Long, Topic("a"), Topic("b"), Topic("c"), Topic("d"));
        TopicToDelete[] asked =
        [
            new("a", Guid.Empty), new("a", Guid.Empty), new("b", Guid.Empty), new(null, created[1].TopicId),
            new("c", created[2].TopicId), new(null, Guid.Empty), new("d", Guid.Empty), new("e", Guid.Empty),
        ];

        var response = await s.Client.CallAsync<DeleteTopicsResponse>(new DeleteTopicsRequest(asked, [], Long));

        Assert.Equal([42, 42, 42, 42, 42, 0, 3], response.Topics.Select(t => (int)t.Error));
        Assert.Equal("a b c", await ListAsync(s.Client));
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_topic_is_deleted_by_its_id_and_not_by_that_of_an_earlier_one_of_its_name() => KafkaScenario.RunAsync(async s =>
    {
        var delete = new DeleteTopicsRequest([new(null, (await CreateAsync(s.Client, Long, Topic("t")))[0].TopicId)], [], 0);

        var first = (await s.Client.CallAsync<DeleteTopicsResponse>(delete)).Topics[0];
        await CreateAsync(s.Client, Long, Topic("t"));
        var second = (await s.Client.CallAsync<DeleteTopicsResponse>(delete)).Topics[0];

        Assert.Equal(("t", KafkaError.None), (first.Name, first.Error));
        Assert.Equal((null, KafkaError.UnknownTopicId), (second.Name, second.Error));
        Assert.Equal("t", await ListAsync(s.Client));
    });

    [Fact]
    public Task More_partitions_need_a_higher_count_and_a_valid_assignment_for_each() => KafkaScenario.RunAsync(async s =>
    {
        await CreateAsync(s.Client, Long, [.. "abcde".Select(name => Topic($"{name}"))]);
        MorePartitions[] asked =
        [
            new("a", 2, null), new("a", 3, null), new("b", 1, null), new("c", 3, [new([1])]), new("d", 2, [new([99])]),
            new("e", 2, [new([1])]), new("f", 2, null),
        ];

        var response = await s.Client.CallAsync<CreatePartitionsResponse>(new CreatePartitionsRequest(asked, Long, false));

        Assert.Equal([42, 37, 39, 39, 0, 3], response.Results.Select(t => (int)t.Error));
    });

    private static NewTopic Topic(string name) => new(name, -1, -1, [], []);

    private static NewTopic Placed(string name, params NewTopicAssignment[] assignments) => new(name, -1, -1, assignments, []);

    private static async Task<IReadOnlyList<CreatedTopic>> CreateAsync(KafkaConnection client, int timeoutMs, params NewTopic[] topics) =>
        (await client.CallAsync<CreateTopicsResponse>(new CreateTopicsRequest(topics, timeoutMs, false))).Topics;

    private static async Task<string> ListAsync(KafkaConnection client)
    {
        var metadata = await client.CallAsync<MetadataResponse>(new MetadataRequest(null));
        return string.Join(' ', metadata.Topics.Select(t => t.Name).Order(StringComparer.Ordinal));
    }
}
