using Baton.Core.Failover;

namespace Baton.Core.Cluster.Balancing;

/// <summary>Gives channels that need one a leader: the choice that failovers, joins and draining share.</summary>
internal static class LeaderMoves
{
    /// <summary>
    /// The leaders of <paramref name="wanting"/> among the eligible nodes of <paramref name="state"/>; without such a node, none. Each channel gets one of its best candidates
    /// (<see cref="Placement.BestCandidates"/>): the metadata leader, where the policy prefers it and it is among them; for the others together, those that leave the load as even as
    /// it can be.
    /// </summary>
    /// <param name="state">The state, in which the nodes to move away from are no candidates any more.</param>
    /// <param name="wanting">Channels by name, in the order of plans. What they lead to now does not count.</param>
    /// <param name="policy">See <see cref="LeaderPolicy"/>.</param>
    /// <param name="suspicions">Who comes last.</param>
    public static IReadOnlyDictionary<string, string> Choose(
        ClusterState state,
        IReadOnlyList<KeyValuePair<string, ChannelState>> wanting,
        LeaderPolicy policy,
        Suspicions suspicions = default)
    {
        string[] nodes = [.. Placement.Eligible(state)];
        if (nodes.Length == 0 || wanting.Count == 0)
        {
            return new Dictionary<string, string>(StringComparer.Ordinal);
        }

        var first = suspicions.First(state, nodes);
        var equals = IndexesOf(first, nodes);
        return Choose(state, wanting, policy, nodes, [.. wanting.Select(Best)]);

        int[] Best(KeyValuePair<string, ChannelState> channel) =>
            Placement.BestCandidates(channel.Value, nodes, first) is { } best ? IndexesOf(best, nodes) : equals;
    }

    /// <summary>The same where not every channel may be given to every node.</summary>
    /// <param name="state">The state.</param>
    /// <param name="wanting">Channels by name, in the order of plans. What they lead to now does not count.</param>
    /// <param name="policy">See <see cref="LeaderPolicy"/>.</param>
    /// <param name="suspicions">Who comes last.</param>
    /// <param name="eligible">For each of <paramref name="wanting"/> the live nodes that it may be given to, at least one, in ordinal order.</param>
    public static IReadOnlyDictionary<string, string> Choose(
        ClusterState state,
        IReadOnlyList<KeyValuePair<string, ChannelState>> wanting,
        LeaderPolicy policy,
        Suspicions suspicions,
        IReadOnlyList<string[]> eligible)
    {
        string[] nodes = [.. Placement.Live(state)];
        return Choose(state, wanting, policy, nodes, [.. wanting.Zip(eligible, Best)]);

        int[] Best(KeyValuePair<string, ChannelState> channel, string[] among)
        {
            var first = suspicions.First(state, among);
            return IndexesOf(Placement.BestCandidates(channel.Value, among, first) ?? first, nodes);
        }
    }

    private static Dictionary<string, string> Choose(
        ClusterState state, IReadOnlyList<KeyValuePair<string, ChannelState>> wanting, LeaderPolicy policy, string[] nodes, List<int[]> candidates)
    {
        var load = LoadBesides(state, wanting, nodes);
        if (policy == LeaderPolicy.PreferCoordinator && Coordinator(state, wanting, candidates, load, nodes) is { } coordinator)
        {
            candidates = [.. candidates.Select(c => Array.BinarySearch(c, coordinator) >= 0 ? [coordinator] : c)];
        }

        var chosen = LeaderBalance.Choose(load, candidates);
        return wanting.Select((c, i) => (c.Key, Node: nodes[chosen[i]])).ToDictionary(c => c.Key, c => c.Node, StringComparer.Ordinal);
    }

    // Where the metadata channel is itself to move, it goes first, and the others to wherever it goes. It has no replicas, so it goes to
    // the node that can lead most replicated channels: on one that has just restarted, it would be parted from them. If no node has
    // all replicas in sync, the leaders are parted until the next rebalance.
    private static int? Coordinator(ClusterState state, IReadOnlyList<KeyValuePair<string, ChannelState>> wanting, List<int[]> candidates, int[] load, string[] nodes)
    {
        for (var i = 0; i < wanting.Count; i++)
        {
            if (MetadataChannel.Is(wanting[i].Key))
            {
                var leader = candidates[i].MinBy(n => (-CountReplicatedFor(n), load[n]));
                candidates[i] = [leader];
                return leader;
            }
        }

        return state.Channels.GetValueOrDefault(MetadataChannel.Name)?.Leader is { } coordinator && Array.BinarySearch(nodes, coordinator, StringComparer.Ordinal) is >= 0 and var at ? at : null;

        int CountReplicatedFor(int node) =>
            state.PChannels.Count(c => c.Value.ReplicationFactor > 1 && c.Value.Leader == nodes[node])
            + wanting.Where((c, index) => !MetadataChannel.Is(c.Key) && c.Value.ReplicationFactor > 1 && candidates[index].Contains(node))
                .Count();
    }

    private static int[] LoadBesides(ClusterState state, IReadOnlyList<KeyValuePair<string, ChannelState>> wanting, string[] nodes)
    {
        var moving = wanting.Select(c => c.Key).ToHashSet(StringComparer.Ordinal);
        var led = state.Channels.Where(c => c.Value.Leader is not null && !moving.Contains(c.Key)).CountBy(c => c.Value.Leader!, StringComparer.Ordinal).ToDictionary(StringComparer.Ordinal);
        return [.. nodes.Select(n => led.GetValueOrDefault(n))];
    }

    private static int[] IndexesOf(IReadOnlyList<string> best, string[] nodes) => [.. best.Select(n => Array.BinarySearch(nodes, n, StringComparer.Ordinal)).Order()];
}
