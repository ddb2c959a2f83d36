using System.Text.Json;
using Baton.Core.Access;
using Baton.Core.Http.Routes;
using Baton.Core.Metadata;
using Baton.Core.Repair;
using Baton.Core.Restore;
using Baton.Core.Runtime.Json;
using Baton.DevHost.Chaos;
using Baton.DevHost.Clusters;
using Baton.DevHost.Mirror;
using Confluent.Kafka;
using Confluent.Kafka.Admin;
using static Baton.ReleasedData.PairWithStarts;
using AclOperation = Confluent.Kafka.Admin.AclOperation;

namespace Baton.ReleasedData;

/// <summary>
/// Cluster a is promoted, and its groups get starts of each kind. Definitions follow a metadata snapshot. Then both clusters are killed,
/// and so is the storage emulator.
/// </summary>
internal sealed class StartsScenario(Scribe scribe, LocalCluster a, LocalCluster b)
{
    private readonly Clients _clients = new($"{a.Kafka}");
    private readonly StoredMetadata _stored = new(a);

    /// <summary>Writes the data into <paramref name="dataFolder"/>, and records what the clusters return for it.</summary>
    public static async Task WriteAsync(Scribe scribe, string dataFolder)
    {
        await using var machine = await LocalMachine.StartAsync(dataFolder, ["a", "b"], keepData: true, CancellationToken.None);
        var pair = await StartPairAsync(machine);
        await new StartsScenario(scribe, pair[0], pair[1]).RunAsync();

        await machine.Azurite.Process.KillAsync();
        foreach (var database in new[] { "blob", "table" })
        {
            var snapshot = Path.Combine(dataFolder, "azurite", $"__azurite_db_{database}__.json");
            var newest = database == "blob" ? "__metadata/" : KafkaPair.ChannelOf(Invoices);
            Require(Has($"{snapshot}.log", newest) && !Has(snapshot, KafkaPair.ChannelOf(Invoices)), $"changes only in {snapshot}.log");
        }

        static bool Has(string file, string text) => File.ReadAllText(file).Contains(text, StringComparison.Ordinal);
    }

    private static void Require(bool holds, string what)
    {
        if (!holds)
        {
            throw new InvalidOperationException($"The data lacks {what}. Run make.sh again on an idle machine.");
        }
    }

    private static async Task ProduceAsync(LocalCluster cluster, TopicPartition partition, params string[] values)
    {
        using var producer = KafkaPair.Producer(cluster);
        await KafkaPair.ProduceAsync(producer, partition, values);
    }

    private async Task RunAsync()
    {
        await PromoteAsync();
        await RestoreBeforeFirstCommitAsync();
        await RestoreDeletedTopicAsync();
        await ScanAsync();
        using var watcher = await WatchAsync();
        var lsnBeforeGrowth = (await GatewayAsync(MetadataRoutes.ListTopics)).Lsn;
        await GrowAsync(Clicks[1]);

        // A snapshot follows a definition, and the next one is a minute away at this pace. So the later definitions stay behind it.
        await Scribe.UntilAsync("the metadata has a new snapshot", async () => await _stored.SnapshotLsnAsync() > lsnBeforeGrowth);
        Commit(Billing, new(Orders[0], 1));
        await GrowAsync(Orders[1]);
        await DefineAsync();
        foreach (var partition in Partitions)
        {
            Keep(KafkaPair.RecordsFact(a, partition), await KafkaPair.ReadAsync(a, partition));
        }

        await Mirroring.EqualAsync(a, default);
        await Task.WhenAll(a.KillEverythingAsync(), b.KillEverythingAsync());
        await RequireFormatsAsync();
    }

    private async Task PromoteAsync()
    {
        await Mirroring.AttachAsync(b, a, default);
        using (var admin = KafkaPair.Admin(b))
        {
            string[] topics = [Orders[0].Topic, Clicks[0].Topic, Ledger.Topic, Drafts.Topic];
            await admin.CreateTopicsAsync(topics.Select(name => new TopicSpecification { Name = name, NumPartitions = 1 }));
        }

        await ProduceAsync(b, Orders[0], "o1", "o2");
        await Mirroring.EqualAsync(b, default);
        await b.KillNodeAsync(0);
        await TwoClusters.AppliedAsync(a, TwoClusters.ForceUpdate(a), default);
        await b.StartNodeAsync(0, default);
        await Mirroring.AttachAsync(a, b, default);

        var author = (await GatewayAsync(MetadataRoutes.ReadRole)).PromotionAuthor;
        Require(author is not null, "the author of the promotion");
        Keep(AuthorFact, author);
    }

    private async Task RestoreDeletedTopicAsync()
    {
        await ProduceAsync(a, Drafts, "d1", "d2");
        var topic = (await GatewayAsync(MetadataRoutes.ReadTopic.At(Drafts.Topic))).Topic!;
        await GatewayAsync(MetadataRoutes.WriteCatalogue.Sending(new([new DeleteTopic(topic.Name)])));
        var restored = await GatewayAsync(MetadataRoutes.WriteCatalogue.Sending(new([new RestoreTopic(topic.Name, topic.TopicId)])));
        Require(restored.Restores is [_], "the record of a deleted topic's restore");
        Keep(RestoreFact, restored.Restores![0]);
    }

