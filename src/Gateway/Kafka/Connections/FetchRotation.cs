namespace Baton.Gateway.Kafka.Connections;

/// <summary>
/// Since when each partition of a connection has been at its offset. Kafka fills a response in the request's order (KIP-74), and librdkafka
/// begins with the same partition whenever its queue was full. A gateway has less room than Kafka's 50 MB, and would never reach the last.
/// A connection's fetches run one at a time.
/// </summary>
internal sealed class FetchRotation
{
    /// <summary>More than a cluster has, so only deleted topics fill it.</summary>
    private const int MaxPartitions = 10_000;

    private readonly Dictionary<string, (long Lsn, long Fetch)> _positions = new(StringComparer.Ordinal);
    private long _fetches;

    /// <summary>A fetch begins.</summary>
    public void Begin()
    {
        _fetches++;
        if (_positions.Count > MaxPartitions)
        {
            _positions.Clear();
        }
    }

    /// <summary>Notes where this fetch reads a channel. Returns the fetch at which it last moved; 0 if it never has.</summary>
    public long MovedAt(string channel, long lsn)
    {
        var isKnown = _positions.TryGetValue(channel, out var last);
        var fetch = isKnown && last.Lsn != lsn ? _fetches : last.Fetch;
        _positions[channel] = (lsn, fetch);
        return fetch;
    }
}
