using System.Globalization;
using System.Text;
using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Kafka;
using Baton.Kafka.Messages;
using Baton.Kafka.Records;

namespace Baton.Cluster.Tests.Kafka;

/// <summary>Writes and reads batches, by default in the topic <c>t</c>. A batch has one record, whose value is its number.</summary>
internal static class RecordCalls
{
    /// <summary>The last version of Fetch that names its topics.</summary>
    public const short FetchByName = FetchTopic.FirstVersionById - 1;

    /// <summary>An id that no cluster has issued, so a partition lets it start at any sequence.</summary>
    public static ProducerId Invented { get; } = new(7, 0);

    /// <summary>Long enough for a gateway to read and pass on all that was sent, and shorter than its timeouts.</summary>
    public static TimeSpan Moment { get; } = TimeSpan.FromMilliseconds(100);

    public static KafkaRecord RecordOf(int number, bool hasKey = true) => new(
        0,
        VirtualClock.Start.ToUnixTimeMilliseconds(),
        hasKey ? new byte[1] : (ReadOnlyMemory<byte>?)null,
        Encoding.UTF8.GetBytes(number.ToString(CultureInfo.InvariantCulture)),
        []);

    /// <summary>A batch without a producer id.</summary>
    public static byte[] Plain(int number = 0, bool hasKey = true) => RecordBatch.Of([RecordOf(number, hasKey)]);

    public static byte[] Large(int bytes) => RecordBatch.Of([new KafkaRecord(0, RecordOf(0).Timestamp, null, new byte[bytes], [])]);

    /// <summary>Its number is its sequence.</summary>
    public static byte[] Idempotent(int sequence, bool hasKey = true) =>
        Batches.Write([RecordOf(sequence, hasKey)], Invented, sequence, isTransactional: false);

    public static int NumberOf(RecordBatch batch) =>
        int.Parse(batch.Records(RecordBatch.MaxUnpackedBytes).Single().Value!.Value.Span, CultureInfo.InvariantCulture);

    public static List<RecordBatch> BatchesOf(FetchedPartition fetched)
    {
        var batches = new List<RecordBatch>();
        for (var rest = fetched.Records; !rest.IsEmpty; rest = rest[batches[^1].Bytes.Length..])
        {
            batches.Add(RecordBatch.First(rest));
        }

        return batches;
    }

    public static ProduceRequest ProduceOf(byte[] batch, int partition = 0, string topic = "t") =>
        new(null, -1, 30_000, [new(topic, [new(partition, batch)])]);

    public static FetchPartition At(int partition, long offset = 0) => new(partition, -1, offset, -1, -1, 1_000_000);

    public static FetchRequest FetchOf(int waitMs, params FetchPartition[] partitions) => FetchOf("t", waitMs, partitions);

    public static FetchRequest FetchOf(string topic, int waitMs, params FetchPartition[] partitions) =>
        new(-1, waitMs, 1, int.MaxValue, 0, 0, -1, partitions.Length == 0 ? [] : [new(topic, Guid.Empty, partitions)], [], "");

    /// <summary>Sends the batch before it returns, so calls that are not awaited are pipelined.</summary>
    public static async Task<ProducedPartition> WriteAsync(
        this KafkaConnection broker, byte[] batch, int partition = 0, string topic = "t") =>
        (await broker.CallAsync<ProduceResponse>(ProduceOf(batch, partition, topic))).Topics[0].Partitions[0];

    public static async Task<IReadOnlyList<FetchedPartition>> ReadAsync(this KafkaConnection broker, FetchRequest request) =>
        (await broker.CallAsync<FetchResponse>(request, FetchByName)).Topics[0].Partitions;

    public static async Task<List<KafkaError>> ErrorsOfAsync(params IEnumerable<Task<ProducedPartition>> writes) =>
        [.. (await Task.WhenAll(writes)).Select(result => result.Error)];

    /// <summary>The numbers of all batches in a partition, read on a connection of their own.</summary>
    public static async Task<List<int>> WrittenAsync(this KafkaScenario scenario, int partition = 0, string topic = "t")
    {
        using var reader = await scenario.ConnectAsync();
        var (numbers, position) = (new List<int>(), 0L);
        await scenario.Cluster.EventuallyAsync($"{topic}-{partition} is read to its end", async () =>
        {
            var fetched = (await reader.ReadAsync(FetchOf(topic, 0, At(partition, position))))[0];
            Assert.Equal(KafkaError.None, fetched.Error);
            foreach (var batch in BatchesOf(fetched))
            {
                numbers.AddRange(batch.IsControl ? [] : [NumberOf(batch)]);
                position = batch.BaseOffset + batch.LastOffsetDelta + 1;
            }

            return position == fetched.HighWatermark;
        });
        return numbers;
    }
}
