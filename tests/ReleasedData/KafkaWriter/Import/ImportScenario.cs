using System.Text.Json;
using Baton.Core.Api;
using Baton.Core.Cluster;
using Baton.Core.Metadata;
using Baton.DevHost.Chaos;
using Baton.DevHost.Chaos.Partitions;
using Baton.DevHost.Clusters;
using Baton.DevHost.Mirror;
using Baton.Gateway.Tests.Kafka;
using Baton.Kafka.Messages;
using Confluent.Kafka;
using static Baton.ReleasedData.ImportingPair;

namespace Baton.ReleasedData;

/// <summary>
/// Cluster a hands over to b. Then b is lost and a is promoted, and then a is lost and b is promoted. Each returns as the secondary. While
/// b imports a topic of c, all are killed, a first. The name of a producer's last batch says where the partition's record of it is.
/// </summary>
internal sealed class ImportScenario(Scribe scribe, LocalCluster a, LocalCluster b, LocalCluster c)
{
    /// <summary>More than the 24 blocks after which a journal gets an incremental checkpoint.</summary>
    private const int BlocksForCheckpoint = 30;

    private const sbyte GroupResource = 32;

    private static readonly string OrdersChannel = PromotedPair.ChannelOf(Orders);

    private readonly List<SentBatch> _producers = [];
    private readonly List<SentBatch> _ofDeleted = [];
    private readonly List<SentBatch> _beforeRename = [];
    private readonly List<MixedGroup> _groups = [];

    /// <summary>Writes the data into <paramref name="dataFolder"/>, and records what the clusters return for it.</summary>
    public static async Task WriteAsync(Scribe scribe, string dataFolder)
    {
        await using var machine = await LocalMachine.StartAsync(dataFolder, ClusterIds, keepData: true, CancellationToken.None);
        var pair = await StartPairAsync(machine, nodesOfB: 1);
        await new ImportScenario(scribe, pair[0], pair[1], await StartSourceAsync(machine)).RunAsync($"{dataFolder}-baton.json");
    }

    private static void Require(bool holds, string what)
    {
        if (!holds)
        {
            throw new InvalidOperationException($"The data lacks {what}. Run make.sh again on an idle machine.");
        }
    }

    private static Task ChangeAsync(LocalCluster cluster, params MetadataCommand[] commands) =>
        Scribe.AskAsync(cluster, "gateway", HttpMethod.Post, "metadata/commands", new MetadataCommandsRequest(commands));

    private static async Task RepeatAsync(Func<Task> write, Func<Task<bool>> until)
    {
        for (var writes = 0; !await until(); writes++)
        {
            Require(writes < 2 * RecordsForSnapshot, "a snapshot");
            await write();
        }
    }

    private static Task UntilTopicAsync(LocalCluster cluster, string topic, bool exists) => Scribe.UntilAsync(
        $"{cluster.ClusterId} {(exists ? "has" : "lacks")} topic {topic}",
        async () => (await Exchange.SendAsync(cluster, "gateway", HttpMethod.Get, $"metadata/topics/{topic}")).Status is var status
            && status == (exists ? 200 : 404));

    private static async Task PromoteAsync(LocalCluster secondary, LocalCluster lost)
    {
        await TwoClusters.AppliedAsync(secondary, TwoClusters.ForceUpdate(secondary), default);
        await Task.WhenAll(lost.StartGatewayAsync(default), TwoClusters.StartAgainAsync(lost, nodes: 1, default));
        await Mirroring.AttachAsync(secondary, lost, default);
    }

    private async Task RunAsync(string configFile)
    {
        await ChangeRolesAsync();
        await WriteSourceAsync();
        await using var import = await RunningImport.StartAsync(c, b, configFile);
        await UntilImportedAsync();

        await WritePhaseAsync(Phases[0]);
        var inSnapshot = await SnapshotOrdersAsync();
        await SnapshotMetadataAsync();
        await WritePhaseAsync(Phases[1]);

        // The first checkpoint after the snapshot's flush has the state. The next has only outlines.
        await WriteBlocksAsync();
        var outlined = await ProduceOnceAsync(Orders, "in an incremental checkpoint");
        await WriteBlocksAsync();
        var journalled = await (await SentBatch.SendFirstAsync(b, Orders.Topic, "before its last")).SendNextAsync(b, "in the journal");
        _producers.Add(journalled);
        var stamped = await ProduceOnceAsync(Events, "with the append time");
        await Mirroring.EqualAsync(b, default);
        await RecordResponsesAsync(a);
        await a.KillEverythingAsync();

        await ProduceAtSourceAsync("not mirrored");
        await UntilImportedAsync();
        var unmirrored = await ProduceOnceAsync(Orders, "not mirrored");
        Require(!import.HasExited, "a running import");
        await import.KillAsync();
        await ProduceAtSourceAsync("not copied");
        await RecordAsync();
        await Task.WhenAll(b.KillEverythingAsync(), c.KillEverythingAsync());

        await RequireSnapshotsAsync(inSnapshot, outlined);
        await RequireJournalAsync(outlined, unmirrored, stamped);
        await RequireMetadataAsync();
    }

