using System.Globalization;
using Baton.Core.Cluster;
using Baton.Core.Http.Messages;
using Baton.Core.Runtime.Text;

namespace Baton.Core.Failover.Detection;

/// <summary>A node that an observer takes for failed. <see cref="FailoverPlanner"/> decides what follows.</summary>
/// <param name="NodeId">The node.</param>
/// <param name="Request">The evidence.</param>
public sealed record FailureReport(string NodeId, NodeFailedRequest Request);

/// <summary>The result of one poll of the heartbeats.</summary>
/// <param name="Reports">Every poll repeats them until the state shows that they were handled, because a message may be lost.</param>
/// <param name="Due">When the next timeout expires, unless heartbeats arrive.</param>
public sealed record HeartbeatCheck(IReadOnlyList<FailureReport> Reports, TimeSpan Due)
{
    /// <summary>How long the next poll may wait.</summary>
    public TimeSpan NextPoll(TimeSpan interval) => Due > TimeSpan.Zero && Due < interval ? Due : interval;
}

/// <summary>
/// The failure detector of one observer: a gateway, a node or the function app. The observer feeds it from the witnesses that it has, and
/// sends the reports.
/// <code>
/// witness       evidence                                            used by
/// connection    it was refused; for a gateway, also a reset         gateways, nodes
/// pings         no response, and another node gets none either      gateways
/// heartbeats    none for the timeout                                nodes; the function app for nodes that send theirs over HTTP
/// </code>
/// Not thread-safe, except for <see cref="ConnectionFailed"/>.
/// </summary>
/// <param name="observer">The id in its reports.</param>
public sealed class FailureDetector(string observer)
{
    /// <summary>The reporter of missed heartbeats, whoever observed them. No cooldown applies to it.</summary>
    public const string HeartbeatReporter = "heartbeat-sweep";

    private (HeartbeatWitness Witness, TimeSpan Timeout)? _heartbeats;

    /// <summary>Says whom to ping and when to ask other nodes. Their result goes to <see cref="Probed"/>.</summary>
    public PingWitness Pings { get; } = new();

    /// <summary>A connection to the node has failed. That needs no second witness.</summary>
    public FailureReport ConnectionFailed(string nodeId, long? incarnation, string reason) =>
        new(nodeId, new NodeFailedRequest(reason, observer, Incarnation: incarnation));

    /// <summary>Takes what the node <paramref name="witness"/> found, and returns a report if it confirms the silence.</summary>
    public FailureReport? Probed(Probe probe, long? incarnation, string? witness, ProbeResult result, TimeSpan uptime)
    {
        if (Pings.Confirms(probe, result, uptime) is not { TotalMilliseconds: var ms })
        {
            return null;
        }

        var reason = string.Create(CultureInfo.InvariantCulture, $"no response for {ms:0} ms, and node {witness} cannot reach it");
        return new FailureReport(probe.NodeId, new NodeFailedRequest(reason, observer, Incarnation: incarnation));
    }

    /// <summary>Whether this observer polls every node's heartbeats. Any other polls only those of the metadata leader.</summary>
    public bool MonitorsAll(ClusterState state) => observer == MetadataLeaderOf(state);

    /// <summary>The live nodes whose heartbeats this observer polls.</summary>
    public IReadOnlyList<string> Monitored(ClusterState state)
    {
        var (all, leader) = (MonitorsAll(state), MetadataLeaderOf(state));
        return [.. state.Nodes.Where(n => n.Value.IsLive && n.Key != observer && (all || n.Key == leader)).Select(n => n.Key)];
    }

    /// <summary>Takes one poll of the heartbeats.</summary>
    /// <param name="state">The cluster.</param>
    /// <param name="heartbeats">Those of the monitored nodes, and the observer's own.</param>
    /// <param name="timeout">The cluster's heartbeat timeout.</param>
    /// <param name="interval">How often nodes send heartbeats.</param>
    /// <param name="uptime">When the poll began.</param>
    /// <param name="now">The time by which a pause of failovers ends.</param>
    public HeartbeatCheck Polled(
        ClusterState state,
        IReadOnlyCollection<SeenBeat> heartbeats,
        TimeSpan timeout,
        TimeSpan interval,
        TimeSpan uptime,
        DateTimeOffset now)
    {
        if (_heartbeats?.Timeout != timeout)
        {
            _heartbeats = (new HeartbeatWitness(observer, timeout, interval), timeout);
        }

        // During a pause the state marks a node whose report was handled as silent.
        var (witness, isPaused) = (_heartbeats.Value.Witness, state.IsPausedAt(now));
        var monitored = Monitored(state).Where(n => !(isPaused && state.Nodes[n].IsSilent)).ToHashSet(StringComparer.Ordinal);
        var reports = witness.Look(uptime, heartbeats)
            .Where(s => monitored.Contains(s.NodeId))
            .Select(s => HeartbeatsMissed(s.NodeId, state.Nodes[s.NodeId].Incarnation, s.For));
        return new HeartbeatCheck([.. reports], witness.NextDue(monitored));
    }

    /// <summary>The report of missed heartbeats. Every observer uses the same event id, so the timeline shows one event.</summary>
    public static FailureReport HeartbeatsMissed(string nodeId, long incarnation, TimeSpan silence)
    {
        var eventId = string.Create(CultureInfo.InvariantCulture, $"silent-{incarnation}-{nodeId}");
        var reason = string.Create(CultureInfo.InvariantCulture, $"no heartbeat for {(long)silence.TotalMilliseconds} ms");
        eventId = eventId[..Math.Min(eventId.Length, Names.MaxLength)];
        return new FailureReport(nodeId, new NodeFailedRequest(reason, HeartbeatReporter, eventId, incarnation));
    }

    private static string? MetadataLeaderOf(ClusterState state) => state.Channels.GetValueOrDefault(MetadataChannel.Name)?.Leader;
}
