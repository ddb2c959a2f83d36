namespace Baton.Core.Pairs.Protection;

/// <summary>
/// Tells a primary when each secondary last followed it. A secondary requests the next changes of the metadata only after it has got the
/// previous ones, and a promoted one requests none. So a request shows that it was still a secondary when the previous response was sent.
/// The request's own arrival shows nothing: it may have waited in a socket while the primary was frozen.
/// </summary>
public sealed class RoundTrips
{
    private readonly Lock _gate = new();
    private readonly Dictionary<string, (TimeSpan RespondedAt, TimeSpan? FollowedAt)> _secondaries = new(StringComparer.Ordinal);
    private TimeSpan? _wantedSince;

    /// <summary>A response is about to be sent to <paramref name="secondary"/>.</summary>
    public void Responding(string secondary, TimeSpan now)
    {
        lock (_gate)
        {
            _secondaries[secondary] = (now, _secondaries.GetValueOrDefault(secondary).FollowedAt);
        }
    }

    /// <summary>A request of <paramref name="secondary"/> has arrived that continues from a response.</summary>
    public void Continued(string secondary)
    {
        lock (_gate)
        {
            if (_secondaries.TryGetValue(secondary, out var known))
            {
                _secondaries[secondary] = (known.RespondedAt, known.RespondedAt);
            }
        }
    }

    /// <summary>Whether <paramref name="secondary"/> is known to have followed at <paramref name="since"/> or later.</summary>
    public bool HasFollowed(string secondary, TimeSpan since)
    {
        lock (_gate)
        {
            return _secondaries.GetValueOrDefault(secondary).FollowedAt >= since;
        }
    }

    /// <summary>A client waits for <see cref="HasFollowed"/>. All that wait share the next round trip.</summary>
    public void Want(TimeSpan since)
    {
        lock (_gate)
        {
            _wantedSince = _wantedSince > since ? _wantedSince : since;
        }
    }

    /// <summary>Whether a request of <paramref name="secondary"/> must get its response now, even an empty one.</summary>
    public bool IsWanted(string secondary)
    {
        lock (_gate)
        {
            return _wantedSince is { } since && !HasFollowed(secondary, since);
        }
    }
}
