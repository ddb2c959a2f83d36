using Baton.Core.Cluster;
using Baton.Core.Failover;
using Baton.Core.Http.Messages;
using Baton.Edge.Telemetry;
using Baton.Functions.Cluster;

namespace Baton.Functions.Failover;

/// <summary>
/// Notifies new leaders. This is only a hint, because a leader also gets its assignment with its next heartbeat. So each leader gets one
/// attempt for all its channels, the calls run in parallel under one timeout, and a failure is only logged.
/// </summary>
internal sealed class OpenHints(NodeClient nodes, FailoverOptions options, ILogger<OpenHints> logger)
{
    /// <summary>Returns how many leaders could not be notified.</summary>
    public async Task<int> SendAsync(ClusterState state, IEnumerable<LeaderMove> moves, CancellationToken cancellationToken)
    {
        using var span = FailoverTrace.Step("Open");
        var results = await Task.WhenAll(moves
            .Where(m => m.To is not null)
            .GroupBy(m => m.To!, m => new ChannelAtTerm(m.Channel, m.Term), StringComparer.Ordinal)
            .Select(g => TryAsync(g.Key, state.Nodes[g.Key].Endpoint, [.. g], cancellationToken)));
        return results.Count(notified => !notified);
    }

    /// <summary>
    /// Notifies one channel's leader and waits until it serves or the call times out, for a caller that is about to write.
    /// </summary>
    public async Task SendAndWaitAsync(ClusterState state, string channel, CancellationToken cancellationToken)
    {
        var led = state.Channels[channel];
        if (led.Leader is not { } leader)
        {
            return;
        }

        try
        {
            var request = new OpenChannelRequest(led.Term, [.. led.Replicas.Select(r => r.NodeId)]);
            await nodes.OpenAsync(state.Nodes[leader].Endpoint, channel, request, options.OpenTimeout, cancellationToken);
        }
        catch (NodeCallException e)
        {
            logger.LogWarning(
                "Failed to ask node {NodeId} to open channel {Channel} at term {Term}: {Reason}. "
                + "It gets the assignment with its next heartbeat",
                leader,
                channel,
                led.Term,
                e.Message);
        }
    }

    private async Task<bool> TryAsync(
        string nodeId, Uri endpoint, IReadOnlyList<ChannelAtTerm> channels, CancellationToken cancellationToken)
    {
        try
        {
            await nodes.OpenManyAsync(endpoint, new OpenChannelsRequest(channels), options.OpenTimeout, cancellationToken);
            return true;
        }
        catch (NodeCallException e)
        {
            logger.LogWarning(
                "Failed to notify node {NodeId} that it leads {Channels} more channels, such as {Channel} at term {Term}: {Reason}. "
                + "It gets the assignment with its next heartbeat",
                nodeId,
                channels.Count,
                channels[0].Channel,
                channels[0].Term,
                e.Message);
            return false;
        }
    }
}
