using System.Buffers.Binary;
using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Kafka.Messages;
using Baton.Kafka.Records;
using static Baton.Cluster.Tests.Kafka.RecordCalls;

namespace Baton.Cluster.Tests.Kafka.Fetch;

/// <summary>A closing librdkafka consumer commits the offset of a control record of version 0, even behind unread messages.</summary>
public sealed class ControlBatchTests
{
    private const int Stored = 0, Ignored = 1;

    [Theory]
    [InlineData("t", Ignored)]
    [InlineData("app-counts-changelog", Stored)]
    public Task A_control_batch_reaches_the_end_without_being_stored_except_in_a_changelog(string topic, int version) =>
        KafkaScenario.RunAsync(async s =>
        {
            await s.CreateTopicAsync(topic);
            await s.Client.WriteAsync(Plain(), topic: topic);
            await AbortAsync(s, topic);
            using var reader = await s.ConnectAsync();

            Assert.Equal((3, version), await FetchControlAsync(reader, topic, offset: 0));
            Assert.Equal((3, version), await FetchControlAsync(reader, topic, offset: 1));
        });

    [Fact, Tier(Tier.Nightly)]
    public Task Only_an_end_that_the_connection_has_listed_moves_its_position() => KafkaScenario.RunAsync(async s =>
    {
        await s.CreateTopicAsync("t");
        await s.Client.WriteAsync(Plain());
        await AbortAsync(s, "t");
        using var reader = await s.ConnectAsync();
        using var other = await s.ConnectAsync();
        await other.ListOffsetAsync("t", timestamp: -2);

        Assert.Equal(3, (await reader.ListOffsetAsync("t")).Offset);

        Assert.Equal((3, Stored), await FetchControlAsync(reader, "t", offset: 0));
        Assert.Equal((3, Ignored), await FetchControlAsync(other, "t", offset: 0));

        await AbortAsync(s, "t");
        Assert.Equal((5, Stored), await FetchControlAsync(reader, "t", offset: 0));
        Assert.Equal((5, Ignored), await FetchControlAsync(reader, "t", offset: 3));

        await s.Client.WriteAsync(Plain());
        await AbortAsync(s, "t");
        Assert.Equal((8, Ignored), await FetchControlAsync(reader, "t", offset: 0));
    });

    [Fact, Tier(Tier.Nightly)]
    public Task The_control_batch_that_leads_to_the_start_is_not_stored_either() => KafkaScenario.RunAsync(async s =>
    {
        await s.CreateTopicAsync("t");
        await s.Client.WriteAsync(Plain());
        await AbortAsync(s, "t");
        Assert.Empty(await s.Client.ErrorsAsync(new DeleteRecordsRequest([new("t", [new(0, 3)])], 10_000)));

        Assert.Equal((3, Ignored), await FetchControlAsync(s.Client, "t", offset: 1));
    });

    private static async Task AbortAsync(KafkaScenario s, string topic)
    {
        var client = new KafkaClient(s.Cluster, "payer", new() { PinnedTo = s.Cluster.A });
        var producer = await TransactionalProducer.InitAsync(client, "payer");
        await producer.AddPartitionsAsync(new TopicPartitions(topic, [0]));
        await producer.SendAsync(topic, 0, new Message(-1, "k", "aborted"));
        await producer.EndAsync(false);
        await s.Cluster.AdvanceAsync(TimeSpan.FromSeconds(1));
    }

    /// <summary>The offset after the response's last batch, which is a control batch, and the version of its record.</summary>
    private static async Task<(long Next, int Version)> FetchControlAsync(KafkaConnection reader, string topic, long offset)
    {
        var fetched = (await reader.ReadAsync(FetchOf(topic, 0, At(0, offset)) with { IsolationLevel = 1 }))[0];
        var batch = BatchesOf(fetched)[^1];
        Assert.True(batch.IsControl);
        var record = batch.Records(RecordBatch.MaxUnpackedBytes).Single();
        Assert.Equal(fetched.LastStableOffset, record.Offset + 1);
        return (record.Offset + 1, BinaryPrimitives.ReadInt16BigEndian(record.Key!.Value.Span));
    }
}
