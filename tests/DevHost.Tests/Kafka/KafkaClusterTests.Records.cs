using System.Collections.Concurrent;
using Baton.Core.Metadata;
using Baton.DevHost.Tests.FunctionsHost;
using Baton.DevHost.Tests.Mirror;
using Baton.Kafka.Messages;
using Baton.Kafka.Records;
using Confluent.Kafka;

namespace Baton.DevHost.Tests.Kafka;

/// <content>What Confluent.Kafka writes and reads back.</content>
public sealed partial class KafkaClusterTests
{
    private static readonly string Compressible = string.Concat(Enumerable.Repeat("abcdefgh", 100));
    private static readonly Compression[] Codecs = [Compression.Gzip, Compression.Snappy, Compression.Lz4, Compression.Zstd];

    [Fact, Tier(Tier.Gate)]
    public async Task Batches_keep_their_compression()
    {
        foreach (var codec in Codecs)
        {
            using var producer = _clients.Producer(c => c.CompressionType = Enum.Parse<CompressionType>($"{codec}"));
            await producer.ProduceAsync(_topic, Clients.Message(Compressible));
        }

        Assert.Equal(Codecs, (await StoredBatchesAsync()).Select(batch => batch.Compression));
        Assert.Equal(Codecs.Select(_ => Compressible), Read());
        Assert.Empty(_clients.Errors);
    }

    [Fact, Tier(Tier.Gate)]
    public async Task A_hundred_thousand_small_messages_arrive_in_order()
    {
        string[] texts = [.. Enumerable.Range(0, 100_000).Select(i => $"{i:D10}")];
        var reports = new ConcurrentQueue<ErrorCode>();
        using var producer = _clients.Producer(c => (c.LingerMs, c.QueueBufferingMaxMessages) = (100, 200_000));

        Produce(producer, texts, reports);
        await Task.Run(() => producer.Flush());

        Assert.Equal([ErrorCode.NoError], reports.Distinct());
        Assert.InRange((await StoredBatchesAsync()).Count, 1, 999);
        Assert.Equal(texts, Read());
        Assert.Empty(_clients.Errors);
    }

    [Fact, Tier(Tier.Gate)]
    public async Task A_large_message_is_read_with_small_fetches_and_one_above_the_limit_fails_alone()
    {
        using var producer = _clients.Producer(c => c.MessageMaxBytes = 4_000_000);
        await producer.ProduceAsync(_topic, new() { Value = new byte[1_000_000] });

        var rejected = await Assert.ThrowsAsync<ProduceException<byte[]?, byte[]?>>(
            () => producer.ProduceAsync(_topic, new() { Value = new byte[2_000_000] }));
        await producer.ProduceAsync(_topic, Clients.Message("after"));

        Assert.Equal(ErrorCode.MsgSizeTooLarge, rejected.Error.Code);
        var read = _clients.ReadAll(
            _topic, configure: c => (c.FetchMaxBytes, c.MessageMaxBytes, c.MaxPartitionFetchBytes) = (1_000, 1_000, 1_000));
        Assert.Equal([1_000_000, 5], read.Select(r => r.Message.Value!.Length));
        Assert.Empty(_clients.Errors);
    }

    [Fact, Tier(Tier.Gate)]
    public async Task A_header_without_a_value_differs_from_an_empty_one()
    {
        using var producer = _clients.Producer();
        await producer.ProduceAsync(_topic, new() { Headers = [new("a", null), new("a", [])] });

        Assert.Equal([null, []], _clients.ReadAll(_topic).Single().Message.Headers.Select(h => (byte[]?)h.GetValueBytes()));
        Assert.Empty(_clients.Errors);
    }

