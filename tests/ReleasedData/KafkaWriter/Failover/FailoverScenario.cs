using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Azure.Data.Tables;
using Azure.Storage.Sas;
using Baton.Core.Api;
using Baton.Core.Cluster;
using Baton.Core.Metadata;
using Baton.Core.Mirror;
using Baton.Core.Witness;
using Baton.DevHost.Chaos;
using Baton.DevHost.Chaos.Partitions;
using Baton.DevHost.Clusters;
using Baton.DevHost.Mirror;
using Baton.Storage.Cluster;
using Confluent.Kafka;
using static Baton.ReleasedData.FailedOverPair;
using Admin = Confluent.Kafka.Admin;

namespace Baton.ReleasedData;

/// <summary>
/// Cluster a is lost, b is promoted by force, and a returns as its secondary. The pair gets a witness. Then b's leader is killed, and all
/// else before its successor has flushed the journal that it inherited. A batch's name says where the partition's record of it is.
/// </summary>
internal sealed class FailoverScenario(Scribe scribe, LocalWitness witness, LocalCluster a, LocalCluster b)
{
    private const int DelayMs = 15_000;

    /// <summary>More than the 24 blocks after which a journal gets an incremental checkpoint.</summary>
    private const int BlocksForCheckpoint = 30;

    private static readonly string OrdersChannel = PromotedPair.ChannelOf(Orders);
    private static readonly string[] Volatile = [.. KafkaScenario.Volatile, "mirroredLsn"];

    private readonly List<SentBatch> _producers = [];
    private readonly List<long> _plainOffsetsInSnapshot = [];

