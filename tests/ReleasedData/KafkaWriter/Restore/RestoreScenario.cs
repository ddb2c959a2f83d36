using System.Text.Json;
using Azure.Data.Tables;
using Baton.Core.Api;
using Baton.Core.Cluster;
using Baton.Core.Metadata;
using Baton.Core.Mirror;
using Baton.Core.Operations;
using Baton.Core.Restore;
using Baton.Core.Users;
using Baton.Core.Wal;
using Baton.DevHost.Chaos;
using Baton.DevHost.Clusters;
using Baton.DevHost.Mirror;
using Baton.Storage.Cluster;
using Baton.Storage.Wal;
using Confluent.Kafka;
using Confluent.Kafka.Admin;
using static Baton.ReleasedData.RestoringPair;

namespace Baton.ReleasedData;

/// <summary>
/// Cluster a is promoted, which suspends its RPO 0, and b returns as its secondary. Then DeleteRecords, retention and compaction remove
/// records, and two restores finish. A third one waits for b when both clusters are killed.
/// </summary>
internal sealed class RestoreScenario(Scribe scribe, LocalCluster a, LocalCluster b)
{
    private const string Window = "file.delete.delay.ms";

    private static readonly string[] Volatile = [.. KafkaScenario.Volatile, "mirroredLsn"];

    /// <summary>With only the lower 32 bits of its rate, the quota for librdkafka's default client id would stall every test.</summary>
    private static readonly Quota[] EarlyQuotas =
    [
        new(Quota.Produce, ClientId: "rdkafka", BytesPerSecond: (1L << 32) + 1),
        new(Quota.Consume, User: "reports", BytesPerSecond: 20 << 20),
        new(Quota.Consume, User: Quota.Default, BytesPerSecond: 50 << 20),
    ];

    private static readonly Quota[] LateQuotas =
    [
        new(Quota.Produce, ClientId: Quota.Default, BytesPerSecond: DefaultBytesPerSecond),
        new(Quota.Produce, User: "reports", ClientId: "backfill", BytesPerSecond: 5 << 20),
    ];

    private readonly LocalCluster[] _clusters = [a, b];

    /// <summary>Writes the data into <paramref name="dataFolder"/>, and records what the clusters return for it.</summary>
    public static async Task WriteAsync(Scribe scribe, string dataFolder)
    {
        await using var machine = await LocalMachine.StartAsync(dataFolder, ["a", "b"], keepData: true, CancellationToken.None);
        var pair = await StartPairAsync(machine);
        await new RestoreScenario(scribe, pair[0], pair[1]).RunAsync();
    }

    private static void Require(bool holds, string what)
    {
        if (!holds)
        {
            throw new InvalidOperationException($"The data lacks {what}. Run make.sh again on an idle machine.");
        }
    }

    private static string ChannelOf(TopicPartition partition) => PromotedPair.ChannelOf(partition);

    private static async Task<StoredRole> RoleAsync(LocalCluster cluster)
    {
        var table = new TableClient(cluster.StorageConnectionString, TableNames.ReplicateConfig);
        return (await StandingRow.ReadAsync(table, cluster.ClusterId, default)).Mirror!;
    }

    private static async Task<List<WalRecord>> RecordsAsync(LocalCluster cluster, string channel)
    {
        var logs = new StoredLogs(cluster);
        var (verifier, manifest) = (logs.NewVerifier(), await logs.ManifestAsync(channel));
        await verifier.ReadJournalsAsync([manifest], default);
        var scanned = verifier.ScanAsync(manifest, 1, long.MaxValue, default).ToBlockingEnumerable();
        return [.. scanned.SelectMany(s => s.Batch?.Entries ?? []).Select(entry => entry.Record)];
    }

    private async Task RunAsync()
    {
        await PromoteAsync();
        await CreateTopicsAsync();
        await SetQuotasAsync(EarlyQuotas);
        await CompactWithoutWindowAsync();
        var snapshot = await SnapshotMetadataAsync();
        await WriteAsync();
        var before = await KeepTimeAsync(BeforeFact, [.. WithRemovals, Ledger]);

        await MakeMistakesAsync();
        await KeepTimeAsync(AfterFact, [Customers]);
        await Scribe.UntilAsync("a snapshot is kept only for the history", async () =>
        {
            await SnapshotMetadataAsync();
            return await new StoredRemovals(a).KeepsForHistoryAsync(snapshot);
        });

        string[] restores =
        [
            await RestoreAsync(a, new(Orders.Topic, before, OrdersBefore.Topic)),
            await RestoreAsync(a, new(Customers.Topic, before, Replace: true)),
        ];
        await ProduceAsync(Customers, "after the restore");
        await SetQuotasAsync(LateQuotas);
        await Mirroring.EqualAsync(a, default);
        await RecordAsync(restores);
        await KillDuringRestoreAsync(before);
        await RequireFormatsAsync();
        Require(await new StoredRemovals(a).KeepsForHistoryAsync(snapshot), "a snapshot that is kept only for the history");
    }

