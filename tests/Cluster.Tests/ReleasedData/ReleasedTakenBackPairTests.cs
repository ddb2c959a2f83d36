using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Monitoring.Lag;
using Baton.Core.Pairs.Protection;

namespace Baton.Cluster.Tests.ReleasedData;

/// <summary>Work continues on the pair of ef99eb71, whose primary is a. tests/ReleasedData/README.md has the data.</summary>
public sealed class ReleasedTakenBackPairTests
{
    private const string Orders = "orders-0";
    private const string Ledger = "ledger-0";
    private const string Clicks = "clicks-0";
    private const long Epoch = 8;

    // Each flush closes a segment, so a few records are enough for a page.
    private static readonly Release Data = new("ef99eb71", PortOfA: 21_438, PortOfB: 21_440)
    {
        Settings = ["Metadata:GroupDelayMs=0", "Node:SnapshotEveryRecords=100", "Wal:FlushAfterMs=1000", "Wal:MaxSegmentBlocks=2"],
    };

    [Fact]
    public Task Pages_starts_and_epochs_are_kept_through_writes_and_a_promotion() => Data.RunAsync(async clusters =>
    {
        await UntilLedgerIsSafeAsync(clusters);
        await clusters.AssertResponsesAsync("metadata");
        var status = await clusters.A.MirrorAsync();
        Assert.Equal((Epoch, 1), (status.Epoch, Assert.Single(status.Links).PartialPartitions));
        await AssertStoredAsync(clusters, clusters.A);

        await ExtendPageAsync(clusters);
        var client = new KafkaClient(clusters.Cluster, "producer", new() { PinnedTo = clusters.Cluster.A });
        var (_, producer) = await Producer.InitAsync(client);
        var mirrored = await new SentBatch("ledger", "", producer.Id, 0, [], 0).SendAsync(clusters.A, "new, mirrored", sequence: 0);
        var orders = await clusters.A.ConsumeAsync(Orders);
        await clusters.LosePrimaryAsync();

        await mirrored.AssertContinuesAsync(clusters.B);
        Assert.Equal(Epoch + 1, (await clusters.B.MirrorAsync()).Epoch);
        Assert.Equal(orders, await clusters.B.ConsumeAsync(Orders));
        await AssertStoredAsync(clusters, clusters.B);
    });

    [Fact]
    public Task Only_the_chosen_topic_waits_for_the_secondary() => Data.RunAsync(async clusters =>
    {
        await UntilLedgerIsSafeAsync(clusters);
        await clusters.A.AppendAsync(Ledger, "new, with the secondary");

        clusters.Cluster.B.Nodes[0].Pause(TimeSpan.FromMinutes(5));

        Assert.Equal(200, (await clusters.Cluster.A.Nodes[0].TryAppendAsync(Orders)).Status);
        Assert.Equal(503, (await clusters.Cluster.A.Nodes[0].TryAppendAsync(Ledger)).Status);
    });

    private static async Task UntilLedgerIsSafeAsync(ReleasedClusters clusters)
    {
        foreach (var region in new[] { clusters.A, clusters.B })
        {
            await clusters.Cluster.EventuallyAsync(
                $"{region} reports that ledger is safe",
                async () => (await region.MirrorAsync()).SyncTopics is { Topics: [var topic] }
                    && topic == new ProtectedTopic("ledger", TopicProtection.Safe));
        }

        await clusters.Pair.UntilEqualAsync();
    }

    /// <summary>A primary has the recorded records, finds them by time, and counts the group's lag from its start.</summary>
    private static async Task AssertStoredAsync(ReleasedClusters clusters, RegionClient region)
    {
        await clusters.AssertRecordsAsync(region, clusters.A, Orders, Ledger);
        Assert.Equal(clusters.Recorded(clusters.A, Clicks).Skip(region == clusters.B ? 1 : 0), await region.ConsumeAsync(Clicks));
        foreach (var record in clusters.Recorded(clusters.A, Orders))
        {
            Assert.Equal(record.Offset, await region.OffsetAtAsync(Orders, record.TimestampMs));
        }

        var lag = await region.SendAsync<LagReport>("status/lag?group=analytics");
        Assert.Equal(1, Assert.Single(lag.Value.Topics).Lag?.Messages);
    }

    private static Task ExtendPageAsync(ReleasedClusters clusters)
    {
        var stored = PagesOfOrders();
        Assert.NotEmpty(stored);
        return clusters.Cluster.EventuallyAsync(
            "orders has a new page",
            async () =>
            {
                await clusters.A.ProduceAsync(Orders);
                return PagesOfOrders().Except(stored, StringComparer.Ordinal).Any();
            },
            interval: TimeSpan.FromSeconds(1));

        List<string> PagesOfOrders() =>
        [
            .. clusters.Cluster.A.Storage.Account.Blobs("wal").Keys
                .Where(name => name.StartsWith($"{Orders}/", StringComparison.Ordinal) && name.EndsWith(".page", StringComparison.Ordinal)),
        ];
    }
}
