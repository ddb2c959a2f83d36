using System.Diagnostics;
using Confluent.Kafka;

namespace Baton.Bench.Kafka;

/// <summary>A librdkafka producer that writes to a topic's partitions in turn, at a fixed rate.</summary>
/// <remarks>It connects to <paramref name="gateway"/>, by default to the cluster's first.</remarks>
internal sealed class PacedProducer(ReplicatedTopic topic, bool idempotent, int messageBytes, string? gateway = null) : IDisposable
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(2);

    private readonly IProducer<Null, byte[]> _producer = new ProducerBuilder<Null, byte[]>(
        new ProducerConfig(topic.ClientConfig(gateway)) { EnableIdempotence = idempotent }).Build();

    private readonly byte[] _value = new byte[messageBytes];
    private int _acknowledged;
    private int _failed;

    public int Acknowledged => Volatile.Read(ref _acknowledged);

    public int Failed => Volatile.Read(ref _failed);

    /// <summary>Gets the latency of each message of <see cref="RunAsync"/> when it is acknowledged.</summary>
    public Action<TimeSpan>? OnAcknowledged { get; init; }

    /// <summary>Writes until <paramref name="stop"/> is cancelled, and then waits for what is in flight.</summary>
    /// <returns>The milliseconds from the send of each message to its acknowledgement.</returns>
    public async Task<Samples> RunAsync(int messagesPerSecond, CancellationToken stop)
    {
        var latencies = new Samples();
        var clock = Stopwatch.StartNew();
        for (var sent = 0L; !stop.IsCancellationRequested; await Task.Delay(1, CancellationToken.None))
        {
            for (; sent < clock.Elapsed.TotalSeconds * messagesPerSecond; sent++)
            {
                var sentAt = Stopwatch.GetTimestamp();
                _producer.Produce(ReplicatedTopic.Locate((int)(sent % topic.Partitions)), Message(), report =>
                {
                    Count(report.Error.IsError);
                    var latency = Stopwatch.GetElapsedTime(sentAt);
                    if (!report.Error.IsError)
                    {
                        OnAcknowledged?.Invoke(latency);
                    }

                    lock (latencies)
                    {
                        latencies.Add(latency.TotalMilliseconds);
                    }
                });
            }
        }

        return await ClientThread.RunAsync(() => _producer.Flush(Timeout)) is > 0 and var left
            ? throw new TimeoutException($"{left} messages were not acknowledged within {Timeout.TotalSeconds} s.")
            : latencies;
    }

    /// <summary>Sends one message to every partition now.</summary>
    /// <returns>The <see cref="Stopwatch"/> timestamp of the last acknowledgement.</returns>
    public Task<long> WriteToAllAsync(CancellationToken ct)
    {
        var (left, last) = (topic.Partitions, new TaskCompletionSource<long>(TaskCreationOptions.RunContinuationsAsynchronously));
        for (var partition = 0; partition < topic.Partitions; partition++)
        {
            _producer.Produce(ReplicatedTopic.Locate(partition), Message(), report =>
            {
                Count(report.Error.IsError);
                if (report.Error.IsError)
                {
                    last.TrySetException(new KafkaException(report.Error));
                }
                else if (Interlocked.Decrement(ref left) == 0)
                {
                    last.TrySetResult(Stopwatch.GetTimestamp());
                }
            });
        }

        return last.Task.WaitAsync(Timeout, ct);
    }

    /// <summary>The milliseconds from a fault until every partition has acknowledged a message that was sent after it.</summary>
    public async Task<double> OutageAsync(Func<Task> fault, CancellationToken ct)
    {
        var began = Stopwatch.GetTimestamp();
        await fault();
        return Stopwatch.GetElapsedTime(began, await WriteToAllAsync(ct)).TotalMilliseconds;
    }

    /// <summary>Messages in the topic, by its end offsets.</summary>
    public long Stored()
    {
        var config = new ConsumerConfig(topic.ClientConfig()) { GroupId = ReplicatedTopic.Name };
        using var consumer = new ConsumerBuilder<Ignore, Ignore>(config).Build();
        return Enumerable.Range(0, topic.Partitions)
            .Sum(p => consumer.QueryWatermarkOffsets(ReplicatedTopic.Locate(p), Timeout).High.Value - topic.FirstOffset);
    }

    public void Dispose() => _producer.Dispose();

    private Message<Null, byte[]> Message() => new() { Value = _value };

    private void Count(bool failed) => Interlocked.Increment(ref failed ? ref _failed : ref _acknowledged);
}