    private async Task PromoteAsync()
    {
        await Mirroring.AttachAsync(b, a, default);
        await TwoClusters.AppliedAsync(b, Mirroring.Update(b, a, maxLagMs: 0), default);
        await Scribe.UntilAsync("a knows of RPO 0", async () => (await RoleAsync(a)).MaxLagMs == 0);
        await Mirroring.EqualAsync(b, default);
        await b.KillEverythingAsync();
        await TwoClusters.AppliedAsync(a, TwoClusters.ForceUpdate(a), default);
        await Mirroring.RestartAsync(b, default);
        await Scribe.UntilAsync("b knows of the promotion", async () => (await RoleAsync(b)).SuccessorEpoch > 0);

        using var admin = KafkaPair.Admin(a);
        await admin.CreateTopicsAsync([new() { Name = Clicks.Topic, NumPartitions = 1 }]);
        await ProduceAsync(Clicks, "before the attach");
        await KafkaPair.ReadAsync(a, Clicks);
        var (update, since) = (Mirroring.Update(a, b), DateTimeOffset.UtcNow);
        update = update with { Configuration = update.Configuration! with { Topology = new([new("a", "b") { Since = since }]) } };
        await TwoClusters.AppliedAsync(b, update, default);
        await TwoClusters.AppliedAsync(a, update, default);
        await Mirroring.EqualAsync(a, default);
    }

    private async Task CreateTopicsAsync()
    {
        var compacted = new Dictionary<string, string>(StringComparer.Ordinal)
        {
            ["cleanup.policy"] = "compact",
            ["segment.ms"] = "1",
            ["min.cleanable.dirty.ratio"] = "0",
            ["delete.retention.ms"] = PromotedPair.FiftyYearsMs,
            [Window] = "0",
        };
        using var admin = KafkaPair.Admin(a);
        await admin.CreateTopicsAsync(
        [
            .. new[] { Orders, Events, Customers, Ledger }.Select(p => new TopicSpecification { Name = p.Topic, NumPartitions = 1 }),
            new() { Name = Prices.Topic, NumPartitions = 1, Configs = compacted },
        ]);
    }

    // A window of fifty years keeps only its first generation. This gives that one compacted segments.
    private async Task CompactWithoutWindowAsync()
    {
        await CompactAsync(("apple", "1"), ("pear", "1"), ("apple", "2"));
        await UntilBothAsync("no generation", async c => (await new StoredRemovals(c).RowAsync(ChannelOf(Prices))).Generations is []);
        await ConfigureAsync(Prices, Window, PromotedPair.FiftyYearsMs);
    }

    private async Task WriteAsync()
    {
        await ProduceAsync(Orders, "o1", "o2");
        var append = new AppendRequest([Scribe.Message("o3", key: "by HTTP")]);
        await KeepRepeatAsync($"channels/{ChannelOf(Orders)}/messages", "shop;1", append, new AppendRequest([Scribe.Message("other")]));
        await ProduceAsync(Events, "e1", "e2");
        await ProduceAsync(Customers, "ann", "bob");
        await ProduceAsync(Ledger, "l1", "l2");
        await ProduceAsync(Clicks, "after the attach");
        await CompactAsync(("plum", "1"));
        Commit(Orders, EarlierOffset);
    }

    private async Task MakeMistakesAsync()
    {
        await ProduceAsync(Customers, "bad record");
        await ProduceAsync(Ledger, "bad record");
        await CompactAsync(("apple", "3"), ("pear", null), ("plum", "2"));

        using var admin = KafkaPair.Admin(a);
        var end = (await admin.DeleteRecordsAsync([new(Orders, Offset.End)]))[0].Offset;
        Commit(Orders, end);
        await ConfigureAsync(Events, "retention.ms", "1");
        foreach (var channel in WithRemovals.Select(ChannelOf))
        {
            await UntilBothAsync($"kept blobs of {channel}", async c => await new StoredRemovals(c).KeptAsync(channel) is [_, ..]);
        }

        await ConfigureAsync(Events, "retention.ms", PromotedPair.FiftyYearsMs);
        await ProduceAsync(Orders, "after DeleteRecords");
        await ProduceAsync(Events, "after the retention");
    }

