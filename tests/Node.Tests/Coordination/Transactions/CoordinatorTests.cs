using Baton.Core.Coordination.Transactions;
using Baton.Core.Http.Messages;
using Baton.Core.Metadata;
using Baton.Core.Runtime.Errors;
using Baton.Edge.Links;
using Baton.Kafka;
using Baton.Kafka.Messages;
using Baton.Node.Cluster;
using Baton.Node.Coordination.Transactions;
using Baton.Node.Tests.Harness;
using Baton.Node.Tests.Metadata;
using Microsoft.Extensions.DependencyInjection;

namespace Baton.Node.Tests.Coordination.Transactions;

/// <summary>The coordinator's routes in a cluster of whole nodes.</summary>
public sealed class CoordinatorTests(NodeFixture fixture) : IClassFixture<NodeFixture>, IAsyncLifetime
{
    private readonly VirtualProcess _time = TestMachine.NewProcess();
    private readonly MarkerFault _markers = new();
    private CatalogueScene _scene = null!;
    private TestPartition[] _logs = null!;

    private TestProducer NewProducer => new(() => _scene.Nodes.FirstOrDefault(n => n != _scene.Leader) ?? _scene.Leader);

    private CoordinatorState Table => _scene.Leader.Services.GetRequiredService<MetadataCopy>().State.Transactions;

    public async ValueTask InitializeAsync() => _scene = await CatalogueScene.StartAsync(fixture, nodes: 0);

    public async ValueTask DisposeAsync() => await _scene.DisposeAsync();

    [Theory, Tier(Tier.Gate)]
    [InlineData(true, "CompleteCommit", "0:a=1 |1", 41)]
    [InlineData(false, "CompleteAbort", "|2", -1)]
    public async Task Records_on_two_nodes_and_offsets_count_together_or_not_at_all(bool commit, string state, string consumed, long offset)
    {
        var producer = await StartAsync(nodes: 2);
        var txn = await producer.BeginAsync(0, 1);
        await Task.WhenAll(_logs.Select(log => log.WriteAsync(txn, "a=1")));
        Assert.Equal(KafkaError.InvalidTxnState, await producer.CommitOffsetAsync(41));
        Assert.Equal((KafkaError.None, KafkaError.None), (await producer.AddGroupAsync(), await producer.CommitOffsetAsync(41)));
        Assert.Equal((-1, KafkaError.UnstableOffsetCommit), await producer.OffsetAsync());
        Assert.Equal((-1, KafkaError.None), await producer.OffsetAsync(requireStable: false));
        Assert.Equal(["|0", "|0"], await ConsumeAsync());

        Assert.Equal(KafkaError.None, await producer.EndAsync(commit));

        await producer.ReachesAsync(state);
        Assert.Equal([consumed, consumed], await ConsumeAsync());
        Assert.Equal((offset, KafkaError.None), await producer.OffsetAsync());
        Assert.Equal((KafkaError.None, KafkaError.InvalidTxnState), (await producer.EndAsync(commit), await producer.EndAsync(!commit)));
        await _scene.EqualAsync();
    }

    [Fact]
    public async Task A_new_instance_aborts_the_open_transaction_and_fences_every_request_of_the_old_one()
    {
        var old = await StartAsync();
        var txn = await old.BeginAsync(0);
        await _logs[0].WriteAsync(txn, "a=x");

        var next = await NewProducer.InitAsync();

        Assert.Equal((old.ProducerId, 0, 1), (next.ProducerId, old.Epoch, next.Epoch));
        Assert.Equal("|2", await _logs[0].ConsumeAsync());
        KafkaError[] errors =
        [
            .. await old.AddAsync([0]), await old.AddGroupAsync(), await old.CommitOffsetAsync(1), await old.EndAsync(commit: true),
            (await old.TryInitAsync(1_000)).Error,
        ];
        Every.Item(errors, e => Assert.Equal(KafkaError.ProducerFenced, e));
        Assert.Equal(TransactionError.ProducerFenced, (await old.LookUpAsync(0)).Error);
    }

    [Fact]
    public async Task A_transaction_that_times_out_is_aborted_and_its_producer_must_initialise_again()
    {
        var producer = await StartAsync();
        await _logs[0].WriteAsync(await producer.BeginAsync(0), "a=x");

        _time.Skew += TimeSpan.FromMinutes(11);

        await producer.ReachesAsync("CompleteAbort");
        Assert.Equal(("|2", KafkaError.ProducerFenced), (await _logs[0].ConsumeAsync(), await producer.EndAsync(commit: true)));
        await (await producer.InitAsync()).BeginAsync(0);
    }

