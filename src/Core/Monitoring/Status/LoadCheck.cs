using Baton.Core.Cluster.Balancing;
using Baton.Core.Http.Messages;

namespace Baton.Core.Monitoring.Status;

/// <summary>Whether a cluster has outgrown its settings, by the rules of docs/operate/cost.md#sizing.</summary>
/// <param name="Detail">What was measured.</param>
/// <param name="Fix">What to change; null if the cluster carries its load.</param>
public sealed record LoadCheck(string Detail, string? Fix = null)
{
    private const string SetSpread = "BATON_LEADER_POLICY (Placement:LeaderPolicy) to Spread";

    // The CPU rule leaves a margin over what writes alone take.
    private const double MaxJournalMegabytes = 30, CoresPerMegabyte = 0.12;

    /// <summary>Of its capacity, what a node should carry while it leads for the others, and so does most of the cluster's work.</summary>
    private const double MaxGatheredShare = 0.7;

    /// <summary>Null if no node reports its load.</summary>
    public static LoadCheck? Of(TopologyView topology)
    {
        ArgumentNullException.ThrowIfNull(topology);
        var measured = topology.Nodes.Where(n => n is { Failed: false, Load: not null }).ToList();
        if (measured.MaxBy(Megabytes) is not { } busiest)
        {
            return null;
        }

        // A failed node counts: it is the one that the sizing spares.
        var nodes = Math.Max(1, topology.Nodes.Count(n => !n.Draining));
        var (total, capacity) = (measured.Sum(Megabytes), measured.Min(n => CapacityOf(n.Load!)));
        var (channels, led) = (topology.PChannels.Count, topology.PChannels.Count(c => c.Leader == busiest.NodeId));
        var isGathered = led > Math.Ceiling((double)channels / nodes);
        var sizedFor = Math.Max(1, nodes - 1) * capacity;
        if (total > sizedFor)
        {
            var (spare, policy) = (nodes > 1 ? " with one node down" : "", isGathered || nodes == 1 ? $" and {SetSpread}" : "");
            return new(
                Text($"the cluster writes {total:0.0} MB/s, and is sized for {sizedFor:0.0} MB/s{spare}."),
                Text($"Set BATON_NODES to {Math.Ceiling(total / capacity) + 1:0}{policy}."));
        }

        var writes = Text($"node {busiest.NodeId} leads {led} of {channels} channels and writes {Megabytes(busiest):0.0} MB/s");
        if (isGathered && Megabytes(busiest) > MaxGatheredShare * capacity)
        {
            return new(
                Text($"{writes}, above the {MaxGatheredShare * capacity:0.0} MB/s that one leader should carry."),
                $"Set {SetSpread}. If that is set, run `baton rebalance`.");
        }

        if (Megabytes(busiest) > capacity)
        {
            return new(
                Text($"{writes}, above the {capacity:0.0} MB/s that a node carries."),
                "Give its busiest channels to other nodes with `baton move`, or add partitions to their topics.");
        }

        return new(Text($"the cluster writes {total:0.0} MB/s, which its nodes carry"));
    }

    private static double Megabytes(NodeView node) => node.Load!.BytesPerSecond / 1e6;

    private static double CapacityOf(NodeLoad load) => Math.Min(MaxJournalMegabytes, Math.Max(1, load.Cores) / CoresPerMegabyte);

    private static string Text(FormattableString text) => FormattableString.Invariant(text);
}
