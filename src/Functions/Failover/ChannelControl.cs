using Baton.Core.Api;
using Baton.Core.Broadcasts;
using Baton.Core.Cluster;
using Baton.Core.Replication;
using Baton.Functions.Hosting;
using Baton.Functions.Topology;

namespace Baton.Functions.Failover;

/// <summary>
/// The cluster's state for those who append much at once: read once for all, and again by whoever meets a leader that does not
/// lead.
/// </summary>
internal sealed class KnownState(ClusterState state)
{
    private volatile ClusterState _state = state;

    /// <summary>The newest that was read.</summary>
    public ClusterState State
    {
        get => _state;
        set => _state = value;
    }
}

/// <summary>
/// Appends one vchannel's copy of a broadcast on whoever leads its channel. A leader that cannot be reached is failed over first; one that
/// does not know yet that it leads is told. One round: what is still wrong then is thrown, and the orchestration comes back later.
/// Idempotent by broadcast id and vchannel, whoever leads: the answer of a repeat comes from the log.
/// </summary>
internal sealed class ChannelControl(
    ClusterStateStore states,
    NodeFailover failover,
    OpenHints hints,
    NodeClient nodes,
    FailoverOptions options,
    TimelineStore timeline,
    TimeProvider time,
    ILogger<ChannelControl> logger)
{
    /// <summary>Appends, and answers where the record stands.</summary>
    /// <param name="broadcastId">The broadcast.</param>
    /// <param name="vchannel">Where its copy goes.</param>
    /// <param name="message">The message.</param>
    /// <param name="known">The state as the caller has read it.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <exception cref="NodeCallException">The leader could not be reached, or refused.</exception>
    /// <exception cref="ApiException"><see cref="ApiErrorCode.Unavailable"/>: the channel has no leader.</exception>
    public async Task<ControlResponse> AppendAsync(
        long broadcastId, string vchannel, BroadcastMessage message, KnownState known, CancellationToken cancellationToken)
    {
        var channel = VChannels.ChannelOf(vchannel);
        var request = new ControlRequest(broadcastId, vchannel, message);
        var leader = LeaderOf(known.State, channel);
        try
        {
            return await nodes.ControlAsync(leader.Endpoint, channel, request, cancellationToken);
        }
        catch (NodeCallException e) when (e.Failure == NodeCallFailure.Unreachable || e.Is(ApiErrorCode.NotLeader))
        {
            known.State = (await states.ReadAsync(cancellationToken)).State;
            if (LeaderOf(known.State, channel) is var present && present != leader)
            {
                leader = present;
            }
            else if (e.Failure == NodeCallFailure.Unreachable)
            {
                logger.LogWarning(
                    "Leader {NodeId} of channel {Channel} cannot be reached ({Reason}): failing over", leader.NodeId, channel, e.Message);
                known.State = await MoveAwayAsync(leader, e.Message, BroadcastRules.IsConfigChange(message), cancellationToken);
                leader = LeaderOf(known.State, channel);
            }
            else
            {
                logger.LogInformation(
                    "Leader {NodeId} has not opened channel {Channel} at term {Term} yet",
                    leader.NodeId, channel, leader.Term);
            }
        }

        await OpenAsync(leader, channel, cancellationToken);
        return await nodes.ControlAsync(leader.Endpoint, channel, request, cancellationToken);
    }

    private async Task<ClusterState> MoveAwayAsync(
        ChannelLeader leader, string reason, bool isForOrder, CancellationToken cancellationToken)
    {
        var evidence = new FailureEvidence(leader.NodeId, FailureEvidenceKind.Suspicion, leader.Incarnation) { IsForOrder = isForOrder };
        var done = await failover.RunAsync(evidence, cancellationToken);
        if (done.Plan.Outcome == FailoverOutcome.Planned)
        {
            await hints.SendAsync(done.Plan.State, done.Plan.Moves, cancellationToken);
            await timeline.AddAsync(
                new TimelineEntry(
                    $"failover-{leader.NodeId}-{leader.Incarnation}",
                    TimelineKinds.Failover,
                    time.GetUtcNow(),
                    $"Node {leader.NodeId} could not be reached for a control message ({reason}): {done.Plan.Moves.Count} channels moved."),
                cancellationToken);
        }

        return done.Plan.State;
    }

    private async Task OpenAsync(ChannelLeader leader, string channel, CancellationToken cancellationToken)
    {
        try
        {
            await nodes.OpenAsync(leader.Endpoint, channel, new OpenChannelRequest(leader.Term), OpenTimeout, cancellationToken);
        }
        catch (NodeCallException e) when (e.Is(ApiErrorCode.Conflict))
        {
            // It is open at this term already, or at a later one: then it says so again to the append, or knows the leader.
        }
    }

    // Unlike a failover's hint, this call is waited for: the append cannot go on before the channel is open.
    private TimeSpan OpenTimeout => options.OpenTimeout > NodeClient.StatusTimeout ? options.OpenTimeout : NodeClient.StatusTimeout;

    private static ChannelLeader LeaderOf(ClusterState state, string channel)
    {
        if (!state.Channels.TryGetValue(channel, out var found))
        {
            throw new ApiException(ApiErrorCode.Unavailable, $"Channel {channel} does not exist in this cluster.");
        }

        return found.Leader is { } nodeId && state.Nodes.TryGetValue(nodeId, out var node)
            ? new ChannelLeader(nodeId, node.Endpoint, node.Incarnation, found.Term)
            : throw new ApiException(ApiErrorCode.Unavailable, $"Channel {channel} has no leader: no node is live.");
    }

    private sealed record ChannelLeader(string NodeId, Uri Endpoint, long Incarnation, long Term);
}
