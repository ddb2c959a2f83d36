using Baton.Core.Metadata;
using Baton.Core.Pairs.Cdc;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Roles;
using Baton.Core.Promotion;
using Baton.Kafka;
using Baton.Node.Cluster;
using Baton.Node.Tests.Harness;
using Baton.Node.Tests.Metadata;
using Microsoft.Extensions.DependencyInjection;

namespace Baton.Node.Tests.Coordination.Transactions;

/// <summary>Cluster b mirrors a, and has two nodes, so that one partition can stall while the other and the metadata go on.</summary>
public sealed class ConsistentCutTests(NodeFixture fixture) : IClassFixture<NodeFixture>, IAsyncLifetime
{
    private const string Token = TestNode.ReplicationSecret;

    private CatalogueScene _a = null!;
    private CatalogueScene _b = null!;
    private TestPartition[] _atA = null!;
    private TestPartition[] _atB = null!;
    private TestProducer _producer = null!;
    private int _live;
    private int _stalled;

    private MetadataState OfB => StateOf(_b.Leader);

    public async ValueTask InitializeAsync()
    {
        (_a, _b) = (await CatalogueScene.StartAsync(fixture, 2, Of("a")), await CatalogueScene.StartAsync(fixture, 2, Of("b")));
        Tell(_b, 1, new(TopicFilter.All, "a", Only("a", _a)));
        Tell(_a, 1, new(TopicFilter.All, null, Only("b", _b)));
        await Eventually.HoldsAsync(() => OfB.Cut is not null, "b has a cut");
        _atA = await TestProducer.CreateTopicAsync(_a, partitions: 4);
        _atB = await Task.WhenAll(Enumerable.Range(0, 4).Select(p => TestProducer.PartitionAsync(_b, p)));
        (_live, _stalled) = (Array.FindIndex(_atB, p => p.Leader == _b.Leader), Array.FindIndex(_atB, p => p.Leader != _b.Leader));
        _producer = await new TestProducer(() => _a.Leader).InitAsync();
        await Eventually.HoldsAsync(() => _atA.All(p => p.Led.Mirror.CheckRole() is null), "a accepts writes");
        await CommitAsync(1);
        await Eventually.HoldsAsync(() => OfB is { OffsetCount: 1, Transactions.ById.IsEmpty: true }, "the cut has the commit");
    }

    public async ValueTask DisposeAsync()
    {
        await _b.DisposeAsync();
        await _a.DisposeAsync();
    }

    [Theory, Tier(Tier.Gate)]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_promotion_returns_to_the_cut_that_a_stalled_partition_has_held(bool hasNewLeader)
    {
        var stalled = await StallAndCommitAsync();
        await _atA[_live].Led.Partition!.Kafka.DeleteMessagesAsync(3, default);
        await CatalogueScene.WriteAsync(_a.Leader, new CreateTopic("later", 1, 1));
        await Eventually.HoldsAsync(() => OfB.Topics.ContainsKey("later"), "topics do not wait for the cut");
        await Eventually.HoldsAsync(() => _atA[_live].Led.Mirror.Secondaries.Of("b")?.Lsn == 6, "b has acknowledged the markers");
        Assert.Equal((3, 3), (_atA[_live].Led.Mirror.NeededFromLsn(), _atB[_live].Led.Mirror.NeededFromLsn()));
        await LoseAAsync();
        if (hasNewLeader)
        {
            var old = _b.Leader;
            await _b.AddAsync("n3", Of("b"));
            await old.FlushAsync();
            await old.CheckpointAsync(rolls: true);
            await _b.LoseAsync(old.Id);
        }

        await PromoteAsync(stalled);

        await Eventually.HoldsAsync(() => _atB[_live].Led.Log.OpenTransactions == 0, "the reopened transaction is aborted");
        Assert.Equal(("1", "1"), (await _atB[_live].ReadAsync(), await _atB[_stalled].ReadAsync()));
        Assert.Equal((1, KafkaError.None), await (_producer with { Node = () => _b.Leader }).OffsetAsync());
        Assert.Equal(new LsnRange(4, 6), Assert.Single(_atB[_live].Led.Log.Voids));
        Assert.Equal(0, OfB.Transactions.Recovery.TornCount);
    }

