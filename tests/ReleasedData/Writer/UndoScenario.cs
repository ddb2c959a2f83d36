using System.Text.Json;
using System.Text.Json.Nodes;
using Azure.Data.Tables;
using Baton.Core.Cluster;
using Baton.Core.Restore;
using Baton.Core.Runtime.Json;
using Baton.DevHost.Clusters;
using Baton.DevHost.Mirror;
using Baton.Storage.Tables;
using Confluent.Kafka;
using Confluent.Kafka.Admin;
using static Baton.ReleasedData.JournalledPair;
using static Baton.ReleasedData.UndoablePair;

namespace Baton.ReleasedData;

/// <summary>
/// An application on a is restored, and the metadata gets a snapshot with that record. Another restore is undone. A third has
/// copied some of its partitions when both clusters are killed.
/// </summary>
internal sealed class UndoScenario(Scribe scribe, LocalCluster a, LocalCluster b)
{
    private readonly Clients _clients = new($"{a.Kafka}");

    /// <summary>Writes the data into <paramref name="dataFolder"/>, and records what the clusters return for it.</summary>
    public static async Task WriteAsync(Scribe scribe, string dataFolder)
    {
        await using var machine = await LocalMachine.StartAsync(dataFolder, ["a", "b"], keepData: true, CancellationToken.None);
        var pair = await RestoringPair.StartPairAsync(machine);
        await new UndoScenario(scribe, pair[0], pair[1]).RunAsync();
    }

    private static void Require(bool holds, string what)
    {
        if (!holds)
        {
            throw new InvalidOperationException($"The data lacks {what}. Run make.sh again on an idle machine.");
        }
    }

    private async Task RunAsync()
    {
        await CreateTopicsAsync();
        await Mirroring.AttachAsync(a, b, default);
        await EmptyPartitionAsync();
        var before = await WriteAsync();
        await RestoreApplicationAsync(before);
        await SnapshotMetadataAsync();

        var restore = await RestoringPair.RestoreAsync(a, new TopicRestoreRequest(Customers.Topic, before, Replace: true));
        Keep(UndoFact, await UndoAsync(a, restore));
        Keep(KafkaPair.RecordsFact(a, Customers), await KafkaPair.ReadAsync(a, Customers));

        using var clerk = PromotedPair.TransactionalProducer(a, OpenTransactionalId);
        await CommitAfterPendingOffsetAsync(clerk);
        await Mirroring.EqualAsync(a, default);
        await KillDuringCopyAsync(before);
    }

    private async Task CreateTopicsAsync()
    {
        using var admin = KafkaPair.Admin(a);
        TopicPartition[] partitions = [.. Outputs, .. Events, Requests, Invoices, Customers, Emptied];
        await admin.CreateTopicsAsync(
            partitions.CountBy(p => p.Topic).Select(t => new TopicSpecification { Name = t.Key, NumPartitions = t.Value }));
        using var producer = KafkaPair.Producer(a);
        await KafkaPair.ProduceAsync(producer, Requests, "r1", "r2", "r3");
        await KafkaPair.ProduceAsync(producer, Invoices, "i1", "i2", "i3");
    }

    private async Task EmptyPartitionAsync()
    {
        using var producer = PromotedPair.TransactionalProducer(a, "emptier");
        producer.BeginTransaction();
        await KafkaPair.ProduceAsync(producer, Emptied, "e1", "e2", "e3");
        producer.CommitTransaction(KafkaPair.Timeout);
        producer.BeginTransaction();
        await KafkaPair.ProduceAsync(producer, Emptied, "aborted");
        producer.AbortTransaction(KafkaPair.Timeout);

        using var consumer = KafkaPair.Consumer(a, IsolationLevel.ReadCommitted);
        await Scribe.UntilAsync(
            "both markers are written", () => Task.FromResult(consumer.QueryWatermarkOffsets(Emptied, KafkaPair.Timeout).High == 6));
        using var admin = KafkaPair.Admin(a);
        await admin.DeleteRecordsAsync([new TopicPartitionOffset(Emptied, Offset.End)]);
        var offsets = consumer.QueryWatermarkOffsets(Emptied, KafkaPair.Timeout);
        Require(offsets.Low > 0 && offsets.Low < offsets.High, $"an empty partition that starts below its end, not at {offsets}");
    }

