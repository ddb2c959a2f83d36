using System.Text.Json;
using Azure.Storage.Sas;
using Baton.Core.Api;
using Baton.Core.Cluster;
using Baton.Core.Metadata;
using Baton.Core.Witness;
using Baton.DevHost.Chaos.Partitions;
using Baton.DevHost.Clusters;
using Baton.DevHost.Mirror;
using Baton.Gateway.Tests.Kafka;
using Confluent.Kafka;
using static Baton.ReleasedData.PairWithWitness;
using static Baton.ReleasedData.PromotedPair;

namespace Baton.ReleasedData;

/// <summary>
/// Cluster a is lost, b promotes itself, and a returns as its secondary. Then a is killed, b goes on alone, and is killed too. The value of
/// a producer's last message in <c>orders</c> says where the partition's record of that producer is.
/// </summary>
internal sealed class WitnessScenario(Scribe scribe, LocalWitness witness, LocalCluster a, LocalCluster b)
{
    private const int DelayMs = 15_000;

    /// <summary>The pair's <c>Node:SnapshotEveryRecords</c>.</summary>
    private const int RecordsForSnapshot = 100;

    /// <summary>More than the 24 blocks after which a journal gets an incremental checkpoint.</summary>
    private const int BlocksForCheckpoint = 30;

    private const int UnknownProducers = 8;

    private static readonly TopicPartition Orders = PairWithWitness.Orders;
    private readonly List<RawProducer> _producers = [];

    /// <summary>Writes the data into <paramref name="dataFolder"/>, and records what the clusters return for it.</summary>
    public static async Task WriteAsync(Scribe scribe, string dataFolder)
    {
        await using (var machine = await LocalMachine.StartAsync(dataFolder, ["a", "b"], keepData: true, CancellationToken.None))
        await using (var witness = await StartWitnessAsync(dataFolder))
        {
            var clusters = await Task.WhenAll(StartAAsync(machine), StartBAsync(machine));
            await new WitnessScenario(scribe, witness, clusters[0], clusters[1]).RunAsync();
        }

        var split = StoredFormats.BlobsWithSplitBlock(dataFolder);
        Require(split.Any(blob => blob.StartsWith("__journals/", StringComparison.Ordinal)), "a split block in a journal");
        Require(split.Any(blob => blob.StartsWith($"{ChannelOf(Large)}/", StringComparison.Ordinal)), "a split block in a log");
    }

    private static void Require(bool holds, string what)
    {
        if (!holds)
        {
            throw new InvalidOperationException($"The data lacks {what}. Run make.sh again on an idle machine.");
        }
    }

    private static async Task CommitAndAbortAsync(LocalCluster cluster)
    {
        using var producer = TransactionalProducer(cluster, OpenTransactionalId);
        await BeginAsync(producer, $"aborted on {cluster.ClusterId}");
        producer.AbortTransaction(KafkaPair.Timeout);
        await BeginAsync(producer, $"committed on {cluster.ClusterId}");
        producer.CommitTransaction(KafkaPair.Timeout);
    }

    private async Task RunAsync()
    {
        await CreateTopicsAsync();
        await ProtectAsync();
        var member = await RawMember.JoinAsync(a);
        var first = await (await RawProducer.InitAsync(a)).SendNextAsync(a, "before the promotion");
        await CommitAndAbortAsync(a);
        await a.KillEverythingAsync();
        await Mirroring.AloneAsync(b, default);
        await Mirroring.RestartAsync(a, default);
        await Mirroring.ProtectedAsync(b, a, default);

        _producers.Add(await first.SendNextAsync(b, "in the snapshot"));
        await DeleteAsync(Invoices);
        member = await member.HeartbeatAsync(b);
        await Task.WhenAll(new StoredLogs(a).TakeoverFlushedAsync(), new StoredLogs(b).TakeoverFlushedAsync());
        await SnapshotAsync(member);

        await ProduceOnceAsync("in an incremental checkpoint");
        await WriteBlocksAsync(BlocksForCheckpoint);
        await CommitAndAbortAsync(b);
        await Mirroring.EqualAsync(b, default);
        await RecordResponsesAsync(a);
        await a.KillEverythingAsync();
        await Mirroring.AloneAsync(b, default);

        await WriteAloneAsync(member);
        await RecordAsync(member);
        await b.KillEverythingAsync();
        await RequireJournalsAsync();
        await RequireMetadataAsync();
        var record = (await witness.Blob.DownloadContentAsync()).Value.Content.ToObjectFromJson<WitnessRecord>(BatonJson.Options);
        Require(record is { Primary: "b", Epoch: > 1, InSync: [] }, "a witness that names b, alone");
    }

