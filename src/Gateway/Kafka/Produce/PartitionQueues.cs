using Baton.Core.Log.Producers;
using Baton.Core.Runtime;
using Baton.Kafka.Records;

namespace Baton.Gateway.Kafka.Produce;

/// <summary>The queues of one client connection. A queue outlives its batches, so that the leader sees one producer.</summary>
internal sealed class PartitionQueues(IdSource ids)
{
    private const int FirstSweepAt = 1_024;

    private readonly Lock _lock = new();
    private readonly Dictionary<(string Topic, int Partition), PartitionQueue> _queues = [];
    private readonly Dictionary<string, (PartitionQueue Queue, long Arrived)> _lastWrites = new(StringComparer.Ordinal);
    private int _sweepAt = FirstSweepAt;

    /// <summary>Names the connection to leaders, which keep the order of its batches.</summary>
    public long Id { get; } = KafkaStamp.FirstGatewayId | KafkaStamp.NewProducerId(ids);

    /// <summary>Which broker ids its batches were for.</summary>
    public SpreadState Spread { get; } = new();

    /// <summary>Whose share a batch takes. Only an idempotent producer can be recognised on several connections.</summary>
    public long ProducerOf(ReadOnlySpan<byte> batch) => RecordBatch.ProducerIdOf(batch) is >= 0 and var id ? id : Id;

    public PartitionQueue Of(string topic, int partition, BatchSender sender)
    {
        lock (_lock)
        {
            if (_queues.TryGetValue((topic, partition), out var queue))
            {
                return queue;
            }

            // A client may name any number of partitions that do not exist.
            if (_queues.Count >= _sweepAt)
            {
                foreach (var (key, _) in _queues.Where(q => q.Value.IsUnused))
                {
                    _queues.Remove(key);
                }

                _sweepAt = Math.Max(FirstSweepAt, 2 * _queues.Count);
            }

            return _queues[(topic, partition)] = new PartitionQueue(topic, partition, this, sender, ids);
        }
    }

    /// <summary>A leader has acknowledged a batch of the queue.</summary>
    public void OnWritten(string nodeId, PartitionQueue queue, QueuedBatch batch)
    {
        lock (_lock)
        {
            _lastWrites[nodeId] = (queue, batch.Arrived);
        }
    }

    /// <summary>For each leader, the queue and the arrival of the last batch that it has acknowledged.</summary>
    public (PartitionQueue Queue, long Arrived)[] LastWrites()
    {
        lock (_lock)
        {
            return [.. _lastWrites.Values];
        }
    }
}
