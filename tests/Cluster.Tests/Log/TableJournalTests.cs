using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Platform;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Cluster.Tests.Life;

namespace Baton.Cluster.Tests.Log;

/// <summary>A journal that moves between the table and blobs, as deployed, under an exactly-once application.</summary>
public sealed class TableJournalTests
{
    private const string Bulk = "bulk";

    private static readonly ClusterPlan Plan = new() { Nodes = 2, Gateways = 1, Settings = [LifePlan.TableJournal] };

    private static readonly TimeSpan Downtime = TimeSpan.FromSeconds(2);

    [Fact, Tier(Tier.Nightly)]
    public Task Writes_go_on_in_blobs_while_their_table_is_throttled_and_outlast_a_crash() => RunAsync(async (cluster, load, writes) =>
    {
        cluster.A.Storage.Faults = (_, request) => StorageService.IsJournalWrite(request) ? StorageFault.Throttled : StorageFault.None;

        // Long enough for the node to try the table again.
        await AssertWritesGoOnAsync(cluster, load, TimeSpan.FromSeconds(70));

        await load.MoreAsync();
        Assert.False(writes.AreInTable);
        cluster.A.Storage.Faults = (_, _) => StorageFault.None;
        cluster.A.BusiestNode.Kill(Downtime);
    });

    [Fact]
    public Task A_failover_needs_no_table_that_the_journal_has_left_for_a_fault() => RunAsync(async (cluster, load, _) =>
    {
        cluster.A.Storage.Faults = (_, request) => IsOfJournalTable(request) ? StorageFault.Throttled : StorageFault.None;
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(5));

        cluster.A.BusiestNode.Kill(TimeSpan.FromMinutes(1));
        var killedAt = cluster.Now;
        await load.MoreAsync();

        // The fault lasts through the audit, which reads every record.
        Assert.InRange(cluster.Now - killedAt, TimeSpan.Zero, TimeSpan.FromSeconds(10));

        static bool IsOfJournalTable(HttpRequestMessage request) =>
            StorageService.IsJournalWrite(request) || request.RequestUri!.AbsolutePath.Contains("/WalJournals", StringComparison.Ordinal);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_journal_in_blobs_stays_there_while_all_tables_are_down() => RunAsync(async (cluster, load, writes) =>
    {
        var producer = await NewProducerAsync(cluster);
        await producer.SendAsync(Bulk, 0, new Message(0, "key", new string('x', 900_000)));
        Assert.False(writes.AreInTable);

        var outage = TimeSpan.FromSeconds(20);
        Faults.Inject(cluster, cluster.A, new(0, EventKind.TableOutage, AtSecondary: false, Choice: 0, outage, default));
        await AssertWritesGoOnAsync(cluster, load, outage);
    });

    [Fact]
    public Task A_block_that_the_table_may_have_is_not_written_to_a_blob_too() => RunAsync(async (cluster, load, writes) =>
    {
        var faults = new Queue<StorageFault>([StorageFault.ErrorAfterEffect]);
        cluster.A.Storage.Faults = (_, request) => StorageService.IsJournalWrite(request) ? Next() : StorageFault.None;
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(5));

        Assert.Empty(faults);
        Assert.True(writes.AreInTable);
        cluster.A.Storage.Faults = (_, _) => StorageFault.None;
        await load.MoreAsync();
        cluster.A.BusiestNode.Kill(Downtime);

        StorageFault Next() => faults.TryDequeue(out var fault) ? fault : StorageFault.Throttled;
    });

    [Fact, Tier(Tier.Nightly)]
    public Task An_outage_of_all_tables_delays_writes_and_loses_none() => RunAsync(async (cluster, load, _) =>
    {
        Faults.Inject(cluster, cluster.A, new(0, EventKind.TableOutage, AtSecondary: false, Choice: 0, TimeSpan.FromSeconds(20), default));
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(20));

        await load.MoreAsync();
        cluster.A.BusiestNode.Kill(Downtime);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_heavy_load_moves_the_journal_to_blobs_and_a_light_one_back() => RunAsync(async (cluster, load, writes) =>
    {
        var producer = await NewProducerAsync(cluster);
        var message = new Message(0, "key", new string('x', 200_000));

        await Task.WhenAll(Enumerable.Range(0, 100).Select(_ => producer.SendAsync(Bulk, 0, message)));
        await load.MoreAsync();
        Assert.False(writes.AreInTable);

        await cluster.AdvanceAsync(TimeSpan.FromSeconds(70));
        await load.MoreAsync();
        Assert.True(writes.AreInTable);

        cluster.A.BusiestNode.Kill(Downtime);
        await load.MoreAsync();
        var client = new KafkaClient(cluster, "reader", new ClientOptions());
        var partition = Partition.Of(await client.TopicAsync(Bulk)).Single();
        Assert.Equal(100, (await Consumer.ReadAllAsync(client, partition)).Messages.Count);
    });

    private static Task RunAsync(Func<TestCluster, KafkaLoad, JournalWrites, Task> test) => TestCluster.RunAsync(Plan, async cluster =>
    {
        var writes = new JournalWrites(cluster.A.Storage);
        var load = await KafkaLoad.StartAsync(cluster);
        Assert.True(writes.AreInTable);

        await test(cluster, load, writes);

        await load.MoreAsync();
        await load.AssertExactAsync();
    });

    private static async Task<Producer> NewProducerAsync(TestCluster cluster)
    {
        var client = new KafkaClient(cluster, "backfill", new ClientOptions());
        await new AdminClient(client).CreateTopicAsync(Bulk, 1);
        var (producer, _) = await Producer.InitAsync(client);
        return producer;
    }

    private static async Task AssertWritesGoOnAsync(TestCluster cluster, KafkaLoad load, TimeSpan duration)
    {
        var until = cluster.Now + duration;
        while (cluster.Now < until)
        {
            var began = cluster.Now;
            var count = load.Count;
            await cluster.UntilAsync("a write is acknowledged", () => load.Count > count);
            Assert.InRange(cluster.Now - began, TimeSpan.Zero, TimeSpan.FromSeconds(2));
        }
    }

    private sealed class JournalWrites
    {
        public JournalWrites(StorageService storage) => storage.OnServed = (request, _) =>
        {
            var isOfJournal = request.RequestUri!.AbsolutePath.Contains("__journals", StringComparison.Ordinal);
            var isBlob = isOfJournal && StorageService.IsAppend(request);
            AreInTable = StorageService.IsJournalWrite(request) || (AreInTable && !isBlob);
        };

        /// <summary>Where the last one has gone.</summary>
        public bool AreInTable { get; private set; }
    }
}
