using Baton.Cluster.Tests.Cluster;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Cluster.Tests.Pairs.Configuration;
using Baton.Core.Http.Messages;
using Baton.Core.Metadata;
using Baton.Core.Pairs.Configuration;
using Baton.Functions.Cluster;

namespace Baton.Cluster.Tests.Commands;

/// <summary>A stored pair that lists the partition of <c>orders</c> in <c>pchannels</c>, until and when it is converted.</summary>
public sealed class PairConversionTests
{
    private const string Partition = "orders-0";

    [Fact]
    public Task Until_then_it_replicates_one_way_and_both_clusters_say_what_to_do() => RunAsync(async (cluster, a, b) =>
    {
        await a.AppendAsync(Partition, "two");

        await cluster.EventuallyAsync("b has it", async () => await b.TextsAsync(Partition) == "one two");
        var append = await b.AppendOnceAsync(Partition, "refused", cluster.B.Nodes[0].Host);
        var all = new DeleteMessagesRequest(DeleteMessagesRequest.All);
        var deletion = await b.CallAsync<DeletedMessages>(cluster.B.Nodes[0].Host, $"channels/{Partition}/messages/delete", all);
        Assert.Equal(("ReplicateViolation", "ReplicateViolation"), (append.Problem?.Code, deletion.Problem?.Code));
        foreach (var command in (string[])["status -c a", "status -c b", "doctor -c a", "doctor -c b"])
        {
            await cluster.ExpectAsync(command, 1, "`baton attach b --cluster a`");
        }

        await cluster.ExpectAsync("switchover b --yes -c a", 1, "`baton attach`");
    });

    [Fact, Tier(Tier.Nightly)]
    public Task Until_then_a_new_topic_accepts_writes_on_neither_cluster() => RunAsync(async (_, a, b) =>
    {
        foreach (var cluster in new[] { a, b })
        {
            await cluster.RunAsync(new CreateTopic("new", 1));

            var append = await cluster.AppendOnceAsync("new-0", "refused", cluster.Region.Nodes[0].Host);

            Assert.Contains("`baton attach`", append.Problem?.Detail, StringComparison.Ordinal);
        }
    });

    [Fact, Tier(Tier.Nightly)]
    public Task Attach_converts_it_after_a_confirmation() => RunAsync(async (cluster, a, b) =>
    {
        await cluster.ExpectAsync("attach b -c a", 1, "copied anew");
        await cluster.ExpectAsync("attach b --dry-run -c a");
        Assert.Equal(ClusterRole.Secondary, await RoleAsync(b));

        await cluster.ExpectAsync("attach b --yes -c a");

        await AssertMirroredAsync(cluster, a, b, "one");
    });

    [Fact]
    public Task Until_then_a_topic_cannot_be_deleted_on_the_secondary() => RunAsync(async (cluster, a, b) =>
    {
        var deletion = await b.TryAsync(new DeleteTopic("orders"));
        await a.AppendAsync(Partition, "two");

        Assert.Equal("ReplicateViolation", deletion.Problem?.Code);
        await cluster.EventuallyAsync("b has it", async () => await b.TextsAsync(Partition) == "one two");
    });

    [Fact]
    public Task Its_secondary_can_be_promoted_and_the_failback_converts_it() => RunAsync(async (cluster, a, b) =>
    {
        await cluster.ExpectAsync("promote --force --yes -c b");
        await b.AppendAsync(Partition, "two");

        await cluster.ExpectAsync("attach a --yes -c b");

        await AssertMirroredAsync(cluster, b, a, "one two");
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_secondary_that_the_detach_does_not_reach_is_converted_after_its_promotion() => RunAsync(async (cluster, a, b) =>
    {
        Tap.Reject(cluster.B.Nodes[0], $"POST /channels/{Partition}/replicate", 503);
        await a.AppendAsync(Partition, "two");
        await cluster.ExpectAsync("attach b --yes -c a", 1, "`baton promote --cluster b`");

        await cluster.ExpectAsync("promote --force --yes -c b");
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(30));
        await cluster.ExpectAsync("attach b --yes -c a");

        await AssertMirroredAsync(cluster, a, b, "one two");
    });

    [Fact, Tier(Tier.Nightly)]
    public Task Attach_detaches_nothing_while_the_other_cluster_is_too_old() => RunAsync(async (cluster, a, _) =>
    {
        Tap.Rewrite<TopologyView>(cluster.B.ControlPlane, "GET /api/topology", (_, view) => view with { ProgramVersion = "0.9.0" });

        await cluster.ExpectAsync("attach b --yes -c a", 1, "Upgrade it first");

        Assert.Equal(ClusterRole.Primary, await RoleAsync(a));
    });

    private static async Task AssertMirroredAsync(TestCluster cluster, RegionClient primary, RegionClient secondary, string texts)
    {
        await primary.AppendAsync(Partition, "mirrored");
        await cluster.ExpectEventuallyAsync("verify a b", 0, "are equal");
        await cluster.ExpectEventuallyAsync($"status -c {secondary}", 0);
        await cluster.ExpectEventuallyAsync($"status -c {primary}", 0);
        Assert.Equal($"{texts} mirrored", await primary.TextsAsync(Partition));
    }

    private static async Task<ClusterRole> RoleAsync(RegionClient cluster) =>
        (await cluster.GetAsync<ReplicateConfigurationView>("api/replicate-configuration")).Role;

    private static Task RunAsync(Func<TestCluster, RegionClient, RegionClient, Task> test) =>
        TestCluster.RunAsync(Pair.Plan, async cluster =>
        {
            foreach (var region in cluster.Regions)
            {
                await cluster.Operator.InsistAsync($"create {region}-ch0 -c {region}");
                await region.Client.RunAsync(new CreateTopic("orders", 1));
            }

            await ListPartitionAsync(cluster);
            await cluster.A.Client.AppendAsync(Partition, "one");
            await cluster.EventuallyAsync(
                "b follows a",
                async () => await RoleAsync(cluster.B.Client) == ClusterRole.Secondary
                    && await cluster.B.Client.TextsAsync(Partition) == "one");

            // The nodes hear of the configuration with their next heartbeat.
            await cluster.AdvanceAsync(TimeSpan.FromSeconds(5));
            await test(cluster, cluster.A.Client, cluster.B.Client);
        });

    // The control plane accepts the list, as earlier releases did, while it does not know that the channel is a partition.
    private static async Task ListPartitionAsync(TestCluster cluster)
    {
        var topicId = (await cluster.A.Client.ChannelAsync(Partition)).TopicId;
        var clusters = cluster.Regions.Select(
            r => new ReplicateCluster(r.Id, $"http://{r.ControlPlane.Host}", [$"{r}-ch0", Partition], r.ReplicationSecret));
        var request = new UpdateReplicateConfigurationRequest(new([.. clusters], new ReplicateTopology([new("a", "b")])));
        Assert.Contains("is a partition", (await cluster.A.UpdateAsync(request)).Problem!.Detail, StringComparison.Ordinal);

        await SetTopicIdAsync(null);
        await cluster.A.ApplyAsync(request with { WaitMs = 10_000 });
        await SetTopicIdAsync(topicId);

        Task SetTopicIdAsync(long? id) => cluster.A.ControlPlane.Service<ClusterStateStore>().UpdateAsync(
            state => state with
            {
                Version = state.Version + 1,
                Channels = state.Channels.ToDictionary(
                    c => c.Key, c => c.Key == Partition ? c.Value with { TopicId = id } : c.Value, StringComparer.Ordinal),
            },
            CancellationToken.None);
    }
}
