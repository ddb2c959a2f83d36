namespace Baton.Core.Failover.Detection;

/// <summary>What a witness found.</summary>
public enum ProbeResult
{
    /// <summary>It cannot tell: it was slow itself, does not know the node, or pings are turned off.</summary>
    Unknown,

    /// <summary>The node responded.</summary>
    Reachable,

    /// <summary>The node did not respond in time, or the connection failed.</summary>
    Unreachable,
}

/// <summary>A question for the witnesses.</summary>
/// <param name="NodeId">The silent node.</param>
/// <param name="Timeout">The least time that they give it.</param>
/// <param name="Id">Ties their result to one silence.</param>
public sealed record Probe(string NodeId, TimeSpan Timeout, long Id);

/// <summary>What the observer does after a tick.</summary>
/// <param name="Pings">Nodes to ping. Each ping ends with <see cref="PingWitness.PingEnded"/>.</param>
/// <param name="Probes">Questions to ask. Each ends with <see cref="PingWitness.Confirms"/>.</param>
public sealed record PingActions(IReadOnlyList<string> Pings, IReadOnlyList<Probe> Probes);

/// <summary>
/// Finds the nodes that have gone silent while an observer has requests in flight to them. Not thread-safe.
/// <code>
/// the node has been silent for           the observer
/// one tick                               pings it, one ping at a time
/// four times the worst recent delay      asks other nodes to ping it
/// that and <see cref="MinTimeout"/> more              reports it, if a witness has not reached it either
/// </code>
/// Any response ends the silence. The delays are those of pings and of the observer's own timer, so a slow observer waits longer, as in
/// Lifeguard (Dadgar et al., 2018). Time in which the observer stood still is not silence.
/// </summary>
public sealed class PingWitness
{
    /// <summary>The time between ticks.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(50);

    /// <summary>The timeout while nothing is delayed.</summary>
    public static readonly TimeSpan MinTimeout = TimeSpan.FromMilliseconds(200);

    /// <summary>The timeout under any delay, and that of a ping.</summary>
    public static readonly TimeSpan MaxTimeout = TimeSpan.FromSeconds(3);

    private const int DelayFactor = 4;

    private static readonly TimeSpan DelayHalfLife = TimeSpan.FromSeconds(5);

    private readonly Dictionary<string, Peer> _peers = new(StringComparer.Ordinal);
    private (TimeSpan Delay, TimeSpan At) _worst;
    private long _lastProbe;

    /// <summary>Whether any node is being pinged or probed. Ticks must continue until none is.</summary>
    public bool IsBusy => _peers.Count > 0;

    /// <summary>How long a witness waits for a node; null if it must not judge.</summary>
    /// <param name="asked">The observer's timeout.</param>
    /// <param name="configuredMs">The cluster's <c>Failover:PingTimeoutMs</c>.</param>
    /// <param name="channels">The cluster's channels. Opening or flushing many at once delays a node without warning.</param>
    public static TimeSpan? WitnessTimeout(TimeSpan asked, int configuredMs, int channels) => configuredMs == 0
        ? null
        : TimeSpan.FromMilliseconds(Math.Min(Math.Max(asked.TotalMilliseconds, configuredMs + channels), MaxTimeout.TotalMilliseconds));

    /// <summary>The result of a witness whose ping timed out. If its timer was late, the response may be waiting in its socket.</summary>
    public static ProbeResult TimedOut(TimeSpan timeout, TimeSpan elapsed) =>
        elapsed - timeout <= Interval ? ProbeResult.Unreachable : ProbeResult.Unknown;

    /// <summary>The silence after which a node is reported.</summary>
    public TimeSpan TimeoutAt(TimeSpan now) => Min(MinTimeout + (DelayFactor * WorstAt(now)), MaxTimeout);