    // The first promotion loses a batch, so b, the primary in the end, has a void record.
    private async Task ChangeRolesAsync()
    {
        var appendTime = new Dictionary<string, string>(StringComparer.Ordinal) { ["message.timestamp.type"] = "LogAppendTime" };
        await ChangeAsync(a, new CreateTopic(Orders.Topic, 1), new CreateTopic(Tasks[0].Topic, Tasks.Count));
        await Mirroring.AttachAsync(a, b, default);
        _producers.Add(await SentBatch.SendFirstAsync(a, Orders.Topic, "in the snapshot, from before the switchover"));
        var batch = await SentBatch.SendFirstAsync(a, Orders.Topic, "before the switchover");
        await Mirroring.SwitchOverAsync(a, b, default);

        batch = await batch.SendNextAsync(b, "after the switchover");
        await Mirroring.EqualAsync(b, default);
        await a.KillNodeAsync(0);
        await SentBatch.SendFirstAsync(b, Orders.Topic, "lost");
        await b.KillEverythingAsync();
        await a.StartNodeAsync(0, default);
        await PromoteAsync(a, lost: b);

        batch = await batch.SendNextAsync(a, "after the first promotion");
        await Mirroring.EqualAsync(a, default);
        await a.KillEverythingAsync();
        await PromoteAsync(b, lost: a);

        await b.StartNodeAsync(1, default);
        _producers.Add(await batch.SendNextAsync(b, "in the snapshot"));
        await ChangeAsync(b, new CreateTopic(Events.Topic, 1, Config: appendTime));
    }

    // The aborted transaction leaves offsets without a record in the copy.
    private async Task WriteSourceAsync()
    {
        using var admin = KafkaPair.Admin(c);
        await admin.CreateTopicsAsync([new() { Name = Imported[0].Topic, NumPartitions = Imported.Count }]);
        using var aborting = PromotedPair.TransactionalProducer(c, "importer");
        await ProduceAtSourceAsync("first");
        aborting.BeginTransaction();
        await KafkaPair.ProduceAsync(aborting, Imported[0], "aborted");
        aborting.AbortTransaction(KafkaPair.Timeout);
        await ProduceAtSourceAsync("copied");

        using var consumer = KafkaPair.Consumer(c);
        var next = (await KafkaPair.ReadAsync(c, Imported[0])).Single(record => record.Value == NextOfImportedGroup);
        consumer.Commit([new TopicPartitionOffset(Imported[0], next.Offset)]);
    }

    private async Task ProduceAtSourceAsync(string name)
    {
        using var producer = KafkaPair.Producer(c, CompressionType.Gzip);
        foreach (var partition in Imported)
        {
            await KafkaPair.ProduceAsync(producer, partition, $"{name} 1", $"{name} 2");
        }
    }

    private async Task UntilImportedAsync()
    {
        await UntilTopicAsync(b, Imported[0].Topic, exists: true);
        foreach (var partition in Imported)
        {
            var atSource = await KafkaPair.ReadAsync(c, partition);
            await Scribe.UntilAsync($"{partition} is copied", async () => atSource.SequenceEqual(await KafkaPair.ReadAsync(b, partition)));
        }
    }

