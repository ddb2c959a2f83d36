using System.Buffers.Binary;
using Baton.Core.Api;
using Baton.Core.Wal;
using Baton.Gateway.Tests.Harness;
using Baton.Kafka;
using Baton.Kafka.Messages;
using Baton.Kafka.Records;
using FetchRequest = Baton.Kafka.Messages.FetchRequest;

namespace Baton.Gateway.Tests.Kafka;

/// <summary>Requests as no client of the tests sends them, or not on demand.</summary>
public sealed class RequestTests : IAsyncLifetime
{
    private const string Topic = "t";

    private KafkaScene _scene = null!;
    private RawClient _client = null!;
    private CreatedTopic _created = null!;

    public async Task InitializeAsync()
    {
        _scene = await KafkaScene.StartAsync();
        _client = await RawClient.ConnectAsync(_scene.Port);
        _created = await CreateAsync(Topic);
    }

    public async Task DisposeAsync()
    {
        _client.Dispose();
        await _scene.DisposeAsync();
    }

    [Fact]
    public async Task Batches_of_a_producer_that_wants_no_answers_are_written_although_it_has_gone()
    {
        const int Batches = 200;
        using (var producer = await RawClient.ConnectAsync(_scene.Port))
        {
            for (var i = 0; i < Batches; i++)
            {
                await producer.SendAsync(Produce(0, Batch()) with { Acks = 0 });
            }
        }

        await Eventually.HoldsAsync(() => _scene.Logs["t-0"].Batches.Count == Batches, "all are written");
    }

    [Fact]
    public async Task A_batch_of_an_idempotent_producer_is_not_written_where_the_one_before_it_was_not()
    {
        var hasCome = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _scene.Fault = async (context, request) =>
        {
            var isFirst = request.Path == "/channels/t-0/messages" && RecordBatch.First(request.Body).FirstSequence == 0;
            if (isFirst)
            {
                await hasCome.Task;
                await FakeNode.Refused(context, ApiErrorCode.CorruptMessage);
            }

            return isFirst;
        };

        // Requests are begun in their order: when the third is at the node, the second is in its line.
        await _client.SendAsync(Produce(0, Batch(sequence: 0)));
        await _client.SendAsync(Produce(0, Batch(sequence: 1)));
        await _client.SendAsync(Produce(1, Batch()));
        await Eventually.HoldsAsync(() => _scene.Logs["t-1"].Batches.Count == 1, "the third is written");
        hasCome.SetResult();

        Assert.Equal((KafkaError.CorruptMessage, KafkaError.RequestTimedOut), (await ProducedAsync(), await ProducedAsync()));
        Assert.Empty(_scene.Logs["t-0"].Batches);
    }

    [Fact]
    public async Task An_answer_has_no_more_than_was_asked_for_whatever_each_leader_gives()
    {
        foreach (var partition in new[] { 0, 1, 1 })
        {
            _scene.Logs[$"t-{partition}"].Append(Batch(), stamp: $"K{Random.Shared.Next()};0;0");
        }

        var one = Batch().Length;
        Assert.Equal([one, 0], (await FetchAsync(Topic, maxBytes: 1)).Select(p => p.Records.Length));
        Assert.Equal([one, one], (await FetchAsync(Topic, maxBytes: (3 * one) - 1)).Select(p => p.Records.Length));
    }

    [Fact]
    public async Task A_catalogue_that_does_not_answer_makes_no_partition_unknown_and_no_topic_vanish()
    {
        await ListAsync();
        _scene.Fault = async (context, request) =>
        {
            var isAway = request.Path.StartsWith("/metadata", StringComparison.Ordinal);
            await (isAway ? FakeNode.Refused(context, ApiErrorCode.Internal) : Task.CompletedTask);
            return isAway;
        };

        Assert.Equal([KafkaError.None, KafkaError.None], (await FetchAsync("new", maxBytes: 1)).Select(p => p.Error));
        Assert.Equal([Topic], await ListAsync());
    }

    [Fact]
    public async Task A_topic_is_deleted_by_its_id_and_not_by_that_of_an_earlier_one_of_its_name()
    {
        Assert.Equal((Topic, KafkaError.None), await DeleteAsync(_created.TopicId));
        await CreateAsync(Topic);

        Assert.Equal((null, KafkaError.UnknownTopicId), await DeleteAsync(_created.TopicId));
        Assert.Equal([Topic], await ListAsync());

        async Task<(string?, KafkaError)> DeleteAsync(Guid id)
        {
            var answer = await _client.AskAsync<DeleteTopicsRequest, DeleteTopicsResponse>(new([new(null, id)], [], 0));
            return (answer.Topics[0].Name, answer.Topics[0].Error);
        }
    }

    [Fact]
    public async Task Settings_that_are_lists_grow_and_those_that_cannot_be_are_refused_as_such()
    {
        Assert.Equal(KafkaError.InvalidConfig, (await CreateAsync("other", new ConfigValue("", "no name"))).Error);
        Assert.Equal(KafkaError.InvalidConfig, await ChangeAsync(new ConfigChange("kafka.name", 1, null)));
        Assert.Equal(KafkaError.None, await ChangeAsync(new ConfigChange("cleanup.policy", 2, "compact")));

        var described = await _client.AskAsync<DescribeConfigsRequest, DescribeConfigsResponse>(
            new([new(2, Topic, ["cleanup.policy"])], false));
        Assert.Equal("delete,compact", described.Results[0].Configs.Single().Value);

        async Task<KafkaError> ChangeAsync(ConfigChange change) =>
            (await _client.AskAsync<IncrementalAlterConfigsRequest, AlterConfigsResponse>(new([new(2, Topic, [change])], false)))
            .Responses[0].Error;
    }

    private static byte[] Batch(int? sequence = null)
    {
        var batch = RecordBatch.Of([new KafkaRecord(0, 1_000, null, new byte[1_000], [])]);
        if (sequence is { } first)
        {
            BinaryPrimitives.WriteInt64BigEndian(batch.AsSpan(43), 7);
            BinaryPrimitives.WriteInt16BigEndian(batch.AsSpan(51), 0);
            BinaryPrimitives.WriteInt32BigEndian(batch.AsSpan(53), first);
            BinaryPrimitives.WriteUInt32BigEndian(batch.AsSpan(17), Crc32C.Compute(batch.AsSpan(21)));
        }

        return batch;
    }

    private static ProduceRequest Produce(int partition, byte[] batch) => new(null, -1, 30_000, [new(Topic, [new(partition, batch)])]);

    private async Task<KafkaError> ProducedAsync() =>
        (await _client.ReadAsync<ProduceRequest, ProduceResponse>()).Topics[0].Partitions[0].Error;

    private async Task<CreatedTopic> CreateAsync(string name, params ConfigValue[] configs) =>
        (await _client.AskAsync<CreateTopicsRequest, CreateTopicsResponse>(new([new(name, 2, -1, [], configs)], 0, false))).Topics[0];

    private async Task<IEnumerable<string?>> ListAsync() =>
        (await _client.AskAsync<MetadataRequest, MetadataResponse>(new(null))).Topics.Select(t => t.Name);

    private async Task<IReadOnlyList<FetchedPartition>> FetchAsync(string topic, int maxBytes)
    {
        FetchPartition[] partitions = [new(0, -1, 0, -1, -1, int.MaxValue), new(1, -1, 0, -1, -1, int.MaxValue)];
        var request = new FetchRequest(-1, 0, 1, maxBytes, 0, 0, -1, [new(topic, partitions)], [], "");
        return (await _client.AskAsync<FetchRequest, FetchResponse>(request)).Topics[0].Partitions;
    }
}
