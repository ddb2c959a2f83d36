using Baton.Cluster.Tests.Cluster;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Cluster.Tests.Life;
using Baton.Core.Http.Messages;
using Baton.Core.Metadata;
using Baton.Core.Runtime.Errors;
using Baton.Kafka;
using Baton.Node.Log.Channels;
using static Baton.Cluster.Tests.Pairs.Clients.ConnectedPair;

namespace Baton.Cluster.Tests.Kafka;

/// <summary>When a node lets the lookup of an end offset go ahead. <see cref="EndOffsetTests"/> has what clients see.</summary>
public sealed class OffsetBarrierTests
{
    [Fact]
    public Task A_leader_gives_no_end_once_the_cluster_state_has_a_later_term() => TestCluster.RunAsync(new(), async cluster =>
    {
        await cluster.Operator.InsistAsync($"topics create {Topic}");
        using var current = await cluster.ConnectAsync(cluster.A.Gateways[1]);
        var replaced = cluster.A.Nodes.Single(node => node.Leads($"{Topic}-0"));
        Faults.Inject(cluster, cluster.A, new LifeEvent(0, EventKind.ReplaceLiveLeader, AtSecondary: false, Choice: 0, Long, default));
        Assert.Equal(KafkaError.None, await current.ProduceAsync(Topic));
        Assert.True(replaced.Leads($"{Topic}-0"));

        cluster.A.Storage.Heal();

        Assert.Equal(ApiErrorCode.NotLeader, await CheckAsync(replaced, Topic));
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_node_gives_no_end_for_a_later_term_than_its_own() => KafkaScenario.RunAsync(async scenario =>
    {
        await scenario.CreateTopicAsync(Topic);

        Assert.Null(await CheckAsync(scenario.Node, Topic));
        Assert.Equal(ApiErrorCode.NotLeader, await CheckAsync(scenario.Node, Topic, term: long.MaxValue));
    });

    [Fact, Tier(Tier.Nightly)]
    public Task Under_RPO_0_only_a_mirrored_topic_needs_the_secondary_for_its_end() => TestCluster.RunAsync(Pair.Plan, async cluster =>
    {
        await cluster.Pair.AttachAsync("--exclude local");
        await cluster.A.Client.RunAsync(new CreateTopic(Topic, 1), new CreateTopic("local", 1));
        await cluster.Pair.UntilEqualAsync();
        await cluster.Operator.InsistAsync("rpo 0 -c a --yes");
        Assert.Equal(ApiErrorCode.ReplicateViolation, await CheckAsync(cluster.B.Nodes[0], Topic));

        cluster.B.KillForNow();
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(2));

        Assert.Equal(ApiErrorCode.Unavailable, await CheckAsync(cluster.A.Nodes[0], Topic));
        Assert.Null(await CheckAsync(cluster.A.Nodes[0], "local"));
    });

    private static async Task<ApiErrorCode?> CheckAsync(Server node, string topic, long term = 0)
    {
        var lookup = new ChannelTime($"{topic}-0", ChannelTime.Latest, term);
        return Assert.Single(await node.Service<OffsetBarrier>().CheckAsync([lookup], CancellationToken.None));
    }
}