    /// <returns>A time between the first and the second record of each partition.</returns>
    private async Task<DateTimeOffset> WriteAsync()
    {
        using var teller = PromotedPair.TransactionalProducer(a, "teller");
        using var producer = KafkaPair.Producer(a);
        await WriteAllAsync("before that time", EarlierOffset);

        // The reads keep the time apart from the writes before and after it.
        await KeepRecordsAsync(Outputs, EarlierRecordsFact, count: 1);
        var at = DateTimeOffset.UtcNow;
        await KeepRecordsAsync([Customers, .. Events], EarlierRecordsFact, count: 1);

        await WriteAllAsync("after that time", LaterOffset);
        await KeepRecordsAsync(Outputs, ReplacedRecordsFact, count: 2);
        return at;

        async Task WriteAllAsync(string value, long nextRequest)
        {
            foreach (var partition in Events.Append(Customers))
            {
                await KafkaPair.ProduceAsync(producer, partition, value);
            }

            teller.BeginTransaction();
            await Task.WhenAll(Outputs.Select(partition => KafkaPair.ProduceAsync(teller, partition, value)));
            SendOffset(teller, KafkaPair.Group, new(Requests, nextRequest));
            teller.CommitTransaction(KafkaPair.Timeout);
        }
    }

    private async Task KeepRecordsAsync(IEnumerable<TopicPartition> partitions, Func<TopicPartition, string> factOf, int count)
    {
        foreach (var partition in partitions)
        {
            IReadOnlyList<KafkaRecord> records = [];
            await Scribe.UntilAsync(
                $"{partition} is readable", async () => (records = await KafkaPair.ReadAsync(a, partition)).Count == count);
            Keep(factOf(partition), records);
        }
    }

    private async Task RestoreApplicationAsync(DateTimeOffset at)
    {
        var topics = Outputs.Select(partition => partition.Topic).Distinct().ToArray();
        var request = new TopicRestoreRequest(topics[0], at, Replace: true) { OtherTopics = topics[1..], Groups = [KafkaPair.Group] };
        Keep(DoneFact, await RestoringPair.RestoreAsync(a, request));
        Require(CommittedOffset(a, KafkaPair.Group, Requests) == EarlierOffset, "a group that the restore has reset");
    }

    private async Task SnapshotMetadataAsync()
    {
        var earlier = await SnapshotLsnAsync();
        using var consumer = _clients.Consumer(c => c.GroupId = "filler");
        var offset = 0;
        await Scribe.UntilAsync("the metadata has a new snapshot", async () =>
        {
            offset++;
            consumer.Commit(Events.Select(partition => new TopicPartitionOffset(partition, offset % 2)));
            return await SnapshotLsnAsync() > earlier;
        });

        async Task<long> SnapshotLsnAsync() => (await new StoredLogs(a).ManifestAsync(MetadataChannel.Name)).SnapshotLsn;
    }

    private async Task CommitAfterPendingOffsetAsync(IProducer<string, string> clerk)
    {
        clerk.BeginTransaction();
        await KafkaPair.ProduceAsync(clerk, Invoices, "open");
        SendOffset(clerk, Shipping, new(Invoices, ShippingOffset));
        using var consumer = _clients.Consumer(c => c.GroupId = Shipping);
        consumer.Commit([new TopicPartitionOffset(Invoices, ShippingOffset + 1)]);
    }

    // A restore that is ready fails after six hours, so only one that is copying can go on whenever the tests run.
    private async Task KillDuringCopyAsync(DateTimeOffset at)
    {
        var id = await RestoringPair.StartRestoreAsync(a, new TopicRestoreRequest(Events[0].Topic, at, Replace: true));
        using var limit = new CancellationTokenSource(KafkaPair.Timeout);
        while (await CopiedPartitionsAsync(id) == 0)
        {
            await Task.Delay(5, limit.Token);
        }

        await Task.WhenAll(a.KillEverythingAsync(), b.KillEverythingAsync());
        Require(await CopiedPartitionsAsync(id) < Events.Count, "a copy that is half done");
        Keep(UndoablePair.RunningFact, id);
    }

    private async Task<int> CopiedPartitionsAsync(string id)
    {
        var rows = new TableClient(a.StorageConnectionString, "Operations").QueryAsync<TableEntity>(row => row.PartitionKey == id);
        var note = await rows.SingleOrDefaultAsync(row => row.RowKey.StartsWith("note-copy-", StringComparison.Ordinal));
        return note is null ? 0 : LargeValue.Read<JsonNode>(note)!["partitions"]!.AsArray().Count(p => (bool?)p!["isCopied"] == true);
    }

    private void SendOffset(IProducer<string, string> producer, string group, TopicPartitionOffset offset)
    {
        using var consumer = _clients.Consumer(c => c.GroupId = group);
        producer.SendOffsetsToTransaction([offset], consumer.ConsumerGroupMetadata, KafkaPair.Timeout);
    }

    private void Keep<T>(string fact, T value) => scribe.Keep(fact, JsonSerializer.SerializeToNode(value, BatonJson.Options)!);
}
