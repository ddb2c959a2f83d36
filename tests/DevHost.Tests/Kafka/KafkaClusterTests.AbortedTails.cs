using Confluent.Kafka;
using Microsoft.Extensions.Logging.Abstractions;
using Streamiz.Kafka.Net;
using Streamiz.Kafka.Net.SerDes;
using Streamiz.Kafka.Net.Table;

namespace Baton.DevHost.Tests.Kafka;

/// <content>Consumers of a partition whose last offsets have no message for them.</content>
public sealed partial class KafkaClusterTests
{
    [Theory, Tier(Tier.Gate)]
    [InlineData(IsolationLevel.ReadCommitted)]
    [InlineData(IsolationLevel.ReadUncommitted)]
    public async Task A_closing_consumer_commits_nothing_that_it_has_only_prefetched(IsolationLevel isolation)
    {
        await WriteAsync(0, "handled", "prefetched");
        await AbortInAsync(_topic);
        using var consumer = _clients.Consumer(c =>
        {
            c.GroupId = _topic;
            c.IsolationLevel = isolation;
            c.EnableAutoCommit = true;
        });
        consumer.Subscribe(_topic);

        // One response has the messages and the control batch.
        var handled = consumer.Consume(Patience);
        consumer.Close();

        var committed = await _admin.ListConsumerGroupOffsetsAsync([new(_topic, [handled.TopicPartition])]);
        Assert.Equal(1, committed.Single().Partitions.Single().Offset);
    }

    [Fact, Tier(Tier.Gate)]
    public async Task A_consumer_that_has_asked_for_the_end_gets_that_position()
    {
        await WriteAsync(0, "plain");
        await AbortInAsync(_topic);
        using var consumer = _clients.Consumer();
        var partition = new TopicPartition(_topic, 0);
        var end = consumer.QueryWatermarkOffsets(partition, Patience).High;
        consumer.Assign(new TopicPartitionOffset(partition, Offset.Beginning));

        Assert.Equal("plain", Text(consumer.Consume(Patience)));
        Assert.True(consumer.Consume(Patience).IsPartitionEOF);

        Assert.Equal((3, 3), (end.Value, consumer.Position(partition).Value));
    }

    [Fact, Tier(Tier.Gate)]
    public async Task Streamiz_restores_a_changelog_that_ends_in_an_abort()
    {
        await WriteAsync(0, "w:0");
        await using (var first = await StreamCounter.StartAsync(Servers, _topic))
        {
            await Eventually.HoldsAsync(() => first.CountOf("w") == 1, "it has counted");
        }

        await AbortInAsync($"count-{_topic}-counts-changelog");
        await WriteAsync(0, "w:1");

        await using var second = await StreamCounter.StartAsync(Servers, _topic);
        await Eventually.HoldsAsync(() => second.CountOf("w") == 2, "it has restored its store, and counted on");
    }

    [Fact, Tier(Tier.Gate)]
    public async Task Streamiz_starts_with_a_global_table_whose_records_are_all_deleted()
    {
        await WriteAsync(0, "deleted");
        await AbortInAsync(_topic);
        await DeleteBeforeAsync(3);
        var builder = new StreamBuilder();
        builder.GlobalTable(_topic, InMemory.As<string, string>("all"));
        using var processor = new KafkaStream(builder.Build(), new StreamConfig<StringSerDes, StringSerDes>
        {
            ApplicationId = $"global-{_topic}",
            BootstrapServers = Servers,
            Logger = NullLoggerFactory.Instance,
        });
        var running = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        processor.StateChanged += (_, state) =>
        {
            if (state.Equals(KafkaStream.State.RUNNING))
            {
                running.TrySetResult();
            }
        };

        await Task.Run(() => processor.StartAsync()).WaitAsync(Patience);

        await running.Task.WaitAsync(Patience);
    }

    /// <summary>Ends partition 0 with an aborted message and its marker.</summary>
    private async Task AbortInAsync(string topic)
    {
        using var producer = Transactional();
        producer.BeginTransaction();
        var aborted = await producer.ProduceAsync(new TopicPartition(topic, 0), new() { Key = [1], Value = [1] });
        producer.AbortTransaction(Patience);
        using var observer = _clients.Consumer();
        await Eventually.HoldsAsync(
            () => observer.QueryWatermarkOffsets(aborted.TopicPartition, Patience).High == aborted.Offset + 2, "the marker is written");
    }
}
