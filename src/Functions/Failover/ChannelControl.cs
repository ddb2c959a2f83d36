using Baton.Core.Cluster;
using Baton.Core.Failover;
using Baton.Core.Http.Messages;
using Baton.Core.Log.Broadcasts;
using Baton.Core.Log.Channels;
using Baton.Core.Runtime.Errors;
using Baton.Functions.Cluster;
using Baton.Functions.Runtime;

namespace Baton.Functions.Failover;

/// <summary>The cluster state that concurrent appends share. An append that meets a stale leader refreshes it.</summary>
internal sealed class KnownState(ClusterState state)
{
    private volatile ClusterState _state = state;

    public ClusterState State
    {
        get => _state;
        set => _state = value;
    }
}

/// <summary>
/// Appends a broadcast's record for one vchannel at its channel's leader. It fails over an unreachable leader, and notifies one that has
/// not opened the channel. It retries once; further retries are the orchestration's. The append is idempotent by broadcast id and vchannel,
/// also across leaders, because the response to a repeat comes from the log.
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
    /// <summary>Returns the record's position.</summary>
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
            if (LeaderOf(known.State, channel) is var current && current != leader)
            {
                leader = current;
            }
            else if (e.Failure == NodeCallFailure.Unreachable)
            {
                logger.LogWarning(
                    "Leader {NodeId} of channel {Channel} cannot be reached ({Reason}): failing over", leader.NodeId, channel, e.Message);
                known.State = await FailOverAsync(leader, e.Message, BroadcastRules.IsConfigChange(message), cancellationToken);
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

    private async Task<ClusterState> FailOverAsync(
        ChannelLeader leader, string reason, bool isForCommand, CancellationToken cancellationToken)
    {
        var evidence = new FailureEvidence(leader.NodeId, FailureEvidenceKind.Suspicion, leader.Incarnation) { IsForOrder = isForCommand };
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
            // The channel is already open at this term or a later one. The append's response tells which.
        }
    }

    // Longer than for a failover's hint, because the append needs the channel open.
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
