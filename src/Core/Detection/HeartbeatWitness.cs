namespace Baton.Core.Detection;

/// <summary>A node's last heartbeat, as one look at the storage shows it.</summary>
/// <param name="NodeId">The node.</param>
/// <param name="StoredAt">When the storage service took it, by the service's clock.</param>
/// <param name="Mark">What is another with each beat.</param>
public sealed record SeenBeat(string NodeId, DateTimeOffset StoredAt, string Mark);

/// <summary>A node that has been silent for too long.</summary>
/// <param name="NodeId">The node.</param>
/// <param name="For">For how long, as far as it was seen.</param>
public sealed record Silence(string NodeId, TimeSpan For);

/// <summary>
/// Tells who has fallen silent, by what one observer saw. Only time counts in which a node could have been heard, so a living node is
/// not blamed for an outage, and no clock that is set, on whichever machine, makes one look dead or hides a dead one:
/// <code>
/// since the look before                        the silence of a node
/// it has beaten                                begins anew, with the time since that beat
/// it has not                                   grows by the time between the looks, but by no more than <see cref="LongestGap"/>
/// the observer's own beats did not get through begins anew: the storage takes none, or the observer itself stood still
/// </code>
/// Time is an uptime, which nobody sets. The storage service's clock only says which of two rows is younger, and is believed within one
/// gap. Not thread-safe.
/// </summary>
/// <param name="observer">The node that looks: its own row shows that the storage takes beats.</param>
/// <param name="timeout">Silence that is too long.</param>
/// <param name="beatInterval">How often nodes beat.</param>
public sealed class HeartbeatWitness(string observer, TimeSpan timeout, TimeSpan beatInterval)
{
    private readonly Dictionary<string, Known> _known = new(StringComparer.Ordinal);
    private TimeSpan? _lastLook;

    /// <summary>The most that one look adds to a silence: whoever looks again after longer has not watched.</summary>
    public TimeSpan LongestGap { get; } = beatInterval * 2 < timeout ? beatInterval * 2 : timeout;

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
            .Where(k => k.Key != observer && k.Value.Silent >= timeout)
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
            .Select(n => timeout - (_known.GetValueOrDefault(n)?.Silent ?? TimeSpan.Zero))
            .DefaultIfEmpty(timeout)
            .Min();
    }

    private static TimeSpan Least(TimeSpan said, TimeSpan most) => said < TimeSpan.Zero ? TimeSpan.Zero : said < most ? said : most;

    private sealed record Known(string Mark, TimeSpan Silent);
}
