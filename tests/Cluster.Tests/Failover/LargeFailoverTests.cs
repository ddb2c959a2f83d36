using Baton.Cluster.Tests.Cluster;
using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Platform;
using Baton.Core.Cluster;
using Baton.Node.Log.Channels;
using Baton.Node.Recovery;
using Baton.Storage.Wal.Takeover;

namespace Baton.Cluster.Tests.Failover;

/// <summary>Failovers of many partitions.</summary>
public sealed class LargeFailoverTests
{
    private const int Partitions = 40;
    private const string Topic = "Orders";

    private static readonly TimeSpan Downtime = TimeSpan.FromSeconds(5);

    [Fact, Tier(Tier.Nightly)]
    public Task The_successor_leads_with_its_standby_after_at_most_60_storage_calls_and_so_does_the_next() => RunAsync(0, async load =>
    {
        var region = load.Cluster.A;
        for (var round = 0; round < 2; round++)
        {
            await load.AgeAsync();
            var (leader, calls) = (region.BusiestNode, 0);
            var standbys = region.Nodes.SelectMany(n => n.Service<NodeJournal>().Standby.Logs).Select(log => log.Replay.Target).ToList();
            region.Storage.Faults = (_, _) =>
            {
                calls++;
                return StorageFault.None;
            };

            leader.Kill(Downtime);
            await load.WriteToAllAsync();

            Assert.InRange(calls, 1, 60);
            var led = region.Nodes.Where(n => n != leader).SelectMany(n => n.Service<ChannelTable>().Partitions());
            Assert.Equal(Partitions, led.Count(p => standbys.Contains(p.Log.Storage.Restored)));
        }
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_successor_that_dies_before_it_has_written_its_states_loses_nothing() => RunAsync(0, async load =>
    {
        await load.AgeAsync();
        for (var kills = 0; kills < 2; kills++)
        {
            load.Cluster.A.BusiestNode.Kill(Downtime);
            await load.WriteToAllAsync();
        }

        await load.AgeAsync();
    });

    [Fact, Tier(Tier.Nightly)]
    public Task Openings_that_are_retried_do_not_hold_replicas_back() => RunAsync(0, async load =>
    {
        var region = load.Cluster.A;
        var queue = new UrgentQueue(region) { Delivers = report => report.Leaderships is null };
        await load.UntilInSyncAsync();
        region.Storage.Faults = (_, call) =>
            call.RequestUri!.AbsolutePath.Contains("/Wal", StringComparison.Ordinal) ? StorageFault.Throttled : StorageFault.None;
        var killed = region.BusiestNode;
        killed.Kill(Downtime);
        await load.Cluster.AdvanceAsync(Downtime);

        for (var second = 0; second < 20; second++)
        {
            await load.Cluster.AdvanceAsync(TimeSpan.FromSeconds(1));
            var replicas = region.Nodes.Where(node => node != killed).SelectMany(node => node.Service<ReplicaTable>().Followed());
            Every.Item(replicas, replica => Assert.True(replica.KnownTerm > 1));
        }

        region.Storage.Faults = (_, _) => StorageFault.None;
        queue.Delivers = _ => true;
        await load.WriteToAllAsync();
    });

    [Theory, Tier(Tier.Nightly)]
    [InlineData(100)]
    [InlineData(400)]
    public Task The_whole_clusters_storage_calls_after_a_failover_have_one_bound_for_any_number_of_partitions(int partitions) =>
        RunAsync(0, partitions, async load =>
        {
            var region = load.Cluster.A;
            await load.UntilInSyncAsync();
            await load.WriteToAllAsync();
            region.BusiestNode.Kill(Downtime);
            await load.WriteToAllAsync();
            var callsBySecond = new int[41];
            var began = load.Cluster.Now;
            region.Storage.Faults = (_, _) =>
            {
                callsBySecond[Math.Min(40, (int)(load.Cluster.Now - began).TotalSeconds)]++;
                return StorageFault.None;
            };

            await load.Cluster.AdvanceAsync(TimeSpan.FromSeconds(40));

            Assert.InRange(callsBySecond.Max(), 1, 300);
            Assert.InRange(callsBySecond.Average(), 1, 110);
            var replicas = (await region.StateAsync()).PChannels.SelectMany(c => c.Value.Replicas);
            Every.Item(replicas, replica => Assert.Equal(ReplicaProgress.InSync, replica.State));
        });

    // The seed decides which two nodes a gateway polls for the route.
    [Theory]
    [ExtraData(0)]
    [ExtraData(1)]
    [InlineData(2)]
    public Task A_silent_leader_is_replaced_within_a_second(int seed) => RunAsync(seed, async load =>
    {
        await load.UntilInSyncAsync();
        await load.WriteToAllAsync();
        var began = load.Cluster.Now;

        load.Cluster.A.BusiestNode.Pause(Downtime);
        await load.WriteToAllAsync();

        Assert.InRange((load.Cluster.Now - began).TotalMilliseconds, 0, 1_000);
    });

    private static Task RunAsync(int seed, Func<Load, Task> test) => RunAsync(seed, Partitions, test);

    private static Task RunAsync(int seed, int count, Func<Load, Task> test) => TestCluster.RunAsync(new() { Seed = seed }, async cluster =>
    {
        var client = new KafkaClient(cluster, "producer", new ClientOptions());
        await cluster.Operator.InsistAsync("status");
        await new AdminClient(client).CreateTopicAsync(Topic, count);
        await test(new Load(cluster, (await Producer.InitAsync(client)).Producer, count));
    });

    private sealed record Load(TestCluster Cluster, Producer Producer, int Count)
    {
        private int _rounds;

        /// <summary>Each message gets the next offset, so none before it was lost or written twice.</summary>
        public async Task WriteToAllAsync()
        {
            var sent = Enumerable.Range(0, Count).Select(p => Producer.SendAsync(Topic, p, new Message(-1, "key", $"{_rounds}")));
            Every.Item(await Task.WhenAll(sent), delivery => Assert.Equal(_rounds, delivery.Offset));
            _rounds++;
        }

        public async Task UntilInSyncAsync()
        {
            while ((await Cluster.A.StateAsync()).PChannels.Any(c => c.Value.Replicas.Count(r => r.State == ReplicaProgress.InSync) < 2))
            {
                await Cluster.AdvanceAsync(TimeSpan.FromSeconds(1));
            }
        }

        /// <summary>Until the journal has a checkpoint, and the standbys have read it.</summary>
        public async Task AgeAsync()
        {
            await UntilInSyncAsync();
            for (var block = 0; block < 30; block++)
            {
                await WriteToAllAsync();
            }

            // A block without batches, as of the metadata's state, may carry a checkpoint too. A standby looks for it after the next batch.
            await Cluster.AdvanceAsync(Downtime);
            await WriteToAllAsync();
            await Cluster.AdvanceAsync(Downtime);
        }
    }
}
