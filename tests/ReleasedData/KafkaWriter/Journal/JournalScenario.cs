using System.Text.Json;
using Baton.Core.Api;
using Baton.Core.Cluster;
using Baton.Core.Metadata;
using Baton.Core.Operations;
using Baton.Core.Restore;
using Baton.DevHost.Clusters;
using Baton.DevHost.Mirror;
using Confluent.Kafka;
using Confluent.Kafka.Admin;
using static Baton.ReleasedData.JournalledPair;

namespace Baton.ReleasedData;

/// <summary>
/// An exactly-once application runs on a, whose metadata is then flushed and gets a snapshot. All later commands stay in the journal. A
/// restore of the application's two topics and its group waits for b when both clusters are killed.
/// </summary>
internal sealed class JournalScenario(Scribe scribe, LocalCluster a, LocalCluster b)
{
    private const int BlocksForCheckpoint = 60;
    private const long LaterOffset = 3;
    private const string Filler = "filler";
    private const int FillerPartitions = 8;

    private static readonly string[] Volatile = [.. KafkaScenario.Volatile, "mirroredLsn"];
    private static readonly string[] RestoredTopics = [.. Outputs.Select(partition => partition.Topic).Distinct()];

    private readonly Clients _clients = new($"{a.Kafka}");

    /// <summary>Writes the data into <paramref name="dataFolder"/>, and records what the clusters return for it.</summary>
    public static async Task WriteAsync(Scribe scribe, string dataFolder)
    {
        await using var machine = await LocalMachine.StartAsync(dataFolder, ["a", "b"], keepData: true, CancellationToken.None);
        var pair = await StartPairAsync(machine);
        await new JournalScenario(scribe, pair[0], pair[1]).RunAsync();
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
        var before = await RunApplicationAsync();
        await FlushAndSnapshotMetadataAsync();
        await Mirroring.AttachAsync(a, b, default);

        using var clerk = PromotedPair.TransactionalProducer(a, OpenTransactionalId);
        await WriteBeforeCheckpointAsync(clerk);
        await WriteAfterCheckpointAsync(clerk);
        await Mirroring.EqualAsync(a, default);
        await RecordAsync();
        var id = await KillDuringRestoreAsync(before);
        await RequireJournalOfPrimaryAsync();
        await RequireJournalOfSecondaryAsync();
        var progress = await StoredProgress.ReadAllAsync(a.StorageConnectionString, id);
        Require(progress is [{ Step: "swap" }, { Step: "swap" }], "a restore that is about to swap two topics");
    }

    private async Task CreateTopicsAsync()
    {
        using var admin = KafkaPair.Admin(a);
        await admin.CreateTopicsAsync(
        [
            .. Outputs.Append(Requests).CountBy(p => p.Topic).Select(t => new TopicSpecification { Name = t.Key, NumPartitions = t.Value }),
            new() { Name = Filler, NumPartitions = FillerPartitions },
        ]);
        using var producer = KafkaPair.Producer(a);
        await KafkaPair.ProduceAsync(producer, Requests, "r1", "r2", "r3");
    }

    /// <returns>A time at which the first transaction was committed, and the second one open.</returns>
    private async Task<DateTimeOffset> RunApplicationAsync()
    {
        using var teller = PromotedPair.TransactionalProducer(a, "teller");
        await BeginAsync("committed before that time", EarlierOffset);
        teller.CommitTransaction(KafkaPair.Timeout);
        await BeginAsync("open at that time", EarlierOffset + 1);

        // The reads keep the time apart from the writes before and after it.
        await KafkaPair.ReadAsync(a, Requests);
        var at = DateTimeOffset.UtcNow;
        foreach (var partition in Outputs)
        {
            var records = await KafkaPair.ReadAsync(a, partition);
            Require(records.Count == 1, $"one committed record in {partition}");
            Keep(EarlierRecordsFact(partition), records);
        }

        teller.CommitTransaction(KafkaPair.Timeout);
        await BeginAsync("bad record", LaterOffset);
        teller.CommitTransaction(KafkaPair.Timeout);
        return at;

        async Task BeginAsync(string value, long nextRequest)
        {
            teller.BeginTransaction();
            await Task.WhenAll(Outputs.Select(partition => KafkaPair.ProduceAsync(teller, partition, value)));
            SendOffset(teller, KafkaPair.Group, new(Requests, nextRequest));
        }
    }

    private async Task FlushAndSnapshotMetadataAsync()
    {
        using var consumer = _clients.Consumer(c => c.GroupId = Filler);
        var offset = 0;
        await Scribe.UntilAsync("the metadata has a snapshot and flushed records", async () =>
        {
            for (var batchEnd = offset + 5; offset < batchEnd; offset++)
            {
                consumer.Commit(Enumerable.Range(0, FillerPartitions).Select(p => new TopicPartitionOffset(Filler, p, offset)));
            }

            var manifest = await new StoredLogs(a).ManifestAsync(MetadataChannel.Name);
            return manifest.SnapshotLsn > 0 && await new StoredMetadata(a).FlushedLsnAsync() > 0;
        });
    }