    private async Task RecordAsync(string[] restores)
    {
        await KeepRepeatAsync(
            "metadata/commands",
            "operator;1",
            new MetadataCommandsRequest([new CreateTopic("created-once", 1)]),
            new MetadataCommandsRequest([new CreateTopic("never-created", 1)]));
        await Mirroring.EqualAsync(a, default);
        foreach (var id in restores)
        {
            await scribe.KeepAsync("metadata", a, $"api/operations/{id}");
        }

        foreach (var partition in Settled)
        {
            Keep(KafkaPair.RecordsFact(a, partition), await KafkaPair.ReadAsync(a, partition));
            await scribe.KeepAsync("metadata", a, "gateway", HttpMethod.Get, $"metadata/topics/{partition.Topic}", without: Volatile);
        }

        var deleted = await scribe.KeepAsync("metadata", a, "gateway", HttpMethod.Get, "metadata/deleted-topics", without: Volatile);
        Require(deleted!["deletedTopics"]!.AsArray().Any(t => (string?)t!["name"] == Customers.Topic), "a restorable replaced topic");
        foreach (var cluster in _clusters)
        {
            await scribe.KeepAsync("metadata", cluster, "api/replicate-configuration");
            var listed = await scribe.KeepAsync("quotas", cluster, "gateway", HttpMethod.Get, "metadata/quotas", without: Volatile);
            Require(listed!["quotas"]!.AsArray().Count == EarlyQuotas.Length + LateQuotas.Length, $"the quotas on {cluster.ClusterId}");
        }
    }

    // The swap waits 30 s for a secondary that does not fetch.
    private async Task KillDuringRestoreAsync(DateTimeOffset at)
    {
        await b.KillEverythingAsync();
        var id = await StartRestoreAsync(a, new(Ledger.Topic, at, Replace: true));
        await Scribe.UntilAsync(
            "the restore waits for b",
            async () => (await a.Client.OperationAsync(id, default)).Value is { Status: OperationStatus.Running, Steps: [.., var last] }
                && last.Name == nameof(RestoreStep.Swap)
                && last.Detail!.Contains("Waiting", StringComparison.Ordinal));
        await a.KillEverythingAsync();
        Keep(RunningFact, id);
        Require((await StoredProgress.ReadAsync(a.StorageConnectionString, id)).Step == "swap", "a restore that is about to swap");
    }

    private async Task RequireFormatsAsync()
    {
        Require(await RoleAsync(a) is { Suspended: { MaxLagMs: 0, IsRestoring: false } }, "a suspended RPO 0");
        Require((await new StoredLogs(b).ManifestAsync(ChannelOf(Clicks))).Start.IsPartial, "a partial start on b");
        var commandsOfB = await new StoredFormats(b).CommandsAsync();
        Require(commandsOfB.Any(c => c.Command is SetCut { Cut.Scope: not null }), "a kept cut on b");
        Require((await RecordsAsync(a, MetadataChannel.Name)).Exists(record => record.Digest != 0), "a request's digest in the metadata");

        var commands = await new StoredFormats(a).CommandsAsync();
        var quotas = commands.Where(c => c.Command is UpdateGroupConfig row && StoredQuotas.IsReserved(row.Name)).ToList();
        Require(quotas.Count(c => c.IsInSnapshot) == EarlyQuotas.Length, "quotas in a snapshot");
        Require(quotas.Count(c => !c.IsInSnapshot) == LateQuotas.Length, "quotas behind the snapshot");
        var runs = commands.Select(c => c.Command).OfType<CreateTopic>().Select(create => RestoreRun.Of(create.Config)?.Target);
        Require(runs.OfType<string>().SequenceEqual([OrdersBefore.Topic, Customers.Topic, Ledger.Topic]), "the copies of three restores");
        Require(await RecordsAsync(a, ChannelOf(Customers)) is [_, _, ..], "the log of the replaced topic");

        foreach (var cluster in _clusters)
        {
            var (removals, on) = (new StoredRemovals(cluster), $"on {cluster.ClusterId}");
            foreach (var channel in new[] { Orders, Events }.Select(ChannelOf))
            {
                Require((await removals.RowAsync(channel)).Starts is [{ Start.Lsn: 1 }, ..], $"the earlier start of {channel} {on}");
                Require(await removals.KeptAsync(channel) is [{ FirstLsn: 1 }, ..], $"the kept blobs of {channel} {on}");
            }

            var kept = await removals.KeptAsync(ChannelOf(Prices));
            Require(kept.Any(s => s.Pass > 0) && kept.Any(s => s.Pass == 0), $"a generation and the segments after it {on}");
        }
    }

