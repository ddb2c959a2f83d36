using System.Text;
using Baton.Core.Coordination.Transactions;
using Baton.Core.Http.Messages;
using Baton.Core.Metadata;
using Baton.Core.Metadata.Topics;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Mirroring;
using Baton.Core.Pairs.Roles;
using Baton.Core.Promotion;
using Baton.Kafka;
using Baton.Node.Cluster;
using Baton.Node.Tests.Coordination.Transactions;
using Baton.Node.Tests.Harness;
using Baton.Node.Tests.Metadata;
using Microsoft.Extensions.DependencyInjection;

namespace Baton.Node.Tests.Promotion;

/// <summary>Cluster b is promoted, while a goes on for a moment. The test sets the roles, and says when a log is cleaned.</summary>
public sealed class SalvageTests(NodeFixture fixture) : IClassFixture<NodeFixture>, IAsyncLifetime
{
    private const string Token = TestNode.ReplicationSecret;

    private readonly VirtualProcess _time = TestMachine.NewProcess();
    private CatalogueScene _a = null!;
    private CatalogueScene _b = null!;
    private TestPartition _atA = null!;
    private TestPartition _atB = null!;
    private TestProducer _producer = null!;

    private StoredRole AsPrimary => new(TopicFilter.All, null, Only("b", _b));

    public async ValueTask InitializeAsync()
    {
        (_a, _b) = (await StartAsync("a"), await StartAsync("b"));
        await TellAsync(_a, 1, AsPrimary);
        await TellAsync(_b, 1, new(TopicFilter.All, "a", Only("a", _a)));
        _atA = (await TestProducer.CreateTopicAsync(_a, partitions: 1))[0];
        _atB = await TestProducer.PartitionAsync(_b, 0);
        _producer = await new TestProducer(() => _a.Leader).InitAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await _b.DisposeAsync();
        await _a.DisposeAsync();
    }

    [Theory, Tier(Tier.Gate)]
    [InlineData("delete")]
    [InlineData("compact,delete")]
    public async Task A_commit_that_the_promotion_aborted_is_listed_whole_and_outlasts_the_mirrored_start_for_a_week(string policy)
    {
        var txn = await _producer.BeginAsync(0);
        await _atA.WriteAsync(txn, "k=1");
        await _a.Leader.AppendAsync(_atA.Channel, "arrived");
        await _atA.WriteAsync(txn, "k=2");
        await PromoteAsync();
        await _atA.WriteAsync(txn, "k=3");
        Assert.Equal(KafkaError.None, await _producer.EndAsync(commit: true));
        await _atA.WriteAsync(await _producer.BeginAsync(0), "k=open");
        await SupersedeAsync();
        Assert.Equal("1 2 3", await SalvageAsync(_atA));

        var lsn = (await _b.Leader.AppendAsync(_atB.Channel, "new")).LastLsn;
        await _atB.Led.Partition!.Kafka.MoveStartAsync(lsn, default);
        await FailBackAsync();
        await Eventually.HoldsAsync(() => _atA.Led.Log.StartLsn == lsn, "a starts where b does");
        await CleanAsync(_atA, policy);
        await _atB.Led.Partition!.Kafka.MoveStartAsync(lsn + 1, default);
        await Eventually.HoldsAsync(() => _atA.Led.Log.StartLsn > lsn, "a has no message left");
        await CleanAsync(_atA, "delete");
        Assert.Equal("1 2 3", await SalvageAsync(_atA));

        _time.Skew += TimeSpan.FromDays(7);
        await CleanAsync(_atA, "delete");
        Assert.Equal(("", lsn + 1), (await SalvageAsync(_atA), _atA.Led.Log.FirstLsn));
    }