    private async Task WriteBeforeCheckpointAsync(IProducer<string, string> clerk)
    {
        using var admin = KafkaPair.Admin(a);
        var configs = new Dictionary<string, string>(StringComparer.Ordinal) { ["max.message.bytes"] = "123456" };
        await admin.CreateTopicsAsync([new() { Name = Invoices.Topic, NumPartitions = 1, Configs = configs }]);
        await admin.AlterUserScramCredentialsAsync([Clients.Credential(Shipping, PromotedPair.PasswordOf(Shipping))]);
        clerk.BeginTransaction();
        await KafkaPair.ProduceAsync(clerk, Invoices, "i1", "i2");
        clerk.CommitTransaction(KafkaPair.Timeout);

        using var producer = KafkaPair.Producer(a);
        for (var block = 0; block < BlocksForCheckpoint; block++)
        {
            await KafkaPair.ProduceAsync(producer, new(Filler, 0), $"{block}");
        }
    }

    private async Task WriteAfterCheckpointAsync(IProducer<string, string> clerk)
    {
        using var admin = KafkaPair.Admin(a);
        await admin.CreateAclsAsync([Clients.Allow(Shipping, ResourceType.Topic, Invoices.Topic, AclOperation.Read)]);
        await admin.CreateAclsAsync([Clients.Allow(Shipping, ResourceType.Group, Shipping, AclOperation.Read)]);
        using var consumer = _clients.Consumer(c => c.GroupId = Shipping);
        consumer.Commit([new TopicPartitionOffset(Invoices, ShippingOffset)]);

        clerk.BeginTransaction();
        await KafkaPair.ProduceAsync(clerk, Invoices, "open");
        SendOffset(clerk, Shipping, new(Invoices, ShippingOffset + 1));
    }

    private async Task RecordAsync()
    {
        Keep(KafkaPair.RecordsFact(a, Invoices), await KafkaPair.ReadAsync(a, Invoices));
        foreach (var partition in Outputs)
        {
            Keep(KafkaPair.RecordsFact(a, partition), await KafkaPair.ReadAsync(a, partition));
        }

        await scribe.KeepAsync("metadata", a, "gateway", HttpMethod.Get, $"metadata/topics/{Invoices.Topic}", without: Volatile);
        await scribe.KeepAsync("metadata", a, "gateway", HttpMethod.Get, $"metadata/groups/{Filler}", without: Volatile);
    }

    // The swap waits 30 s for a secondary that does not fetch. It resets the group only after that.
    private async Task<string> KillDuringRestoreAsync(DateTimeOffset at)
    {
        await b.KillEverythingAsync();
        var request = new TopicRestoreRequest(RestoredTopics[0], at, Replace: true)
        {
            OtherTopics = RestoredTopics[1..],
            Groups = [KafkaPair.Group],
        };
        var id = await RestoringPair.StartRestoreAsync(a, request);
        await Scribe.UntilAsync(
            "the restore waits for b",
            async () => (await a.Client.OperationAsync(id, default)).Value is { Status: OperationStatus.Running, Steps: [.., var last] }
                && last.Name == nameof(RestoreStep.Swap)
                && last.Detail!.Contains("Waiting", StringComparison.Ordinal));
        Require(CommittedOffset(a, KafkaPair.Group, Requests) == LaterOffset, "a group that the restore has yet to reset");
        await a.KillEverythingAsync();
        Keep(RunningFact, id);
        return id;
    }

    private async Task RequireJournalOfPrimaryAsync()
    {
        Require(await new StoredFormats(a).HasIncrementalCheckpointAsync(MetadataChannel.Name), "an incremental checkpoint");
        var commands = await new StoredMetadata(a).OnlyInJournalAsync();
        Require(commands.OfType<CreateTopic>().Any(c => c.Name == Invoices.Topic), "a topic that is only in the journal");
        Require(commands.OfType<CommitOffset>().Any(c => c.GroupId == Shipping), "an offset that is only in the journal");
        Require(commands.OfType<PutUser>().Any() && commands.OfType<CreateAcls>().Any(), "a user and ACLs that are only in the journal");

        Require(commands.OfType<DecideTransaction>().Any(c => c.Commit), "a commit that is only in the journal");
        var last = commands.FindLast(c => c is PutTransaction or DecideTransaction);
        Require(last is PutTransaction { Transaction.Offsets.Count: > 0 }, "an open transaction with an offset, only in the journal");

        var runs = commands.OfType<CreateTopic>().Select(create => RestoreRun.Of(create.Config)).OfType<RestoreRun>();
        Require(runs.Select(run => run.Target).SequenceEqual(RestoredTopics), "two copies that are only in the journal");
        Require(!commands.OfType<SoftDeleteTopic>().Any(), "the topics that the restore has yet to replace");
    }

    private async Task RequireJournalOfSecondaryAsync()
    {
        var commands = await new StoredMetadata(b).OnlyInJournalAsync();
        Require(commands.OfType<MirrorTopic>().Any(c => c.Topic.Name == Invoices.Topic), "a topic that is only in the journal of b");
        Require(commands.OfType<PutUser>().Any(), "a user that is only in the journal of b");
    }

    private void SendOffset(IProducer<string, string> producer, string group, TopicPartitionOffset offset)
    {
        using var consumer = _clients.Consumer(c => c.GroupId = group);
        producer.SendOffsetsToTransaction([offset], consumer.ConsumerGroupMetadata, KafkaPair.Timeout);
    }

    private void Keep<T>(string fact, T value) => scribe.Keep(fact, JsonSerializer.SerializeToNode(value, BatonJson.Options)!);
}
