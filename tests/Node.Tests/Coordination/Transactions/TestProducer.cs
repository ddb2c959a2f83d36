using Baton.Core.Coordination.Transactions;
using Baton.Core.Log.Producers;
using Baton.Core.Metadata;
using Baton.Kafka;
using Baton.Kafka.Messages;
using Baton.Node.Tests.Harness;
using Baton.Node.Tests.Metadata;

namespace Baton.Node.Tests.Coordination.Transactions;

/// <summary>A transactional producer of one topic, with the calls that its gateway makes.</summary>
internal sealed record TestProducer(Func<TestNode> Node, string Id = "app", long ProducerId = -1, short Epoch = -1)
{
    public const string Topic = "t", Group = "My App";

    /// <summary>Creates the topic, and waits until its partitions are led.</summary>
    public static async Task<TestPartition[]> CreateTopicAsync(CatalogueScene scene, int partitions)
    {
        await Eventually.HoldsAsync(
            async () =>
            {
                using var response = await CatalogueScene.SendAsync(scene.Leader, new CreateTopic(Topic, partitions, 1));
                return response.IsSuccessStatusCode;
            },
            "the topic is created");
        return await Task.WhenAll(Enumerable.Range(0, partitions).Select(p => PartitionAsync(scene, p)));
    }

    /// <summary>Waits until a partition of the topic is led.</summary>
    public static async Task<TestPartition> PartitionAsync(CatalogueScene scene, int partition)
    {
        var channel = $"{Topic}-{partition}";
        await Eventually.HoldsAsync(() => scene.Plane.State.Channels.GetValueOrDefault(channel)?.Leader is not null, "it has a leader");
        var log = new TestPartition(() => scene.Node(scene.Plane.State.Channels[channel].Leader!), channel);
        await log.Leader.LeadsAsync(channel, scene.Plane.State.Channels[channel].Term);
        return log;
    }

    /// <summary>The id of a new idempotent producer.</summary>
    public static async Task<long> IssueIdAsync(TestNode node) =>
        (await TestNode.OkAsync<ProducerIdResponse>(node.PostRawAsync("transactions/producer-id", "{}"))).ProducerId;

    public async Task<TestProducer> InitAsync(int timeoutMs = 600_000)
    {
        InitProducerIdResponse response = null!;
        await Eventually.HoldsAsync(
            async () => (response = await TryInitAsync(timeoutMs)).Error != KafkaError.ConcurrentTransactions, "the previous one is over");
        Assert.Equal(KafkaError.None, response.Error);
        return this with { ProducerId = response.ProducerId, Epoch = response.ProducerEpoch };
    }

    public Task<InitProducerIdResponse> TryInitAsync(int timeoutMs) =>
        WriteAsync<InitProducerIdResponse>("init", new InitProducerIdRequest(Id, timeoutMs, ProducerId, Epoch));

    /// <summary>Adds partitions, as soon as the previous transaction is complete. Returns what its batches are bound to.</summary>
    public async Task<Txn> BeginAsync(params int[] partitions)
    {
        KafkaError[] errors = [];
        await Eventually.HoldsAsync(
            async () => (errors = await AddAsync(partitions))[0] != KafkaError.ConcurrentTransactions, "the previous one is over");
        Every.Item(errors, e => Assert.Equal(KafkaError.None, e));
        var found = await LookUpAsync(partitions);
        Assert.Empty(found.NotIncluded!);
        return new Txn(found.TxnId, ProducerId);
    }

    public async Task<KafkaError[]> AddAsync(int[] partitions, long? version = null)
    {
        var request = new AddPartitionsToTxnRequest(Id, ProducerId, Epoch, [new(Topic, partitions)]);
        var response = await WriteAsync<AddPartitionsToTxnResponse>("add-partitions", request, version);
        return [.. response.Topics[0].Partitions.Select(p => p.Error)];
    }

    public async Task<KafkaError> AddGroupAsync() =>
        (await WriteAsync<AddOffsetsToTxnResponse>("add-offsets", new AddOffsetsToTxnRequest(Id, ProducerId, Epoch, Group))).Error;

    public async Task<KafkaError> CommitOffsetAsync(long offset, string memberId = "", int generation = -1)
    {
        var request = new TxnOffsetCommitRequest(Id, Group, ProducerId, Epoch, generation, memberId, null, [new(Topic, [new(0, offset)])]);
        return (await WriteAsync<TxnOffsetCommitResponse>("commit-offsets", request)).Topics[0].Partitions[0].Error;
    }

    public async Task<KafkaError> EndAsync(bool commit, long? version = null) =>
        (await WriteAsync<EndTxnResponse>("end", new EndTxnRequest(Id, ProducerId, Epoch, commit), version)).Error;

    public async Task<long> VersionAsync() =>
        (await TestNode.OkAsync<TransactionFound>(Node().PostAsync("transactions/lookup", new TransactionLookup(Id)))).Version;

    public Task<TransactionFound> LookUpAsync(params int[] partitions) => TestNode.OkAsync<TransactionFound>(Node().PostAsync(
        "transactions/lookup", new TransactionLookup(Id, ProducerId, Epoch, [.. partitions.Select(p => new PartitionKey(Topic, p))])));

    public async Task<DescribedTransaction> DescribeAsync() =>
        (await CallAsync<DescribeTransactionsResponse>("transactions/describe", new DescribeTransactionsRequest([Id]))).Transactions[0];

    public Task ReachesAsync(string state) => Eventually.HoldsAsync(async () => (await DescribeAsync()).State == state, $"it is {state}");

    /// <summary>The group's offset in partition 0.</summary>
    public async Task<(long Offset, KafkaError Error)> OffsetAsync(bool requireStable = true)
    {
        var request = new OffsetFetchRequest("", null, [new(Group, [new(Topic, [0])])], requireStable);
        var found = (await CallAsync<OffsetFetchResponse>("groups/offsets", request)).Groups[0].Topics[0].Partitions[0];
        return (found.Offset, found.Error);
    }

    public async Task<TResponse> CallAsync<TResponse>(string path, object request)
    {
        using var response = await PostAsync(path, request);
        Assert.True(response.IsSuccessStatusCode, await response.Content.ReadAsStringAsync());
        return (TResponse)MessageCodec.ReadAnswer(ApiOf(request), await response.Content.ReadAsByteArrayAsync());
    }

    public async Task<HttpResponseMessage> PostAsync(string path, object request)
    {
        using var content = new ByteArrayContent(MessageCodec.WriteBody(ApiOf(request), request).ToArray());
        return await Node().Client.PostAsync(new Uri(path, UriKind.Relative), content);
    }

    private static KafkaApi ApiOf(object request) => KafkaApi.All.Single(a => a.Request == request.GetType());

    private async Task<TResponse> WriteAsync<TResponse>(string name, object request, long? version = null) =>
        await CallAsync<TResponse>($"transactions/{name}?version={version ?? await VersionAsync()}", request);
}
