using Baton.Cluster.Tests.Cluster;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Cluster;
using Baton.Core.Metadata;

namespace Baton.Cluster.Tests.Failover;

/// <summary>Nodes return at new addresses, and the old ones are silent, as in Kubernetes.</summary>
public sealed class NewAddressTests
{
    private const string Channel = "t-0";

    private static readonly ClusterPlan Plan = Pair.Plan with { Nodes = 3 };
    private static readonly TimeSpan Downtime = TimeSpan.FromSeconds(4);
    private static readonly TimeSpan Soon = TimeSpan.FromSeconds(5);

    [Fact, Tier(Tier.Nightly)]
    public Task A_gateway_and_the_replicas_find_nodes_that_have_all_moved() =>
        TestCluster.RunAsync(Plan with { Regions = 1, Nodes = 5 }, async cluster =>
        {
            await CreateTopicAsync(cluster.A);

            await MoveNodesAsync(cluster.A);

            await cluster.A.Client.AppendAsync(Channel, "after").WaitAsync(Soon, cluster.Test);
            await cluster.Operator.InsistAsync("status").WaitAsync(3 * Soon, cluster.Test);
        });

    [Fact, Tier(Tier.Nightly)]
    public Task A_secondary_finds_a_primary_whose_nodes_have_all_moved() => Pair.RunAsync(Plan, async pair =>
    {
        await CreateTopicAsync(pair.Cluster.A);
        await pair.Cluster.Operator.InsistAsync("rpo 0 --yes -c a");

        await MoveNodesAsync(pair.Cluster.A);

        await pair.Primary.AppendAsync(Channel, "after").WaitAsync(Soon, pair.Cluster.Test);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_secondary_does_not_wait_for_the_complete_metadata_from_an_old_address() =>
        TestCluster.RunAsync(Pair.Plan, async cluster =>
        {
            await cluster.Pair.AttachAsync();
            var lost = Tap.Intercept(cluster.A.Nodes[0], "POST /mirror/metadata", ResponseFaults.LoseRequestAsync);
            await cluster.UntilAsync("it has timed out, and asks for everything", () => lost.Count == 2);
            lost.Remove();

            await MoveNodesAsync(cluster.A);

            var asked = Tap.Watch(cluster.A.Nodes[0], "POST /mirror/metadata");
            await cluster.UntilAsync("it asks at the new address", () => asked.Count > 0, Soon);
        });

    // The downtime decides where in its search the promoted cluster is.
    [Theory]
    [ExtraData(30)]
    [ExtraData(31)]
    [InlineData(32)]
    [ExtraData(33)]
    [ExtraData(34)]
    public Task A_former_primary_that_has_moved_and_cannot_ask_is_told_before_it_acknowledges_a_write(int downSeconds) =>
        Pair.RunAsync(Pair.Plan with { Nodes = 2 }, async pair =>
        {
            var cluster = pair.Cluster;
            var downtime = TimeSpan.FromSeconds(downSeconds);
            await CreateTopicAsync(cluster.A);
            await pair.UntilEqualAsync();
            cluster.A.Nodes.ToList().ForEach(node => node.Vanish(downtime));
            cluster.A.Lose(downtime, isSilent: true);
            await pair.PromoteAsync();
            cluster.B.ControlPlane.Pause(TimeSpan.FromHours(1));

            await cluster.A.Gateways[0].UntilStartedAsync();

            var write = await cluster.A.Client.SendAsync<object>($"channels/{Channel}/messages", RegionClient.Messages("lost"));
            Assert.Equal(409, write.Status);
        });

    private static async Task CreateTopicAsync(Region region)
    {
        await region.Client.RunAsync(new CreateTopic("t", 1, 2));
        await region.Client.AppendAsync(Channel, "before");
    }

    private static Task MoveNodesAsync(Region region)
    {
        region.Nodes.ToList().ForEach(node => node.Vanish(Downtime));
        return region.Client.Cluster.UntilAsync("a node leads again", () => region.Nodes.Any(node => node.Leads(MetadataChannel.Name)));
    }
}
