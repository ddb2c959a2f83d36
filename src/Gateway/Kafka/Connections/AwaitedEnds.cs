using System.Collections.Concurrent;
using Baton.Gateway.Metadata;

namespace Baton.Gateway.Kafka.Connections;

/// <summary>The ends that a connection's consumer is known to wait for. Only a control batch that reaches one has version 0.</summary>
/// <remarks>
/// librdkafka takes the offset of a control record of version 0 as its position, and stores it for the next commit. While it closes, it
/// does so even behind messages that it has only prefetched, and the group skips them. It fetches past a record of a later version
/// without that, and other clients treat both alike. But its position then stays below the end, and a program that waits for that hangs.
/// </remarks>
internal sealed class AwaitedEnds
{
    /// <summary>A client that lists more partitions is taken to wait for every end.</summary>
    private const int MaxPartitions = 10_000;

    private readonly ConcurrentDictionary<(long TopicId, string Channel), long> _lsns = new(concurrencyLevel: 1, capacity: 1);

    private bool IsFull => _lsns.Count >= MaxPartitions;

    /// <summary>ListOffsets has given this connection a partition's end.</summary>
    public void Add(KnownPartition partition, long endLsn)
    {
        if (!IsFull)
        {
            _lsns[(partition.TopicId, partition.Channel)] = endLsn;
        }
    }

    /// <summary>Whether one lies after <paramref name="fromLsn"/>, up to <paramref name="toLsn"/>.</summary>
    /// <remarks>Streamiz waits for a changelog's end also after its connection was replaced, and commits nothing there.</remarks>
    public bool AnyWithin(KnownPartition partition, long fromLsn, long toLsn) =>
        IsFull || partition.Topic.EndsWith("-changelog", StringComparison.Ordinal)
        || (_lsns.TryGetValue((partition.TopicId, partition.Channel), out var endLsn) && fromLsn < endLsn && endLsn <= toLsn);
}