    private async Task CreateTopicsAsync()
    {
        var large = new Dictionary<string, string>(StringComparer.Ordinal) { ["max.message.bytes"] = $"{LargeBytes + 1_000}" };
        using var admin = KafkaPair.Admin(a);
        await admin.CreateTopicsAsync(
        [
            new() { Name = Orders.Topic, NumPartitions = 1 },
            new() { Name = Payments[0].Topic, NumPartitions = Payments.Count },
            new() { Name = Large.Topic, NumPartitions = 1, Configs = large },
            new() { Name = Invoices.Topic, NumPartitions = 1 },
            new() { Name = Drafts.Topic, NumPartitions = 1 },
        ]);
    }

    // The witness's own token lasts a year.
    private async Task ProtectAsync()
    {
        const BlobSasPermissions Permissions = BlobSasPermissions.Read | BlobSasPermissions.Create | BlobSasPermissions.Write;
        var token = witness.Blob.GenerateSasUri(Permissions, DateTimeOffset.UtcNow.AddYears(50)).Query.TrimStart('?');
        await Mirroring.AttachAsync(a, b, default);
        await Mirroring.SetWitnessAsync(a, b, witness.Configuration(DelayMs) with { Token = token }, default);
    }

    private async Task<RawProducer> ProduceOnceAsync(string value)
    {
        _producers.Add(await (await RawProducer.InitAsync(b)).SendNextAsync(b, value));
        return _producers[^1];
    }

    private async Task WriteBlocksAsync(int count)
    {
        using var producer = KafkaPair.Producer(b, CompressionType.Gzip);
        for (var block = 0; block < count; block++)
        {
            await KafkaPair.ProduceAsync(producer, Orders, $"{block}");
        }
    }

    private async Task DeleteAsync(TopicPartition partition)
    {
        using var producer = KafkaPair.Producer(b);
        await KafkaPair.ProduceAsync(producer, partition, $"{partition.Topic} 1", $"{partition.Topic} 2");
        await RecordPartitionAsync(partition);
        using var admin = KafkaPair.Admin(b);
        await admin.DeleteTopicsAsync([partition.Topic]);
    }

    private async Task SnapshotAsync(RawMember member)
    {
        await WriteBlocksAsync(RecordsForSnapshot);
        for (var commit = 0; commit < RecordsForSnapshot; commit++)
        {
            await member.CommitAsync(b, commit % 2);
        }

        foreach (var logs in new[] { new StoredLogs(a), new StoredLogs(b) })
        {
            await Scribe.UntilAsync(
                "orders and the metadata have snapshots",
                async () => (await logs.ManifestAsync(ChannelOf(Orders))).SnapshotLsn > _producers[0].Offset
                    && (await logs.ManifestAsync(MetadataChannel.Name)).SnapshotLsn > 0);
        }
    }