    [Theory, Tier(Tier.Gate)]
    [InlineData(false, "1 2")]
    [InlineData(true, "")]
    public async Task A_commit_without_a_marker_is_listed_unless_the_new_primary_completed_it(bool hasArrived, string listed)
    {
        var txn = await _producer.BeginAsync(0);
        await _atA.WriteAsync(txn, "k=1 k=2");
        await (hasArrived ? Task.CompletedTask : PromoteAsync());

        // The pause keeps the coordinator from writing the marker.
        await TellAsync(_a, 2, AsPrimary with { HandingOverTo = "b" });
        var decision = new PutTransaction(Role(_a).Metadata.Transactions.ById[txn.Id] with { Phase = TransactionPhase.Committing });
        await _a.Leader.Coordinator().Mirrored.WriteAsync([decision], version: 2);
        await (hasArrived ? PromoteAsync() : Task.CompletedTask);
        await SupersedeAsync();
        Assert.Equal((listed, 2), (await SalvageAsync(_atA), _atA.Led.Log.LastDurableLsn));

        await FailBackAsync();
        Assert.Equal((listed, hasArrived ? "1 2" : ""), (await SalvageAsync(_atA), await _atB.ReadAsync()));
    }

    [Fact, Tier(Tier.Gate)]
    public async Task The_promoted_cluster_lists_what_its_cut_set_aside_and_compaction_keeps_it()
    {
        await CommitAsync(_producer, _atA, "k=kept");
        var txn = await _producer.BeginAsync(0);
        await _atA.WriteAsync(txn, "k=1");
        await Eventually.HoldsAsync(() => Role(_b).Metadata.Cut is not null, "b has a cut");

        // A marker whose decision b never gets.
        await _atA.MarkAsync(txn, commit: true);
        await _a.Leader.AppendAsync(_atA.Channel, "2");
        await PromoteAsync();
        await CleanAsync(_atB, "compact");
        await SupersedeAsync();

        Assert.Equal(("kept", "1 2", "1 2"), (await _atB.ReadAsync(), await SalvageAsync(_atB), await SalvageAsync(_atA)));
    }

    [Fact, Tier(Tier.Gate)]
    public async Task A_failback_continues_a_topic_whose_transactions_the_new_primary_has_compacted()
    {
        await CommitAsync(_producer, _atA, "k=1");
        await PromoteAsync();
        var producer = await new TestProducer(() => _b.Leader, "other").InitAsync();
        await CommitAsync(producer, _atB, "k=2");
        await CommitAsync(producer, _atB, "k=3");
        await CleanAsync(_atB, "compact");
        await CommitAsync(producer, _atB, "k=4");
        await CleanAsync(_atB, "compact");
        Assert.Equal(("4", 0), (await _atB.ReadAsync(), _atB.Led.Mirror.RemovedTombstoneLsn));

        await FailBackAsync();

        Assert.Empty(Role(_a).Metadata.Retired);
        _time.Skew += TimeSpan.FromHours(25);
        await Eventually.HoldsAsync(() => _atB.Led.Mirror.NeededFromLsn() > _atB.Led.Log.LastDurableLsn, "a has acknowledged all");
        await CleanAsync(_atB, "compact");
        Assert.NotEqual(0, _atB.Led.Mirror.RemovedTombstoneLsn);
    }

    [Fact, Tier(Tier.Gate)]
    public async Task Lost_messages_in_a_page_stay_until_over_256_deleted_segments_follow_them()
    {
        await _a.Leader.AppendAsync(_atA.Channel, "arrived");
        await PromoteAsync();
        await _a.Leader.AppendAsync(_atA.Channel, "lost");
        await _atA.Led.Log.Storage.RollAsync();
        await SupersedeAsync();
        await FailBackAsync();
        List<long> lsns = [];
        while (lsns.Count < 300)
        {
            lsns.Add((await _b.Leader.AppendAsync(_atB.Channel, "new")).LastLsn);
            await CaughtUpAsync();
            await _atA.Led.Log.Storage.RollAsync();
        }

        await _atA.Led.Log.Index.PageAsync(default);
        Assert.True(_atA.Led.Log.Storage.Manifest.Segments[0].Count > 280);
        foreach (var (deleted, listed) in new[] { (3, "lost"), (256, "lost"), (257, "") })
        {
            await _atB.Led.Partition!.Kafka.MoveStartAsync(lsns[deleted], default);
            await Eventually.HoldsAsync(() => _atA.Led.Log.StartLsn == lsns[deleted], "a starts where b does");
            await CleanAsync(_atA, "delete");
            Assert.Equal(listed, await SalvageAsync(_atA));
        }
    }

    private static MirrorRole Role(CatalogueScene cluster) => cluster.Leader.Services.GetRequiredService<MirrorRole>();

    private static MirrorPeer[] Only(string id, CatalogueScene cluster) => [new(id, $"{cluster.Plane.Address}", Token, null)];

