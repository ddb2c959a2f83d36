using Baton.Core.Coordination.Transactions;
using Baton.Core.Http.Messages;
using Baton.Core.Log.Retention;
using Baton.Core.Metadata.Topics;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Mirroring;
using Baton.Core.Pairs.Roles;
using Baton.Core.Repair;
using Baton.Core.Runtime.Errors;
using Baton.Kafka;
using Baton.Node.Cluster;
using Baton.Node.Tests.Harness;
using Baton.Node.Tests.Metadata;
using Baton.Node.Tests.Repair;
using Microsoft.Extensions.DependencyInjection;

namespace Baton.Node.Tests.Coordination.Transactions;

/// <summary>Two clusters of one node, of which b mirrors a. The test sets the roles that their control planes would.</summary>
public sealed class MirroredTransactionTests(NodeFixture fixture) : IClassFixture<NodeFixture>, IAsyncLifetime
{
    private const string Token = TestNode.ReplicationSecret;

    private readonly VirtualProcess _time = TestMachine.NewProcess();
    private CatalogueScene _a = null!;
    private CatalogueScene _b = null!;
    private TestPartition _atA = null!;
    private TestPartition _atB = null!;
    private TestProducer _producer = null!;

    public async ValueTask InitializeAsync()
    {
        (_a, _b) = (await StartAsync("a"), await StartAsync("b"));
        Tell(_b, 1, new(TopicFilter.All, "a", Only("a", _a)));
        Tell(_a, 1, new(TopicFilter.All, null, Only("b", _b)));
        await Eventually.HoldsAsync(() => Copy(_a).State.Mirror is not null, "a is the primary");
        _atA = (await TestProducer.CreateTopicAsync(_a, partitions: 1))[0];
        _atB = await TestProducer.PartitionAsync(_b, 0);
        _producer = await new TestProducer(() => _a.Leader).InitAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await _b.DisposeAsync();
        await _a.DisposeAsync();
    }

    [Fact, Tier(Tier.Gate)]
    public async Task A_promotion_aborts_what_is_open_although_the_old_primary_commits_it_and_the_failback_agrees()
    {
        await _atA.WriteAsync(await _producer.BeginAsync(0), "a=1");
        Assert.Equal(KafkaError.None, await _producer.EndAsync(commit: true));
        var open = await _producer.BeginAsync(0);
        await _atA.WriteAsync(open, "a=x");
        await Eventually.HoldsAsync(
            () => _atB.Led.Log.LastDurableLsn == 3 && Copy(_b).State.Transactions.ById.Keys.SequenceEqual([open.Id]),
            "b has everything, and the commit is forgotten");
        Assert.Equal("0:a=1 |1", await _atB.ConsumeAsync());
        var atB = _producer with { Node = () => _b.Leader };
        var lookup = _b.Leader.PostAsync("transactions/lookup", new TransactionLookup(atB.Id));
        Assert.Equal("a", (await TestNode.ProblemAsync(lookup, ApiErrorCode.ReplicateViolation)).Primary);

        Tell(_b, 2, new(TopicFilter.All, null, []) { PrimarySince = 2 });
        await Eventually.HoldsAsync(() => Copy(_b).State.Transactions.Recovery is { Epoch: 1, IsDone: true }, "b has recovered");
        await _atA.WriteAsync(open, "a=lost");
        Assert.Equal(KafkaError.None, await _producer.EndAsync(commit: true));

        Assert.Equal((1, 0), (Copy(_b).State.Transactions.Recovery.Aborted, Copy(_b).State.Transactions.Recovery.TornCount));
        Assert.Equal(KafkaError.UnknownProducerId, await atB.EndAsync(commit: true));
        atB = await atB.InitAsync();
        var offset = await _atB.WriteAsync(await atB.BeginAsync(0), "a=2");
        Assert.Equal(KafkaError.None, await atB.EndAsync(commit: true));
        await Eventually.HoldsAsync(async () => await _atB.OffsetAsync(-1, Isolation.Committed) > offset, "b has nothing open");
        Assert.Equal("0:a=1 2:a=x 3:a=lost |4", await _atA.ConsumeAsync());

        Tell(_a, 3, new(TopicFilter.All, "b", Only("b", _b)));
        Tell(_b, 3, new(TopicFilter.All, null, Only("a", _a)) { PrimarySince = 2 });
        await Eventually.HoldsAsync(() => _atA.Led.Log.LastDurableLsn == _atB.Led.Log.LastDurableLsn, "a has caught up");

        // The abort marker of the open transaction may come behind the new message.
        var end = await _atB.OffsetAsync(-1, Isolation.All);
        await Eventually.HoldsAsync(async () => await _atA.OffsetAsync(-1, Isolation.Committed) == end, "a has the same end");
        foreach (var log in new[] { _atB, _atA })
        {
            Assert.Equal(($"0:a=1 {offset}:a=2 |{end}", "1 2"), (await log.ConsumeAsync(), await log.ReadAsync()));
        }

        Assert.Equal("1 x lost 2", await _atA.ReadAsync("salvage=true"));
        await Eventually.HoldsAsync(
            async () => await TestNode.OkAsync<NodeSalvage>(_a.Leader.Control.GetAsync("mirror/salvage"))
                is { Channels: [{ Salvage.Count: 2 }] },
            "both records of the lost commit are counted");
    }