    // The large batch makes the journal leave the table, so it comes after all that must be there.
    private async Task WriteAloneAsync(RawMember member)
    {
        await DeleteAsync(Drafts);
        using var producer = new Clients($"{b.Kafka}").Producer(c => c.MessageMaxBytes = 2 * LargeBytes);
        await producer.ProduceAsync(Large, Clients.Message(new string('x', LargeBytes)));
        await Scribe.UntilAsync(
            "the large batch is flushed",
            async () => await new StoredLogs(b).UnflushedBatchesAsync(ChannelOf(Large)) == 0);
        await member.CommitAsync(b, (await ProduceOnceAsync(NextOfGroup)).Offset);
        await Topics.InSyncAsync(b, [.. PairWithWitness.Partitions.Append(Large).Select(ChannelOf)], 1, KafkaPair.Timeout, default);
    }

    private async Task RecordAsync(RawMember member)
    {
        var unknown = await Task.WhenAll(Enumerable.Range(0, UnknownProducers).Select(_ => RawProducer.InitAsync(b)));
        Keep(UnknownProducersFact, unknown.Select(producer => producer.Id));
        Keep(ProducersFact, _producers);
        Keep(MemberFact, await member.HeartbeatAsync(b));
        foreach (var partition in PairWithWitness.Partitions)
        {
            await RecordPartitionAsync(partition);
        }

        await RecordResponsesAsync(b);
        await scribe.KeepAsync("metadata", b, "gateway", HttpMethod.Get, "metadata/topics", without: KafkaScenario.Volatile);
        await scribe.KeepAsync("metadata", b, "gateway", HttpMethod.Get, "metadata/deleted-topics", without: KafkaScenario.Volatile);
    }

    private async Task RecordResponsesAsync(LocalCluster cluster)
    {
        var channel = ChannelOf(Payments[0]);
        var (from, messages) = await Exchange.ReadAsync(cluster, channel);
        var path = $"channels/{channel}/messages?from={from}&max={messages.Count}";
        await scribe.KeepAsync("messages", cluster, channel, HttpMethod.Get, path, without: ["nextLsn", "lastLsn"]);
    }

    private async Task RecordPartitionAsync(TopicPartition partition) =>
        Keep(KafkaPair.RecordsFact(b, partition), await KafkaPair.ReadAsync(b, partition));

    private void Keep<T>(string fact, T value) => scribe.Keep(fact, JsonSerializer.SerializeToNode(value, BatonJson.Options)!);

    private async Task RequireJournalsAsync()
    {
        var orders = ChannelOf(Orders);
        foreach (var cluster in new[] { a, b })
        {
            var (logs, on) = (new StoredLogs(cluster), $"on {cluster.ClusterId}");
            Require(await logs.UnflushedBatchesAsync(orders) > BlocksForCheckpoint, $"unflushed batches {on}");
            Require(await new StoredFormats(cluster).HasIncrementalCheckpointAsync(orders), $"an incremental checkpoint {on}");
            Require((await logs.ManifestAsync(orders)).SnapshotLsn <= _producers[1].Offset, $"a producer after the snapshot {on}");
        }

        Require(await new StoredFormats(a).SegmentsInTableAsync(orders) is [.., true], "a journal that ends in the table");
        Require(await new StoredFormats(b).SegmentsInTableAsync(orders) is [.., true, false], "a journal that has left the table");
    }

    private async Task RequireMetadataAsync()
    {
        var (ofA, ofB) = (await new StoredFormats(a).CommandsAsync(), await new StoredFormats(b).CommandsAsync());
        Require(ofA.Select(c => c.Command).OfType<SetCut>().LastOrDefault() is { Cut.IsSynchronous: true }, "a cut");
        foreach (var commands in new[] { ofA, ofB })
        {
            Require(commands.Any(c => c is (UpdateModernGroup, IsInSnapshot: true)), "a KIP-848 group in a snapshot");
            Require(commands.Any(c => c is (SoftDeleteTopic, IsInSnapshot: true)), "a deleted topic in a snapshot");
        }

        Require(ofB.Any(c => c is (SoftDeleteTopic, IsInSnapshot: false)), "a deleted topic after the snapshot");
    }
}
