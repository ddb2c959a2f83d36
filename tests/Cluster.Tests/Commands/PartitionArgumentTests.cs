using System.Text.Json.Nodes;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Http.Messages;
using Baton.Core.Metadata;

namespace Baton.Cluster.Tests.Commands;

/// <summary>Which channel a partition's name means after a restore, in an outage, and with a control plane that knows no names.</summary>
public sealed class PartitionArgumentTests
{
    private const string Topics = "GET /metadata/topics";

    private static readonly ClusterPlan Plan = new() { Nodes = 2, Gateways = 1 };
    private static readonly string OrdersChannel = $"{KafkaNames.TopicOf("Orders")}-0";

    [Theory, Tier(Tier.Nightly)]
    [InlineData(false)]
    [ExtraData(true)]
    public Task A_name_means_the_topic_that_has_it_now(bool isOlder) => TestCluster.RunAsync(Plan, async cluster =>
    {
        await RestoreClicksAsync(cluster);
        if (isOlder)
        {
            ForgetNames(cluster);
        }

        await AssertMovesAsync(cluster, "clicks-0", "clicks-0-g2");
        await AssertMovesAsync(cluster, "clicks-old-0", "clicks-0");
        await AssertMovesAsync(cluster, "clicks-0-g2", "clicks-0-g2");

        var status = await cluster.Operator.RunAsync("status --internals");
        Assert.EndsWith(" clicks-0-g2", status.Row("clicks-0 "), StringComparison.Ordinal);
        Assert.EndsWith(" clicks-0", status.Row("clicks-old-0 "), StringComparison.Ordinal);
        var replica = JsonNode.Parse((await cluster.Operator.RunAsync("recovery --channel clicks-old-0 --json")).Printed)![0]!;
        Assert.Equal("clicks-0 clicks-old 0", $"{replica["channel"]} {replica["topic"]} {replica["partition"]}");
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_drill_writes_to_the_restored_topic_and_not_to_the_one_with_its_old_name() => TestCluster.RunAsync(Plan, async cluster =>
    {
        await RestoreClicksAsync(cluster);
        var leader = await cluster.A.Client.LeaderAsync("clicks-0");

        await cluster.ExpectAsync($"drill {leader} --partition clicks-old-0 --seconds 4 --yes", 0, "The drill passed.");

        Assert.Equal("", await cluster.A.Client.TextsAsync("clicks-0-g2"));
    });

    [Fact]
    public Task With_an_older_control_plane_names_come_from_the_metadata_or_a_copy_of_it() => TestCluster.RunAsync(Plan, async cluster =>
    {
        await cluster.ExpectAsync("topics create Orders --partitions 1 --copies 2");
        await cluster.Operator.InsistAsync("status");
        ForgetNames(cluster);
        Tap.Rewrite<List<Functions.Runtime.TimelineEntry>>(
            cluster.A.ControlPlane, "GET /api/timeline", (_, all) => [all[0] with { Kind = "moved", Summary = $"Moved {OrdersChannel}." }]);
        await cluster.ExpectAsync("timeline", 0, "Moved Orders-0.");

        Tap.Reject(cluster.A.Gateways[0], Topics, 503);
        await cluster.ExpectAsync("status", 0, "\nOrders-0 ");
    });

    [Fact]
    public Task Without_any_names_a_partition_is_found_by_its_hash_and_never_guessed() => TestCluster.RunAsync(Plan, async cluster =>
    {
        await cluster.ExpectAsync("topics create Orders --partitions 1 --copies 2");
        await RestoreClicksAsync(cluster);
        ForgetNames(cluster);
        foreach (var server in cluster.A.Nodes.Concat(cluster.A.Gateways))
        {
            Tap.Reject(server, Topics, 503);
        }

        Assert.Matches("stored names.*metadata could not", await cluster.ExpectAsync("status"));
        await AssertMovesAsync(cluster, "Orders-0", OrdersChannel);
        await cluster.ExpectAsync("move clicks-0 a-node1", 1, "Give a stored name: clicks-0-g1, clicks-0-g2.");
        await AssertMovesAsync(cluster, "clicks-0-g1", "clicks-0");
    });

    /// <summary>Afterwards the channel <c>clicks-0</c> belongs to the topic <c>clicks-old</c>.</summary>
    private static async Task RestoreClicksAsync(TestCluster cluster)
    {
        await cluster.ExpectAsync("topics create clicks --partitions 1 --copies 2");
        await cluster.Operator.InsistAsync("status");
        await cluster.A.Client.AppendAsync("clicks-0", "old");
        await cluster.ExpectAsync("topics delete clicks --yes");
        await cluster.ExpectAsync("topics create clicks --partitions 1 --copies 2");
        await cluster.Operator.InsistAsync("topics restore clicks --as clicks-old");
        await cluster.Operator.InsistAsync("status");
    }

    // As a control plane of 0.4.0.
    private static void ForgetNames(TestCluster cluster) => Tap.Rewrite<TopologyView>(
        cluster.A.ControlPlane,
        "GET /api/topology",
        (_, topology) => topology with
        {
            Channels = [.. topology.Channels.Select(c => new ChannelView(c.Name, c.Leader, c.Term, c.Replicas, c.Status, c.TopicId))],
        });

    private static async Task AssertMovesAsync(TestCluster cluster, string typed, string channel)
    {
        var follower = (await cluster.A.Client.ChannelAsync(channel)).Replicas[0].NodeId;

        await cluster.ExpectAsync($"move {typed} {follower}");

        Assert.Equal(follower, (await cluster.A.Client.ChannelAsync(channel)).Leader);
        await cluster.Operator.InsistAsync("status");
    }
}
