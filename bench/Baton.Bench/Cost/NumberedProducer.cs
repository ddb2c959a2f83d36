using System.Diagnostics;
using Baton.Bench.Kafka;
using Confluent.Kafka;

namespace Baton.Bench.Cost;

/// <summary>An application's producer. It numbers the messages of each partition, so that a reader can tell what is missing.</summary>
internal sealed class NumberedProducer : IDisposable
{
    public const int CompactedKeysPerPartition = 10;

    /// <summary>The topic's <c>segment.bytes</c>. It is small, so that passes use up the nodes' cleanup budget.</summary>
    public const int CompactionBytes = 256 * 1024;

    private static readonly TimeSpan Backoff = TimeSpan.FromMilliseconds(2);

    private readonly IProducer<int, byte[]> _producer;
    private readonly Application _application;
    private readonly byte[] _value = new byte[KafkaBench.MessageBytes];
    private readonly int[] _sent;
    private volatile bool _isMeasured;
    private int _acknowledged;
    private int _failed;

    public NumberedProducer(ClientConfig client, IReadOnlyList<TopicPartition> partitions, Application application)
    {
        Partitions = partitions;
        var config = new ProducerConfig(client)
        {
            EnableIdempotence = application.IsIdempotent,
            LingerMs = application.LingerMs,
            DeliveryReportFields = "none",
        };
        if (application.HasSmallBatches)
        {
            (config.BatchSize, config.QueueBufferingMaxMessages) = (16_384, 8_000);
        }

        (_producer, _application, _sent) = (new ProducerBuilder<int, byte[]>(config).Build(), application, new int[partitions.Count]);
        new Random(1).NextBytes(_value);
    }

    public IReadOnlyList<TopicPartition> Partitions { get; }

    /// <summary>Messages sent to each partition.</summary>
    public IReadOnlyList<int> Sent => _sent;

    public int Acknowledged => Volatile.Read(ref _acknowledged);

    public int Failed => Volatile.Read(ref _failed);

    /// <summary>From send to acknowledgement. Read it after <see cref="Flush"/>.</summary>
    public Samples Latencies { get; } = new();

    public void EndWarmUp() => _isMeasured = true;

    /// <summary>
    /// Fills the partitions to evenly spread shares of the compaction threshold. Passes then come at their long-run rate from the start.
    /// Empty partitions would have none for minutes, and then all at once.
    /// </summary>
    public void StaggerCompaction(CancellationToken ct)
    {
        for (var partition = 0; partition < _sent.Length; partition++)
        {
            while (_sent[partition] < CompactionBytes / _value.Length * partition / _sent.Length)
            {
                ct.ThrowIfCancellationRequested();
                if (!TrySend(partition))
                {
                    Flush();
                }
            }

            if (partition % 50 == 49)
            {
                Flush();
            }
        }

        Flush();
    }

    /// <summary>Writes to the partitions in turn. It falls behind the rate while the client's queue is full.</summary>
    public void Run(int messagesPerSecond, CancellationToken stop)
    {
        var (clock, sent) = (Stopwatch.StartNew(), 0);
        while (!stop.IsCancellationRequested)
        {
            if ((_application.IsBulk || sent < clock.Elapsed.TotalSeconds * messagesPerSecond) && TrySend(sent % _sent.Length))
            {
                sent++;
            }
            else
            {
                Thread.Sleep(Backoff);
            }
        }
    }

    public void Flush()
    {
        if (_producer.Flush(ApplicationRun.Timeout) is > 0 and var left)
        {
            throw new TimeoutException($"{left} messages were not acknowledged within {ApplicationRun.Timeout.TotalSeconds} s.");
        }
    }

    public void Dispose() => _producer.Dispose();

    private bool TrySend(int partition)
    {
        var numbered = new NumberedMessage(_sent[partition], Stopwatch.GetTimestamp(), _isMeasured);
        numbered.Write(_value);
        var key = _application.IsCompacted ? numbered.Sequence % CompactedKeysPerPartition : numbered.Sequence;
        try
        {
            _producer.Produce(Partitions[partition], new() { Key = key, Value = _value }, r => Count(numbered, r.Error));
        }
        catch (KafkaException e) when (e.Error.Code == ErrorCode.Local_QueueFull)
        {
            return false;
        }

        _sent[partition]++;
        return true;
    }

    private void Count(NumberedMessage message, Error error)
    {
        if (error.IsError)
        {
            if (Interlocked.Increment(ref _failed) == 1)
            {
                Console.WriteLine($"The producer's first error: {error.Reason}");
            }

            return;
        }

        Interlocked.Increment(ref _acknowledged);
        if (message.IsMeasured)
        {
            lock (_sent)
            {
                Latencies.Add(Stopwatch.GetElapsedTime(message.SentAt).TotalMilliseconds);
            }
        }
    }
}
