using System.Diagnostics;
using Confluent.Kafka;

namespace Baton.Bench.Kafka;

/// <summary>What Confluent's client does with its defaults at one partition.</summary>
internal sealed class KafkaClients(string address, string topic, int messageBytes) : IDisposable
{
    private readonly TopicPartition _partition = new(topic, 0);

    // One for all turns, as the raw calls have one client: no turn waits for a connection.
    private readonly IProducer<Null, byte[]> _producer =
        new ProducerBuilder<Null, byte[]>(new ProducerConfig { BootstrapServers = address }).Build();

    private long _written;

    public void Dispose() => _producer.Dispose();

    /// <summary>Produces as fast as the client takes it; bytes a second of what was delivered.</summary>
    public async Task<double> ProduceAsync(TimeSpan duration, CancellationToken ct)
    {
        var payload = new byte[messageBytes];
        new Random(1).NextBytes(payload);
        var (delivered, failed) = (0L, 0L);
        var clock = Stopwatch.StartNew();
        await Task.Run(
            () =>
            {
                while (clock.Elapsed < duration && !ct.IsCancellationRequested)
                {
                    try
                    {
                        _producer.Produce(_partition, new Message<Null, byte[]> { Value = payload }, report =>
                        {
                            _ = report.Error.IsError ? Interlocked.Increment(ref failed) : Interlocked.Increment(ref delivered);
                        });
                    }
                    catch (ProduceException<Null, byte[]> e) when (e.Error.Code == ErrorCode.Local_QueueFull)
                    {
                        Thread.Sleep(1);
                    }
                }

                _producer.Flush(TimeSpan.FromSeconds(60));
            },
            ct);
        _written += delivered;
        return failed == 0
            ? delivered * (double)messageBytes / clock.Elapsed.TotalSeconds
            : throw new InvalidOperationException($"{failed} messages were not delivered.");
    }

    /// <summary>
    /// One message after the other; from its acknowledgement to the application of a consumer that waits at the end of the log.
    /// </summary>
    public async Task<Samples> DelaysAsync(TimeSpan duration, CancellationToken ct)
    {
        using var producer = new ProducerBuilder<Null, byte[]>(new ProducerConfig { BootstrapServers = address, LingerMs = 0 }).Build();
        using var consumer = Consumer("delays");
        consumer.Assign(new TopicPartitionOffset(_partition, Offset.End));
        consumer.Consume(TimeSpan.FromSeconds(2));
        var samples = new Samples();
        var clock = Stopwatch.StartNew();
        while (clock.Elapsed < duration)
        {
            var read = Task.Run(() => (consumer.Consume(ct), Stopwatch.GetTimestamp()), ct);
            await producer.ProduceAsync(_partition, new Message<Null, byte[]> { Value = new byte[messageBytes] }, ct);
            var acknowledged = Stopwatch.GetTimestamp();
            var (_, consumed) = await read;
            samples.Add(Math.Max(0, Stopwatch.GetElapsedTime(acknowledged, consumed).TotalMilliseconds));
            _written++;
        }

        return samples;
    }

    /// <summary>Reads what was written from the first message on; bytes a second.</summary>
    public async Task<double> ReadBackAsync(TimeSpan duration, CancellationToken ct)
    {
        using var consumer = Consumer("back");

        // The clock begins when it has a connection.
        consumer.QueryWatermarkOffsets(_partition, TimeSpan.FromSeconds(60));
        consumer.Assign(new TopicPartitionOffset(_partition, Offset.Beginning));
        var clock = Stopwatch.StartNew();
        var read = 0L;
        await Task.Run(
            () =>
            {
                for (; read < _written && clock.Elapsed < duration; read++)
                {
                    if (consumer.Consume(ct).Offset != read)
                    {
                        throw new InvalidOperationException($"Message {read} is missing.");
                    }
                }
            },
            ct);
        return read * (double)messageBytes / clock.Elapsed.TotalSeconds;
    }

    private IConsumer<Ignore, byte[]> Consumer(string group) =>
        new ConsumerBuilder<Ignore, byte[]>(
            new ConsumerConfig { BootstrapServers = address, GroupId = group, EnableAutoCommit = false }).Build();
}
