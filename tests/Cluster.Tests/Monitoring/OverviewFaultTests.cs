using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Cluster;
using Baton.Core.Metadata;
using Baton.Core.Monitoring.Overview;

namespace Baton.Cluster.Tests.Monitoring;

/// <summary>The status page's routes while nodes fail or are upgraded.</summary>
public sealed class OverviewFaultTests
{
    private static readonly ClusterPlan TwoNodes = new() { Nodes = 2, Gateways = 1 };

    [Fact]
    public Task A_leader_that_gives_no_figures_makes_them_unknown_and_not_zero() => KafkaScenario.RunAsync(TwoNodes, async s =>
    {
        await s.CreateTopicAsync("orders");
        await s.Cluster.ProduceAsync("orders", 0, 30);
        await s.CommitAsync("billing", "orders", 0, 10);
        var coordinator = await s.Http.LeaderAsync(MetadataChannel.Name);
        var other = s.Cluster.A.Nodes.Single(node => node != coordinator);
        await s.Http.UntilReplicatedAsync("orders-0");
        await s.Http.MoveAsync("orders-0", other);
        await s.Cluster.EventuallyAsync("the move shows", async () => (await TopicAsync(s)).Partitions[0].Leader == other.Host);

        // This request also goes through that node, to the metadata leader.
        Tap.Reject(other, "POST /status/usage", 404);
        await s.Cluster.AdvanceAsync(PageReads.Step);
        var topic = (await other.GetAsync<TopicReport>("status/topic?name=orders")).Value;
        Assert.Equal((1, null, null), (topic.Usage.UnknownPartitions, topic.Usage.SizeBytes, topic.Usage.MessagesPerSecond));
        Assert.Equal([other.Host], topic.UnknownNodes);
        Assert.Equal((30, 20), (topic.Partitions[0].EndOffset, topic.Groups[0].Lag!.Messages));

        Tap.Intercept(other, "POST /channels/offsets", ResponseFaults.LoseRequestAsync);
        Tap.Intercept(other, "POST /status/positions", ResponseFaults.LoseRequestAsync);
        await s.Cluster.AdvanceAsync(PageReads.Step);
        var group = await s.Cluster.A.PageAsync<GroupReport>("group?name=billing");
        Assert.Equal((null, 1), (group.Group.Lag, group.Group.UnknownPartitions));
        Assert.Equal((10, null, null), (group.Partitions[0].CommittedOffset, group.Partitions[0].EndOffset, group.Partitions[0].Lag));
        Assert.Null((await TopicAsync(s)).Partitions[0].SizeBytes);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_new_topic_has_a_minute_for_its_replicas_to_come_in_sync() => KafkaScenario.RunAsync(TwoNodes, async s =>
    {
        await s.Http.RunAsync(new CreateTopic("orders", 1, ReplicationFactor: 2));
        await s.Cluster.EventuallyAsync("it has a leader", async () => (await TopicAsync(s)).Usage.OfflinePartitions == 0);

        // Only the control plane declares a replica in sync.
        s.Cluster.A.ControlPlane.Kill(TimeSpan.FromHours(1));
        var young = (await TopicAsync(s)).Usage;
        await s.Cluster.AdvanceAsync(TimeSpan.FromMinutes(1) + PageReads.Step);
        var old = (await TopicAsync(s)).Usage;

        Assert.Equal((1, 1), (young.UnderReplicatedPartitions, young.StartingPartitions));
        Assert.Equal((1, null), (old.UnderReplicatedPartitions, old.StartingPartitions));
    });

    [Fact, Tier(Tier.Nightly)]
    public Task After_a_failover_earlier_writes_are_unknown_and_later_ones_count() => KafkaScenario.RunAsync(TwoNodes, async s =>
    {
        await s.Http.RunAsync(new CreateTopic("orders", 1, ReplicationFactor: 2));
        await s.Cluster.ProduceAsync("orders", 0, 30);
        await s.Cluster.EventuallyAsync("2 of 2 are in sync", async () => (await TopicAsync(s)).Partitions[0].InSyncReplicas.Count == 2);
        Assert.Equal(0, (await TopicAsync(s)).Usage.UnderReplicatedPartitions);
        var leader = await s.Http.LeaderAsync("orders-0");

        leader.Kill(TimeSpan.FromHours(1));
        await s.Http.UntilReplacedAsync(leader);
        await s.Cluster.AdvanceAsync(PageReads.Step * 2);
        await s.Cluster.ProduceAsync("orders", 0, 7);
        await s.Cluster.AdvanceAsync(PageReads.Step);

        var topic = await TopicAsync(s);
        var history = topic.Usage.History!;
        Assert.Equal((37, 1, 0), (topic.Partitions[0].EndOffset, topic.Usage.UnderReplicatedPartitions, topic.Usage.UnknownPartitions));
        Assert.Null(topic.Usage.StartingPartitions);
        Assert.InRange(topic.Usage.SizeBytes!.Value, 3_700, 10_000);
        Assert.Equal(7, history.Messages.Sum());
        Assert.Equal(history.From + (PageReads.Step * history.Messages.Count(count => count is null)), history.CompleteFrom);
        Assert.Null(history.Messages[0]);
    });

    private static Task<TopicReport> TopicAsync(KafkaScenario s) => s.Cluster.A.PageAsync<TopicReport>("topic?name=orders");
}