    [Fact]
    public async Task Delayed_requests_and_batches_neither_end_nor_begin_nor_join_a_later_transaction()
    {
        var producer = await StartAsync();
        var beforeAdd = await producer.VersionAsync();
        var first = await producer.BeginAsync(0, 1);
        await _logs[0].WriteAsync(first, "a=1");
        var beforeEnd = await producer.VersionAsync();
        Assert.Equal(KafkaError.None, await producer.EndAsync(commit: true, beforeEnd));
        await producer.ReachesAsync("CompleteCommit");

        Assert.Equal([KafkaError.ConcurrentTransactions], await producer.AddAsync([0], beforeAdd));
        Assert.Empty(Table.ById);
        await RefusesFirstAsync();

        var second = await producer.BeginAsync(0, 1);
        await _logs[0].WriteAsync(second, "a=x");
        var before = Table;
        Assert.Equal(KafkaError.ConcurrentTransactions, await producer.EndAsync(commit: true, beforeEnd));
        Assert.Same(before, Table);
        await RefusesFirstAsync();
        Assert.Equal(["0:a=1 |1", "|0"], await ConsumeAsync());

        async Task RefusesFirstAsync() => Every.Item(
            await Task.WhenAll(_logs.Select(log => log.SendAsync(first, "a=late"))),
            r => Assert.Equal("InvalidTransactionState", r.Problem?.Code));
    }

    [Fact, Tier(Tier.Gate)]
    public async Task The_next_coordinator_writes_the_markers_that_a_decided_transaction_lacks()
    {
        var producer = await StartAsync(nodes: 2);
        var txn = await producer.BeginAsync(0, 1);
        await Task.WhenAll(_logs.Select(log => log.WriteAsync(txn, "a=1")));
        Assert.Equal((KafkaError.None, KafkaError.None), (await producer.AddGroupAsync(), await producer.CommitOffsetAsync(41)));
        _markers.AreRefused = true;

        Assert.Equal(KafkaError.None, await producer.EndAsync(commit: true));
        Assert.Equal("PrepareCommit", (await producer.DescribeAsync()).State);
        Assert.Equal((-1, KafkaError.UnstableOffsetCommit), await producer.OffsetAsync());
        Assert.Equal("|0", await _logs.Single(log => log.Leader != _scene.Leader).ConsumeAsync());
        await _scene.LoseAsync(_scene.Leader.Id);

        await producer.ReachesAsync("CompleteCommit");
        Assert.Equal(["0:a=1 |1", "0:a=1 |1"], await ConsumeAsync());
        Assert.Equal((41, KafkaError.None), await producer.OffsetAsync());
    }

    [Fact]
    public async Task A_call_to_partitions_tries_the_current_route_even_if_its_time_is_over()
    {
        await StartAsync(nodes: 2);
        PartitionKey[] both = [new(TestProducer.Topic, 0), new(TestProducer.Topic, 1)];

        var found = await _scene.Leader.Services.GetRequiredService<PartitionCalls>().CallAsync(both, new([]), TimeSpan.Zero, default);

        Assert.Equal(2, found.Count);
    }

    [Fact]
    public async Task A_partition_aborts_a_transaction_that_the_metadata_does_not_have_and_opens_none_for_it()
    {
        var txn = await (await StartAsync()).BeginAsync(0, 1);
        await _logs[0].WriteAsync(txn, "a=x");

        await _scene.Leader.Coordinator().StoreAsync([new DeleteTransaction(txn.Id)]);

        await Eventually.HoldsAsync(async () => await _logs[0].OffsetAsync(-1, Isolation.Committed) == 2, "it is aborted");
        Assert.Equal("|2", await _logs[0].ConsumeAsync());
        Assert.Equal("InvalidTransactionState", (await _logs[1].SendAsync(txn, "a=x")).Problem?.Code);
    }

    [Fact]
    public async Task Invalid_requests_get_Kafkas_errors_and_write_nothing()
    {
        var producer = await StartAsync(1, ("Metadata:MaxTransactionTimeoutMs", "600000"));
        var before = Table;

        Assert.Equal(KafkaError.InvalidTransactionTimeout, (await NewProducer.TryInitAsync(600_001)).Error);
        Assert.Equal(KafkaError.InvalidTransactionTimeout, (await NewProducer.TryInitAsync(0)).Error);
        Assert.Equal(KafkaError.InvalidRequest, (await (NewProducer with { Id = "" }).TryInitAsync(1_000)).Error);
        Assert.Equal([KafkaError.OperationNotAttempted, KafkaError.UnknownTopicOrPartition], await producer.AddAsync([0, 2]));
        Assert.Equal([KafkaError.InvalidProducerIdMapping], await (producer with { Id = "other" }).AddAsync([0]));
        Assert.Equal(KafkaError.InvalidTxnState, await producer.EndAsync(commit: true));
        Assert.Equal(TransactionError.InvalidTxnState, (await producer.LookUpAsync(0)).Error);
        await TestNode.ProblemAsync(_scene.Leader.PostRawAsync("transactions/end", "x"), ApiErrorCode.InvalidArgument);
        foreach (var body in new[] { "{}", """{"transactionalId":null}""", """{"transactionalId":"app","partitions":[{}]}""" })
        {
            await TestNode.ProblemAsync(_scene.Leader.PostRawAsync("transactions/lookup", body), ApiErrorCode.InvalidArgument);
        }

        Assert.Same(before, Table);
    }