    private async Task WritePhaseAsync(MetadataPhase phase)
    {
        string[] topics = [phase.Restored, phase.Original, phase.Deleted];
        await ChangeAsync(b, [.. topics.Select(topic => new CreateTopic(topic, 1))]);
        _producers.Add(await SentBatch.SendFirstAsync(b, phase.Restored, "last before the deletion"));
        var continuing = await SentBatch.SendFirstAsync(b, phase.Restored, "before the deletion");
        _beforeRename.Add(await SentBatch.SendFirstAsync(b, phase.Original, "before the rename") with { Topic = phase.Renamed });
        _ofDeleted.Add(await SentBatch.SendFirstAsync(b, phase.Deleted, "last before the deletion"));
        await RecordPartitionAsync(b, new(phase.Deleted, 0));
        await UntilMirroredAsync(topics, exist: true);

        await ChangeAsync(b, [.. topics.Select(topic => new DeleteTopic(topic))]);
        await UntilMirroredAsync(topics, exist: false);
        var listed = await Scribe.AskAsync(b, "gateway", HttpMethod.Get, "metadata/deleted-topics");
        var deleted = listed.Deserialize<MetadataAnswer>(BatonJson.Options)!.DeletedTopics!
            .ToDictionary(topic => topic.Name, topic => topic.TopicId, StringComparer.Ordinal);
        await ChangeAsync(b, new RestoreTopic(phase.Restored, deleted[phase.Restored]));
        await ChangeAsync(b, new RestoreTopic(phase.Original, deleted[phase.Original], phase.Renamed));
        _producers.Add(await continuing.SendNextAsync(b, "after the restore"));
        _producers.Add(await SentBatch.SendFirstAsync(b, phase.Renamed, "after the rename"));

        await ConfigureAsync(phase.Group, phase.HeartbeatIntervalMs);
        await ConfigureAsync(phase.FutureGroup, phase.HeartbeatIntervalMs);
        await SentBatch.SendFirstAsync(b, Tasks[0].Topic, $"{phase.Prefix} task");
        _groups.Add(await MixedGroup.FormAsync(b, phase.Group));
    }

    private async Task UntilMirroredAsync(string[] topics, bool exist)
    {
        await Task.WhenAll(topics.Select(topic => UntilTopicAsync(a, topic, exist)));
        await Mirroring.EqualAsync(b, default);
    }

    private Task<AlterConfigsResponse> ConfigureAsync(string group, int intervalMs)
    {
        ConfigChange[] changes =
            [new(GroupConfig.SessionTimeout, 0, $"{GroupSessionTimeoutMs}"), new(GroupConfig.HeartbeatInterval, 0, $"{intervalMs}")];
        var request = new IncrementalAlterConfigsRequest([new(GroupResource, group, changes)], ValidateOnly: false);
        return RawCall.SendAsync<AlterConfigsResponse>(b, request, response => response.Responses[0].Error);
    }

    // It stops as soon as both have the snapshot, so that the next one is far away.
    private async Task<IReadOnlyList<SentBatch>> SnapshotOrdersAsync()
    {
        var inSnapshot = _producers.FindAll(batch => batch.Topic == Orders.Topic);
        using var producer = KafkaPair.Producer(b);
        foreach (var cluster in new[] { a, b })
        {
            await Scribe.UntilAsync("the takeover is flushed", new StoredStates(cluster, OrdersChannel).IsTakeoverFlushedAsync);
        }

        var lsn = (await KafkaPair.ProduceAsync(producer, Orders, "filler"))[0];
        foreach (var logs in new[] { new StoredLogs(a), new StoredLogs(b) })
        {
            await RepeatAsync(
                () => KafkaPair.ProduceAsync(producer, Orders, "filler"),
                until: async () => (await logs.ManifestAsync(OrdersChannel)).SnapshotLsn > lsn);
        }

        return inSnapshot;
    }

    private async Task SnapshotMetadataAsync()
    {
        var logs = new StoredLogs(b);
        var (before, commits) = ((await logs.ManifestAsync(MetadataChannel.Name)).SnapshotLsn, 0);
        using var consumer = new Clients($"{b.Kafka}").Consumer(config => config.GroupId = "filler");
        await RepeatAsync(
            () => Task.Run(() => consumer.Commit([new TopicPartitionOffset(Orders, commits++ % 2)])),
            until: async () => (await logs.ManifestAsync(MetadataChannel.Name)).SnapshotLsn > before);
    }

    private async Task WriteBlocksAsync()
    {
        using var producer = KafkaPair.Producer(b);
        for (var block = 0; block < BlocksForCheckpoint; block++)
        {
            await KafkaPair.ProduceAsync(producer, Tasks[1], $"{block}");
        }
    }

    private async Task<SentBatch> ProduceOnceAsync(TopicPartition partition, string name)
    {
        _producers.Add(await SentBatch.SendFirstAsync(b, partition.Topic, name));
        return _producers[^1];
    }

    private async Task RecordAsync()
    {
        Keep(ProducersFact, _producers);
        Keep(ProducersOfDeletedFact, _ofDeleted);
        Keep(ProducersBeforeRenameFact, _beforeRename);
        Keep(GroupsFact, _groups);
        foreach (var (cluster, partition) in Writable.Concat(Imported).Select(p => (b, p)).Concat(Imported.Select(p => (c, p))))
        {
            await RecordPartitionAsync(cluster, partition);
        }

        await Topics.InSyncAsync(b, [OrdersChannel], 1, KafkaPair.Timeout, default);
        await RecordResponsesAsync(b);
    }

