using Baton.Cluster.Tests.Cluster;
using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Cluster;
using Baton.Core.Metadata;
using Baton.Core.Repair;
using Baton.Core.Runtime.Json;
using Baton.Kafka;
using Baton.Kafka.Messages;
using Baton.Node.Cluster;
using Baton.Node.Log.Channels;
using Baton.Storage.Wal;
using Baton.Storage.Wal.JournalFormats;
using Baton.Storage.Wal.Store;
using Baton.Storage.Wal.Takeover;
using Microsoft.AspNetCore.Http;

namespace Baton.Cluster.Tests.Commands;

/// <summary>What <c>repair</c> does with a transaction that writes to both partitions of a topic. The first one is damaged.</summary>
public sealed class RepairedTransactionTests
{
    private const string Topic = "t", Damaged = "t-0", Job = "job-7", Group = "billing";
    private const string Aborts = $"of '{Job}' in all its partitions";

    /// <summary>One node leads the metadata and the other partition, and a second one the damaged partition.</summary>
    private static readonly ClusterPlan Plan = new() { Nodes = 2, Gateways = 1, Settings = ["Placement:AutoRebalance=false"] };

    private static readonly ClusterPlan PairPlan = Plan with { Regions = 2 };

    [Theory, Tier(Tier.Nightly)]
    [InlineData(1)]
    [InlineData(2)]
    public Task An_open_transaction_that_may_have_lost_records_is_aborted_everywhere(int replicas) => TestCluster.RunAsync(Plan, async c =>
    {
        var producer = await BeginAsync(c, replicas);
        await producer.SendOffsetsAsync(new GroupMetadata(Group), Topic, new TxnOffsetCommitPartition(1, 1));
        await LoseJournalAsync(c);

        await c.ExpectAsync("repair --dry-run", 1, Aborts);
        Assert.False(Assert.Single(MetadataOf(c).Transactions.ById.Values).NeedsMarkers);
        await c.ExpectAsync("repair --yes", 0, "Aborted transaction");

        await AssertFencedAsync(producer);
        await AssertReadAsync(c, "", "");
        Assert.Null(MetadataOf(c).Groups.GetValueOrDefault(Group)?.OffsetOf(Topic, 1));
        await c.A.Client.UntilTimelineSaysAsync(Aborts);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_commit_that_was_decided_while_the_partition_was_closed_keeps_its_records() => TestCluster.RunAsync(Plan, async c =>
    {
        var producer = await BeginAsync(c);
        await LoseJournalAsync(c);
        await producer.EndAsync(commits: true);

        Assert.DoesNotContain("abort", await c.ExpectAsync("repair --yes"), StringComparison.OrdinalIgnoreCase);

        await AssertReadAsync(c, "first", "other");
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_commit_between_the_scan_and_the_rewrite_keeps_its_records() => TestCluster.RunAsync(Plan, async c =>
    {
        var producer = await BeginAsync(c);
        await LoseJournalAsync(c);
        Tap.Intercept(c.A.Nodes[0], "POST /repair", async (http, next) =>
        {
            var request = await http.Request.ReadFromJsonAsync<RepairRequest>(BatonJson.Options);
            http.Request.Body.Position = 0;
            await (request!.Apply is null ? Task.CompletedTask : producer.EndAsync(commits: true));
            await next(http);
        });

        var output = await c.ExpectAsync("repair --yes", 0, "ended before the repair could abort it");

        Assert.DoesNotContain("Aborted transaction", output, StringComparison.Ordinal);
        await AssertReadAsync(c, "first", "other");
    });

    [Theory]
    [InlineData(true, false)]
    [InlineData(false, false)]
    [ExtraData(true, true)]
    public Task A_transaction_whose_marker_is_lost_keeps_its_outcome(bool commits, bool restarts) => RunOnOneNodeAsync(async c =>
    {
        var producer = await BeginAsync(c, replicas: 1);
        await DamageWriteAsync(c, () => producer.EndAsync(commits));
        await c.A.Client.AppendAsync(Damaged, "later");

        var output = await c.ExpectAsync("repair --yes", 0, "loses offset 1.");
        await (restarts ? c.A.Nodes[0].RestartAsync() : Task.CompletedTask);

        Assert.Equal(!commits, output.Contains("aborts the transaction at offset 0", StringComparison.Ordinal));
        await AssertReadAsync(c, commits ? "first later" : "later", commits ? "other" : "");
        await c.ExpectAsync("repair --dry-run", 0, "No channel needs a repair.");
    });

    [Fact]
    public Task An_open_transaction_is_aborted_if_a_record_in_its_middle_is_lost() => RunOnOneNodeAsync(async c =>
    {
        var producer = await BeginAsync(c, replicas: 1);
        await SendAsync(producer, 0, "second");
        await SendAsync(producer, 0, "third");
        await c.A.Client.AppendAsync(Damaged, "later");
        await c.FlushJournalsAsync();
        Assert.NotNull(c.A.Storage.DamageLog($"{Damaged}/", "second"));

        await c.ExpectAsync("repair --yes", 0, Aborts);

        await AssertFencedAsync(producer);
        await AssertReadAsync(c, "later", "");
    });

    [Fact, Tier(Tier.Nightly)]
    public Task An_open_transaction_goes_on_if_a_snapshot_shows_that_the_loss_is_older() => RunOnOneNodeAsync(async c =>
    {
        var producer = await BeginAsync(c, replicas: 1);
        await SendAsync(producer, 0, "second");
        await producer.EndAsync(commits: true);
        await producer.AddPartitionsAsync(new TopicPartitions(Topic, [0]));
        await SendAsync(producer, 0, "third");
        await c.A.Nodes[0].Service<ChannelTable>().Led(Damaged).Snapshots.WriteAsync(default);
        await c.FlushJournalsAsync();
        Assert.NotNull(c.A.Storage.DamageLog($"{Damaged}/", "second"));

        await c.ExpectAsync("repair --yes", 0, "loses offset 1.");

        await producer.EndAsync(commits: true);
        await AssertReadAsync(c, "first third", "other");
    });

    [Fact, Tier(Tier.Nightly)]
    public Task An_open_transaction_goes_on_if_all_records_are_restored() =>
        TestCluster.RunAsync(Plan with { Settings = [.. Plan.Settings, .. LogDamage.Settings] }, async c =>
        {
            var producer = await BeginAsync(c);
            await SendAsync(producer, 0, "second");
            await c.AdvanceAsync(TimeSpan.FromSeconds(1));
            await c.FlushJournalsAsync();
            Assert.NotNull(c.A.Storage.DamageLog($"{Damaged}/", "first"));

            await c.ExpectAsync("repair", 0, "restores offset 0");

            await producer.EndAsync(commits: true);
            await AssertReadAsync(c, "first second", "other");
        });

    [Fact, Tier(Tier.Nightly)]
    public Task A_partition_stays_as_it_is_while_the_coordinator_cannot_abort() => TestCluster.RunAsync(Plan, async c =>
    {
        var producer = await BeginAsync(c);
        await LoseJournalAsync(c, restarts: true);
        await c.A.Client.MoveAsync(MetadataChannel.Name, c.A.Nodes[1]);
        var refusal = Tap.Reject(c.A.Nodes[1], "POST /metadata/abort-transaction", 404);

        await c.ExpectAsync("repair --yes", 1, "did not abort transaction");
        await c.ExpectAsync("repair --dry-run", 1, Aborts);

        refusal.Remove();
        await c.ExpectAsync("repair --yes", 0, "Aborted transaction");
        await AssertFencedAsync(producer);
        await AssertReadAsync(c, "", "");
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_node_that_dies_between_the_abort_and_the_rewrite_needs_no_second_confirmation() => TestCluster.RunAsync(Plan, async c =>
    {
        var producer = await BeginAsync(c);
        await LoseJournalAsync(c);
        var (node, wasKilled) = (c.A.Nodes[0], false);
        Tap.Rewrite<RepairView>(node, "POST /repair", (_, view) =>
        {
            if (!wasKilled && view.Channels.Any(r => r.Status == RepairStatus.Waiting))
            {
                wasKilled = true;
                node.Kill(TimeSpan.FromSeconds(1));
            }

            return view;
        });

        await c.ExpectAsync("repair --yes", 0, Aborts);

        Assert.True(wasKilled);
        await AssertFencedAsync(producer);
        await AssertReadAsync(c, "", "");
    });

    [Fact, Tier(Tier.Nightly)]
    public Task One_command_repairs_the_metadata_and_then_the_partitions_and_asks_once() => TestCluster.RunAsync(Plan, async c =>
    {
        var producer = await BeginAsync(c);
        await c.A.Client.MoveAsync(MetadataChannel.Name, c.A.Nodes[1]);
        await producer.SendOffsetsAsync(new GroupMetadata(Group), Topic, new TxnOffsetCommitPartition(1, 1));
        await LoseJournalAsync(c);

        var dryRun = await c.ExpectAsync("repair --dry-run", 1, "Could not ask the transaction coordinator");
        Assert.Contains("restores offset 0", dryRun, StringComparison.Ordinal);
        await c.ExpectAsync($"repair {Damaged} --yes", 1, "Run `baton repair`");
        await c.ExpectAsync("repair", 1, "0 channels of 2 repaired.");
        c.Operator.Typed = "a\n";
        var output = await c.ExpectAsync("repair", 0, "2 channels of 2 repaired.");

        Assert.Equal(1, output.Split("Type a to go on").Length - 1);
        await Assert.ThrowsAsync<KafkaException>(() => producer.EndAsync(commits: true));
        await AssertReadAsync(c, "", "");
    });

    [Theory, Tier(Tier.Nightly)]
    [InlineData("a")]
    [InlineData("b")]
    public Task Of_a_pair_only_the_primary_aborts_and_both_clusters_agree(string damaged) => Pair.RunAsync(PairPlan, async pair =>
    {
        var c = pair.Cluster;
        var producer = await BeginAsync(c, replicas: 1);
        await pair.UntilEqualAsync();
        var region = c.Regions.Single(r => r.Id == damaged);
        await PlaceAsync(region);
        await SendAsync(producer, 0, "second");
        await pair.UntilEqualAsync();
        await LoseJournalAsync(c, region.Nodes[1], restarts: true);

        var output = await c.ExpectAsync($"repair --yes -c {damaged}");

        Assert.Equal(damaged == "a", output.Contains(Aborts, StringComparison.Ordinal));
        await (damaged == "a" ? AssertFencedAsync(producer) : producer.EndAsync(commits: true));
        foreach (var reader in c.Regions)
        {
            await AssertReadAsync(c, damaged == "a" ? "" : "first second", damaged == "a" ? "" : "other", reader);
        }
    });

    [Fact]
    public Task A_lossless_promotion_does_not_continue_a_transaction_that_a_repair_cuts_short() => Pair.RunAsync(PairPlan, async pair =>
    {
        var c = pair.Cluster;
        await c.ExpectAsync("rpo 0 --yes -c a");
        var producer = await BeginAsync(c, replicas: 1);
        await PlaceAsync(c.B);

        // A promotion needs this channel.
        if (await c.B.Client.LeaderAsync("b-ch0") != c.B.Nodes[0])
        {
            await c.B.Client.MoveAsync("b-ch0", c.B.Nodes[0]);
        }

        await SendAsync(producer, 0, "second");
        await pair.UntilEqualAsync();
        c.A.LoseUntilReleased();
        await LoseJournalAsync(c, c.B.Nodes[1], restarts: true);
        await pair.PromoteAsync();

        await c.ExpectAsync("repair --yes -c b", 0, Aborts);

        await Assert.ThrowsAsync<KafkaException>(() => producer.EndAsync(commits: true));
        Assert.Equal("", await c.B.Client.TextsAsync("t-1"));
    });

    private static Task RunOnOneNodeAsync(Func<TestCluster, Task> test) =>
        TestCluster.RunAsync(Plan with { Nodes = 1, Settings = LogDamage.Settings }, test);

    private static MetadataState MetadataOf(TestCluster cluster) => cluster.A.Nodes[0].Service<MetadataCopy>().State;

    private static async Task<TransactionalProducer> BeginAsync(TestCluster cluster, int replicas = 2)
    {
        await cluster.A.Client.RunAsync(new CreateTopic(Topic, 2, replicas));
        await PlaceAsync(cluster.A);
        var producer = await TransactionalProducer.InitAsync(new KafkaClient(cluster, Job, new()), Job, timeoutMs: 3_600_000);
        await producer.AddPartitionsAsync(new TopicPartitions(Topic, [0, 1]));
        await SendAsync(producer, 0, "first");
        await SendAsync(producer, 1, "other");
        return producer;
    }

    private static async Task PlaceAsync(Region region)
    {
        var client = region.Client;
        await client.Cluster.Operator.InsistAsync($"status -c {region}");
        foreach (var channel in (string[])[MetadataChannel.Name, Damaged, "t-1"])
        {
            var leader = channel == Damaged ? region.Nodes[^1] : region.Nodes[0];
            await (await client.LeaderAsync(channel) == leader ? Task.CompletedTask : client.MoveAsync(channel, leader));
        }

        await client.Cluster.Operator.InsistAsync($"status -c {region}");
    }

    private static Task<Delivery> SendAsync(TransactionalProducer producer, int partition, string value) =>
        producer.SendAsync(Topic, partition, new Message(-1, "k", value));

    /// <summary>Kills a node, by default the damaged partition's leader, and deletes its journal.</summary>
    private static async Task LoseJournalAsync(TestCluster cluster, Server? node = null, bool restarts = false)
    {
        node ??= cluster.A.Nodes[1];
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(1));
        var blobs = node.Service<WalStore>().Wal.Storage.Segments;
        foreach (var blob in await blobs.ListAsync($"{JournalFormat.NameOf(node.Service<NodeJournal>().Current!.Id)}/", default))
        {
            await blobs.DeleteAsync(blob, default);
        }

        node.KillForNow();
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(30));
        if (restarts)
        {
            await node.Region.Client.StartNodeAsync(node);
            await cluster.AdvanceAsync(TimeSpan.FromSeconds(30));
        }
    }

    /// <summary>Flips a bit of the one block that <paramref name="write"/> appends to the damaged partition.</summary>
    private static async Task DamageWriteAsync(TestCluster cluster, Func<Task> write)
    {
        var (blobs, blob) = (cluster.A.Nodes[0].Service<WalStore>().Wal.Storage.Segments, new WalSegment(1, 1).BlobName(Damaged));
        var bytes = new byte[64 * 1024];
        await cluster.FlushJournalsAsync();
        var before = await blobs.ReadAsync(blob, 0, bytes, default);
        await write();
        await cluster.FlushJournalsAsync();
        var after = await blobs.ReadAsync(blob, 0, bytes, default);
        bytes[(before + after) / 2] ^= 1;
        await blobs.DeleteAsync(blob, default);
        await blobs.CreateAsync(blob, default);
        await blobs.AppendAsync(blob, 0, bytes.AsMemory(0, after), default);
    }

    private static async Task AssertFencedAsync(TransactionalProducer producer) =>
        Assert.Equal(KafkaError.ProducerFenced, (await Assert.ThrowsAsync<KafkaException>(() => producer.EndAsync(commits: true))).Error);

    /// <summary>Asserts what a committed reader gets of each partition. It must get past the transaction, to a new message.</summary>
    private static async Task AssertReadAsync(TestCluster cluster, string first, string second, Region? region = null)
    {
        var client = new KafkaClient(cluster, "reader", new ClientOptions { PinnedTo = region });
        var read = new List<string>();
        foreach (var partition in Partition.Of(await client.RetryAsync(() => client.TopicAsync(Topic))))
        {
            var end = (await cluster.A.Client.AppendAsync($"{Topic}-{partition.Index}", "end")).LastLsn;
            var all = await Consumer.ReadAllAsync(client, partition, _ => end);
            read.Add(string.Join(' ', all.Messages.Select(m => m.Value).Where(value => value != "end")));
        }

        Assert.Equal([first, second], read);
    }
}
