using System.Collections.Concurrent;
using Baton.DevHost.Clusters;
using Confluent.Kafka;
using Confluent.Kafka.Admin;

namespace Baton.DevHost.Tests.Kafka;

/// <content>Producers under a topic's policy.</content>
public sealed partial class KafkaClusterTests
{
    [Theory, Tier(Tier.Gate)]
    [InlineData(CompressionType.None)]
    [InlineData(CompressionType.Zstd)]
    public async Task A_batch_with_null_keys_fails_whole_in_a_compacted_topic_and_the_client_learns_which_records_have_none(
        CompressionType compression)
    {
        var errors = await ProduceEveryTenthWithoutKeyAsync(
            c => (c.BatchNumMessages, c.LingerMs, c.CompressionType) = (100, 60_000, compression));

        Assert.Equal(Enumerable.Range(0, 100).Select(i => i % 10 == 0), errors.Select(e => e == ErrorCode.InvalidRecord));
        Assert.DoesNotContain(ErrorCode.NoError, errors);
        Assert.Empty(Read());
    }

    [Theory, Tier(Tier.Gate)]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Batches_behind_rejected_ones_are_written_once_and_in_order(bool isIdempotent)
    {
        var errors = await ProduceEveryTenthWithoutKeyAsync(c => (c.BatchNumMessages, c.EnableIdempotence) = (1, isIdempotent));

        Assert.Equal(Enumerable.Range(0, 100).Select(i => i % 10 == 0 ? ErrorCode.InvalidRecord : ErrorCode.NoError), errors);
        Assert.Equal(Enumerable.Range(0, 100).Where(i => i % 10 != 0).Select(i => $"{i}"), Read());
    }

    [Fact, Tier(Tier.Gate)]
    public async Task Producers_that_never_retry_write_to_topics_that_others_are_creating_at_the_same_time()
    {
        var producers = Enumerable.Range(0, 6).Select(_ => _clients.Producer(c => c.MessageSendMaxRetries = 0)).ToArray();
        try
        {
            var written = await Task.WhenAll(
                Enumerable.Range(0, 10).SelectMany(t => producers.Select(p => p.ProduceAsync($"{_topic}.{t}", Clients.Message("first")))));

            Every.Item(written.GroupBy(w => w.Topic), t => Assert.Equal([0, 1, 2, 3, 4, 5], t.Select(w => w.Offset.Value).Order()));
        }
        finally
        {
            Array.ForEach(producers, p => p.Dispose());
        }
    }

    [Fact, Tier(Tier.Gate)]
    public async Task Kafkajs_gets_an_error_when_it_reuses_the_sequence_of_a_written_batch_and_a_new_producer_goes_on()
    {
        var small = $"{_topic}.small";
        await _admin.CreateTopicsAsync(
            [new() { Name = _topic }, new() { Name = small, Configs = new() { ["max.message.bytes"] = "1024" } }]);
        await using var producer = ScriptProducer.Kafkajs(Servers, "idempotent");
        Assert.Equal(["0"], await producer.SendAsync((_topic, "first")));
        Assert.Equal(["MESSAGE_TOO_LARGE", "MESSAGE_TOO_LARGE"], await producer.SendAsync((_topic, "written"), (small, new('x', 2_000))));

        Assert.Equal(["OUT_OF_ORDER_SEQUENCE_NUMBER"], await producer.SendAsync((_topic, "reused")));

        Assert.Equal(["2"], await producer.SendAsync((_topic, "replaced")));
        Assert.Equal(["first", "written", "replaced"], Read());
    }

    // The error of each of 100 records.
    private async Task<ErrorCode[]> ProduceEveryTenthWithoutKeyAsync(Action<ProducerConfig> configure)
    {
        await _admin.CreateTopicsAsync([new TopicSpecification { Name = _topic, Configs = new() { ["cleanup.policy"] = "compact" } }]);
        var errors = new ConcurrentDictionary<int, ErrorCode>();
        using var producer = _clients.Producer(configure);
        foreach (var i in Enumerable.Range(0, 100))
        {
            var message = Clients.Message($"{i}");
            message.Key = i % 10 == 0 ? null : message.Value;
            producer.Produce(new TopicPartition(_topic, 0), message, report => errors[i] = report.Error.Code);
        }

        await ClusterClient.UntilAsync("all have reports", () => Task.FromResult(errors.Count == 100), Patience, default);
        return [.. errors.OrderBy(e => e.Key).Select(e => e.Value)];
    }
}
