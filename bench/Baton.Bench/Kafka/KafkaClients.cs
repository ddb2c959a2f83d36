using System.Diagnostics;
using Baton.DevHost.Clusters;
using Confluent.Kafka;

namespace Baton.Bench.Kafka;

/// <summary>
/// Confluent's client at one topic. It shares the processor with what is measured, so the application makes as little of each message as
/// the raw calls do: it asks for no delivery reports, and keeps no copy of what it reads.
/// </summary>
internal sealed class KafkaClients(LocalCluster cluster, string topic, int partitions, int messageBytes, ProducerConfig batching)
    : IDisposable
{
    /// <summary>The default of <c>batch.size</c>, which a producer that is never idle fills.</summary>
    public const int BatchBytes = 1_000_000;

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan Filling = TimeSpan.FromSeconds(0.7);

    private readonly TopicPartition[] _partitions = [.. Enumerable.Range(0, partitions).Select(p => new TopicPartition(topic, p))];

    // One for all turns, as the raw calls have one client: no turn waits for a connection.
    private readonly IProducer<Null, byte[]> _producer = new ProducerBuilder<Null, byte[]>(
        new ProducerConfig(Config(cluster)) { EnableDeliveryReports = false }.Concat(batching)).Build();

    private long _written;

    /// <summary>How a Kafka client connects: to <paramref name="gateway"/>, by default to the cluster's first.</summary>
    public static ClientConfig Config(LocalCluster cluster, string? gateway = null) => new()
    {
        BootstrapServers = gateway ?? cluster.Kafka.ToString(),
        SecurityProtocol = cluster.Tls is null ? null : SecurityProtocol.Ssl,
        SslCaLocation = cluster.Tls?.CaFile,
    };

    public void Dispose() => _producer.Dispose();

    /// <summary>
    /// Produces as fast as the client takes it; bytes a second by which the topic grows. What is counted begins when the client's queue
    /// has filled, and ends before it drains: filling takes the processor for later messages, and draining leaves it idle.
    /// </summary>
    public double Produce(TimeSpan duration, ProcessorTimes times, CancellationToken ct)
    {
        using var consumer = Consumer();
        Stored(consumer);
        Produce(Filling, ct);
        var rate = times.Of(() =>
        {
            var (before, clock) = (Stored(consumer), Stopwatch.StartNew());
            Produce(duration, ct);
            return (Stored(consumer) - before) * (double)messageBytes / clock.Elapsed.TotalSeconds;
        });
        _producer.Flush(Patience);
        return Stored(consumer) is var stored && stored == _written
            ? rate
            : throw new InvalidOperationException($"{_written} messages were produced, and the topic has {stored}.");
    }

    /// <summary>One message at a time; from its send until a consumer that waits at the end of the log returns it.</summary>
    public async Task<Samples> LatenciesAsync(TimeSpan duration, CancellationToken ct)
    {
        using var producer = new ProducerBuilder<Null, byte[]>(new ProducerConfig(Config(cluster)) { LingerMs = 0 }).Build();
        using var consumer = Consumer();
        var partition = _partitions[0];
        consumer.Assign(_partitions.Select(p => new TopicPartitionOffset(p, consumer.QueryWatermarkOffsets(p, Patience).High)));
        var samples = new Samples();
        var clock = Stopwatch.StartNew();
        while (clock.Elapsed < duration)
        {
            var read = Task.Run(() => (consumer.Consume(ct), Stopwatch.GetTimestamp()), ct);
            var sent = Stopwatch.GetTimestamp();
            await producer.ProduceAsync(partition, new Message<Null, byte[]> { Value = new byte[messageBytes] }, ct);
            var (_, consumed) = await read;
            samples.Add(Stopwatch.GetElapsedTime(sent, consumed).TotalMilliseconds);
            _written++;
        }

        return samples;
    }

    /// <summary>
    /// Reads what was written from the first message on; bytes a second. What is counted begins when as much has been fetched ahead as
    /// will be left over at the end.
    /// </summary>
    public double ReadBack(TimeSpan duration, ProcessorTimes times, CancellationToken ct)
    {
        using var consumer = Consumer();
        var (left, next) = (Stored(consumer), new long[partitions]);
        consumer.Assign(_partitions.Select(p => new TopicPartitionOffset(p, Offset.Beginning)));
        Read(Filling);
        return times.Of(() => Read(duration));

        double Read(TimeSpan time)
        {
            var (before, clock) = (left, Stopwatch.StartNew());
            for (; left > 0 && clock.Elapsed < time; left--)
            {
                var got = consumer.Consume(ct);
                if (got.Offset != next[got.Partition]++ || got.Message.Value != messageBytes)
                {
                    throw new InvalidOperationException($"Message {got.Offset} of partition {got.Partition} is not the next.");
                }
            }

            return (before - left) * (double)messageBytes / clock.Elapsed.TotalSeconds;
        }
    }

    private void Produce(TimeSpan duration, CancellationToken ct)
    {
        var message = new Message<Null, byte[]> { Value = new byte[messageBytes] };
        new Random(1).NextBytes(message.Value);
        for (var clock = Stopwatch.StartNew(); clock.Elapsed < duration;)
        {
            ct.ThrowIfCancellationRequested();
            try
            {
                _producer.Produce(_partitions[_written % partitions], message);
                _written++;
            }
            catch (ProduceException<Null, byte[]> e) when (e.Error.Code == ErrorCode.Local_QueueFull)
            {
                // Its queue holds 100,000 messages: that lasts for much longer.
                Thread.Sleep(50);
            }
        }
    }

    private long Stored(IConsumer<Ignore, int> consumer) => _partitions.Sum(p => consumer.QueryWatermarkOffsets(p, Patience).High);

    private IConsumer<Ignore, int> Consumer() =>
        new ConsumerBuilder<Ignore, int>(
                new ConsumerConfig(Config(cluster)) { GroupId = topic, EnableAutoCommit = false, ConsumeResultFields = "none" })
            .SetValueDeserializer(new Length())
            .Build();

    private sealed class Length : IDeserializer<int>
    {
        public int Deserialize(ReadOnlySpan<byte> data, bool isNull, SerializationContext context) => data.Length;
    }
}
