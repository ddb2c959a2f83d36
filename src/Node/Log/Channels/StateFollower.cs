using Baton.Core.Cluster;
using Baton.Core.Http.Messages;
using Baton.Node.Cluster;
using Baton.Node.Runtime;
using Baton.Node.Runtime.Settings;
using Baton.Storage.Wal;
using Microsoft.Extensions.Options;

namespace Baton.Node.Log.Channels;

/// <summary>
/// Opens the channels that the cluster state assigns to this node. Every heartbeat reads the state. Between heartbeats this class reads it,
/// without a write: after a join, on news from the control plane, and when a request shows a higher term.
/// </summary>
/// <remarks>
/// <code>
/// event                                      result
/// triggers arrive during a read              one more read follows, because this one may have missed the change
/// a read fails                               the next heartbeat reads; until then only news starts another read
/// an older state is followed after a newer   a term that was seen is never opened; any other is closed by the next heartbeat
/// the node rejoins or leaves                 Membership ends RunAsync before it closes or hands over the channels
/// </code>
/// Only heartbeats close channels and redirect replicas, so that this work does not compete with a takeover.
/// </remarks>
internal sealed partial class StateFollower(
    ICluster cluster,
    ChannelTable channels,
    MetadataLeader metadata,
    WriteBudget budget,
    IOptions<NodeSettings> settings,
    TimeProvider time,
    ILogger<StateFollower> log)
{
    /// <summary>The least time between a read and one that requests cause.</summary>
    public static readonly TimeSpan ReadInterval = TimeSpan.FromMilliseconds(50);

    private readonly Lock _lock = new();
    private readonly Signal _news = new();
    private readonly Signal _triggers = new();
    private long _followedVersion = long.MaxValue;

    /// <summary>Completes at the next trigger of a read.</summary>
    public Task Triggered => _triggers.Moved;

    /// <summary>The control plane has changed the state. Gateways that long-poll this node wait for the read too.</summary>
    public void OnNews()
    {
        _news.Pulse();
        _triggers.Pulse();
    }

    /// <summary>A request carries a term. Returns whether it is higher than any seen here, so that the request may wait for it.</summary>
    public bool OnTerm(string channel, long term)
    {
        var isHigher = term > channels.TermSeen(channel);
        if (isHigher && term > channels.TermOrdered(channel))
        {
            _triggers.Pulse();
        }

        return isHigher;
    }

    /// <summary>Reads and follows the state at once and after every trigger, until it is cancelled.</summary>
    public async Task RunAsync(long incarnation, CancellationToken ct)
    {
        while (true)
        {
            var (news, triggered, interval) = (_news.Moved, Triggered, ReadInterval);
            try
            {
                Follow(await cluster.AssignmentsAsync(incarnation, ct));
            }
            catch (ControlPlaneException e)
            {
                LogReadFailed(log, e.Message);
                interval = TimeSpan.FromMilliseconds(settings.Value.HeartbeatIntervalMs);
            }

            await news.WaitAsync(interval, time, ct).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await triggered.WaitAsync(ct);
        }
    }

    /// <summary>Follows the assignments of a state that was just read.</summary>
    public void Follow(IReadOnlyList<Assignment> assignments)
    {
        lock (_lock)
        {
            var state = cluster.Known;
            if (state is not null)
            {
                // A node that leads nothing but the metadata has the smallest share, in addition to the budget.
                var led = assignments.Where(a => a.Role == Assignments.Leader).ToList();
                budget.Leaders = led is [{ Channel: MetadataChannel.Name }] ? WritePace.MaxShares : state.FindLeaders().Count();

                // Or a new coordinator would forward its first requests to its silent predecessor, and wait until the next heartbeat.
                if (MetadataChannel.LeaderIn(state) is { } leader)
                {
                    metadata.Hear(leader);
                }
            }

            channels.Follow(assignments, state?.Trace is { } failover && failover.Version > _followedVersion ? failover.Traceparent : null);
            _followedVersion = state?.Version ?? _followedVersion;
        }
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "Failed to read this node's assignments: {Reason}. The next heartbeat retries")]
    private static partial void LogReadFailed(ILogger log, string reason);
}
