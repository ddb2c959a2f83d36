using System.Text.RegularExpressions;
using Baton.Cluster.Tests.Cluster;
using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Cluster.Tests.Kafka;
using Baton.Core.Cluster;
using Baton.Core.Cluster.Operations;
using Baton.Core.Coordination.Groups;
using Baton.Core.Metadata;
using Baton.Core.Monitoring.Status;
using Baton.Core.Restore;
using Baton.Core.Runtime.Errors;
using Baton.Edge.Produce;
using Baton.Functions.Cluster;
using Baton.Kafka.Messages;

namespace Baton.Cluster.Tests.Monitoring;

/// <summary>The servers' logs, errors, problems, timeline and metrics name topics and partitions as Kafka's clients do.</summary>
public sealed partial class KafkaVocabularyTests
{
    private static readonly string[] Topics = ["Orders", "com.Example.billing_v2", "Long.".PadRight(KafkaNames.MaxLength, 'x')];

    /// <summary>A new leader begins at a snapshot, and so does not meet damage before it.</summary>
    private static readonly ClusterPlan WithSnapshots =
        new() { Nodes = 2, Gateways = 1, Settings = [.. LogDamage.Settings, "Node:SnapshotEveryRecords=100"] };

    [Fact, Tier(Tier.Nightly)]
    public Task No_text_shows_a_hashed_name_alone_through_a_failover_a_restart_and_a_deletion()
    {
        var texts = new List<string>();
        var plan = new ClusterPlan { Gateways = 1, Settings = ["Placement:AutoRebalance=false"], OnLog = texts.Add };
        return TestCluster.RunAsync(plan, async cluster =>
        {
            var a = cluster.A.Client;
            await a.RunAsync([.. Topics.Select(topic => new CreateTopic(topic, 2, 2))]);
            var (producer, _) = await Producer.InitAsync(new KafkaClient(cluster, "producer", new ClientOptions()));
            await WriteAsync();
            await cluster.Operator.InsistAsync("status");

            var leader = await a.LeaderAsync(ChannelOf("Orders"));
            leader.KillForNow();
            await WriteAsync();
            await a.UntilTimelineSaysAsync($"Node {leader} is gone");
            await a.StartNodeAsync(leader);
            await cluster.Operator.InsistAsync("status");
            await a.MoveAsync(ChannelOf("Orders"), leader);
            await WriteAsync();

            var metrics = await leader.ScrapeAsync();
            var labels = $"{{channel=\"{ChannelOf("Orders")}\",topic=\"Orders\",partition=\"0\"}}";
            Assert.Contains($"baton_node_last_durable_lsn{labels} 3\n", metrics, StringComparison.Ordinal);
            Assert.Contains($"baton_node_appends_total{labels} 1\n", metrics, StringComparison.Ordinal);
            texts.AddRange(metrics.Split('\n'));

            await a.RunAsync(new DeleteTopic(Topics[1]));
            await cluster.EventuallyAsync("it is gone", async () => (await a.TopologyAsync()).PChannels.Count == 4);
            await cluster.AdvanceAsync(TimeSpan.FromSeconds(5));
            texts.AddRange((await a.TimelineAsync()).Select(entry => entry.Summary));
            var operations = await a.GetAsync<List<Operation>>("api/operations");
            texts.AddRange(operations.SelectMany(o => o.Steps.Select(s => $"{o.Id} {s.Detail}")));

            Assert.Matches(@"Partition Orders-0 opened .*term 2 .*last offset 0\b", string.Join('\n', texts));
            Assert.Contains($"Partition Orders-0 was moved to node {leader}.", texts);
            Assert.Contains(texts, Failover().IsMatch);
            AssertNamed(texts);

            Task WriteAsync() => Task.WhenAll(Topics.Select(topic => producer.SendAsync(topic, 0, new Message(-1, "key", "value"))));
        });
    }