    /// <summary>Call once per <see cref="Interval"/> while requests are in flight.</summary>
    /// <param name="now">An uptime.</param>
    /// <param name="elapsed">How long the wait for this tick really took.</param>
    /// <param name="awaited">The live nodes that have a request in flight.</param>
    public PingActions Tick(TimeSpan now, TimeSpan elapsed, IReadOnlyCollection<string> awaited)
    {
        ArgumentNullException.ThrowIfNull(awaited);
        Sample(elapsed - Interval, now);
        var (timeout, pings, probes) = (TimeoutAt(now), new List<string>(), new List<Probe>());
        foreach (var (nodeId, peer) in _peers.ToList())
        {
            if (peer is { PingedAt: null, Probe: 0 } && !awaited.Contains(nodeId, StringComparer.Ordinal))
            {
                _peers.Remove(nodeId);
                continue;
            }

            if (peer.IsHeard)
            {
                (peer.IsHeard, peer.Silence, peer.NextProbeAt) = (false, TimeSpan.Zero, TimeSpan.Zero);
                continue;
            }

            peer.Silence += Min(elapsed, 2 * Interval);
            if (peer.PingedAt is null)
            {
                peer.PingedAt = now;
                pings.Add(nodeId);
            }
            else if (peer.Probe == 0 && peer.Silence >= timeout - MinTimeout && peer.Silence >= peer.NextProbeAt)
            {
                (peer.Probe, peer.IsProbeVoid, peer.NextProbeAt) = (++_lastProbe, false, peer.Silence + timeout);
                probes.Add(new Probe(nodeId, timeout, peer.Probe));
            }
        }

        foreach (var nodeId in awaited)
        {
            _peers.TryAdd(nodeId, new Peer());
        }

        return new PingActions(pings, probes);
    }

    /// <summary>The node has responded to a request.</summary>
    public void Heard(string nodeId)
    {
        if (_peers.TryGetValue(nodeId, out var peer))
        {
            (peer.IsHeard, peer.IsProbeVoid) = (true, true);
        }
    }

    /// <summary>A ping has its response, or has failed.</summary>
    public void PingEnded(string nodeId, TimeSpan now, bool hasResponded)
    {
        if (!_peers.TryGetValue(nodeId, out var peer) || peer.PingedAt is not { } sent)
        {
            return;
        }

        peer.PingedAt = null;
        if (hasResponded)
        {
            Sample(now - sent, now);
            Heard(nodeId);
        }
    }

    /// <summary>Takes the witnesses' result.</summary>
    /// <returns>The silence to report; null if there is none.</returns>
    public TimeSpan? Confirms(Probe probe, ProbeResult result, TimeSpan now)
    {
        ArgumentNullException.ThrowIfNull(probe);
        if (!_peers.TryGetValue(probe.NodeId, out var peer) || peer.Probe != probe.Id)
        {
            return null;
        }

        peer.Probe = 0;
        return result == ProbeResult.Unreachable && !peer.IsProbeVoid && peer.Silence + Interval >= TimeoutAt(now) ? peer.Silence : null;
    }

    /// <summary>The node has failed or restarted. A late response to its ping is then no sample of the usual delay.</summary>
    public void Forget(string nodeId) => _peers.Remove(nodeId);

    private static TimeSpan Min(TimeSpan a, TimeSpan b) => a < b ? a : b;

    private TimeSpan WorstAt(TimeSpan now) => _worst.Delay * Math.Pow(0.5, Math.Max(0, (now - _worst.At) / DelayHalfLife));

    private void Sample(TimeSpan delay, TimeSpan now)
    {
        if (delay > WorstAt(now))
        {
            _worst = (Min(delay, MaxTimeout / DelayFactor), now);
        }
    }

    private sealed class Peer
    {
        public TimeSpan Silence { get; set; }

        public bool IsHeard { get; set; }

        public TimeSpan? PingedAt { get; set; }

        /// <summary>The id of the probe in flight, or 0.</summary>
        public long Probe { get; set; }

        public bool IsProbeVoid { get; set; }

        /// <summary>The silence from which the witnesses may be asked again.</summary>
        public TimeSpan NextProbeAt { get; set; }
    }
}