    [Fact, Tier(Tier.Gate)]
    public async Task Keeping_all_voids_nothing_and_names_the_torn_transaction()
    {
        var stalled = await StallAndCommitAsync();
        await LoseAAsync();

        await PromoteAsync(stalled, PromotionMode.KeepAll);

        Assert.Equal(("1 2 3", "1"), (await _atB[_live].ReadAsync(), await _atB[_stalled].ReadAsync()));
        Assert.NotEmpty(OfB.Transactions.Recovery.Torn);
    }

    [Fact, Tier(Tier.Gate)]
    public async Task The_cut_and_the_start_go_on_when_the_stalled_partition_is_back()
    {
        var stalled = await StallAndCommitAsync();
        await _atA[_live].Led.Partition!.Kafka.DeleteMessagesAsync(3, default);

        await _b.AddAsync(stalled, Of("b"));

        await Eventually.HoldsAsync(() => _atB[_live].Led is { Log.StartLsn: 3 } led && led.Mirror.Cut.Bounds() is null, "b has caught up");
        Assert.Equal(4, OfB.Groups.Values.Single().OffsetOf(TestProducer.Topic, 0)!.Offset);
    }

    [Fact, Tier(Tier.Gate)]
    public async Task Under_RPO_0_an_open_transaction_commits_at_the_promoted_cluster_behind_a_small_gap()
    {
        await _atA[_live].WriteAsync(await _producer.BeginAsync(_live), "k=2");
        Tell(_a, 2, new(TopicFilter.All, null, Only("b", _b)) { MaxLagMs = 0 });
        await Eventually.HoldsAsync(() => OfB.BestMode() == PromotionMode.Lossless, "b relies on RPO 0");
        await LoseAAsync();

        await PromoteAsync(stalled: null);

        var atB = _producer with { Node = () => _b.Leader };
        Assert.Equal(KafkaError.None, await atB.EndAsync(commit: true));
        await atB.ReachesAsync("CompleteCommit");
        Assert.Equal(("1 2", (2 * SmallGap.Span) + 1), (await _atB[_live].ReadAsync(), _atB[_live].Led.Log.LastDurableLsn));
    }

    private static (string, string)[] Of(string clusterId) => [("Cluster:Id", clusterId), ("Cluster:ReplicationSecret", Token)];

    private static MetadataState StateOf(TestNode node) => node.Services.GetRequiredService<MetadataCopy>().State;

    private static MirrorPeer[] Only(string id, CatalogueScene cluster) => [new(id, $"{cluster.Plane.Address}", Token, null)];

    private static void Tell(CatalogueScene cluster, long version, StoredRole standing) =>
        cluster.Plane.Replication = new ReplicateStanding(version, Replicates: false) { Mirror = standing };

    private async Task CommitAsync(int n)
    {
        var txn = await _producer.BeginAsync(_live, _stalled);
        await _atA[_stalled].WriteAsync(txn, $"k={n}");
        await _atA[_live].WriteAsync(txn, $"k={n}");
        KafkaError[] errors = [await _producer.AddGroupAsync(), await _producer.CommitOffsetAsync(n), await _producer.EndAsync(true)];
        Every.Item(errors, e => Assert.Equal(KafkaError.None, e));
    }

    private async Task<string> StallAndCommitAsync()
    {
        var stalled = _atB[_stalled].Leader.Id;
        await _b.LoseAsync(stalled, noticed: false);
        await CommitAsync(2);
        await CommitAsync(3);
        await Eventually.HoldsAsync(() => _atB[_live].Led.Log.LastDurableLsn == 6, "one partition has both commits");
        return stalled;
    }

    private async Task LoseAAsync()
    {
        foreach (var node in _a.Nodes.ToList())
        {
            await _a.LoseAsync(node.Id, noticed: false);
        }
    }

    private async Task PromoteAsync(string? stalled, PromotionMode? mode = null)
    {
        Tell(_b, 2, new(TopicFilter.All, null, []) { PrimarySince = 2, PromotedFrom = "a", PromoteAs = mode });
        await (stalled is null ? Task.CompletedTask : _b.AddAsync(stalled, Of("b")));
        await Eventually.HoldsAsync(
            () => _b.Nodes.All(n => StateOf(n).Transactions.Recovery is { Epoch: 1, IsDone: true }),
            "b has recovered");
    }
}
