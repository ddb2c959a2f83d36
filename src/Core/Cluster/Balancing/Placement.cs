using Baton.Core.Failover;

namespace Baton.Core.Cluster.Balancing;

/// <summary>Which nodes may lead, and which follow. They come from the state, never from a list; the same input gives the same answer.</summary>
internal static class Placement
{
    /// <summary>Ids of nodes that may be given channels, in order.</summary>
    public static IReadOnlyList<string> Candidates(ClusterState state) =>
        [.. state.Nodes.Where(n => n.Value.IsCandidate).Select(n => n.Key).Order(StringComparer.Ordinal)];

    /// <summary>Ids of the candidates that may be given leaderships, in order: a silent one is a member, and serves nobody.</summary>
    public static IReadOnlyList<string> Able(ClusterState state) => [.. Candidates(state).Where(n => !state.Nodes[n].IsSilent)];

    /// <summary>Ids of nodes that serve what they lead, in order: the candidates, and those that are being drained.</summary>
    public static IReadOnlyList<string> Live(ClusterState state) =>
        [.. state.Nodes.Where(n => n.Value is { IsLive: true, IsSilent: false }).Select(n => n.Key).Order(StringComparer.Ordinal)];

    /// <summary>
    /// Ids of nodes that may be given leaderships, in order: the candidates; where there is none, the nodes that are being drained, since they live: a channel is offline only where
    /// no node is left.
    /// </summary>
    public static IReadOnlyList<string> Eligible(ClusterState state) =>
        Able(state) is { Count: > 0 } able ? able : Live(state);

    /// <summary>The channels in creation order, which is the order of every plan.</summary>
    public static IEnumerable<KeyValuePair<string, ChannelState>> InOrder(IEnumerable<KeyValuePair<string, ChannelState>> channels) =>
        channels.OrderBy(c => c.Value.Index).ThenBy(c => c.Key, StringComparer.Ordinal);

    /// <summary>
    /// The best leaders for a channel among <paramref name="nodes"/>, all equally good: of its copies in sync those on
    /// <paramref name="first"/>, else any copy in sync, else the copy on <paramref name="first"/> that has caught up furthest; null where
    /// it has none of these, so that all of <paramref name="first"/> are equal (they read the log from shared storage: nothing is lost, it
    /// only takes longer).
    /// </summary>
    /// <param name="channel">The channel.</param>
    /// <param name="nodes">Node ids in ordinal order.</param>
    /// <param name="first">Those of them that come first (<see cref="Suspicions.First"/>).</param>
    public static IReadOnlyList<string>? BestCandidates(ChannelState channel, string[] nodes, string[] first)
    {
        var copies = BestCopies(channel, first);
        if (copies.InSync || first.Length == nodes.Length)
        {
            return copies.Best;
        }

        var all = BestCopies(channel, nodes);
        return all.InSync ? all.Best : copies.Best;
    }

    // The in-sync sync replicas, else the in-sync async ones, else the catching-up ones that have flushed most.
    private static (IReadOnlyList<string>? Best, bool InSync) BestCopies(ChannelState channel, string[] nodes)
    {
        var best = (Rank: Cold, Lacking: 0L);
        var found = new List<string>();
        foreach (var replica in channel.Replicas)
        {
            var worth = Worth(replica);
            if (worth.Rank == Cold || worth.CompareTo(best) > 0 || Array.BinarySearch(nodes, replica.NodeId, StringComparer.Ordinal) < 0)
            {
                continue;
            }

            if (worth != best)
            {
                found.Clear();
                best = worth;
            }

            found.Add(replica.NodeId);
        }

        return (found.Count > 0 ? found : null, best.Rank < CatchingUp);
    }

    /// <summary>The channel led by <paramref name="leader"/> at the next term.</summary>
    public static ChannelState Lead(ChannelState channel, string leader) => channel with
    {
        Leader = leader,
        Term = channel.Term + 1,
        Replicas = [.. channel.Replicas.Where(r => !string.Equals(r.NodeId, leader, StringComparison.Ordinal))],
        Declined = null,
    };

    /// <summary>Whether <paramref name="node"/> has a copy of the channel, as leader or replica.</summary>
    public static bool Owns(ChannelState channel, string node) =>
        string.Equals(channel.Leader, node, StringComparison.Ordinal) || channel.Replicas.Any(r => string.Equals(r.NodeId, node, StringComparison.Ordinal));

    private const int CatchingUp = 2;
    private const int Cold = 3;

    private static (int Rank, long Lacking) Worth(ReplicaState replica) => (Rank(replica), replica.State == ReplicaProgress.CatchingUp ? -replica.FlushedLsn : 0);

    private static int Rank(ReplicaState replica) => replica switch
    {
        { State: ReplicaProgress.InSync, Mode: ReplicaMode.Sync } => 0,
        { State: ReplicaProgress.InSync } => 1,
        { State: ReplicaProgress.CatchingUp } => CatchingUp,
        _ => Cold,
    };
}
