namespace Baton.Core.Failover.Detection;

/// <summary>A node's last heartbeat, as one look at the storage shows it.</summary>
/// <param name="NodeId">The node.</param>
/// <param name="StoredAt">When the storage service took it, by the service's clock.</param>
/// <param name="Mark">What is another with each beat.</param>
/// <param name="WritesPerSecond">See <see cref="Cluster.Balancing.NodeLoad.WritesPerSecond"/>; null if the heartbeat does not say.</param>
/// <param name="ClientsWait">See <see cref="Cluster.Balancing.NodeBeat.ClientsWait"/>.</param>
public sealed record SeenBeat(
    string NodeId, DateTimeOffset StoredAt, string Mark, double? WritesPerSecond = null, bool ClientsWait = false);

/// <summary>A node that has been silent for too long.</summary>
/// <param name="NodeId">The node.</param>
/// <param name="For">For how long, as far as it was seen.</param>
public sealed record Silence(string NodeId, TimeSpan For);

/// <summary>
/// Finds the nodes whose heartbeats have stopped. Only time in which a heartbeat could have been seen counts, so neither a storage outage
/// nor a clock change makes a live node look dead.
/// <code>
/// since the last poll                              the silence of a node
/// it has sent a heartbeat                          restarts with the age of that heartbeat
/// it has not                                       grows by the time between the polls, at most by <see cref="LongestGap"/>
/// more than half a timeout has passed              may last twice the timeout, for that long: storage or the observer is slow
/// a timeout has passed, or own heartbeats failed   restarts: storage is down, or the observer stood still
/// </code>
/// Time is an uptime. The storage service's clock only says which of two rows is younger, and is trusted within one gap. Not thread-safe.
/// </summary>
/// <param name="observer">The node that polls. Its own row shows that storage accepts heartbeats.</param>
/// <param name="timeout">The silence after which a node is reported.</param>
/// <param name="beatInterval">How often nodes send heartbeats.</param>
public sealed class HeartbeatWitness(string observer, TimeSpan timeout, TimeSpan beatInterval)
{
    private readonly Dictionary<string, Known> _known = new(StringComparer.Ordinal);
    private TimeSpan? _lastLook;
    private TimeSpan? _slowAt;

    /// <summary>The most that one look adds to a silence: whoever looks again after longer has not watched.</summary>
    public TimeSpan LongestGap { get; } = beatInterval * 2 < timeout ? beatInterval * 2 : timeout;

    private TimeSpan Limit => _lastLook - _slowAt < 2 * timeout ? 2 * timeout : timeout;

    /// <summary>Takes what a look has shown.</summary>
    /// <param name="uptime">When it began.</param>
    /// <param name="beats">The rows, the observer's own among them.</param>
    /// <returns>Who has been silent for too long, the longest first.</returns>
    public IReadOnlyList<Silence> Look(TimeSpan uptime, IReadOnlyCollection<SeenBeat> beats)
    {
        ArgumentNullException.ThrowIfNull(beats);
        var passed = _lastLook is { } last ? uptime - last : TimeSpan.Zero;
        var counted = passed < LongestGap ? passed : LongestGap;
        _lastLook = uptime;
        _slowAt = passed > timeout / 2 && passed > 1.5 * beatInterval && passed <= timeout ? uptime : _slowAt;
        var newest = beats.Count == 0 ? default : beats.Max(b => b.StoredAt);
        foreach (var beat in beats)
        {
            var known = _known.GetValueOrDefault(beat.NodeId);
            var silent = known is null ? TimeSpan.Zero
                : known.Mark == beat.Mark ? known.Silent + counted
                : newest - beat.StoredAt is var behind && behind <= passed ? Least(behind, counted)
                : TimeSpan.Zero;
            _known[beat.NodeId] = new Known(beat.Mark, silent);
        }

        foreach (var gone in _known.Keys.Except(beats.Select(b => b.NodeId), StringComparer.Ordinal).ToList())
        {
            _known.Remove(gone);
        }

        if (!_known.TryGetValue(observer, out var own) || own.Silent >= LongestGap || passed > timeout)
        {
            foreach (var nodeId in _known.Keys.Where(n => n != observer).ToList())
            {
                _known[nodeId] = _known[nodeId] with { Silent = TimeSpan.Zero };
            }
        }

        return [.. _known
            .Where(k => k.Key != observer && k.Value.Silent >= Limit)
            .Select(k => new Silence(k.Key, k.Value.Silent))
            .OrderByDescending(s => s.For)];
    }

    /// <summary>
    /// How long until one of <paramref name="nodes"/> has been silent for too long, if none of them beats: when to look at the latest.
    /// </summary>
    public TimeSpan NextDue(IEnumerable<string> nodes)
    {
        ArgumentNullException.ThrowIfNull(nodes);
        return nodes
            .Where(n => n != observer)
            .Select(n => Limit - (_known.GetValueOrDefault(n)?.Silent ?? TimeSpan.Zero))
            .DefaultIfEmpty(timeout)
            .Min();
    }

    private static TimeSpan Least(TimeSpan said, TimeSpan most) => said < TimeSpan.Zero ? TimeSpan.Zero : said < most ? said : most;

    private sealed record Known(string Mark, TimeSpan Silent);
}
