using System.Buffers.Binary;
using Baton.Core.Api;
using Baton.Core.Producers;
using Baton.Core.Wal;
using Baton.Gateway.Tests.Harness;
using Baton.Kafka;
using Baton.Kafka.Messages;
using Baton.Kafka.Records;
using Baton.Testing;
using Microsoft.AspNetCore.Http;

namespace Baton.Gateway.Tests.Kafka;

/// <summary>What Produce responds, and what becomes of the batches behind one that fails.</summary>
public sealed class ProduceTests : IAsyncLifetime
{
    private const string Appends = "/channels/t-0/messages";

    private KafkaScene _scene = null!;
    private RawClient _client = null!;

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        _client.Dispose();
        await _scene.DisposeAsync();
    }

    [Fact]
    public async Task Acks_other_than_0_1_and_all_are_rejected_and_nothing_is_written()
    {
        await StartAsync();
        foreach (var acks in new short[] { 2, -2 })
        {
            await _client.SendAsync(Produce(Batch(1)) with { Acks = acks });
            Assert.Equal(KafkaError.InvalidRequiredAcks, (await ProducedAsync()).Error);
        }

        Assert.Empty(_scene.Logs["t-0"].Batches);
    }

    [Fact]
    public async Task A_partition_that_is_in_the_metadata_and_has_no_channel_yet_is_waited_for()
    {
        await StartAsync();
        var attempts = 0;
        Refuse(_ => Interlocked.Increment(ref attempts) <= 3, ApiErrorCode.NotFound);

        await _client.SendAsync(Produce(Batch(1)));

        Assert.Equal(KafkaError.None, (await ProducedAsync()).Error);
    }

    [Fact]
    public async Task A_partition_that_never_gets_its_channel_times_out()
    {
        await StartAsync(("Kafka:HoldMs", "100"));
        Refuse(_ => true, ApiErrorCode.NotFound);

        await _client.SendAsync(Produce(Batch(1)));

        Assert.Equal(KafkaError.RequestTimedOut, (await ProducedAsync()).Error);
    }

    [Theory]
    [InlineData(ApiErrorCode.Internal, KafkaError.RequestTimedOut, KafkaError.RequestTimedOut, 0)]
    [InlineData(ApiErrorCode.InvalidArgument, KafkaError.InvalidRecord, KafkaError.None, 1)]
    public async Task A_batch_without_idempotence_does_not_overtake_one_that_its_client_sends_again(
        ApiErrorCode refusal, KafkaError first, KafkaError second, int written)
    {
        await StartAsync(("Kafka:HoldMs", "100"));
        var isQueued = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Refuse(batch => batch.FirstTimestamp == 1, refusal, isQueued.Task);

        // Requests are begun in their order: when the third is at the node, the second is in its line.
        await _client.SendAsync(Produce(Batch(1)));
        await _client.SendAsync(Produce(Batch(2)));
        await _client.SendAsync(Produce(Batch(3), partition: 1));
        await Eventually.HoldsAsync(() => _scene.Logs["t-1"].Batches.Count == 1, "the third is written");
        isQueued.SetResult();

        Assert.Equal((first, second), ((await ProducedAsync()).Error, (await ProducedAsync()).Error));
        Assert.Equal(written, _scene.Logs["t-0"].Batches.Count);
    }

    [Fact]
    public async Task Behind_a_rejected_batch_an_idempotent_producer_is_out_of_order_until_it_fills_the_gap()
    {
        await StartAsync();
        Refuse(batch => batch.FirstTimestamp == 2, ApiErrorCode.InvalidArgument);

        await _client.SendAsync(Produce(Batch(1, sequence: 0)));
        await _client.SendAsync(Produce(Batch(2, sequence: 1)));
        await _client.SendAsync(Produce(Batch(3, sequence: 2)));

        Assert.Equal(
            (KafkaError.None, KafkaError.InvalidRecord, KafkaError.OutOfOrderSequenceNumber),
            ((await ProducedAsync()).Error, (await ProducedAsync()).Error, (await ProducedAsync()).Error));
        await _client.SendAsync(Produce(Batch(3, sequence: 1)));
        Assert.Equal(1, (await ProducedAsync()).BaseOffset);
    }

    [Fact]
    public async Task A_batch_is_marked_as_pipelined_while_the_one_before_it_has_no_response()
    {
        await StartAsync();
        var isDurable = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _scene.Node.Durable = _ => isDurable.Task;

        await _client.SendAsync(Produce(Batch(1, sequence: 0)));
        await _client.SendAsync(Produce(Batch(1, sequence: 1)));
        await Eventually.HoldsAsync(() => _scene.Logs["t-0"].Batches.Count == 2, "both are at the node");
        isDurable.SetResult();
        Assert.Equal((0, 1), ((await ProducedAsync()).BaseOffset, (await ProducedAsync()).BaseOffset));
        await _client.SendAsync(Produce(Batch(1, sequence: 2)));
        await ProducedAsync();

        Assert.Equal(
            [KafkaBatch.MediaType, KafkaBatch.PipelinedMediaType, KafkaBatch.MediaType],
            _scene.Node.Received.Where(r => r.Path == Appends).Select(r => r.ContentType));
    }

    [Fact]
    public async Task A_batch_that_arrives_after_its_predecessor_has_failed_does_not_start_its_producer()
    {
        await StartAsync();
        Refuse(batch => batch.FirstTimestamp == 1, ApiErrorCode.CorruptMessage);
        var errors = new List<KafkaError>();

        foreach (var batch in new[] { Batch(1, sequence: 0), Batch(2, sequence: 1), Batch(3, sequence: 0), Batch(2, sequence: 1) })
        {
            await _client.SendAsync(Produce(batch));
            errors.Add((await ProducedAsync()).Error);
        }

        Assert.Equal([KafkaError.CorruptMessage, KafkaError.OutOfOrderSequenceNumber, KafkaError.None, KafkaError.None], errors);
    }

    [Theory]
    [InlineData("librdkafka", 0, 1)]
    [InlineData("librdkafka", 1, 2)]
    [InlineData("apache-kafka-java", 0, 1)]
    public async Task A_client_that_can_overtake_retries_from_its_oldest_batch_before_it_may_skip_sequences(
        string software, params int[] retried)
    {
        await StartAsync();
        await _client.CallAsync(new ApiVersionsRequest(software, "2.6.1"));

        Assert.Equal([KafkaError.RequestTimedOut, KafkaError.RequestTimedOut], await SendInTurnAsync(1, 2));

        Assert.Equal([KafkaError.None, KafkaError.None], await SendInTurnAsync(retried));
        Assert.Equal(retried, Written());
    }

    [Theory]
    [InlineData("librdkafka", KafkaError.RequestTimedOut)]
    [InlineData("", KafkaError.OutOfOrderSequenceNumber)]
    public async Task No_batch_overtakes_a_failed_one_of_a_forgotten_producer_however_late_it_arrives(string software, KafkaError error)
    {
        var time = new ShiftedTime();
        await StartAsync(time);
        await _client.CallAsync(new ApiVersionsRequest(software, "2.6.1"));
        await SendInTurnAsync(0);
        _scene.Logs["t-0"].ForgetProducers();
        Refuse(_ => true, ApiErrorCode.CorruptMessage);
        await SendInTurnAsync(1);
        Refuse(_ => false, ApiErrorCode.CorruptMessage);

        foreach (var sequence in new[] { 2, 3 })
        {
            time.Skip(TimeSpan.FromSeconds(10));
            Assert.Equal([error], await SendInTurnAsync(sequence));
        }

        await SendInTurnAsync(1, 2, 3);
        Assert.Equal([0, 1, 2, 3], Written());
    }

    [Fact]
    public async Task A_connection_that_has_written_before_cannot_overtake_a_batch_on_another_connection()
    {
        await StartAsync();
        await _client.CallAsync(new ApiVersionsRequest("librdkafka", "2.6.1"));
        await SendInTurnAsync(0);
        _scene.Logs["t-0"].ForgetProducers();

        Assert.Equal([KafkaError.RequestTimedOut, KafkaError.None, KafkaError.None], await SendInTurnAsync(2, 1, 2));
    }

    [Fact]
    public async Task A_forgotten_producer_continues_at_once_on_the_connection_that_wrote_its_last_batch()
    {
        await StartAsync();
        await _client.CallAsync(new ApiVersionsRequest("librdkafka", "2.6.1"));
        await SendInTurnAsync(0);
        _scene.Logs["t-0"].ForgetProducers();

        Assert.Equal([KafkaError.None], await SendInTurnAsync(1));
    }

    [Fact]
    public async Task A_client_that_was_sent_to_another_cluster_and_returns_with_later_sequences_gets_no_fatal_error()
    {
        await StartAsync();
        _scene.Fault = async (context, request) =>
        {
            if (request.Path != Appends || RecordBatch.First(request.Body).FirstSequence != 0)
            {
                return false;
            }

            var error = ApiError.ReplicateViolation("this cluster is a secondary") with { Primary = "b" };
            context.Response.StatusCode = StatusCodes.Status409Conflict;
            await context.Response.WriteAsJsonAsync(Problem.From(error), BatonJson.Options, Problem.MediaType);
            return true;
        };

        Assert.Equal([KafkaError.NotLeaderOrFollower, KafkaError.RequestTimedOut, KafkaError.None], await SendInTurnAsync(0, 50, 50));
    }

    [Fact]
    public async Task An_idempotent_producer_gets_its_id_from_the_metadata_leader()
    {
        await StartAsync();
        _scene.Fault = async (context, request) =>
        {
            var isAsked = request.Path == "/transactions/producer-id";
            await (isAsked ? context.Response.WriteAsJsonAsync(new ProducerIdResponse(4_711), BatonJson.Options) : Task.CompletedTask);
            return isAsked;
        };

        Assert.Equal(new InitProducerIdResponse(0, KafkaError.None, 4_711, 0), await _client.CallAsync(new InitProducerIdRequest(null, 0)));
    }

    [Fact]
    public async Task An_idempotent_producer_gets_a_random_id_where_the_metadata_leader_issues_none()
    {
        await StartAsync();

        var first = await _client.AskAsync<InitProducerIdRequest, InitProducerIdResponse>(new(null, 0));
        var second = await _client.AskAsync<InitProducerIdRequest, InitProducerIdResponse>(new(null, 0));

        Assert.Equal((KafkaError.None, KafkaError.None), (first.Error, second.Error));
        Assert.NotEqual(first.ProducerId, second.ProducerId);
    }

    [Fact]
    public async Task The_response_has_the_append_time_the_log_start_and_the_rejected_records()
    {
        await StartAsync();
        _scene.Fault = async (context, request) =>
        {
            if (request.Path == Appends && RecordBatch.First(request.Body).FirstTimestamp == 1)
            {
                var written = new AppendResponse(10, 10, 1, 1) { StartLsn = 4, AppendTimeMs = 4_711 };
                await context.Response.WriteAsJsonAsync(written, BatonJson.Options);
            }
            else if (request.Path == Appends)
            {
                var error = ApiError.InvalidArgument("no") with { Records = [new(0, RecordFault.NullKey), new(2, RecordFault.Timestamp)] };
                context.Response.StatusCode = StatusCodes.Status400BadRequest;
                await context.Response.WriteAsJsonAsync(Problem.From(error), BatonJson.Options, Problem.MediaType);
            }

            return request.Path == Appends;
        };

        await _client.SendAsync(Produce(Batch(1)));
        await _client.SendAsync(Produce(Batch(2)));

        var (taken, rejected) = (await ProducedAsync(), await ProducedAsync());
        Assert.Equal((9, 4_711, 3), (taken.BaseOffset, taken.LogAppendTimeMs, taken.LogStartOffset));
        Assert.Equal(KafkaError.InvalidTimestamp, rejected.Error);
        Assert.Equal([0, 2], rejected.RecordErrors!.Select(r => r.BatchIndex));
    }

    internal static byte[] Batch(long timestamp, int? sequence = null)
    {
        var batch = RecordBatch.Of([new KafkaRecord(0, timestamp, null, new byte[1], [])]);
        if (sequence is { } first)
        {
            BinaryPrimitives.WriteInt64BigEndian(batch.AsSpan(43), 7);
            BinaryPrimitives.WriteInt16BigEndian(batch.AsSpan(51), 0);
            BinaryPrimitives.WriteInt32BigEndian(batch.AsSpan(53), first);
            BinaryPrimitives.WriteUInt32BigEndian(batch.AsSpan(17), Crc32C.Compute(batch.AsSpan(21)));
        }

        return batch;
    }

    private static ProduceRequest Produce(byte[] batch, int partition = 0) => new(null, -1, 30_000, [new("t", [new(partition, batch)])]);

    private Task StartAsync(params (string Key, string Value)[] settings) => StartAsync(TimeProvider.System, settings);

    private async Task StartAsync(TimeProvider time, params (string Key, string Value)[] settings)
    {
        _scene = await KafkaScene.StartAsync(time, settings);
        _client = await RawClient.ConnectAsync(_scene.Port);
        await _client.AskAsync<CreateTopicsRequest, CreateTopicsResponse>(new([new("t", 2, -1, [], [])], 60_000, false));
    }

    private void Refuse(Func<RecordBatch, bool> isRefused, ApiErrorCode code, Task? at = null) => _scene.Fault = async (context, request) =>
    {
        if (request.Path != Appends || !isRefused(RecordBatch.First(request.Body)))
        {
            return false;
        }

        await (at ?? Task.CompletedTask);
        await FakeNode.Refused(context, code);
        return true;
    };

    /// <summary>Sends each batch when the one before it has its response.</summary>
    private async Task<List<KafkaError>> SendInTurnAsync(params int[] sequences)
    {
        var errors = new List<KafkaError>();
        foreach (var sequence in sequences)
        {
            await _client.SendAsync(Produce(Batch(1, sequence)));
            errors.Add((await ProducedAsync()).Error);
        }

        return errors;
    }

    private IEnumerable<int> Written() => _scene.Logs["t-0"].Batches.Select(b => RecordBatch.First(b).FirstSequence);

    private async Task<ProducedPartition> ProducedAsync() =>
        (await _client.ReadAsync<ProduceRequest, ProduceResponse>()).Topics[0].Partitions[0];
}