    [Fact, Tier(Tier.Gate)]
    public async Task A_gateway_that_is_replaced_under_load_costs_no_delivery()
    {
        string[] texts = [.. Enumerable.Range(0, 1_500).Select(i => $"{i}")];
        var reports = new ConcurrentQueue<ErrorCode>();
        await using var first = await ExtraGateway.StartAsync(Cluster);
        var clients = new Clients($"{first.Kafka}");
        using var producer = clients.Producer(c => (c.EnableIdempotence, c.BatchNumMessages, c.ReconnectBackoffMaxMs) = (true, 25, 200));

        Produce(producer, texts[..500], reports);
        await HostUnderTest.UntilAsync("the first messages are delivered", () => !reports.IsEmpty);
        Produce(producer, texts[500..1_000], reports);
        await first.TerminateAsync();
        await using var second = await ExtraGateway.StartAsync(Cluster, ("Kafka__Port", $"{first.Kafka.Port}"));
        Produce(producer, texts[1_000..], reports);
        await Task.Run(() => producer.Flush());

        Assert.Equal([ErrorCode.NoError], reports.Distinct());
        Assert.Equal(texts, Read());

        // The client is told that its only broker is away, which is true.
        foreach (var error in clients.Errors)
        {
            Assert.Matches("brokers are down|refused|Disconnected", error);
        }
    }

    [Fact, Tier(Tier.Gate)]
    public async Task Clients_go_on_with_a_topic_that_is_deleted_and_created_again()
    {
        await WriteAsync(0, "1", "2");
        using var producer = _clients.Producer();
        using var consumer = _clients.Consumer(c => c.EnablePartitionEof = false);
        consumer.Assign(new TopicPartitionOffset(_topic, 0, Offset.Beginning));
        await producer.ProduceAsync(_topic, Clients.Message("3"));
        Assert.Equal(["1", "2", "3"], Enumerable.Range(0, 3).Select(_ => Text(consumer.Consume(Patience))));

        // In one write, or the consumer might be told that its topic is unknown.
        await Cluster.RunAsync(new DeleteTopic(_topic), new CreateTopic(_topic));
        var delivered = await producer.ProduceAsync(_topic, Clients.Message("anew"));

        Assert.Equal(0, delivered.Offset.Value);
        Assert.Equal("anew", Text(consumer.Consume(Patience)));
        Assert.Empty(_clients.Errors);
    }

    [Fact, Tier(Tier.Gate)]
    public async Task Watermarks_and_offsets_by_time_are_found()
    {
        var now = DateTimeOffset.UtcNow;
        using var producer = _clients.Producer();
        foreach (var seconds in new[] { -3, -2, -1 })
        {
            await producer.ProduceAsync(_topic, new() { Value = [1], Timestamp = new(now.AddSeconds(seconds)) });
        }

        using var consumer = _clients.Consumer();
        var watermarks = consumer.QueryWatermarkOffsets(new TopicPartition(_topic, 0), Patience);
        var found = consumer.OffsetsForTimes([new(_topic, 0, new Timestamp(now.AddSeconds(-2.5)))], Patience);

        Assert.Equal((0, 3, 1), (watermarks.Low.Value, watermarks.High.Value, found.Single().Offset.Value));
        Assert.Empty(_clients.Errors);
    }

    private void Produce(IProducer<byte[]?, byte[]?> producer, string[] texts, ConcurrentQueue<ErrorCode> reports)
    {
        foreach (var text in texts)
        {
            producer.Produce(_topic, Clients.Message(text), report => reports.Enqueue(report.Error.Code));
        }
    }

    // Those of partition 0, as a fetch returns them.
    private async Task<List<RecordBatch>> StoredBatchesAsync()
    {
        var (batches, end) = (new List<RecordBatch>(), EndOffset(IsolationLevel.ReadUncommitted));
        using var client = await RawClient.ConnectAsync(Cluster.Kafka.Port);
        for (var offset = 0L; offset < end;)
        {
            var fetched = await client.AskAsync<FetchRequest, FetchResponse>(
                new(-1, 1_000, 1, int.MaxValue, 0, 0, -1, [new(_topic, [new(0, -1, offset, -1, -1, int.MaxValue)])], [], ""));
            Assert.Equal(Baton.Kafka.KafkaError.None, fetched.Topics[0].Partitions[0].Error);
            for (var rest = fetched.Topics[0].Partitions[0].Records; !rest.IsEmpty; rest = rest[batches[^1].Bytes.Length..])
            {
                batches.Add(RecordBatch.First(rest));
                offset = batches[^1].BaseOffset + batches[^1].LastOffsetDelta + 1;
            }
        }

        return batches;
    }
}
