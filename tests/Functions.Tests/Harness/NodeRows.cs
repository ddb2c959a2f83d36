using Baton.Core.Http.Messages;

namespace Baton.Functions.Tests.Harness;

/// <summary>Nodes that are only rows: the real functions take their joins. See <see cref="NodeNetwork"/>.</summary>
internal static class NodeRows
{
    /// <summary>Each joins, or joins again, in this order.</summary>
    public static async Task JoinNodesAsync(this ControlPlane plane, params string[] nodeIds)
    {
        foreach (var nodeId in nodeIds)
        {
            Assert.Equal(200, (await plane.JoinProcessAsync(nodeId)).Status);
        }
    }

    /// <summary>The join of one process of a node, at the node's usual address.</summary>
    public static Task<Answer> JoinProcessAsync(this ControlPlane plane, string nodeId, string? instance = null) =>
        plane.JoinAsync(nodeId, NodeNetwork.EndpointOf(nodeId), instance);

    /// <summary>Node n1 leads the metadata and ch1, and n2 leads ch2.</summary>
    public static async Task WithTwoChannelsAsync(this ControlPlane plane)
    {
        // In this order: n1 leads the metadata, so that of both it would be the last to be given ch1.
        await plane.JoinNodesAsync("n1");
        await plane.AddChannelAsync("ch1");
        await plane.JoinNodesAsync("n2");
        await plane.AddChannelAsync("ch2");
    }

    /// <summary>The same, with cluster "a" as the source.</summary>
    public static async Task AsSecondaryAsync(this ControlPlane plane)
    {
        await plane.WithTwoChannelsAsync();
        await plane.PutInForceAsync(Clusters.AToB);
    }

    /// <summary>A heartbeat of each of these nodes, or of every live one, with the channels that the state has it lead.</summary>
    public static async Task SendHeartbeatsAsync(this ControlPlane plane, params string[] nodeIds)
    {
        var state = await plane.StateAsync();
        foreach (var nodeId in nodeIds.Length > 0 ? nodeIds : state.Nodes.Where(node => node.Value.IsLive).Select(node => node.Key))
        {
            var led = state.Channels.Where(channel => channel.Value.Leader == nodeId)
                .Select(channel => new HeartbeatChannel(channel.Key, channel.Value.Term, "leader", 0, 0));
            await plane.BeatAsync(nodeId, state.Nodes[nodeId].Incarnation, [.. led]);
        }
    }
}
