using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Metadata;
using Baton.Core.Pairs.Protection;
using Microsoft.AspNetCore.Http;

namespace Baton.Cluster.Tests.Promotion;

/// <summary>A primary whose whole cluster was down waits for its secondary, the witness or an operator.</summary>
public sealed class PrimaryOutageTests
{
    private const string Channel = "orders-0";

    private static readonly TimeSpan Outage = TimeSpan.FromSeconds(20);
    private static readonly ClusterPlan TwoNodes = Pair.Plan with { Nodes = 2 };

    [Theory, Tier(Tier.Nightly)]
    [ExtraData(false)]
    [InlineData(true)]
    public Task A_replaced_primary_that_hears_nothing_leaves_the_clients_to_its_successor(bool isPaused) => RunAsync(TwoNodes, async pair =>
    {
        var cluster = pair.Cluster;
        var (producer, _) = await Producer.InitAsync(new KafkaClient(cluster, "producer", new ClientOptions()));
        await producer.SendAsync("orders", 0, new Message(-1, "key", "before"));
        if (isPaused)
        {
            cluster.A.Pause(Outage);
        }
        else
        {
            cluster.A.Lose(Outage, isSilent: false);
        }

        foreach (var node in cluster.Regions.SelectMany(region => region.Nodes))
        {
            node.Middleware.Add((http, next) => IsOfOtherCluster(http, node) ? Results.StatusCode(503).ExecuteAsync(http) : next(http));
        }

        await pair.PromoteAsync();
        await cluster.AdvanceAsync(Outage);

        await AssertWaitsAsync(cluster);
        await producer.SendAsync("orders", 0, new Message(-1, "key", "after"));
        Assert.EndsWith("after", await cluster.B.Client.TextsAsync(Channel), StringComparison.Ordinal);

        static bool IsOfOtherCluster(HttpContext http, Server node) =>
            http.Request.Headers.Authorization == $"Bearer {node.Region.ReplicationSecret}";
    });

    // The later node is asked before it has read its role if its storage is slow, and asks a waiting node in any case.
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task Nodes_that_return_at_different_times_do_not_end_each_others_wait(bool isStorageSlow) => RunAsync(TwoNodes, async pair =>
    {
        var (cluster, late) = (pair.Cluster, pair.Cluster.A.Nodes[1]);
        cluster.A.KillForNow();
        await pair.PromoteAsync();
        cluster.B.KillForNow();
        foreach (var server in cluster.A.Servers.Where(server => server != late))
        {
            server.Start();
            await server.UntilStartedAsync();
        }

        await AssertWaitsAsync(cluster);
        cluster.Network.Cut((from, to) => isStorageSlow && from.Host == late.Host && to.Host == cluster.A.Storage.Host, Outage / 2);

        late.Start();

        await cluster.AdvanceAsync(Outage);
        await AssertWaitsAsync(cluster);
    });

    [Theory, Tier(Tier.Nightly)]
    [ExtraData("off", "confirm-primary")]
    [ExtraData("0", "promote --take-back")]
    [InlineData("0", "detach b --gone")]
    public Task Each_command_that_status_names_ends_the_wait(string rpo, string command) => RunAsync(TwoNodes, async pair =>
    {
        var cluster = pair.Cluster;
        await cluster.ExpectAsync($"rpo {rpo} --yes -c a");
        await RestartAloneAsync(cluster);
        await AssertWaitsAsync(cluster);
        Assert.DoesNotContain("rpo off", await cluster.ExpectAsync("status -c a", 1, $"`baton {command}`"), StringComparison.Ordinal);

        await cluster.ExpectAsync($"{command} --yes -c a");

        await UntilWritesAsync(cluster);
        await RestartAloneAsync(cluster);
        await (command == "confirm-primary" ? AssertWaitsAsync(cluster) : UntilWritesAsync(cluster));
    });

