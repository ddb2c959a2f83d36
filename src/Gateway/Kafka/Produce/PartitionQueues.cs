namespace Baton.Gateway.Kafka.Produce;

/// <summary>The queues of one client connection. A queue outlives its batches, so that the leader sees one producer.</summary>
internal sealed class PartitionQueues
{
    private const int FirstSweepAt = 1_024;

    private readonly Lock _lock = new();
    private readonly Dictionary<(string Topic, int Partition), PartitionQueue> _queues = [];
    private int _sweepAt = FirstSweepAt;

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

            return _queues[(topic, partition)] = new PartitionQueue(topic, partition, sender);
        }
    }
}
