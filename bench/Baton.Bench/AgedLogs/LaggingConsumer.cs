using System.Diagnostics;
using Baton.Bench.Kafka;
using Confluent.Kafka;

namespace Baton.Bench.AgedLogs;

/// <summary>A connected consumer that is far behind. It has prefetched nothing, so no buffer hides how long its next fetch takes.</summary>
internal sealed class LaggingConsumer(ReplicatedTopic topic) : IDisposable
{
    /// <summary>Its load is the same for every larger topic.</summary>
    private const int MaxPartitions = 100;

    private readonly IConsumer<Ignore, Ignore> _consumer = new ConsumerBuilder<Ignore, Ignore>(new ConsumerConfig(topic.ClientConfig())
    {
        GroupId = "lagging",
        EnableAutoCommit = false,
        AutoOffsetReset = AutoOffsetReset.Error,
        CheckCrcs = true,

        // Catching up at full speed would take the cores from the failover.
        MaxPartitionFetchBytes = 16 * 1024,
    }).Build();

    /// <summary>Reads the message at <paramref name="offset"/> of each of its partitions.</summary>
    /// <returns>When the last one arrived.</returns>
    public Task<DateTimeOffset> ReadAsync(long offset, CancellationToken ct) => ClientThread.RunAsync(() =>
    {
        var partitions = Math.Min(topic.Partitions, MaxPartitions);
        var (waiting, clock) = (Enumerable.Range(0, partitions).Select(ReplicatedTopic.Locate).ToHashSet(), Stopwatch.StartNew());
        _consumer.IncrementalAssign(waiting.Select(p => new TopicPartitionOffset(p, offset)));
        while (waiting.Count > 0)
        {
            ct.ThrowIfCancellationRequested();
            if (clock.Elapsed > AgedCluster.Timeout)
            {
                throw new TimeoutException($"{waiting.Count} partitions returned no data within {AgedCluster.Timeout.TotalSeconds} s.");
            }

            if (_consumer.Consume(TimeSpan.FromMilliseconds(100)) is { } message && waiting.Remove(message.TopicPartition))
            {
                _consumer.IncrementalUnassign([message.TopicPartition]);
                if (message.Offset != offset)
                {
                    throw new InvalidOperationException($"A fetch of offset {offset} returned {message.TopicPartitionOffset}.");
                }
            }
        }

        return DateTimeOffset.UtcNow;
    });

    public void Dispose() => _consumer.Dispose();
}
