using Baton.Cluster.Tests.Cluster;
using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Cluster;
using Baton.Core.Metadata;
using Baton.Functions.Metadata;
using Baton.Storage.Wal;
using Microsoft.Extensions.DependencyInjection;

namespace Baton.Cluster.Tests.Log.Aged;

/// <summary>Everything that meets pages, on a partition with a message for each of 600 days: 300 segments in three leaves.</summary>
public sealed class PagedLogTests
{
    private const string Channel = AgedTopic.Channel;
    private const long DayMs = 24 * 60 * 60 * 1_000;

    private static readonly LogHistory History = LogHistory.OfTinySegments(300, TimeSpan.FromDays(600));

    private static readonly ClusterPlan Plan = KafkaScenario.Smallest with
    {
        Settings = ["Node:MaxCleanupDelayMs=0", "Node:CleanupIntervalMs=1000", "Wal:RetainDeletedMs=30000"],
        Timeout = TimeSpan.FromMinutes(8),
    };

    /// <summary>Each second of appends is a segment.</summary>
    private static readonly ClusterPlan RollingPlan = Plan with
    {
        Settings = [.. Plan.Settings, "Wal:FlushAfterMs=1000", "Wal:MaxSegmentBlocks=2", "Node:SnapshotEveryRecords=100"],
    };

    [Theory]
    [ExtraData("time")]
    [ExtraData("bytes")]
    [InlineData("DeleteRecords")]
    public Task The_start_moves_into_a_page_and_everything_below_it_is_erased(string by) => RunAsync(Plan, async topic =>
    {
        await (by switch
        {
            "time" => topic.AlterAsync($"retention.ms={(200 * DayMs) - (DayMs / 2)}"),
            "bytes" => topic.AlterAsync($"retention.bytes={200 * topic.Log.RecordBytes}"),
            _ => new AdminClient(topic.Client).DeleteRecordsAsync(topic.Partition, 400),
        });

        await UntilOldSegmentsAsync(topic, 100);
        await topic.FailOverAsync();
        await topic.AssertHasOnlyFromAsync(400);
        await topic.AssertFindsTimeAsync(450);
        Assert.Equal(3, (await topic.Stored.BlobsAsync(Channel, BlobNames.PageSuffix)).Count);
        Assert.Empty((await topic.Stored.VerifyAsync(Channel)).Damages);
    });

    [Fact]
    public Task A_paged_open_transaction_does_not_keep_what_has_expired_before_it() => RunAsync(RollingPlan, async topic =>
    {
        await topic.Cluster.A.Client.BeginAsync(Channel, "open");
        await topic.Cluster.EventuallyAsync("the transaction is paged", async () =>
        {
            await topic.Cluster.A.Client.AppendAsync(Channel, Enumerable.Repeat("later", 25));
            return (await topic.Stored.ManifestAsync(Channel)).Segments[0].LastLsn > History.Messages + 2;
        });

        await topic.AlterAsync($"retention.ms={(200 * DayMs) - (DayMs / 2)}");

        await UntilOldSegmentsAsync(topic, 100);
    });

    [Theory]
    [InlineData(0, null)]
    [InlineData(200, null)]
    [InlineData(200, 201)]
    public Task Compaction_reaches_its_minimum_lag_and_erases_the_paged_segments(int minDays, int? maxDays) => RunAsync(Plan, async topic =>
    {
        var dueBy = maxDays is null ? "segment.ms=1000" : $"max.compaction.lag.ms={maxDays * DayMs}";
        var ratio = $"min.cleanable.dirty.ratio={(maxDays is null ? 0 : 1)}";

        await topic.AlterAsync("cleanup.policy=compact", $"min.compaction.lag.ms={minDays * DayMs}", dueBy, ratio);

        await UntilOldSegmentsAsync(topic, minDays / 2);
        await topic.AssertHasOnlyFromAsync(History.Messages - minDays - LogHistory.Keys);
        await topic.FailOverAsync();
        await topic.AssertFindsTimeAsync(History.Messages - minDays - 2);
        await topic.AssertFindsTimeAsync(History.Messages - 5);
        Assert.Empty((await topic.Stored.VerifyAsync(Channel)).Damages);
    });

    [Fact]
    public Task Verification_finds_a_lost_paged_segment_and_a_repair_gives_up_only_its_offsets() => RunAsync(Plan, async topic =>
    {
        await topic.Stored.DeleteAsync(topic.Log.Segment(150).BlobName(Channel));
        Assert.Single((await topic.Stored.VerifyAsync(Channel)).Damages);

        await topic.Cluster.ExpectAsync($"repair {Channel} --yes", 0, "loses offsets 300 to 301.");

        await topic.WriteAsync();
        var read = await Consumer.ReadAllAsync(topic.Client, topic.Partition);
        Assert.Equal(topic.MessagesFrom(0).Where(message => message.Offset is not (300 or 301)), read.Messages);
        await topic.AssertFindsTimeAsync(400);
        Assert.True((await topic.Stored.ManifestAsync(Channel)).HasPages);

        // A rewritten segment cannot inherit the history's term 0, so the order of terms is reported.
        Assert.DoesNotContain((await topic.Stored.VerifyAsync(Channel)).Damages, damage => damage.Kind != WalDamageKind.Order);
    });