    /// <summary>Records a time, and what the partitions had then. The reads keep it apart from the writes before and after it.</summary>
    private async Task<DateTimeOffset> KeepTimeAsync(string fact, IReadOnlyList<TopicPartition> partitions)
    {
        await Mirroring.EqualAsync(a, default);
        await KafkaPair.ReadAsync(a, partitions[0]);
        var at = DateTimeOffset.UtcNow;
        Keep(fact, at);
        foreach (var partition in partitions)
        {
            Keep(RecordsAt(fact, partition), await KafkaPair.ReadAsync(a, partition));
        }

        return at;
    }

    /// <summary>Sends a request with a sequence, and records that only its digest tells another one from a retry.</summary>
    private async Task KeepRepeatAsync(string path, string sequence, object request, object other)
    {
        await scribe.KeepAsync("repeats", a, "gateway", HttpMethod.Post, path, request, sequence, without: [.. Volatile, "topics"]);
        await scribe.KeepAsync("repeats", a, "gateway", HttpMethod.Post, path, other, sequence, status: 409, without: Volatile);
    }

    private void Keep<T>(string fact, T value) => scribe.Keep(fact, JsonSerializer.SerializeToNode(value, BatonJson.Options)!);

    private async Task ProduceAsync(TopicPartition partition, params string[] values)
    {
        using var producer = KafkaPair.Producer(a);
        await KafkaPair.ProduceAsync(producer, partition, values);
    }

    private void Commit(TopicPartition partition, long offset)
    {
        using var consumer = KafkaPair.Consumer(a);
        consumer.Commit([new TopicPartitionOffset(partition, offset)]);
    }

    private async Task SetQuotasAsync(Quota[] quotas) =>
        await Scribe.AskAsync(a, "gateway", HttpMethod.Post, "metadata/quotas", new AlterQuotasRequest(quotas));

    private async Task ConfigureAsync(TopicPartition partition, string name, string value)
    {
        using var admin = KafkaPair.Admin(a);
        await admin.IncrementalAlterConfigsAsync(new()
        {
            [new() { Type = ResourceType.Topic, Name = partition.Topic }] =
                [new() { Name = name, Value = value, IncrementalOperation = AlterConfigOpType.Set }],
        });
        await Mirroring.EqualAsync(a, default);
    }

    private async Task CompactAsync(params (string Key, string? Value)[] prices)
    {
        using var producer = new ProducerBuilder<string, string?>(new ProducerConfig { BootstrapServers = $"{a.Kafka}" }).Build();
        var lastLsn = 0L;
        foreach (var (key, value) in prices)
        {
            lastLsn = (await producer.ProduceAsync(Prices, new() { Key = key, Value = value })).Offset + 1;
        }

        await Mirroring.EqualAsync(a, default);
        await UntilBothAsync("compacted prices", async c => (await new StoredLogs(c).ManifestAsync(ChannelOf(Prices))).FirstLsn > lastLsn);
    }

    private async Task<WalSnapshotEntry> SnapshotMetadataAsync()
    {
        var logs = new StoredLogs(a);
        var manifest = await logs.ManifestAsync(MetadataChannel.Name);
        var (before, commits) = (manifest.SnapshotLsn, 0);
        using var consumer = KafkaPair.Consumer(a);
        await Scribe.UntilAsync("the metadata has a new snapshot", async () =>
        {
            for (var batchEnd = commits + 10; commits < batchEnd; commits++)
            {
                consumer.Commit([new TopicPartitionOffset(Clicks, commits % 2)]);
            }

            return (manifest = await logs.ManifestAsync(MetadataChannel.Name)).SnapshotLsn > before;
        });
        return manifest.Snapshots[^1];
    }

    private Task UntilBothAsync(string what, Func<LocalCluster, Task<bool>> holds) =>
        Task.WhenAll(_clusters.Select(cluster => Scribe.UntilAsync($"{cluster.ClusterId} has {what}", () => holds(cluster))));
}
