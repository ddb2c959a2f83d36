using Baton.Core.Http.Messages;

namespace Baton.Core.Cluster;

/// <summary>Who leads what, in the small form that gateways follow.</summary>
public static class Routes
{
    /// <summary>The route of <paramref name="state"/>.</summary>
    public static RouteView Of(ClusterState state)
    {
        ArgumentNullException.ThrowIfNull(state);
        var entries = new Dictionary<string, RouteEntry>(StringComparer.Ordinal);
        foreach (var (name, channel) in state.Channels)
        {
            if (channel.Leader is { } leader && state.Nodes.TryGetValue(leader, out var node))
            {
                entries[name] = new RouteEntry(node.Endpoint, leader, channel.Term, node.Incarnation);
            }
        }

        var leaders = entries.Values.Select(e => e.NodeId).ToHashSet(StringComparer.Ordinal);
        return new RouteView(
            state.Version,
            entries,
            [.. state.Channels.Keys.Where(c => !entries.ContainsKey(c)).Order(StringComparer.Ordinal)],
            state.ClusterId,
            [.. state.Nodes
                .Where(n => n.Value.IsLive && !leaders.Contains(n.Key))
                .OrderBy(n => n.Key, StringComparer.Ordinal)
                .Select(n => new RouteEntry(n.Value.Endpoint, n.Key, 0, n.Value.Incarnation))],
            state.Trace)
        {
            TopicNames = state.TopicNames,
        };
    }
}
