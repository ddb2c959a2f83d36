namespace Baton.Gateway.Kafka.Connections;

/// <summary>
/// Finds a connection's first fetch of each partition whose offsets it has listed. Later lists do not count: consumers also ask for the
/// end to compute their own lag.
/// </summary>
internal sealed class FirstFetches
{
    private const int MaxPartitions = 5_000;

    private readonly Lock _gate = new();
    private readonly HashSet<(string Topic, int Partition)> _awaited = [];
    private readonly HashSet<(string Topic, int Partition)> _fetched = [];

    /// <summary>Whether any first fetch is still to come.</summary>
    public bool IsWaiting
    {
        get
        {
            lock (_gate)
            {
                return _awaited.Count > 0;
            }
        }
    }

    public void Listed(string topic, int partition)
    {
        lock (_gate)
        {
            if (_awaited.Count + _fetched.Count < MaxPartitions && !_fetched.Contains((topic, partition)))
            {
                _awaited.Add((topic, partition));
            }
        }
    }

    /// <summary>Notes a fetch, and returns whether it is the first.</summary>
    public bool Fetched(string topic, int partition)
    {
        lock (_gate)
        {
            return _awaited.Remove((topic, partition)) && _fetched.Add((topic, partition));
        }
    }
}