    [Theory]
    [InlineData(false)]
    [ExtraData(true)]
    public Task After_a_storage_outage_that_ended_its_nodes_it_waits_only_without_its_secondary(bool isSecondaryDown) =>
        RunAsync(Pair.Plan, async pair =>
        {
            var (cluster, storageOutage) = (pair.Cluster, TimeSpan.FromSeconds(90));
            if (isSecondaryDown)
            {
                cluster.B.KillForNow();
            }

            cluster.Network.Isolate(process => process.Host == cluster.A.Storage.Host, storageOutage);
            await Task.WhenAll(cluster.A.Client.AppendOnceAsync(Channel), cluster.AdvanceAsync(storageOutage));

            if (isSecondaryDown)
            {
                await AssertWaitsAsync(cluster);
                await cluster.ExpectAsync("status -c a", 1, "`baton confirm-primary`");
                await cluster.ExpectAsync("confirm-primary --yes -c a");
            }

            await UntilWritesAsync(cluster);
        });

    [Fact, Tier(Tier.Nightly)]
    public Task Rpo_off_takes_its_precautions_and_does_not_end_the_wait() => RunAsync(Pair.Plan, async pair =>
    {
        await pair.Cluster.ExpectAsync("rpo 0 --yes -c a");
        await RestartAloneAsync(pair.Cluster);

        await pair.Cluster.ExpectAsync("rpo off -c a", 0, "Writes are rejected");

        Assert.Equal(SyncPhase.Unconfirmed, (await pair.Primary.MirrorAsync()).Sync);
        await AssertWaitsAsync(pair.Cluster);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_secondary_that_only_fetches_ends_the_wait() => RunAsync(Pair.Plan, async pair =>
    {
        await RestartAloneAsync(pair.Cluster);
        await AssertWaitsAsync(pair.Cluster);
        Tap.Reject(pair.Cluster.B.Nodes[0], "GET /mirror/role", 503);

        await pair.Cluster.B.StartAsync();

        await UntilWritesAsync(pair.Cluster);
        await pair.Cluster.ExpectAsync("confirm-primary --yes -c b", 1, "Cluster a is the primary");
    });

    [Fact, Tier(Tier.Nightly)]
    public Task The_witness_ends_the_wait() => RunAsync(Pair.Plan, async pair =>
    {
        await pair.SetWitnessAsync(TimeSpan.FromSeconds(10));
        pair.Cluster.B.KillForNow();
        await UntilWritesAsync(pair.Cluster);
        pair.Cluster.WitnessAccount.Throttle();
        await RestartAloneAsync(pair.Cluster);
        await AssertWaitsAsync(pair.Cluster);

        pair.Cluster.WitnessAccount.Heal();

        await UntilWritesAsync(pair.Cluster);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_rolling_restart_without_the_secondary_stops_no_writes() => RunAsync(TwoNodes, async pair =>
    {
        pair.Cluster.B.Lose(TimeSpan.FromHours(1), isSilent: true);

        foreach (var node in pair.Cluster.A.Nodes.Concat(pair.Cluster.A.Nodes))
        {
            await node.RestartAsync();
            await pair.Cluster.EventuallyAsync($"{node} is ready", async () => (await node.GetAsync<object>("ready")).IsSuccess);

            Assert.True((await pair.Primary.AppendOnceAsync(Channel)).IsSuccess);
        }
    });

    private static Task RunAsync(ClusterPlan plan, Func<Pair, Task> test) => Pair.RunAsync(plan, async pair =>
    {
        await pair.Primary.RunAsync(new CreateTopic("orders", 1, 1));
        await pair.Primary.AppendAsync(Channel, "first");
        await pair.UntilEqualAsync();
        await test(pair);
    });

    private static Task RestartAloneAsync(TestCluster cluster)
    {
        cluster.B.KillForNow();
        cluster.A.KillForNow();
        return cluster.A.StartAsync();
    }

    private static Task UntilWritesAsync(TestCluster cluster) =>
        cluster.EventuallyAsync("a accepts writes", async () => (await cluster.A.Client.AppendOnceAsync(Channel)).IsSuccess);

    private static async Task AssertWaitsAsync(TestCluster cluster)
    {
        await cluster.AdvanceAsync(Outage);
        Assert.Equal(503, (await cluster.A.Client.AppendOnceAsync(Channel)).Status);
        Assert.Equal(503, (await cluster.A.Client.ControlAsync<object>(HttpMethod.Get, "api/health/primary")).Status);
        Assert.True(await cluster.A.Client.MirrorAsync() is { AwaitsPeer: true, TakesWrites: false });
    }
}