    private static Task TellAsync(CatalogueScene cluster, long version, StoredRole standing, Supersession? superseded = null)
    {
        cluster.Plane.Replication = new ReplicateStanding(version, Replicates: false, superseded) { Mirror = standing };
        return Eventually.HoldsAsync(async () => (await Role(cluster).HeardAsync(version, default)).Version == version, "it has heard");
    }

    private static async Task CommitAsync(TestProducer producer, TestPartition log, string messages)
    {
        await log.WriteAsync(await producer.BeginAsync(0), messages);
        Assert.Equal(KafkaError.None, await producer.EndAsync(commit: true));
        await producer.ReachesAsync("CompleteCommit");
    }

    /// <summary>The values that <c>baton salvage --records</c> prints. Each range must have as many as it says.</summary>
    private static async Task<string> SalvageAsync(TestPartition log)
    {
        NodeSalvage found = null!;
        await Eventually.HoldsAsync(
            async () => (found = await TestNode.OkAsync<NodeSalvage>(log.Leader.Control.GetAsync("mirror/salvage")))
                .Channels.All(c => c.Salvage is not null),
            "the salvage is counted");
        var values = new List<string>();
        foreach (var range in found.Channels.SelectMany(c => c.Salvage!.Ranges))
        {
            var path = $"channels/{log.Channel}/messages?salvage=true&from={range.FirstLsn}";
            var page = await TestNode.OkAsync<ReadResponse>(log.Leader.Client.GetAsync(path));
            var messages = page.Messages.Where(m => m.Lsn <= range.LastLsn).ToList();
            Assert.Equal(range.Count, messages.Count);
            values.AddRange(messages.Select(m => Encoding.UTF8.GetString(m.Payload)));
        }

        return string.Join(' ', values);
    }

    private Task CaughtUpAsync() => Eventually.HoldsAsync(
        () => _atA.Led.Log.LastDurableLsn == _atB.Led.Log.LastDurableLsn
            && (Role(_a).Metadata.Transactions, Role(_b).Metadata.Transactions) is var (a, b)
            && a.KnownId == b.KnownId && a.ById.Values.SequenceEqual(b.ById.Values),
        "both have the same records and transactions");

    private async Task PromoteAsync()
    {
        await CaughtUpAsync();
        await TellAsync(_b, 2, new(TopicFilter.All, null, []) { PrimarySince = 2 });
        await Eventually.HoldsAsync(
            async () => Role(_b).Metadata.Transactions is { Recovery: { Epoch: 1, IsDone: true }, ById.IsEmpty: true }
                && await _atB.Led.Log.LockedAsync(() => _atB.Led is { Log.OpenTransactions: 0, Log.Tail.IsCompleted: true }),
            "b has ended every transaction");
    }

    private Task SupersedeAsync() => TellAsync(_a, 3, AsPrimary, new Supersession("b", 1, _time.GetUtcNow()));

    private async Task FailBackAsync()
    {
        await TellAsync(_b, 4, new(TopicFilter.All, null, Only("a", _a)) { PrimarySince = 2 });
        await TellAsync(_a, 4, new(TopicFilter.All, "b", Only("b", _b)));
        await CaughtUpAsync();
    }

    private static Task CleanAsync(TestPartition log, string cleanupPolicy)
    {
        var configs = new Dictionary<string, string> { ["cleanup.policy"] = cleanupPolicy, ["max.compaction.lag.ms"] = "1" };
        var policy = TopicPolicy.Of(configs, TopicDefaults.Standard);
        return Eventually.HoldsAsync(
            async () =>
            {
                await log.Led.Partition!.Cleanup.RunAsync(() => policy, default);
                return !policy.Compacts || log.Led.Log.Storage.Manifest.Compacted?.Segments[^1].LastLsn == log.Led.Log.LastDurableLsn;
            },
            "the log is compacted");
    }

    private async Task<CatalogueScene> StartAsync(string clusterId)
    {
        var scene = await CatalogueScene.StartAsync(fixture, nodes: 0, ("Cluster:Id", clusterId));
        await scene.AddAsync("n1", _time, ("Cluster:ReplicationSecret", Token), ("Node:CleanupIntervalMs", "3600000"));
        await scene.KnownByAllAsync();
        return scene;
    }
}
