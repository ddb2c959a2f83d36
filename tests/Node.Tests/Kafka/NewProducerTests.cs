using Baton.Core.Metadata;
using Baton.Core.Runtime.Errors;
using Baton.Node.Tests.Coordination.Transactions;
using Baton.Node.Tests.Harness;
using Baton.Node.Tests.Metadata;

namespace Baton.Node.Tests.Kafka;

/// <summary>The first batch that a partition sees of a producer, in a cluster of whole nodes.</summary>
public sealed class NewProducerTests(NodeFixture fixture) : IClassFixture<NodeFixture>, IAsyncLifetime
{
    private const string OutOfOrder = nameof(ApiErrorCode.OutOfOrderSequence);

    private readonly VirtualProcess _time = TestMachine.NewProcess();
    private CatalogueScene _scene = null!;

    public async ValueTask InitializeAsync()
    {
        _scene = await CatalogueScene.StartAsync(fixture, nodes: 0);
        await _scene.AddAsync("n1", _time);
        await _scene.AddAsync("n2", _time);
        await _scene.KnownByAllAsync();
    }

    public async ValueTask DisposeAsync() => await _scene.DisposeAsync();

    [Fact, Tier(Tier.Gate)]
    public async Task A_new_producer_starts_at_sequence_0_although_it_is_older_than_its_topic()
    {
        var producer = await TestProducer.IssueIdAsync(_scene.Follower);
        var partition = await CreateTopicAsync();

        Assert.Equal(OutOfOrder, await partition.ProduceAsync(producer, sequence: 1));
        Assert.Equal(OutOfOrder, await partition.ProduceAsync(producer, sequence: 1));
        Assert.Null(await partition.ProduceAsync(producer, sequence: 0));
        Assert.Null(await partition.ProduceAsync(producer, sequence: 1));
    }

    [Fact, Tier(Tier.Gate)]
    public async Task A_new_transactional_producer_starts_at_sequence_0()
    {
        var partition = await CreateTopicAsync();
        var txn = await (await new TestProducer(() => _scene.Leader).InitAsync()).BeginAsync(0);

        Assert.Equal(OutOfOrder, await partition.ProduceAsync(txn.ProducerId, sequence: 1, txn.Id));
        Assert.Null(await partition.ProduceAsync(txn.ProducerId, sequence: 0, txn.Id));
    }

    [Fact, Tier(Tier.Gate)]
    public async Task The_next_leader_tells_an_expired_producer_from_a_new_one()
    {
        var partition = await CreateTopicAsync();
        var (expired, idle) = (await TestProducer.IssueIdAsync(_scene.Leader), await TestProducer.IssueIdAsync(_scene.Leader));
        Assert.Null(await partition.ProduceAsync(expired, sequence: 0));
        await partition.Led.Partition!.Transactions.ExpireProducersAsync(_time.GetUtcNow().AddHours(1), long.MaxValue);
        await partition.Leader.CheckpointAsync();

        await _scene.LoseAsync(partition.Leader.Id);
        partition = await TestProducer.PartitionAsync(_scene, 0);

        Assert.Empty((await partition.Led.Partition!.Transactions.ProducersAsync()).Producers);
        Assert.Equal(OutOfOrder, await partition.ProduceAsync(idle, sequence: 1));
        Assert.Null(await partition.ProduceAsync(expired, sequence: 1));
    }

    [Fact, Tier(Tier.Gate)]
    public async Task Only_an_older_producer_skips_sequences_in_a_topic_that_was_created_again_after_the_clock_went_back()
    {
        await CreateTopicAsync();
        _time.Skew += TimeSpan.FromSeconds(1);
        var older = await TestProducer.IssueIdAsync(_scene.Leader);
        _time.Skew += TimeSpan.FromSeconds(-1);
        await CatalogueScene.WriteAsync(_scene.Leader, new DeleteTopic(TestProducer.Topic));
        var created = await CatalogueScene.WriteAsync(_scene.Leader, new CreateTopic(TestProducer.Topic, 1, 1));
        var younger = await TestProducer.IssueIdAsync(_scene.Leader);
        var (_, channel, leader, term, _, _, _) = created.Topics![0].Partitions[0];
        await _scene.Node(leader!).LeadsAsync(channel, term);
        var partition = new TestPartition(() => _scene.Node(leader!), channel);

        Assert.Equal(OutOfOrder, await partition.ProduceAsync(younger, sequence: 5));
        Assert.Null(await partition.ProduceAsync(older, sequence: 5));
    }

    private async Task<TestPartition> CreateTopicAsync() => (await TestProducer.CreateTopicAsync(_scene, partitions: 1))[0];
}
