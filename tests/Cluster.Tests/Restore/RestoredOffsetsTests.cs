using Baton.Cluster.Tests.Cluster;
using Baton.Cluster.Tests.Commands.Import;
using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Cluster.Tests.Log.Import;
using Baton.Core.Http.Messages;
using Baton.Core.Log.Producers;
using Baton.Core.Metadata;
using Baton.Core.Runtime.Time;
using Baton.Node.Log.Channels;

namespace Baton.Cluster.Tests.Restore;

/// <summary>The offsets that a restore or an import passes over take no time, and its gaps count as no messages.</summary>
public sealed class RestoredOffsetsTests
{
    /// <summary>A changelog after compaction: a minute's worth of time ticks, in more than one write.</summary>
    private const long Batches = 30_000, BatchOffsets = 2_000, End = Batches * BatchOffsets;

    [Fact, Tier(Tier.Nightly)]
    public Task A_second_restore_of_a_sparse_topic_has_all_that_was_written_since_the_first() =>
        TestCluster.RunAsync(KafkaScenario.Smallest, async cluster =>
        {
            var app = new Orders(cluster);
            await CreateSparseAsync(cluster.A);
            await cluster.ExpectAsync($"topics restore t --at {await app.MarkAsync()} --replace --yes");
            await AssertHasTrueTimeAsync(cluster);
            var offset = await app.WriteAsync("t", "new");
            var at = await app.MarkAsync();
            await app.WriteAsync("t", "mistake");

            await cluster.ExpectAsync($"topics restore t --at {at} --replace --yes");

            var messages = (await Consumer.ReadAllAsync(app.NewClient(), await app.PartitionAsync("t"))).Messages;
            Assert.Equal(((2 * Batches) + 1, offset), (messages.Count, messages[^1].Offset));
        });

    [Fact, Tier(Tier.Nightly)]
    public Task An_import_of_a_sparse_topic_neither_waits_nor_goes_ahead() => Move.RunAsync(async move =>
    {
        await CreateSparseAsync(move.Source);
        var began = move.Cluster.Test.GetUtcNow();

        move.Start();

        await move.Cluster.UntilAsync("t is copied", () => move.Target.Nodes.Any(n => n.Leads("t-0") && LogOf(n, "t-0").LastLsn == End));
        await AssertHasTrueTimeAsync(move.Cluster);
        Assert.InRange((move.Cluster.Test.GetUtcNow() - began).TotalSeconds, 0, 10);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_write_without_reserved_time_is_put_off_until_it_fits() => KafkaScenario.RunAsync(async scenario =>
    {
        var topic = await ImportedTopic.CreateAsync(scenario.Http);
        await topic.WriteAsync(0, 1, ImportedTopic.Batch([0]));
        byte[][] batches = [.. Enumerable.Range(0, 60).Select(i => ImportedTopic.Batch([(i * 1_000_000L) + 1, (i + 1) * 1_000_000L]))];
        var tap = Tap.Watch(scenario.Node, "POST /channels/t-0/import");

        await scenario.Cluster.EventuallyAsync("it is taken", async () => (await topic.TryWriteAsync(1, 60_000_001, 0, batches)).IsSuccess);

        Assert.True(tap.Requests.Count > 1, "The write has held the log's lock for a minute.");
        await AssertHasTrueTimeAsync(scenario.Cluster);
    });

    [Fact]
    public Task Large_batches_in_a_row_are_not_dated_after_their_acknowledgement() =>
        TestCluster.RunAsync(KafkaScenario.Smallest, async cluster =>
        {
            await new AdminClient(new Orders(cluster).NewClient()).CreateTopicAsync("t", 1);
            await new Orders(cluster).WriteAsync("t", "first");
            var node = cluster.A.Nodes.Single(n => n.Leads("t-0"));
            var (partition, clock) = (node.Service<ChannelTable>().Led("t-0").Partition!, node.Service<TimeProvider>());

            await Task.WhenAll(Enumerable.Range(0, 5).Select(async _ =>
            {
                var batch = new KafkaBatch(ImportedTopic.Batch([0, 999_999]), Count: 1_000_000);
                var written = await partition.AppendAsync(new AppendRequest([]) { Kafka = batch });
                Assert.InRange(TimeTicks.ToInstant(written.TimeTick), DateTimeOffset.MinValue, clock.GetUtcNow());
            }));
        });

    [Fact, Tier(Tier.Nightly)]
    public Task Lag_counts_neither_a_copied_promotions_gap_nor_skipped_offsets() => Pair.RunAsync(Pair.Plan, async pair =>
    {
        var (cluster, orders) = (pair.Cluster, await Orders.CreateAsync(pair.Cluster));
        string[] many = [.. Enumerable.Repeat("x", 150)];
        await pair.UntilEqualAsync();
        cluster.A.KillForNow();
        await pair.PromoteAsync();
        await orders.WriteAsync("orders", many);
        await pair.ReattachAsync();

        // The second restore copies the gap that the first has skipped.
        foreach (var kept in (int[])[303, 453])
        {
            var at = await orders.MarkAsync();
            await orders.WriteAsync("orders", many);
            await cluster.ExpectAsync($"topics restore orders --at {at} --replace --yes -c b");
            await orders.WriteAsync("orders", many);
            await AssertLagAsync("b", kept);
        }

        await pair.SwitchOverAsync();
        await AssertLagAsync("a", 453);

        async Task AssertLagAsync(string region, int messages)
        {
            var preview = await cluster.Operator.RunAsync($"groups reset billing --to-earliest --dry-run -c {region}");
            Assert.EndsWith($" {messages}", preview.Row("orders 0 "), StringComparison.Ordinal);
        }
    });

    private static async Task CreateSparseAsync(Region region)
    {
        var topic = await ImportedTopic.CreateAsync(region.Client);
        var batches = Enumerable.Range(0, (int)Batches).Select(i => ImportedTopic.Batch([i * BatchOffsets, ((i + 1) * BatchOffsets) - 1]));
        await topic.WriteAsync(0, End, [.. batches]);
        await topic.FinishAsync();
    }

    private static async Task AssertHasTrueTimeAsync(TestCluster cluster)
    {
        var channel = (await cluster.A.Client.TopicsAsync()).Single(topic => KafkaNames.Of(topic) == "t").Partitions[0].Channel;
        var node = cluster.A.Nodes.Single(n => n.Leads(channel));
        var lead = TimeTicks.ToInstant(LogOf(node, channel).LastTimeTick) - node.Service<TimeProvider>().GetUtcNow();
        Assert.InRange(lead.TotalSeconds, -10, 0);
    }

    private static Core.Log.Channels.ChannelMachine LogOf(Server node, string channel) =>
        node.Service<ChannelTable>().Led(channel).Log.Machine;
}