    private async Task ScanAsync()
    {
        var id = (await a.Client.CallAsync(RecoveryRoutes.ScanLogs.Sending(new ScanLogsRequest()), default)).Value.OperationId;
        await RestoringPair.UntilSucceededAsync(a, id);
        var result = (await a.Client.CallAsync(RecoveryRoutes.ReadRepair.At(id), default)).Value;
        Require(result.Scanned > 0, "the result of a scan");
        Keep(ScanFact, id);
        Keep(ScanResultFact, result);
    }

    /// <returns>The member, which must not leave before the kill.</returns>
    private async Task<IDisposable> WatchAsync()
    {
        await ProduceAsync(a, Clicks[0], "before the group 1", "before the group 2");
        var watcher = _clients.Consumer(c =>
        {
            c.GroupId = Watcher;
            c.ClientId = Watcher;
            c.AutoOffsetReset = AutoOffsetReset.Latest;
            c.SessionTimeoutMs = 1_800_000;
            c.MaxPollIntervalMs = 1_800_000;
        });
        watcher.Subscribe(Clicks[0].Topic);
        await Scribe.UntilAsync("the first fetch is stored", async () =>
        {
            watcher.Consume(TimeSpan.FromMilliseconds(200));
            return await _stored.OffsetAsync(Watcher, Clicks[0]) is not null;
        });
        await ProduceAsync(a, Clicks[0], "after the first fetch");
        return watcher;
    }

    private async Task RestoreBeforeFirstCommitAsync()
    {
        await ProduceAsync(a, Ledger, "l1", "l2");

        // The reads keep the time apart from the writes before and after it.
        await KafkaPair.ReadAsync(a, Ledger);
        var at = DateTimeOffset.UtcNow;
        await KafkaPair.ReadAsync(a, Ledger);
        await ProduceAsync(a, Ledger, "mistake");
        Commit(Audit, new(Ledger, (await KafkaPair.ReadAsync(a, Ledger))[^1].Offset + 1));
        await RestoringPair.RestoreAsync(a, new TopicRestoreRequest(Ledger.Topic, at, Replace: true));
    }

    private async Task DefineAsync()
    {
        using var admin = KafkaPair.Admin(a);
        var configs = new Dictionary<string, string>(StringComparer.Ordinal) { ["max.message.bytes"] = "123456" };
        await admin.CreateTopicsAsync([new() { Name = Invoices.Topic, NumPartitions = 1, Configs = configs }]);
        await admin.AlterUserScramCredentialsAsync([Clients.Credential(Shipping, KafkaPair.PasswordOf(Shipping))]);
        await admin.CreateAclsAsync([Clients.Allow(Shipping, ResourceType.Topic, Invoices.Topic, AclOperation.Read)]);
        await admin.CreateAclsAsync([Clients.Allow(Shipping, ResourceType.Group, Shipping, AclOperation.Read)]);
        await GatewayAsync(MetadataRoutes.AlterQuotas.Sending(new([ShippingQuota])));
        await ProduceAsync(a, Invoices, "i1", "i2");
    }

    private async Task RequireFormatsAsync()
    {
        Require(await _stored.OffsetAsync(Billing, Orders[1]) == OffsetState.LogStart, "a start in an added partition");
        Require(await _stored.OffsetAsync(Audit, Ledger) == OffsetState.LogStart, "a start in a restored partition");
        Require(await _stored.OffsetAsync(Watcher, Clicks[0]) is { StartLsn: > 1 }, "the start of a first fetch");
        Require(await _stored.OffsetAsync(Watcher, Clicks[1]) == OffsetState.ProvisionalStart, "a provisional start");

        var twice = await _stored.WrittenTwiceAsync();
        Require(twice.OfType<CreateTopic>().Any(c => c.Name == Invoices.Topic), "two copies of a topic");
        Require(twice.OfType<PutUser>().Any(), "two copies of a user");
        Require(twice.OfType<CreateAcls>().Count() == 2, "two copies of the ACLs");
        Require(twice.OfType<UpdateGroupConfig>().Any(c => StoredQuotas.IsReserved(c.Name)), "two copies of a quota");
    }

    private async Task GrowAsync(TopicPartition added)
    {
        using var admin = KafkaPair.Admin(a);
        await admin.CreatePartitionsAsync([new() { Topic = added.Topic, IncreaseTo = added.Partition + 1 }]);
        await ProduceAsync(a, added, "added 1", "added 2");
    }

    private void Commit(string group, TopicPartitionOffset offset)
    {
        using var consumer = _clients.Consumer(c => c.GroupId = group);
        consumer.Commit([offset]);
    }

    private async Task<T> GatewayAsync<T>(HttpRoute<T> route)
        where T : class => (await a.Client.NodeAsync(a.Gateway, route, asControlPlane: false, default)).Value;

    private void Keep<T>(string fact, T value) => scribe.Keep(fact, JsonSerializer.SerializeToNode(value, BatonJson.Options)!);
}