    [Fact]
    public async Task A_consumer_on_an_expired_marker_continues_at_the_secondary_and_across_the_gap_of_its_promotion()
    {
        await _atA.WriteAsync(await _producer.BeginAsync(0), "a=1");
        Assert.Equal(KafkaError.None, await _producer.EndAsync(commit: true));
        await Eventually.HoldsAsync(() => _atA.Led.Mirror.NeededFromLsn() == 3, "b has the marker");
        await _atA.Led.Partition!.Kafka.MoveStartAsync(3, default);
        await Eventually.HoldsAsync(() => _atB.Led.Log.StartLsn == 3, "b starts where a does");
        Assert.Equal("|2", await _atB.ConsumeAsync(offset: 1));

        Tell(_b, 2, new(TopicFilter.All, null, []) { PrimarySince = 2 });
        await Eventually.HoldsAsync(() => Copy(_b).State.Transactions.Recovery is { Epoch: 1, IsDone: true }, "b has recovered");
        var lsn = (await _b.Leader.AppendAsync(_atB.Channel, "new")).LastLsn;

        Assert.Equal($"{lsn - 1}:=new |{lsn}", await _atB.ConsumeAsync(offset: 1));
    }

    [Fact]
    public async Task Committed_readers_at_the_secondary_get_a_transaction_when_its_cut_has_the_decision()
    {
        var open = await _producer.BeginAsync(0);
        await _atA.WriteAsync(open, "a=1");
        await _atA.MarkAsync(open, commit: true);
        await Eventually.HoldsAsync(() => Copy(_b).State.Cut is not null && _atB.Led.Log.ConfirmedLsn == 2, "b has the marker");
        Assert.Equal(("|0", "", "1 "), (await _atB.ConsumeAsync(), await _atB.ReadAsync(), (await _atB.ReadAsync("isolation=all"))[..2]));
        var poll = _atB.Leader.ReadAsync(_atB.Channel, waitMs: 60_000);
        await Eventually.HoldsAsync(() => _atB.Led.PChannel!.Reads.Waiting == 1, "the reader waits");

        await _producer.EndAsync(commit: true);

        Assert.Single((await poll).Messages);
    }

    [Fact]
    public async Task Behind_a_promotion_only_an_older_producer_may_skip_its_first_sequences()
    {
        await Eventually.HoldsAsync(() => Copy(_b).State.Mirror is not null, "b has its slot");
        long[] older = [await TestProducer.IssueIdAsync(_a.Leader), await TestProducer.IssueIdAsync(_b.Leader)];
        Assert.Equal(nameof(ApiErrorCode.OutOfOrderSequence), await _atA.ProduceAsync(older[1], sequence: 5));

        Tell(_b, 2, new(TopicFilter.All, null, []) { PrimarySince = 2 });
        await Eventually.HoldsAsync(() => Copy(_b).State.Transactions.Recovery is { Epoch: 1, IsDone: true }, "b has recovered");

        Assert.Equal(nameof(ApiErrorCode.OutOfOrderSequence), await _atB.ProduceAsync(await TestProducer.IssueIdAsync(_b.Leader), 5));
        Assert.Null(await _atB.ProduceAsync(older[0], sequence: 5));
        Assert.Null(await _atB.ProduceAsync(older[1], sequence: 5));
    }

    [Fact, Tier(Tier.Gate)]
    public async Task An_idle_partition_forgets_its_producer_after_a_day_on_both_clusters()
    {
        await _atA.WriteAsync(await _producer.BeginAsync(0), "a=1");
        Assert.Equal(KafkaError.None, await _producer.EndAsync(commit: true));
        await Eventually.HoldsAsync(async () => await ProducersAsync() == 2, "both know the producer");

        _time.Skew += TimeSpan.FromHours(25);

        await Eventually.HoldsAsync(async () => await ProducersAsync() == 0, "both have forgotten it");

        async Task<int> ProducersAsync() =>
            (await Task.WhenAll(_atA.Led.Partition!.Transactions.ProducersAsync(), _atB.Led.Partition!.Transactions.ProducersAsync()))
            .Sum(p => p.Producers.Count);
    }