    private async Task RecordResponsesAsync(LocalCluster cluster)
    {
        await scribe.KeepAsync("metadata", cluster, "api/replicate-configuration");
        await scribe.KeepAsync("metadata", cluster, "gateway", HttpMethod.Get, "metadata/topics", without: KafkaScenario.Volatile);
        await scribe.KeepAsync("metadata", cluster, "gateway", HttpMethod.Get, "metadata/deleted-topics", without: KafkaScenario.Volatile);
    }

    private async Task RecordPartitionAsync(LocalCluster cluster, TopicPartition partition) =>
        Keep(KafkaPair.RecordsFact(cluster, partition), await KafkaPair.ReadAsync(cluster, partition));

    private void Keep<T>(string fact, T value) => scribe.Keep(fact, JsonSerializer.SerializeToNode(value, BatonJson.Options)!);

    private async Task RequireSnapshotsAsync(IReadOnlyList<SentBatch> inSnapshot, SentBatch firstBehind)
    {
        foreach (var cluster in new[] { a, b })
        {
            var (snapshot, on) = (await new StoredStates(cluster, OrdersChannel).SnapshotAsync(), $"on {cluster.ClusterId}");
            var known = snapshot.DescribeProducers().Producers.Select(p => (p.ProducerId, p.LastSequence)).ToList();
            Require(inSnapshot.All(s => known.Contains((s.ProducerId, s.Sequence + SentBatch.Count - 1))), $"producers in a snapshot {on}");
            Require(snapshot.LastLsn <= firstBehind.Offset, $"producers behind the snapshot {on}");
            Require(await new StoredLogs(cluster).UnflushedBatchesAsync(OrdersChannel) > 0, $"unflushed batches {on}");
            Require(snapshot.End.Epochs.Count == 2, $"the gaps of two promotions {on}");
            Require(cluster != b || snapshot.Voids.Count > 0, "a batch that a promotion lost");
        }
    }

    private async Task RequireJournalAsync(SentBatch outlined, SentBatch last, SentBatch stamped)
    {
        var (orders, events) = (new StoredStates(b, OrdersChannel), new StoredStates(b, PromotedPair.ChannelOf(Events)));
        Require(await orders.LastCoveredLsnAsync() <= outlined.Offset, "producers that no stored state has");
        Require(await events.LastCoveredLsnAsync() <= stamped.Offset, "a batch with the append time that no stored state has");
        Require(await new StoredFormats(b).HasIncrementalCheckpointAsync(OrdersChannel), "an incremental checkpoint");
        Require(await orders.CountInJournalsAsync(outlined) > 1, "the outline of a producer's last batch");
        Require(await orders.CountInJournalsAsync(last) == 1, "a producer's last batch behind the checkpoint");
    }

    private async Task RequireMetadataAsync()
    {
        var (ofA, ofB) = (await new StoredFormats(a).CommandsAsync(), await new StoredFormats(b).CommandsAsync());
        var roles = ofB.Select(entry => entry.Command).OfType<SetMirrorState>().Select(set => (set.State.Source, set.State.Epoch));
        Require(roles.Distinct().ToList() is [("a", 0), (null, 0), ("a", > 0), (null, > 0)], "a switchover and two promotions");
        foreach (var phase in Phases)
        {
            var commands = ofB.Where(entry => entry.IsInSnapshot == phase.IsInSnapshot).Select(entry => entry.Command).ToList();
            var where = phase.IsInSnapshot ? "in the metadata snapshot" : "behind the metadata snapshot";
            var restores = commands.OfType<RestoreTopic>().Select(restore => restore.Target());
            Require(restores.SequenceEqual([phase.Restored, phase.Renamed], StringComparer.Ordinal), $"two restored topics {where}");
            Require(commands.OfType<SoftDeleteTopic>().Any(delete => delete.Name == phase.Deleted), $"a deleted topic {where}");
            Require(commands.OfType<UpdateGroupConfig>().Count() == 2, $"group configs {where}");
            var members = commands.OfType<UpdateModernGroup>().Where(update => update.Name == phase.Group)
                .SelectMany(update => update.Change.Members?.Values ?? []).ToList();
            Require(members.Exists(m => m is { Classic: null }) && members.Exists(m => m?.Classic is not null), $"a mixed group {where}");
        }

        Require(ofA.Count(entry => entry.Command is RestoreMirroredTopic) == 2 * Phases.Count, "restored copies on a");
        Require(ofB.Any(entry => entry is (CreateTopic create, true) && TopicImport.SourceOf(create.Config) is not null), "an import");
        Require(!ofB.Any(entry => entry.Command is UpdateTopicConfig { ImportId: not null }), "an import that is not cut over");
    }
}