    [Fact]
    public Task Lost_pages_stop_no_write_and_their_readers_rebuild_them() => RunAsync(Plan, async topic =>
    {
        var pages = await topic.Stored.BlobsAsync(Channel, BlobNames.PageSuffix);
        await topic.Stored.DeleteAsync(pages.Where((_, index) => index != 0));

        await topic.FailOverAsync();

        await topic.AssertFindsTimeAsync(333);
        await topic.AssertHasOnlyFromAsync(0);
        Assert.Contains(pages[^1], await topic.Stored.BlobsAsync(Channel));
        Assert.Empty((await topic.Stored.VerifyAsync(Channel)).Damages);
        await topic.Cluster.ExpectEventuallyAsync("status");
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_new_secondary_mirrors_it_from_the_start() => RunAsync(Pair.Plan, async topic =>
    {
        await topic.Cluster.Pair.AttachAndVerifyAsync();

        var mirrored = await topic.Cluster.B.Client.ReadAsync(Channel);
        Assert.Equal(topic.MessagesFrom(0).Select(message => new Entry(message.Offset + 1, message.Value)), mirrored);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_deleted_topic_is_restored_with_its_pages_or_erased_with_them() => RunAsync(Plan, async topic =>
    {
        var cluster = topic.Cluster;
        await cluster.ExpectAsync($"topics delete {AgedTopic.Name} --yes");
        await cluster.UntilAsync("it is closed", () => !cluster.A.Nodes[0].Leads(Channel));
        await SweepAsync();

        await cluster.ExpectAsync($"topics restore {AgedTopic.Name}");
        await topic.AssertHasOnlyFromAsync(0);

        await cluster.ExpectAsync($"topics delete {AgedTopic.Name} --yes");
        await cluster.EventuallyAsync("no blob is left", SweepAsync, TimeSpan.FromSeconds(10));

        async Task<bool> SweepAsync()
        {
            await ActivatorUtilities.GetServiceOrCreateInstance<DeletedLogSweep>(cluster.A.ControlPlane.Services).RunAsync(default);
            return await topic.Stored.BlobsAsync(Channel) is [];
        }
    });

    [Fact, Tier(Tier.Nightly)]
    public Task The_metadata_log_is_paged_survives_lost_pages_and_is_trimmed() => TestCluster.RunAsync(
        RollingPlan with { Nodes = 2, Settings = [.. RollingPlan.Settings, "Wal:RetainMs=40000", "Wal:RetainRemovedMs=0"] },
        async cluster =>
        {
            var stored = new StoredLogs(cluster, cluster.A);
            var offset = 0;
            await cluster.A.Client.RunAsync(new CreateTopic("t", 1), new CreateConsumerGroup("group"));
            await CommitUntilAsync("is paged", manifest => manifest.HasPages);
            var pagedLsn = (await stored.ManifestAsync(MetadataChannel.Name)).Segments[0].LastLsn;

            await stored.DeleteAsync(await stored.BlobsAsync(MetadataChannel.Name, BlobNames.PageSuffix));
            cluster.A.Nodes.ToList().ForEach(node => node.Kill(TimeSpan.FromSeconds(1)));

            await CommitUntilAsync("is trimmed past its first page", manifest => manifest.FirstLsn > pagedLsn);
            Assert.Equal("t", Assert.Single(await cluster.A.Client.TopicsAsync()).Name);
            Assert.Empty((await stored.VerifyAsync(MetadataChannel.Name)).Damages);
            await cluster.ExpectEventuallyAsync("status");

            Task CommitUntilAsync(string what, Func<WalManifest, bool> holds) =>
                cluster.EventuallyAsync($"the metadata {what}", async () => holds(await CommitAsync()), TimeSpan.FromMilliseconds(200));

            async Task<WalManifest> CommitAsync()
            {
                await cluster.A.Client.RunAsync(new CommitOffset("group", "t", 0, ++offset));
                return await stored.ManifestAsync(MetadataChannel.Name);
            }
        });

    private static Task RunAsync(ClusterPlan plan, Func<AgedTopic, Task> test) =>
        TestCluster.RunAsync(plan, async cluster => await test(await AgedTopic.CreateAsync(cluster, History)));

    private static Task UntilOldSegmentsAsync(AgedTopic topic, int count) => topic.Cluster.EventuallyAsync(
        $"{count} segments of the history are left",
        async () => (await topic.Stored.BlobsAsync($"{Channel}/0000000000-", BlobNames.SegmentSuffix)).Count == count,
        TimeSpan.FromSeconds(2));
}
