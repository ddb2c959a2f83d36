using System.Globalization;
using System.Net.Sockets;
using Baton.Core.Api;
using Baton.Edge.Queues;
using Baton.Node.Cluster;
using Baton.Node.Settings;
using Microsoft.Extensions.Options;

namespace Baton.Node.Leadership;

/// <summary>
/// Tells the control plane of leaders that this node found unreachable, as a gateway does: it is evidence, and makes the failover begin at once. Against a node's present start only, which the route names: a late
/// report must not fail over one that has come back. One report about a node at a time, and a second of pause behind it, however many requests meet the same.
/// <para>
/// Only that nothing listens at a leader's address is evidence. Anything else may be the network between these two nodes, and nobody knows
/// which of them is cut off: the one that is would have every leader replaced in turn, each of which clients still reach. A leader that
/// is gone without a trace falls silent, and is found by that.
/// </para>
/// </summary>
internal sealed partial class PeerReports(
    ICluster cluster, FailureReports reports, IOptions<NodeSettings> node, TimeProvider time, ILogger<PeerReports> log)
{
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    /// <summary>Short: a process that is being killed may still listen for a moment after its connections have broken.</summary>
    private static readonly TimeSpan ListeningPause = TimeSpan.FromMilliseconds(50);

    /// <summary>
    /// Gateways meet a dead leader in the same moment. What they have reported by then is decided, and needs no message of every node.
    /// </summary>
    private static readonly TimeSpan GatewaysFirst = TimeSpan.FromMilliseconds(50);

    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(2);

    private readonly Lock _gate = new();
    private readonly HashSet<string> _underWay = new(StringComparer.Ordinal);

    /// <summary>The leader of <paramref name="channel"/> cannot be reached. Returns at once.</summary>
    public void Unreachable(string channel, LeaderHint leader, string reason)
    {
        lock (_gate)
        {
            if (!_underWay.Add(leader.NodeId))
            {
                return;
            }
        }

        _ = ReportAsync(channel, leader, reason);
    }

    // Owned by its entry, which it takes back; never fails.
    private async Task ReportAsync(string channel, LeaderHint leader, string reason)
    {
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        var isGone = await IsGoneAsync(leader.Endpoint);
        if (isGone)
        {
            await Task.Delay(GatewaysFirst, time);
            await SendAsync(channel, leader, reason);
        }

        await Task.Delay(isGone ? Pause : ListeningPause, time);
        lock (_gate)
        {
            _underWay.Remove(leader.NodeId);
        }
    }

    private async Task SendAsync(string channel, LeaderHint leader, string reason)
    {
        if (cluster.Known?.Channels.GetValueOrDefault(channel)?.Term > leader.Term)
        {
            return;
        }

        try
        {
            var route = await cluster.RouteAsync(CancellationToken.None);
            if (route.Channels.TryGetValue(channel, out var entry) && entry.NodeId == leader.NodeId && entry.Term == leader.Term)
            {
                var said = $"the leader of channel {channel} cannot be reached: {reason}";
                var eventId = string.Create(CultureInfo.InvariantCulture, $"peer-{entry.Incarnation ?? 0}-{leader.NodeId}");
                eventId = eventId[..Math.Min(eventId.Length, Names.MaxLength)];
                reports.Send(leader.NodeId, new NodeFailedRequest(said, node.Value.Id, eventId, entry.Incarnation));
            }
        }
        catch (ControlPlaneException e)
        {
            LogNotTaken(log, leader.NodeId, e.Message);
        }
    }

    private async Task<bool> IsGoneAsync(Uri endpoint)
    {
        using var limit = new CancellationTokenSource(ConnectTimeout, time);
        using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        try
        {
            await socket.ConnectAsync(endpoint.DnsSafeHost, endpoint.Port, limit.Token);
            return false;
        }
        catch (Exception e) when (e is SocketException or OperationCanceledException)
        {
            return e is SocketException { SocketErrorCode: SocketError.ConnectionRefused };
        }
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "Failed to report node {NodeId} as unreachable: {Reason}")]
    private static partial void LogNotTaken(ILogger log, string nodeId, string reason);
}
