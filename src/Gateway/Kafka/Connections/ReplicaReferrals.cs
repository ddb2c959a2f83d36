namespace Baton.Gateway.Kafka.Connections;

/// <summary>
/// The partitions that a connection was told to read at a secondary. The primary knows that the secondary's nodes keep up, but not whether
/// the consumer reaches its gateways. So a consumer that returns early, or without having read anything, is served here for a while.
/// librdkafka can get stuck for good if it is sent straight back to a dead broker (its pull request 5593). A connection's fetches run one
/// at a time.
/// </summary>
internal sealed class ReplicaReferrals
{
    private const int MaxPartitions = 20_000;

    /// <summary>librdkafka warns of a read replica that it is sent to more often.</summary>
    private static readonly TimeSpan RetryAfter = TimeSpan.FromMinutes(1);

    /// <summary>A little less than the five minutes after which librdkafka and Java return from a healthy read replica.</summary>
    private static readonly TimeSpan Lease = TimeSpan.FromMinutes(4.5);

    private readonly Dictionary<string, (long Offset, TimeSpan ReferredAt, TimeSpan? ReturnedAt)> _byChannel = new(StringComparer.Ordinal);
    private int _refusals;

    /// <summary>At a secondary: counts a fetch with partitions that must be read at the primary, and returns the count.</summary>
    public int CountRefusal() => ++_refusals;

    /// <summary>Notes a fetch from <paramref name="offset"/>, and returns whether to send it to the secondary.</summary>
    public bool TryRefer(string channel, long offset, TimeSpan now)
    {
        if (_byChannel.TryGetValue(channel, out var last))
        {
            var hasFailed = last.Offset == offset || now - last.ReferredAt < Lease;
            var returnedAt = last.ReturnedAt ?? (hasFailed ? now : (TimeSpan?)null);
            if (now - returnedAt < RetryAfter)
            {
                _byChannel[channel] = (offset, last.ReferredAt, returnedAt);
                return false;
            }
        }
        else if (_byChannel.Count == MaxPartitions)
        {
            // No cluster has more partitions, so some of these are deleted.
            _byChannel.Clear();
        }

        _byChannel[channel] = (offset, now, null);
        return true;
    }
}