    [Fact]
    public async Task Offsets_of_a_member_are_accepted_in_its_generation_only()
    {
        var producer = await StartAsync(1, ("Metadata:GroupDelayMs", "0"));
        var member = await producer.CallAsync<JoinGroupResponse>(
            "groups/join?clientId=c&clientHost=/127.0.0.1&version=3",
            new JoinGroupRequest(TestProducer.Group, 300_000, 300_000, "", null, "consumer", [new("range", new byte[1])]));
        await producer.AddGroupAsync();

        Assert.Equal(KafkaError.UnknownMemberId, await producer.CommitOffsetAsync(1, "gone", member.Generation));
        Assert.Equal(KafkaError.IllegalGeneration, await producer.CommitOffsetAsync(2, member.MemberId, member.Generation + 1));
        Assert.Equal((-1, KafkaError.None), await producer.OffsetAsync());
        Assert.Equal(KafkaError.None, await producer.CommitOffsetAsync(3, member.MemberId, member.Generation));
        await producer.EndAsync(commit: true);
        Assert.Equal((3, KafkaError.None), await producer.OffsetAsync(requireStable: false));
    }

    [Fact]
    public async Task Operators_see_transactions_their_partitions_and_where_they_begin()
    {
        var producer = await StartAsync();
        await (NewProducer with { Id = "idle" }).InitAsync();
        await _logs[1].Leader.AppendAsync(_logs[1].Channel, "plain");
        await _logs[1].WriteAsync(await producer.BeginAsync(1), "a=1 a=2");
        _time.Skew += TimeSpan.FromMinutes(1);

        var described = await producer.DescribeAsync();
        var known = await TestNode.OkAsync<KnownProducers>(_scene.Leader.Client.GetAsync($"channels/{_logs[1].Channel}/producers"));

        Assert.Equal(("Ongoing", 600_000, producer.ProducerId), (described.State, described.TimeoutMs, described.ProducerId));
        Assert.Equal([1], Assert.Single(described.Topics).Partitions);
        Assert.Equal([(producer.ProducerId, 1, 2L)], known.Producers.Select(p => (p.ProducerId, p.LastSequence, p.OpenFromLsn)));
        Assert.Equal([new PartitionKey(TestProducer.Topic, 0)], (await producer.LookUpAsync(0, 1)).NotIncluded);
        Assert.Equal(KafkaError.TransactionalIdNotFound, (await (producer with { Id = "none" }).DescribeAsync()).Error);
        Assert.Equal("app=Ongoing idle=Empty", await ListAsync(new([], [])));
        Assert.Equal("idle=Empty ?Odd", await ListAsync(new(["Empty", "Odd"], [])));
        Assert.Equal("app=Ongoing", await ListAsync(new([], [producer.ProducerId])));
        Assert.Equal(("app=Ongoing", ""), (await ListAsync(new([], [], 59_000)), await ListAsync(new([], [], 599_000))));

        async Task<string> ListAsync(ListTransactionsRequest request)
        {
            var listed = await producer.CallAsync<ListTransactionsResponse>("transactions/list", request);
            var unknown = listed.UnknownStates.Select(s => $"?{s}");
            return string.Join(' ', listed.Transactions.Select(t => $"{t.TransactionalId}={t.State}").Concat(unknown));
        }
    }

    /// <summary>A topic of two partitions, which two nodes share, and a producer that asks a node other than the coordinator.</summary>
    private async Task<TestProducer> StartAsync(int nodes = 1, params (string Key, string Value)[] settings)
    {
        for (var i = 1; i <= nodes; i++)
        {
            await _scene.AddConfiguredAsync(
                $"n{i}", b => _markers.AddTo(b.Services.AddSingleton<TimeProvider>(_time)), settings);
        }

        await _scene.KnownByAllAsync();
        _logs = await TestProducer.CreateTopicAsync(_scene, partitions: 2);
        Assert.Equal(nodes, _logs.DistinctBy(log => log.Leader).Count());
        return await NewProducer.InitAsync();
    }

    private Task<string[]> ConsumeAsync() => Task.WhenAll(_logs.Select(log => log.ConsumeAsync()));

    /// <summary>Fails the coordinator's calls to other nodes.</summary>
    private sealed class MarkerFault
    {
        public bool AreRefused { get; set; }

        public void AddTo(IServiceCollection services)
        {
            var create = services.Last(service => service.ServiceType == typeof(ILinks)).ImplementationFactory!;
            services.AddSingleton(s => (LinkPool)create(s)).AddSingleton<ILinks>(s => new Links(this, s.GetRequiredService<LinkPool>()));
        }

        private sealed class Links(MarkerFault fault, LinkPool pool) : ILinks
        {
            public ILink To(LinkPeer node) => new Link(fault, pool.To(node));
        }

        private sealed class Link(MarkerFault fault, ILink link) : ILink
        {
            public Task<ReadOnlyMemory<byte>> CallAsync(LinkApi api, IReadOnlyList<ReadOnlyMemory<byte>> request, CancellationToken ct) =>
                fault.AreRefused && api == LinkApi.Http
                    ? throw new ApiException(ApiErrorCode.Unavailable, "refused by the test")
                    : link.CallAsync(api, request, ct);
        }
    }
}
