using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Storage.Wal;

namespace Baton.Cluster.Tests.Log.Aged;

/// <summary>Partitions whose old segments are generated when they are read.</summary>
public sealed class HugePartitionTests
{
    private const long GiB = 1L << 30;
    private const int NearlyFullSegment = 4_000;

    private static readonly ClusterPlan Plan = KafkaScenario.Smallest with
    {
        Settings = ["Wal:FlushAfterMs=2000", "Node:MaxCleanupDelayMs=0"],
        Timeout = TimeSpan.FromMinutes(5),
    };

    private static readonly LogHistory Pebibyte = LogHistory.OfSize(1L << 50, LogHistory.ThreeYears, NearlyFullSegment);

    [Fact, Tier(Tier.Nightly)]
    public Task A_pebibyte_takes_writes_pages_fails_over_and_expires() => TestCluster.RunAsync(Plan with { Nodes = 2 }, async cluster =>
    {
        AgedTopic topic = null!;
        var calls = await StorageCall.DuringAsync(cluster, async () =>
        {
            topic = await AgedTopic.CreateAsync(cluster, Pebibyte);
            await topic.WriteAsync();
            await topic.UntilManifestAsync("has paged the last old segment", m => m.Segments[0].Count == Pebibyte.Segments);
        });

        // While it filled a segment, 0.6.0 listed blobs twice after each of four snapshots.
        Assert.InRange(calls.Count(c => c.IsBilledWrite && c.Has(BlobNames.PageSuffix) && !c.Has("/0000000000-")), 1, 8);
        await topic.FailOverAsync();
        await topic.AssertReadsAsync(0);
        await topic.AssertFindsTimeAsync(Pebibyte.Messages - 100);

        await topic.AlterAsync($"retention.ms={(long)LogHistory.ThreeYears.TotalMilliseconds / 3}");

        var expired = Pebibyte.Messages / 3 * 2;
        var hour = Pebibyte.Messages / (long)LogHistory.ThreeYears.TotalHours;
        await cluster.EventuallyAsync("two years have expired", async () => await topic.StartOffsetAsync() >= expired - hour);
        Assert.InRange(await topic.StartOffsetAsync(), expired - hour, expired + (hour / 12));
        await topic.AssertReadsAsync(await topic.StartOffsetAsync());
        var blob = topic.Log.Segment(300).BlobName(AgedTopic.Channel);
        await cluster.UntilAsync("erasure has reached the third page", () => cluster.A.Storage.Generated.IsDeleted(blob));
        await topic.FailOverAsync();
        await cluster.ExpectEventuallyAsync("status");
    });

    [Fact, Tier(Tier.Nightly)]
    public async Task An_offset_or_a_time_in_a_pebibyte_takes_at_most_three_more_calls_than_in_a_young_log()
    {
        var young = await MostCallsAsync(LogHistory.OfSize(0, TimeSpan.FromMinutes(3), NearlyFullSegment));

        var old = await MostCallsAsync(Pebibyte);

        Assert.InRange(old.Offset, 4, young.Offset + 3);
        Assert.InRange(old.Time, 3, young.Time + 3);
    }

    // As at full size, a segment takes four snapshots.
    [Fact, Tier(Tier.Nightly)]
    public Task Paging_adds_at_most_2_percent_to_the_billed_writes_of_a_sweep_after_every_snapshot() => TestCluster.RunAsync(
        Plan with { Settings = ["Node:SnapshotEveryRecords=100", "Wal:MaxSegmentBlocks=5"] },
        async cluster =>
        {
            await AgedTopic.CreateAsync(cluster, LogHistory.OfSize(60 * GiB, LogHistory.Week));

            var billed = (await StorageCall.DuringAsync(cluster, WriteAsync)).FindAll(call => call.IsBilledWrite);

            var pages = billed.Count(call => call.Has(BlobNames.PageSuffix));
            var listings = billed.Count(call => call.IsListing && call.Has(AgedTopic.Channel));
            var snapshots = billed.Count(call => call.Has($"/snapshots/{AgedTopic.Channel}/") && call.Has("comp=seal"));
            Assert.NotEqual(0, pages);
            Assert.Equal(2, listings);
            Assert.InRange(billed.Count, 0, 1.02 * (billed.Count - pages - listings + (2 * snapshots)));

            async Task WriteAsync()
            {
                for (var block = 0; block < 400; block++)
                {
                    await cluster.A.Client.AppendAsync(AgedTopic.Channel, Enumerable.Repeat("message", 25));
                }
            }
        });

    [Fact]
    public Task A_released_manifest_is_converted() =>
        ConvertAsync(LogHistory.OfSize(200 * GiB, LogHistory.Week) with { Layout = ManifestLayout.Flat });

    [Fact, Tier(Tier.Nightly)]
    public Task A_full_row_takes_flushes_until_it_is_converted() =>
        ConvertAsync(LogHistory.OfSize(20_000 * GiB, LogHistory.ThreeYears) with { Layout = ManifestLayout.FullRow });

    private static Task ConvertAsync(LogHistory history) => TestCluster.RunAsync(Plan, async cluster =>
    {
        AgedTopic.HoldPaging(cluster);
        var topic = await AgedTopic.CreateAsync(cluster, history);
        await topic.WriteAsync();
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(10));
        var flat = await topic.Stored.ManifestAsync(AgedTopic.Channel);
        Assert.True(flat is { HasPages: false, Term: 1, Tail: not null });

        AgedTopic.ResumePaging(cluster);

        // At 10 MB/s a snapshot changes the manifest every six seconds, and paging must fit in between.
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(6));
        var paged = await topic.Stored.ManifestAsync(AgedTopic.Channel);
        Assert.Equal((2, flat.SegmentCount, flat.SealedBytes), (paged.Segments.Count, paged.SegmentCount, paged.SealedBytes));
        await topic.FailOverAsync();
        await topic.AssertReadsAsync(flat.FirstLsn - 1);
        var calls = await StorageCall.DuringAsync(cluster, () => topic.AssertFindsTimeAsync(history.Messages - (700 * 4_096)));
        Assert.InRange(calls.Where(call => call.Has(BlobNames.SegmentSuffix)).Sum(call => call.Bytes), 1, 16 * 1024 * 1024);
    });

    private static async Task<(int Offset, int Time)> MostCallsAsync(LogHistory history)
    {
        var most = (Offset: 0, Time: 0);
        await TestCluster.RunAsync(KafkaScenario.Smallest, async cluster =>
        {
            var topic = await AgedTopic.CreateAsync(cluster, history);
            var random = new Random(0);
            for (var lookup = 0; lookup < 12; lookup++)
            {
                most.Offset = Math.Max(most.Offset, await CallsAsync(topic.AssertReadsAsync));
                most.Time = Math.Max(most.Time, await CallsAsync(topic.AssertFindsTimeAsync));
            }

            async Task<int> CallsAsync(Func<long, Task> find) =>
                (await StorageCall.DuringAsync(cluster, () => find(random.NextInt64(history.Messages)))).Count(c => c.Has(AgedTopic.Name));
        });
        return most;
    }
}