    [Fact]
    public Task Errors_name_topics_and_groups_as_their_clients_do() => KafkaScenario.RunAsync(async s =>
    {
        await s.CreateTopicAsync("Orders");
        var group = KafkaNames.GroupOf("Billing");
        await EarlierRelease.StoreAsync(s.Node, new SetGroupMembership(group, "Billing", new GroupMembership(0, null, null, null, [])));

        await AssertRefusedAsync("Topic 'Orders' exists.", new CreateTopic("Orders"));
        await AssertRefusedAsync("Topic 'Orders' has 1 partitions", new GrowTopic(KafkaNames.TopicOf("Orders"), 1));
        await AssertRefusedAsync("There is no topic 'Missing'.", new DeleteTopic("Missing"));
        await AssertRefusedAsync("Consumer group 'Billing' exists.", new CreateConsumerGroup(group));
        await AssertRefusedAsync("Topic 'Orders' exists.", new CreateTopic(KafkaNames.TopicOf("Orders")));

        var failure = new ApiError(ApiErrorCode.InvalidArgument, $"channel {ChannelOf("Orders")} has failed");
        LinkTap.Batches(s.Node, (_, _) => Task.FromResult(new BatchResponse(null, Problem.From(failure))));
        var produced = await s.Client.WriteAsync(RecordCalls.Plain(), topic: "Orders");
        Assert.Equal("partition Orders-0 has failed", produced.ErrorMessage);

        async Task AssertRefusedAsync(string detail, MetadataCommand command) =>
            Assert.StartsWith(detail, (await s.Http.TryAsync(command)).Problem?.Detail, StringComparison.Ordinal);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_recreated_and_a_restored_topic_are_told_apart_also_with_every_node_down() =>
        TestCluster.RunAsync(KafkaScenario.Smallest, async cluster =>
        {
            var (a, node) = (cluster.A.Client, cluster.A.Nodes[0]);
            var first = (await a.RunAsync(new CreateTopic("clicks", 1))).Topics![0].TopicId;
            await a.AppendAsync("clicks-0", "old");
            await a.RunAsync(new DeleteTopic("clicks"));
            await a.RunAsync(new CreateTopic("clicks", 1));
            await a.RunAsync(new RestoreTopic("clicks", first, "clicks-old"));
            await cluster.Operator.InsistAsync("status");

            var metrics = await node.ScrapeAsync();
            node.KillForNow();

            Assert.Contains("_term{channel=\"clicks-0\",topic=\"clicks-old\",partition=\"0\"}", metrics, StringComparison.Ordinal);
            Assert.Contains("_term{channel=\"clicks-0-g2\",topic=\"clicks\",partition=\"0\"}", metrics, StringComparison.Ordinal);
            Assert.Contains($"_term{{channel=\"{MetadataChannel.Name}\"}}", metrics, StringComparison.Ordinal);
            var channels = (await a.TopologyAsync()).PChannels.Select(c => $"{c.Name} {c.Topic}");
            Assert.Equal(["clicks-0 clicks-old", "clicks-0-g2 clicks"], channels.Order(StringComparer.Ordinal));
        });

    [Fact, Tier(Tier.Nightly)]
    public Task The_next_metadata_leader_sends_the_names_that_an_older_control_plane_has_dropped() => KafkaScenario.RunAsync(async s =>
    {
        await s.CreateTopicAsync("Orders");
        await s.Cluster.A.ControlPlane.Service<ClusterStateStore>()
            .UpdateAsync(state => state with { Version = state.Version + 1, TopicNames = null }, default);
        Assert.Null((await s.Http.ChannelAsync(ChannelOf("Orders"))).Topic);
        var requests = Tap.Watch(s.Cluster.A.ControlPlane, "POST /api/topics/channels");

        await s.Node.RestartAsync();

        await s.Cluster.EventuallyAsync("it is named", async () => (await s.Http.ChannelAsync(ChannelOf("Orders"))).Topic == "Orders");
        await s.Cluster.AdvanceAsync(TimeSpan.FromSeconds(5));
        Assert.Equal(1, requests.Count);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task Damage_is_reported_by_Kafkas_name_and_outlasts_the_leader_that_has_found_it() =>
        TestCluster.RunAsync(WithSnapshots, async cluster =>
        {
            var (a, channel) = (cluster.A.Client, ChannelOf("Orders"));
            await a.RunAsync(new CreateTopic("Orders", 1, 2));
            await cluster.Operator.InsistAsync("status");
            await a.AppendAsync("Orders-0", "first");
            await a.AppendAsync("Orders-0", Enumerable.Repeat("more", 100));
            await a.MoveAsync(channel, cluster.A.OtherThan(await a.LeaderAsync(channel)));
            await a.AppendAsync("Orders-0", Enumerable.Repeat("more", 100));
            await cluster.AdvanceAsync(TimeSpan.FromSeconds(5));
            await cluster.Operator.InsistAsync("status");
            await cluster.FlushJournalsAsync();
            cluster.DamageMessage(channel, "first");

            await cluster.ExpectAsync("repair --dry-run", 1);
            await AssertDamagedAsync("scan .*damage.* partition Orders-0: ");
            await a.MoveAsync(channel, cluster.A.OtherThan(await a.LeaderAsync(channel)));
            await AssertDamagedAsync(@"scan .*damage.* of Orders-0\.");

            await cluster.ExpectAsync("repair --yes");
            await cluster.Operator.InsistAsync("status");

            async Task AssertDamagedAsync(string pattern)
            {
                await cluster.ExpectAsync("status", 1, "Run `baton repair Orders-0`.");
                var problem = Assert.Single((await a.GetAsync<ServiceReport>("api/status/service")).Problems);
                Assert.Matches(pattern, problem.Cause);
                Assert.DoesNotContain("LSN", problem.Cause, StringComparison.Ordinal);
            }
        });

    [Fact]
    public Task Status_names_a_partition_that_only_the_gateway_finds_unavailable_until_it_recovers() => KafkaScenario.RunAsync(async s =>
    {
        await s.CreateTopicAsync("Orders");
        var tap = Tap.Reject(s.Node, "POST /channels/offsets", new ApiError(ApiErrorCode.Unavailable, "not now"));

        Assert.NotEmpty(await s.Client.ErrorsAsync(new ListOffsetsRequest(-1, 0, [new("Orders", [new(0, -1, -1)])])));

        Assert.Matches($@"Gateway {s.Gateway} cannot .*offsets of Orders-0\.", await s.Cluster.ExpectAsync("status", 1));
        var anonymous = (await s.Gateway.GetAsync<string>("health")).Text;
        Assert.Contains("cannot look up offsets of 1 partition.", anonymous, StringComparison.Ordinal);
        tap.Remove();
        await s.Cluster.AdvanceAsync(TimeSpan.FromSeconds(3));
        await s.Cluster.ExpectAsync("status", 0, "All is well.");
    });

    private static string ChannelOf(string topic) => PartitionChannels.NameOf(KafkaNames.TopicOf(topic), 0, generation: 1);

    private static void AssertNamed(List<string> texts)
    {
        var names = Topics.ToDictionary(KafkaNames.TopicOf, StringComparer.Ordinal);
        var alone = texts.Where(text => Hashed().Matches(text).Any(m => !text.Contains(names[m.Value], StringComparison.Ordinal))).ToList();
        Assert.True(alone.Count == 0, $"These show a hashed name alone:\n{string.Join('\n', alone)}");
    }

    [GeneratedRegex(@"\): \d partitions?(?: and the metadata)? (?:has a new leader|have new leaders)\.$", RegexOptions.None, 10_000)]
    private static partial Regex Failover();

    [GeneratedRegex(@"k\.[a-z0-9-]*\.[a-z2-7]{16}", RegexOptions.None, 10_000)]
    private static partial Regex Hashed();
}
