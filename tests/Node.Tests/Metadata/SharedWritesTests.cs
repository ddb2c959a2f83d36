using Baton.Core.Metadata;
using Baton.Kafka;
using Baton.Kafka.Messages;
using Baton.Node.Cluster;
using Baton.Node.Coordination;
using Baton.Node.Metadata.Store;
using Baton.Node.Tests.Coordination.Groups;
using Baton.Node.Tests.Coordination.Transactions;
using Baton.Node.Tests.Harness;
using Microsoft.Extensions.DependencyInjection;

namespace Baton.Node.Tests.Metadata;

/// <summary>What goes on while a write of the metadata log is held, and so costs no interval of pacing.</summary>
public sealed class SharedWritesTests(NodeFixture fixture) : IClassFixture<NodeFixture>, IAsyncLifetime
{
    private readonly MetadataCalls _calls = new();
    private readonly VirtualProcess _time = TestMachine.NewProcess();
    private CatalogueScene _scene = null!;

    private TestProducer Client => new(() => _scene.Leader);

    private Coordinator Coordinator => _scene.Leader.Coordinator();

    private MetadataState Durable => _scene.Leader.Services.GetRequiredService<MetadataCopy>().State;

    public async ValueTask InitializeAsync()
    {
        _scene = await CatalogueScene.StartAsync(fixture, nodes: 0);
        await _scene.AddConfiguredAsync(
            "n1",
            b => b.Services.AddSingleton<ILogInterceptor>(_calls).AddSingleton<TimeProvider>(_time),
            ("Metadata:GroupDelayMs", "0"),
            ("Wal:CloseTimeoutMs", "0"));
        await _scene.KnownByAllAsync();
    }

    public async ValueTask DisposeAsync() => await _scene.DisposeAsync();

    [Theory, Tier(Tier.Gate)]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_commit_holds_while_its_completion_is_queued_and_when_that_is_lost(bool crashes)
    {
        var (producer, log) = await BeginAsync();
        var held = _calls.HoldAppends(when: () => Durable.Transactions.ById.Keys.Any(Coordinator.Transactions.IsComplete));

        Assert.Equal(KafkaError.None, await producer.EndAsync(commit: true));
        await Eventually.HoldsAsync(
            () => Durable.Transactions.ById.Keys.Any(Coordinator.Transactions.IsComplete), "the markers are written");

        if (crashes)
        {
            await _scene.AddAsync("n2");
            await _scene.LoseAsync("n1");
            await producer.ReachesAsync("CompleteCommit");
        }
        else
        {
            var (offset, next) = (producer.OffsetAsync(), producer.BeginAsync(0));
            await Eventually.HoldsAsync(() => !Coordinator.Store.Queued.Transactions.ById.IsEmpty, "the next one is queued");
            held.SetResult();
            Assert.Equal((41, KafkaError.None), await offset);
            await next;
        }

        Assert.Equal(("0:a=1 |1", 2), (await log.ConsumeAsync(), log.Led.Log.LastDurableLsn));
        Assert.Equal((41, KafkaError.None), await producer.OffsetAsync());
    }

    [Fact]
    public async Task From_the_second_transaction_on_AddOffsetsToTxn_waits_for_no_write_and_outlasts_a_crash()
    {
        var (producer, _) = await BeginAsync();
        await producer.EndAsync(commit: true);
        await producer.BeginAsync(0);
        _calls.HoldAppends();
        await Coordinator.Store.WriteAsync(MetadataWrite.Of(new CreateConsumerGroup("other")) with { Level = WriteLevel.Queued }, default);

        Assert.Equal(KafkaError.None, await producer.AddGroupAsync());

        await _scene.AddAsync("n2");
        await _scene.LoseAsync("n1");
        Assert.Equal(KafkaError.None, await producer.CommitOffsetAsync(42));
    }

    [Fact]
    public async Task A_members_unchanged_commit_is_written_only_after_a_missing_sequence_or_five_minutes()
    {
        await TestProducer.CreateTopicAsync(_scene, partitions: 1);
        var member = await Client.CallAsync<JoinGroupResponse>("groups/join?clientId=c&clientHost=h&version=3", CoordinatorScene.Join());
        await Client.CallAsync<SyncGroupResponse>(
            "groups/sync", new SyncGroupRequest(TestProducer.Group, member.Generation, member.MemberId, null, null, null, []));

        Assert.True(await WritesAsync(sequence: 1, offset: 5));
        Assert.False(await WritesAsync(sequence: 2, offset: 5));
        Assert.False(await WritesAsync(sequence: 3, offset: 5));
        Assert.True(await WritesAsync(sequence: 4, offset: 6));
        Assert.False(await WritesAsync(sequence: 3, offset: 5));
        Assert.True(await WritesAsync(sequence: 6, offset: 6));
        _time.Skew += TimeSpan.FromMinutes(6);
        Assert.True(await WritesAsync(sequence: 7, offset: 6));
        Assert.True(await WritesAsync(sequence: 8, offset: 6, metadata: "new"));

        async Task<bool> WritesAsync(long sequence, long offset, string? metadata = null)
        {
            // A rewritten offset differs only in its time.
            _time.Skew += TimeSpan.FromSeconds(1);
            var before = Durable.Groups;
            var commit = new OffsetCommitRequest(
                TestProducer.Group, member.Generation, member.MemberId, null, -1, [new(TestProducer.Topic, [new(0, offset, 0, metadata)])]);
            var response = (OffsetCommitResponse)await _scene.Leader.HandleAsync(commit, new() { Producer = new("connection", sequence) });
            Assert.Equal(KafkaError.None, response.Topics[0].Partitions[0].Error);
            return !ReferenceEquals(before, Durable.Groups);
        }
    }

    [Fact]
    public async Task Mirrored_commands_and_the_deletions_of_many_groups_are_all_queued_before_the_first_is_durable()
    {
        string[] groups = [.. Enumerable.Range(0, 2_500).Select(i => $"g{i}")];

        await QueuesAsync(() => Coordinator.Mirrored.WriteAsync(groups.Select(g => new CreateConsumerGroup(g)), version: 0), left: 2_500);
        await QueuesAsync(
            () => Client.CallAsync<DeleteGroupsResponse>("groups/delete", new DeleteGroupsRequest([.. groups[..100], "g0"])), left: 2_400);

        async Task QueuesAsync(Func<Task> writeAsync, int left)
        {
            var (held, writing) = (_calls.HoldAppends(), writeAsync());
            await Eventually.HoldsAsync(() => Coordinator.Store.Queued.Groups.Count == left, "all are queued");
            await TestMachine.UntilIdleAsync();
            Assert.False(writing.IsCompleted);
            held.SetResult();
            await writing;
            Assert.Equal(left, Durable.Groups.Count);
        }
    }

    private async Task<(TestProducer Producer, TestPartition Log)> BeginAsync()
    {
        var (log, producer) = ((await TestProducer.CreateTopicAsync(_scene, partitions: 1))[0], await Client.InitAsync());
        await log.WriteAsync(await producer.BeginAsync(0), "a=1");
        Assert.Equal((KafkaError.None, KafkaError.None), (await producer.AddGroupAsync(), await producer.CommitOffsetAsync(41)));
        return (producer, log);
    }
}
