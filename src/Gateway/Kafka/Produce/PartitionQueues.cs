using Baton.Core.Ids;
using Baton.Gateway.Settings;
using Microsoft.Extensions.Options;

namespace Baton.Gateway.Kafka.Produce;

/// <summary>The queues of one client connection. A queue outlives its batches, so that the leader sees one producer.</summary>
internal sealed class PartitionQueues
{
    private const int FirstSweepAt = 1_024;

    private readonly Lock _lock = new();
    private readonly Dictionary<(string Topic, int Partition), PartitionQueue> _queues = [];
    private int _sweepAt = FirstSweepAt;
    private volatile StallGuard? _guard;

    /// <summary>Which broker ids its batches were for.</summary>
    public SpreadState Spread { get; } = new();

    /// <summary>A request other than Produce has arrived. Its response would wait behind any held batch.</summary>
    public void OnOtherRequest() => _guard?.OnOtherRequest();

    public PartitionQueue Of(string topic, int partition, PartitionQueueFactory factory)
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

            _guard ??= factory.CreateGuard(All);
            return _queues[(topic, partition)] = factory.CreateQueue(topic, partition, _guard);
        }
    }

    private PartitionQueue[] All()
    {
        lock (_lock)
        {
            return [.. _queues.Values];
        }
    }
}

/// <summary>Gives the queues of a connection the gateway's services.</summary>
internal sealed class PartitionQueueFactory(
    BatchSender sender, WriteProbes probes, IOptions<GatewaySettings> settings, TimeProvider time, IdSource ids, ILogger<StallGuard> log)
{
    public StallGuard CreateGuard(Func<IReadOnlyList<PartitionQueue>> queues) =>
        new(queues, probes, settings.Value.StallTimeout(), time, log);

    public PartitionQueue CreateQueue(string topic, int partition, StallGuard guard) => new(topic, partition, sender, guard, time, ids);
}
