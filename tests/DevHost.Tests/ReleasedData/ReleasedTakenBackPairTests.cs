using Baton.Core.Http.Messages;
using Baton.Core.Monitoring.Lag;
using Baton.DevHost.Chaos;
using Baton.DevHost.Clusters;
using Baton.DevHost.Mirror;
using Baton.DevHost.Tests.Mirror;
using Baton.ReleasedData;
using Confluent.Kafka;
using static Baton.ReleasedData.TakenBackPair;

namespace Baton.DevHost.Tests.ReleasedData;

/// <summary>
/// Work continues on the pair that ef99eb71 left. tests/ReleasedData/README.md describes the data. It is one test, because its later
/// steps change what the earlier ones check, and starting the pair is slow.
/// </summary>
[Collection(nameof(RunsAlone)), Tier(Tier.Gate)]
public sealed class ReleasedTakenBackPairTests(ReleasedTakenBackPair pair) : IClassFixture<ReleasedTakenBackPair>
{
    [Fact]
    public async Task Pages_chosen_topics_starts_and_epochs_are_kept_through_writes_and_a_promotion()
    {
        await Task.WhenAll(UntilLedgerIsSafeAsync(pair.A), UntilLedgerIsSafeAsync(pair.B), Mirroring.EqualAsync(pair.A, default));
        await ReleasedArchive.AssertResponsesAsync(pair.Manifest, "metadata", pair.A, pair.B);
        var status = await pair.A.MirrorAsync();
        Assert.Equal((Epoch, 1), (status.Epoch, Assert.Single(status.Links).PartialPartitions));
        await AssertStoredAsync(pair.A);

        await ExtendPageAsync();
        await AssertOnlyLedgerWaitsAsync();
        var mirrored = await SentBatch.SendFirstAsync(pair.A, Ledger.Topic, "new, mirrored");
        await Mirroring.EqualAsync(pair.A, default);
        var orders = await KafkaPair.ReadAsync(pair.A, Orders);

        await pair.A.KillEverythingAsync();
        await TwoClusters.AppliedAsync(pair.B, TwoClusters.ForceUpdate(pair.B), default);

        await ProducerAssert.ContinuesAsync(pair.B, mirrored);
        Assert.Equal(Epoch + 1, (await pair.B.MirrorAsync()).Epoch);
        Assert.Equal(orders, await KafkaPair.ReadAsync(pair.B, Orders));
        await AssertStoredAsync(pair.B);
    }

    /// <summary>A primary has the recorded records, finds them by time, and counts the group's lag from its start.</summary>
    private async Task AssertStoredAsync(LocalCluster cluster)
    {
        foreach (var partition in TakenBackPair.Partitions)
        {
            var expected = pair.Recorded(pair.A, partition).Skip(cluster == pair.B && partition == Clicks ? 1 : 0);
            var read = await KafkaPair.ReadAsync(cluster, partition);
            Assert.Equal(expected, read.Where(r => !r.Value!.StartsWith("new", StringComparison.Ordinal)));
        }

        using var consumer = KafkaPair.Consumer(cluster);
        foreach (var record in pair.Recorded(pair.A, Orders))
        {
            var time = new Timestamp(record.TimestampMs, TimestampType.CreateTime);
            Assert.Equal(record.Offset, consumer.OffsetsForTimes([new(Orders, time)], KafkaPair.Timeout)[0].Offset.Value);
        }

        var lag = await cluster.SendAsync<LagReport>($"status/lag?group={Group}", null);
        Assert.Equal(1, Assert.Single(lag.Value.Topics).Lag?.Messages);
    }

    private async Task ExtendPageAsync()
    {
        var storedLsn = pair.Recorded(pair.A, Orders)[^1].Offset + 1;
        using var producer = KafkaPair.Producer(pair.A);
        await MirrorClient.UntilAsync("the page lists new records too", async () =>
        {
            await KafkaPair.ProduceAsync(producer, Orders, "new, for the page");
            return await LastPagedLsnAsync(pair.A) > storedLsn;
        });
    }

    private async Task AssertOnlyLedgerWaitsAsync()
    {
        await pair.A.AppendAsync(PromotedPair.ChannelOf(Ledger), "new, with the secondary");
        await pair.B.FreezeNodeAsync(0, default);
        var statuses = (await AppendOnceAsync(Orders), await AppendOnceAsync(Ledger));
        await pair.B.ThawNodeAsync(0, default);

        Assert.Equal((200, 503), statuses);

        async Task<int> AppendOnceAsync(TopicPartition partition)
        {
            using var body = ClusterClient.Json(MirrorClient.Messages("new, without the secondary"));
            var path = $"channels/{PromotedPair.ChannelOf(partition)}/messages";
            return (await pair.A.Client.NodeAsync<AppendResponse>(pair.A.NodeAddress(0), HttpMethod.Post, path, body, false, default))
                .Status;
        }
    }
}
