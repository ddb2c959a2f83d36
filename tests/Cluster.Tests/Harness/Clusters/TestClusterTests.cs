using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Platform;

namespace Baton.Cluster.Tests.Harness.Clusters;

/// <summary>Each kind of fault has the effect that tests rely on.</summary>
public sealed class TestClusterTests
{
    private static readonly TimeSpan Outage = TimeSpan.FromSeconds(40);

    [Theory, Tier(Tier.Nightly)]
    [InlineData("kill")]
    [InlineData("pause")]
    [InlineData("isolate")]
    public Task Another_node_leads_within_seconds_after_a_fault_of_the_leader(string fault) => TestCluster.RunAsync(new(), async cluster =>
    {
        var producer = await StartProducerAsync(cluster);
        var (leader, began) = (cluster.A.BusiestNode, cluster.Now);
        Action<TimeSpan> inject = fault switch { "kill" => leader.Kill, "pause" => leader.Pause, _ => leader.Isolate };

        inject(Outage);
        var delivery = await producer.SendAsync("orders", 0, new Message(-1, "key", "after"));

        Assert.Equal(1, delivery.Offset);
        Assert.InRange(cluster.Now - began, TimeSpan.Zero, TimeSpan.FromSeconds(5));
        await cluster.AdvanceAsync(Outage);
        await cluster.Operator.InsistAsync("status");
        Assert.NotSame(leader, cluster.A.BusiestNode);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task Nothing_is_acknowledged_while_every_storage_call_fails() => TestCluster.RunAsync(new(), async cluster =>
    {
        var producer = await StartProducerAsync(cluster);

        cluster.A.Storage.Faults = (_, _) => StorageFault.Throttled;
        var sending = producer.SendAsync("orders", 0, new Message(-1, "key", "during"));
        await cluster.AdvanceAsync(Outage);

        Assert.False(sending.IsCompleted);
        Assert.False((await cluster.Operator.RunAsync("status")).Succeeded);
        cluster.A.Storage.Faults = (_, _) => StorageFault.None;
        Assert.Equal(1, (await sending).Offset);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_failover_waits_for_a_killed_control_plane_and_then_happens() => TestCluster.RunAsync(new(), async cluster =>
    {
        var producer = await StartProducerAsync(cluster);
        var began = cluster.Now;

        cluster.A.ControlPlane.Kill(Outage);
        cluster.A.BusiestNode.Kill(10 * Outage);
        await producer.SendAsync("orders", 0, new Message(-1, "key", "after"));

        Assert.InRange(cluster.Now - began, Outage, 2 * Outage);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_witnessed_pair_survives_the_loss_of_each_region_twice() => TestCluster.RunAsync(new() { Regions = 2 }, async cluster =>
    {
        await cluster.Operator.InsistAsync("attach b -c a --yes");
        await cluster.Operator.InsistAsync("rpo 0 -c a --yes");
        await cluster.Operator.InsistAsync($"witness set {cluster.WitnessUrl} --delay 10s -c a --yes");
        var producer = await StartProducerAsync(cluster);

        foreach (var lost in (Region[])[cluster.A, cluster.B, cluster.A, cluster.B])
        {
            lost.Lose(Outage, isSilent: false);
            var delivery = await producer.SendAsync("orders", 0, new Message(-1, "key", $"at {cluster.Now}"));

            Assert.Same(cluster.PeerOf(lost), delivery.By);
            await cluster.Operator.InsistAsync($"status -c {lost}");
            await cluster.Operator.InsistAsync($"status -c {delivery.By}");
        }
    });

    [Fact]
    public async Task Nothing_of_a_cluster_continues_in_the_context_of_its_caller()
    {
        var context = new CountingContext();

        await context.Start(() => TestCluster.RunAsync(new ClusterPlan { Nodes = 1, Gateways = 1 }, _ => Task.CompletedTask));

        Assert.Equal(0, context.Posts);
    }

    private static async Task<Producer> StartProducerAsync(TestCluster cluster)
    {
        var client = new KafkaClient(cluster, "producer", new ClientOptions());
        await new AdminClient(client).CreateTopicAsync("orders", 1);
        var (producer, _) = await Producer.InitAsync(client);
        await producer.SendAsync("orders", 0, new Message(-1, "key", "first"));
        return producer;
    }

    private sealed class CountingContext : SynchronizationContext
    {
        private int _posts;

        public int Posts => _posts;

        public Task Start(Func<Task> action)
        {
            var outer = Current;
            SetSynchronizationContext(this);
            try
            {
                return action();
            }
            finally
            {
                SetSynchronizationContext(outer);
            }
        }

        public override void Post(SendOrPostCallback d, object? state)
        {
            Interlocked.Increment(ref _posts);
            base.Post(d, state);
        }
    }
}
