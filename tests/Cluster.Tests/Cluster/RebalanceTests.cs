using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Cluster.Balancing;
using Baton.Core.Http.Messages;
using Baton.Core.Metadata;

namespace Baton.Cluster.Tests.Cluster;

/// <summary>A rebalance whose replicas really catch up. Its rules and crash points are tested in Functions.Tests.</summary>
public sealed class RebalanceTests
{
    private static readonly ClusterPlan Plan =
        new() { Gateways = 1, Settings = ["Placement:LeaderPolicy=Spread", "Placement:AutoRebalance=false"] };

    [Fact]
    public Task An_empty_node_gets_its_share_of_replicas_and_leaderships_and_serves_their_messages() =>
        TestCluster.RunAsync(Plan, async cluster =>
        {
            var (client, empty) = (cluster.A.Client, cluster.A.Nodes.First(node => node != cluster.A.BusiestNode));
            await empty.TerminateForNowAsync();
            await client.RunAsync(new CreateTopic("orders", 6, 2));
            string[] channels = [.. (await client.TopicsAsync()).Single().Partitions.Select(partition => partition.Channel)];
            foreach (var channel in channels)
            {
                await client.AppendAsync(channel, channel);
            }

            await client.StartNodeAsync(empty);
            await client.UntilReplicatedAsync(channels);
            Assert.DoesNotContain(channels, empty.Leads);

            await client.OperateAsync(HttpMethod.Post, "api/rebalance", new RebalanceRequest());

            var state = await cluster.A.StateAsync();
            Assert.Empty(LeavingCopies.UnderWay(state));
            Assert.True(RebalancePlanner.Plan(state, LeaderPolicy.Spread).IsEmpty);
            Assert.Equal(4, RebalancePlanner.Copies(state)[empty.Host]);
            Assert.Contains(channels, empty.Leads);
            foreach (var channel in channels)
            {
                Assert.Equal(channel, await client.TextsAsync(channel));
            }
        });

    [Fact, Tier(Tier.Nightly)]
    public Task The_partitions_of_a_node_that_stays_down_are_spread_over_all_survivors() =>
        TestCluster.RunAsync(Plan with { Nodes = 6, Settings = ["Placement:LeaderPolicy=Spread"] }, async cluster =>
        {
            var client = cluster.A.Client;
            await client.RunAsync(new CreateTopic("orders", 30, 3));
            string[] channels = [.. (await client.TopicsAsync()).Single().Partitions.Select(partition => partition.Channel)];
            await client.UntilReplicatedAsync(channels);

            // The rebalance that the nodes' joins have asked for must be over.
            await cluster.AdvanceAsync(TimeSpan.FromSeconds(90));
            var killed = cluster.A.BusiestNode;
            var survivors = cluster.A.Nodes.Where(node => node != killed).ToList();

            killed.KillUntilReleased();

            await cluster.UntilAsync("the survivors lead all partitions", () => survivors.Sum(LedBy) == channels.Length);
            Assert.Equal(8, survivors.Max(LedBy));
            await cluster.UntilAsync("each leads its share", () => survivors.Max(LedBy) <= 7 && survivors.Sum(LedBy) == channels.Length);

            int LedBy(Server node) => channels.Count(node.Leads);
        });
}
