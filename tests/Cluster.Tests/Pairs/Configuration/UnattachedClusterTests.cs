using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Cluster.Tests.Kafka;
using Baton.Core.Monitoring.Status;
using static Baton.Cluster.Tests.Pairs.Clients.ConnectedPair;

namespace Baton.Cluster.Tests.Pairs.Configuration;

/// <summary>A cluster that has not joined its pair, or has left it, takes no write until an operator says so.</summary>
public sealed class UnattachedClusterTests
{
    private const string Paired = "Cluster:Paired=true";
    private const string NotAttached = "is not attached";

    private static readonly ClusterPlan Plan = Pair.Plan with { Settings = [Paired] };

    [Fact]
    public Task A_new_cluster_of_a_pair_rejects_every_write_and_says_why() => TestCluster.RunAsync(Plan, async cluster =>
    {
        await cluster.ExpectAsync("status -c a", 1, "`baton attach OTHER --cluster a`");
        await AssertRejectsAsync(cluster, "a", NotAttached);
        using var client = await cluster.ConnectAsync(cluster.A);
        Assert.Empty((await client.MetadataAsync(Topic)).Brokers);
        Assert.Equal(503, (await cluster.A.Gateways[0].GetAsync<object>("health/primary")).Status);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task It_goes_on_rejecting_writes_when_it_restarts_without_the_setting() => TestCluster.RunAsync(Plan, async cluster =>
    {
        await RestartAsync(cluster.A, "Cluster:Paired=false");

        await cluster.ExpectEventuallyAsync($"topics create {Topic} -c a", 1, NotAttached);
    });

    [Theory, Tier(Tier.Nightly)]
    [InlineData("attach b -c a --yes")]
    [InlineData("detach -c a --yes")]
    public Task An_attach_or_a_detach_lets_it_take_writes_for_good(string command) => TestCluster.RunAsync(Plan, async cluster =>
    {
        await cluster.ExpectAsync(command);
        await RestartAsync(cluster.A, Paired);

        await cluster.Operator.InsistAsync($"topics create {Topic} -c a");
        await cluster.ExpectAsync($"topics produce {Topic} hello -c a");
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_single_cluster_with_topics_goes_on_serving_when_it_gets_the_setting() => TestCluster.RunAsync(Pair.Plan, async cluster =>
    {
        await cluster.Operator.InsistAsync($"topics create {Topic} -c a");

        await RestartAsync(cluster.A, Paired);
        await RestartAsync(cluster.B, Paired);

        await cluster.Operator.InsistAsync($"topics produce {Topic} hello -c a");
        await cluster.ExpectEventuallyAsync($"topics create {Topic} -c b", 1, NotAttached);
    });

    [Fact]
    public Task A_detached_secondary_rejects_every_write_until_it_is_detached_itself() => RunAsync(async (cluster, _, atB) =>
    {
        await cluster.ExpectAsync("attach b --exclude other -c a --yes");
        await cluster.ExpectAsync("detach b -c a --yes");
        await cluster.ExpectEventuallyAsync("status -c b", 1, "is read-only");

        Assert.Equal(NotLeader, await atB.ProduceAsync(Topic));
        await AssertRejectsAsync(cluster, "b", "read-only");

        await cluster.ExpectAsync("detach -c b --yes");
        await cluster.Operator.InsistAsync($"topics produce {Topic} hello -c b");
    });

    private static async Task AssertRejectsAsync(TestCluster cluster, string id, string reason)
    {
        foreach (var command in (string[])["topics create other", "topics produce other hello", "users add alice"])
        {
            await cluster.ExpectAsync($"{command} -c {id}", 1, reason);
        }

        var status = await cluster.Regions.Single(region => region.Id == id).Client.GetAsync<StatusView>("api/status/cluster");
        Assert.Contains(reason, status.WriteRefusal, StringComparison.Ordinal);
    }

    private static async Task RestartAsync(Region region, string setting)
    {
        region.ControlPlane.Settings.Add(setting);
        await region.ControlPlane.RestartAsync();
        await region.Nodes[0].RestartAsync();
    }
}