    [Fact]
    public async Task Compaction_waits_for_a_marker_that_the_secondary_lacks_without_trying_again_and_again()
    {
        var configs = new Dictionary<string, string> { ["cleanup.policy"] = "compact", ["max.compaction.lag.ms"] = "1" };
        var (policy, cleanup) = (TopicPolicy.Of(configs, TopicDefaults.Standard), _atA.Led.Partition!.Cleanup);
        await _atA.Leader.AppendAsync(_atA.Channel, "plain");
        await _atA.WriteAsync(await _producer.BeginAsync(0), "a=1 a=2");
        await Eventually.HoldsAsync(() => _atA.Led.Mirror.NeededFromLsn() == 4, "b has the batch");
        await CleanAsync();
        await _b.LoseAsync(_b.Leader.Id, noticed: false);
        Assert.Equal(KafkaError.None, await _producer.EndAsync(commit: true));
        await _producer.ReachesAsync("CompleteCommit");
        Assert.Equal(3, cleanup.Compaction.Plan(policy, neededFromLsn: 4).ThroughLsn);

        await CleanAsync();

        Assert.Equal("0:=plain 1:a=1 2:a=2 |3", await _atA.ConsumeAsync());
        Assert.Equal(CompactionPlan.None, cleanup.Compaction.Plan(policy, neededFromLsn: 4));
        Tell(_a, 2, new(TopicFilter.All, null, []));
        await Eventually.HoldsAsync(() => _atA.Led.Mirror.NeededFromLsn() > 4, "b is detached");
        await CleanAsync();
        Assert.Equal("0:=plain 2:a=2 |3", await _atA.ConsumeAsync());

        Task CleanAsync()
        {
            _time.Skew += TimeSpan.FromSeconds(1);
            return cleanup.RunAsync(() => policy, default);
        }
    }

    [Theory, Tier(Tier.Gate)]
    [InlineData("a", "b")]
    [InlineData("b", "a")]
    public async Task A_deleted_segment_is_restored_from_the_other_cluster_and_mirroring_goes_on(string damaged, string other)
    {
        var (cluster, channel) = damaged == "a" ? (_a, _atA.Channel) : (_b, _atB.Channel);
        await _atA.WriteAsync(await _producer.BeginAsync(0), "a=1 b=2");
        Assert.Equal(KafkaError.None, await _producer.EndAsync(commit: true));
        await Eventually.HoldsAsync(() => _atB.Led.Log.LastDurableLsn == 3, "b has the transaction");
        await cluster.Leader.FlushAsync();
        await cluster.Leader.CheckpointAsync(rolls: true);
        var blobs = fixture.Logs(cluster.Account).Segments;
        await blobs.DeleteAsync(Assert.Single(await blobs.ListAsync($"{channel}/", default)), default);

        await RepairScene.RunAsync(cluster.Leader, new RepairRequest("job", Scan: [channel]));
        var view = await RepairScene.RunAsync(
            cluster.Leader, new RepairRequest("job", Apply: [channel]), v => cluster.Plane.Change(s => RepairTerms.Grant(s, "n1", v)));

        Assert.Null(Assert.Single(view.Channels).Error);
        Assert.Equal([$"restores offsets 0 to 2 from cluster {other}"], view.Channels[0].Effects(inOffsets: true));
        await _atA.Leader.AppendAsync(_atA.Channel, "next");
        await Eventually.HoldsAsync(() => _atB.Led.Log.ConfirmedLsn == 4 && _atB.Led.Mirror.Cut.Bounds() is null, "b has the next message");
        Assert.Equal("0:a=1 1:b=2 3:=next |4", await _atA.ConsumeAsync());
        Assert.Equal(["1", "2", "next"], await _atB.Leader.TextsAsync(_atB.Channel));
    }

    private static MetadataCopy Copy(CatalogueScene cluster) => cluster.Leader.Services.GetRequiredService<MetadataCopy>();

    private static MirrorPeer[] Only(string id, CatalogueScene cluster) => [new(id, $"{cluster.Plane.Address}", Token, null)];

    private static void Tell(CatalogueScene cluster, long version, StoredRole standing) =>
        cluster.Plane.Replication = new ReplicateStanding(version, Replicates: false) { Mirror = standing };

    private async Task<CatalogueScene> StartAsync(string clusterId)
    {
        var scene = await CatalogueScene.StartAsync(fixture, nodes: 0, ("Cluster:Id", clusterId));
        await scene.AddAsync("n1", _time, ("Cluster:ReplicationSecret", Token));
        await scene.KnownByAllAsync();
        return scene;
    }
}