    /// <summary>Writes the data into <paramref name="dataFolder"/>, and records what the clusters return for it.</summary>
    public static async Task WriteAsync(Scribe scribe, string dataFolder)
    {
        await using var machine = await LocalMachine.StartAsync(dataFolder, ["a", "b"], keepData: true, CancellationToken.None);
        await using var witness = await StartWitnessAsync(dataFolder);
        var pair = await StartPairAsync(machine, nodesOfB: 1);
        await new FailoverScenario(scribe, witness, pair[0], pair[1]).RunAsync();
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

    private static async Task<StoredRole> RoleAsync(LocalCluster cluster)
    {
        var table = new TableClient(cluster.StorageConnectionString, TableNames.ReplicateConfig);
        return (await StandingRow.ReadAsync(table, cluster.ClusterId, default)).Mirror!;
    }

    private static async Task WriteUntilAsync(Func<int, Task> write, Func<Task<bool>> hasSnapshot)
    {
        for (var writes = 0; !await hasSnapshot(); writes++)
        {
            Require(writes < 3 * ImportingPair.RecordsForSnapshot, "a snapshot");
            await write(writes);
        }
    }

    private async Task RunAsync()
    {
        await PromoteAsync();
        await WriteMetadataAsync();
        var member = await RawMember.JoinAsync(b);
        await SnapshotOrdersAsync();
        await SnapshotMetadataAsync(member);
        await ProtectAsync();

        var firstInherited = await WriteJournalAsync(member);
        await Topics.InSyncAsync(b, [OrdersChannel], 1, KafkaPair.Timeout, default);
        await b.KillNodeAsync(0);

        // The successor flushes 30 s after its takeover.
        await ProduceOnceAsync(Orders, "after the failover");
        await ProducePlainAsync(b, "plain, after the failover");
        await RecordAsync(member);
        await Task.WhenAll(a.KillEverythingAsync(), b.KillEverythingAsync());

        await RequireInheritedJournalAsync(firstInherited);
        await RequireProducersAsync(a, firstInherited);
        await RequireProducersAsync(b, firstInherited);
        await RequireMetadataAsync();
        await RequireRolesAsync();
    }

    private async Task PromoteAsync()
    {
        await ChangeAsync(a, new CreateTopic(Orders.Topic, 1, ReplicationFactor: 1));
        await Mirroring.AttachAsync(a, b, default);
        _plainOffsetsInSnapshot.Add(await ProducePlainAsync(a, "plain, before the promotion"));
        _producers.Add(await SentBatch.SendFirstAsync(a, Orders.Topic, "in the snapshot, from before the promotion"));
        await Mirroring.EqualAsync(a, default);
        await a.KillEverythingAsync();
        await TwoClusters.AppliedAsync(b, TwoClusters.ForceUpdate(b), default);
        await Task.WhenAll(Mirroring.RestartAsync(a, default), b.StartNodeAsync(1, default));
        await Scribe.UntilAsync("a has stored its successor's epoch", async () => (await RoleAsync(a)).SuccessorEpoch > 0);
        Keep(SuccessorEpochFact, (await RoleAsync(a)).SuccessorEpoch);
        await Mirroring.AttachAsync(b, a, default);
        await b.Client.WaitForNodesAsync(2, KafkaPair.Timeout, default);
    }

    private async Task WriteMetadataAsync()
    {
        await ChangeAsync(b, new SetReplicationFactor(Orders.Topic, 2));
        using var admin = KafkaPair.Admin(b);
        await admin.CreateTopicsAsync(
        [
            new() { Name = Audit.Topic, NumPartitions = 1 },
            new() { Name = Invoices.Topic, NumPartitions = 1 },
            new() { Name = Drafts.Topic, NumPartitions = 1 },
            new() { Name = PromotedPair.Payments[0].Topic, NumPartitions = PromotedPair.Payments.Count },
        ]);
        await admin.AlterUserScramCredentialsAsync([Clients.Credential(User, "the replaced password")]);
        await admin.AlterUserScramCredentialsAsync([Clients.Credential(User, PromotedPair.PasswordOf(User))]);
        await admin.CreateAclsAsync([Clients.Allow(User, Admin.ResourceType.Topic, Audit.Topic, Admin.AclOperation.Write)]);

        await ProduceOnceAsync(Invoices, "before two restores");
        Keep(ProducerOfDraftsFact, await SentBatch.SendFirstAsync(b, Drafts.Topic, "before two deletions"));
        foreach (var topic in new[] { Invoices.Topic, Drafts.Topic, Invoices.Topic })
        {
            await DeleteAsync(topic);
            var listed = await Scribe.AskAsync(b, "gateway", HttpMethod.Get, "metadata/deleted-topics");
            var deleted = listed.Deserialize<MetadataAnswer>(BatonJson.Options)!.DeletedTopics!.Single();
            await ChangeAsync(b, new RestoreTopic(topic, deleted.TopicId));
        }

        await DeleteAsync(Drafts.Topic);
    }

    private async Task DeleteAsync(string topic)
    {
        await UntilMirroredAsync(status: 200);
        await ChangeAsync(b, new DeleteTopic(topic));
        await UntilMirroredAsync(status: 404);

        async Task UntilMirroredAsync(int status)
        {
            await Scribe.UntilAsync(
                $"a responds {status} for topic {topic}",
                async () => (await Exchange.SendAsync(a, "gateway", HttpMethod.Get, $"metadata/topics/{topic}")).Status == status);
            await Mirroring.EqualAsync(b, default);
        }
    }

    // Digests are stored by their position in the producer table, so producers with and without them alternate.
    private async Task SnapshotOrdersAsync()
    {
        _plainOffsetsInSnapshot.Add(await ProducePlainAsync(b, "plain, in the snapshot"));
        _producers.Add(await (await SentBatch.SendFirstAsync(b, Orders.Topic, "before its last")).SendNextAsync(b, "in the snapshot"));
        _plainOffsetsInSnapshot.Add(await ProducePlainAsync(b, "plain, last in the snapshot"));
        await Scribe.UntilAsync("b needs no earlier journal", new StoredStates(b, OrdersChannel).IsTakeoverFlushedAsync);

        using var producer = KafkaPair.Producer(b);
        foreach (var logs in new[] { new StoredLogs(a), new StoredLogs(b) })
        {
            await WriteUntilAsync(
                _ => KafkaPair.ProduceAsync(producer, Orders, "filler"),
                async () => (await logs.ManifestAsync(OrdersChannel)).SnapshotLsn > _plainOffsetsInSnapshot[^1]);
        }
    }

    private async Task SnapshotMetadataAsync(RawMember member)
    {
        var logs = new StoredLogs(b);
        var before = (await logs.ManifestAsync(MetadataChannel.Name)).SnapshotLsn;
        await WriteUntilAsync(
            commit => member.CommitAsync(b, commit % 2), async () => (await logs.ManifestAsync(MetadataChannel.Name)).SnapshotLsn > before);
    }

    // The witness's own token lasts a year.
    private Task ProtectAsync()
    {
        const BlobSasPermissions Permissions = BlobSasPermissions.Read | BlobSasPermissions.Create | BlobSasPermissions.Write;
        var token = witness.Blob.GenerateSasUri(Permissions, DateTimeOffset.UtcNow.AddYears(50)).Query.TrimStart('?');
        return Mirroring.SetWitnessAsync(b, a, witness.Configuration(DelayMs) with { Token = token }, default);
    }

    // Returns its first batch of orders.
    private async Task<SentBatch> WriteJournalAsync(RawMember member)
    {
        using var teller = PromotedPair.TransactionalProducer(b, PromotedPair.OpenTransactionalId);
        await PromotedPair.BeginAsync(teller, "aborted");
        teller.AbortTransaction(KafkaPair.Timeout);
        await PromotedPair.BeginAsync(teller, "committed");
        teller.CommitTransaction(KafkaPair.Timeout);

        var first = await ProduceOnceAsync(Orders, "in the inherited journal, before a checkpoint");
        using var producer = KafkaPair.Producer(b, CompressionType.Gzip);
        for (var block = 0; block < BlocksForCheckpoint; block++)
        {
            await KafkaPair.ProduceAsync(producer, Audit, $"{block}");
        }

        Require(await new StoredFormats(b).HasIncrementalCheckpointAsync(OrdersChannel), "an incremental checkpoint");
        await member.CommitAsync(b, await ProducePlainAsync(b, NextOfGroup));
        await ProduceOnceAsync(Orders, "in the inherited journal");
        await ProduceOnceAsync(Audit, "in the inherited journal");
        return first;
    }

    private async Task<SentBatch> ProduceOnceAsync(TopicPartition partition, string name)
    {
        _producers.Add(await SentBatch.SendFirstAsync(b, partition.Topic, name));
        return _producers[^1];
    }

    private async Task RecordAsync(RawMember member)
    {
        Keep(ProducersFact, _producers);
        Keep(MemberFact, await member.HeartbeatAsync(b));
        foreach (var partition in Partitions)
        {
            Keep(KafkaPair.RecordsFact(b, partition), await KafkaPair.ReadAsync(b, partition));
        }

        foreach (var cluster in new[] { a, b })
        {
            // The version rises with each phase of the witness.
            await scribe.KeepAsync("metadata", cluster, "api/replicate-configuration", "version");
            foreach (var path in new[] { "metadata/topics", "metadata/deleted-topics" })
            {
                await scribe.KeepAsync("metadata", cluster, "gateway", HttpMethod.Get, path, without: Volatile);
            }
        }
    }

    private void Keep<T>(string fact, T value) => scribe.Keep(fact, JsonSerializer.SerializeToNode(value, BatonJson.Options)!);

    private async Task RequireInheritedJournalAsync(SentBatch firstInherited)
    {
        var logs = new StoredLogs(b);
        var directory = await logs.DirectoryAsync();
        var owners = directory["journals"]!.AsArray().ToDictionary(journal => (long)journal!["id"]!, journal => (string)journal!["owner"]!);
        var leaders = directory["channels"]![OrdersChannel]!.AsArray().Select(tenure => owners[(long)tenure!["journal"]!]);
        Require(leaders.Distinct().SequenceEqual([b.NodeId(0), b.NodeId(1)]), "the journals of two leaders");

        var flushed = logs.NewVerifier().ScanAsync(await logs.ManifestAsync(OrdersChannel), 1, long.MaxValue, default);
        var lastFlushedLsn = flushed.ToBlockingEnumerable().SelectMany(scanned => scanned.Batch!.Entries).Max(entry => entry.Lsn);
        Require(lastFlushedLsn <= firstInherited.Offset, "batches that only the inherited journal has");
    }

    private async Task RequireProducersAsync(LocalCluster cluster, SentBatch firstInherited)
    {
        var logs = new StoredLogs(cluster);
        var verifier = logs.NewVerifier();
        var manifest = (await verifier.ReadJournalsAsync([await logs.ManifestAsync(OrdersChannel)], default))[0];
        var records = verifier.ScanAsync(manifest, 1, long.MaxValue, default).ToBlockingEnumerable()
            .SelectMany(scanned => scanned.Batch!.Entries).ToDictionary(entry => entry.Lsn, entry => entry.Record);
        var snapshot = JsonNode.Parse((await verifier.ReadSnapshotAsync(manifest, default))!.Content.Span)!;
        var machine = Encoding.Latin1.GetString(snapshot["machine"].Deserialize<byte[]>()!);
        var on = $"on {cluster.ClusterId}";

        Require(snapshot["digests"] is not null, $"digests in a snapshot {on}");
        Require(_plainOffsetsInSnapshot.All(offset => IsInSnapshot(offset + 1)), $"plain producers in a snapshot {on}");
        foreach (var batch in _producers.Where(batch => batch.Topic == Orders.Topic))
        {
            var lsn = batch.Offset + SentBatch.Count;
            Require(records[lsn].Digest != 0, $"the digest of '{batch.Name}' {on}");
            Require(IsInSnapshot(lsn) == (batch.Offset < firstInherited.Offset), $"'{batch.Name}' on its side of the snapshot {on}");
        }

        bool IsInSnapshot(long lsn) => machine.Contains(records[lsn].ProducerId!, StringComparison.Ordinal);
    }

    private async Task RequireMetadataAsync()
    {
        var commands = (await new StoredFormats(b).CommandsAsync()).Where(c => c.IsInSnapshot).Select(c => c.Command).ToList();
        Require(commands.OfType<UpdateModernGroup>().Any(), "a KIP-848 group in a snapshot");
        Require(commands.OfType<SetReplicationFactor>().Any(), "a changed replication factor in a snapshot");
        Require(commands.OfType<SoftDeleteTopic>().Count() == 4, "topics that were deleted twice in a snapshot");
        Require(commands.OfType<PutUser>().Any(put => put.Verifiers[0].Current.SessionIds is not null), "session ids in a snapshot");
        foreach (var cluster in new[] { a, b })
        {
            var states = new TableClient(cluster.StorageConnectionString, TableNames.ClusterState);
            var row = await states.GetEntityAsync<TableEntity>(ClusterStateRow.Partition, cluster.ClusterId);
            Require(row.Value.ContainsKey("NamesHash"), $"the columns of Kafka names on {cluster.ClusterId}");
        }
    }

    private async Task RequireRolesAsync()
    {
        Require(await RoleAsync(a) is { Source: "b", SuccessorEpoch: > 0 }, "a secondary that knows its successor's epoch");
        Require(await RoleAsync(b) is { PromotedFrom: "a", Witness.Phase: WitnessPhase.Protected }, "a promoted, protected primary");
        var record = (await witness.Blob.DownloadContentAsync()).Value.Content.ToObjectFromJson<WitnessRecord>(BatonJson.Options);
        Require(record is { Primary: "b", InSync: ["a"] }, "a witness that names b and lists a");
    }
}
