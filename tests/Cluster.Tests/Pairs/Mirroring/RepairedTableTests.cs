using System.Text;
using Baton.Cluster.Tests.Cluster;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Cluster.Tests.Log.Aged;
using Baton.Core.Http.Messages;
using Baton.Core.Log.Wal;
using Baton.Core.Metadata;
using Baton.Core.Metadata.Topics;
using Baton.Core.Repair;
using Baton.Node.Log.Channels;
using Baton.Node.Log.Partitions;
using Baton.Storage.Wal;

namespace Baton.Cluster.Tests.Pairs.Mirroring;

/// <summary>A compacted topic is repaired from the other cluster. The test says when each cluster compacts.</summary>
public sealed class RepairedTableTests
{
    private const string Channel = "t-0";
    private const string Messages = "topics/t/partitions/0/messages";

    private static readonly ClusterPlan Plan = Pair.Plan with { Settings = ["Node:CleanupIntervalMs=3600000"] };

    [Theory]
    [ExtraData(false, "bob=large ann= eve=here")]
    [InlineData(true, "bob=large eve=here")]
    public Task A_secondary_that_has_not_compacted_brings_no_deleted_value_back(bool hasExpired, string table) =>
        Pair.RunAsync(Plan, async pair =>
        {
            await LoseFirstCompactedAsync(pair, hasExpired);

            await pair.Cluster.ExpectAsync($"repair {Channel} -c a", 0, "from cluster b");

            await AssertTableAsync(pair.Primary, table);
        });

    [Fact]
    public Task A_repair_asks_first_if_an_expired_tombstone_cannot_be_read_from_the_secondary() => Pair.RunAsync(Plan, async pair =>
    {
        await LoseFirstCompactedAsync(pair, hasExpired: true);
        Tap.Rewrite<CopiedRecord[]>(
            pair.Cluster.B.Nodes[0], "POST /mirror/records", (_, real) => [.. real.Where(r => WalBatchCodec.Decode(r.Batch).LastLsn < 3)]);

        await pair.Cluster.ExpectAsync($"repair {Channel} -c a", 1, "may bring back deleted keys at offsets 0 to 1");
    });

    [Fact]
    public Task A_value_goes_if_its_lost_tombstone_has_expired_at_the_secondary() => Pair.RunAsync(Plan, async pair =>
    {
        await pair.Primary.RunAsync(new CreateTopic("t", 1, 1));
        await WriteSegmentAsync(pair, ("ann", "secret"), ("bob", "large"));
        await WriteSegmentAsync(pair, ("ann", null), ("eve", "here"));
        await CompactAsync(pair.Secondary, expires: true);
        await LoseAsync(pair.Primary, manifest => manifest.Segments[1]);

        await pair.Cluster.ExpectAsync($"repair {Channel} -c a", 0, "from cluster b");

        await AssertTableAsync(pair.Primary, "bob=large eve=here");
    });

    /// <summary>The tombstone is in the second compacted segment, and the first is lost.</summary>
    private static async Task LoseFirstCompactedAsync(Pair pair, bool hasExpired)
    {
        await pair.Primary.RunAsync(new CreateTopic("t", 1, 1, new Dictionary<string, string> { ["max.message.bytes"] = "2000000" }));
        await WriteSegmentAsync(pair, ("ann", "secret"), ("bob", "large".PadRight(1_100_000)));
        await CompactAsync(pair.Primary, expires: false);
        await WriteSegmentAsync(pair, ("ann", null), ("eve", "here"));
        await CompactAsync(pair.Primary, hasExpired);
        await LoseAsync(pair.Primary, manifest => manifest.Compacted!.Segments.Single(s => s.LastLsn == 2));
    }

    private static async Task WriteSegmentAsync(Pair pair, params (string Key, string? Value)[] messages)
    {
        var request = new ProduceMessagesRequest([.. messages.Select(m => new NewMessage(Bytes(m.Value), Bytes(m.Key)))]);
        _ = (await pair.Primary.SendAsync<ProducedMessages>(Messages, request)).Value;
        await pair.UntilEqualAsync();
        await PartitionOf(pair.Primary).Log.Storage.RollAsync();

        static byte[]? Bytes(string? text) => text is null ? null : Encoding.UTF8.GetBytes(text);
    }

    private static Task CompactAsync(RegionClient region, bool expires) => region.Cluster.EventuallyAsync("it is compacted", async () =>
    {
        var configs = new Dictionary<string, string> { ["cleanup.policy"] = "compact", ["max.compaction.lag.ms"] = "1" };
        var policy = TopicPolicy.Of(configs, TopicDefaults.Standard) with { DeleteRetentionMs = expires ? 0 : long.MaxValue };
        var led = PartitionOf(region);
        await led.Cleanup.RunAsync(() => policy, default);
        return led.Log.Storage.Manifest.CompactedLsn == led.Log.LastDurableLsn && (!expires || led.Mirror.RemovedTombstoneLsn > 0);
    });

    private static Partition PartitionOf(RegionClient region) => region.Region.Nodes[0].Service<ChannelTable>().Partition(Channel);

    private static Task LoseAsync(RegionClient region, Func<WalManifest, WalExtent> pick) =>
        new StoredLogs(region.Cluster, region.Region).DeleteAsync(pick(PartitionOf(region).Log.Storage.Manifest).BlobName(Channel));

    private static async Task AssertTableAsync(RegionClient region, string table)
    {
        Assert.Equal(
            table.Split(' ').Select(row => row.Split('=')[1]), (await region.ReadAsync(Channel)).Select(entry => entry.Text.TrimEnd()));
        Assert.Empty((await new StoredLogs(region.Cluster, region.Region).VerifyAsync(Channel)).Damages);
    }
}
