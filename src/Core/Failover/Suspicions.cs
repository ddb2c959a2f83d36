using System.Runtime.InteropServices;
using Baton.Core.Cluster;

namespace Baton.Core.Failover;

/// <summary>
/// The memory of suspicions: a node that was moved away from because somebody could not reach it comes last for <paramref name="For"/>.
/// Its heartbeats, and calls of the control plane, may arrive all the same.
/// <para>
/// In that time another suspicion moves nothing, unless the node leads again and an unsuspected node can take over. A suspected node is
/// elected only if all are suspected, or if it has an in-sync replica and no unsuspected node does.
/// </para>
/// </summary>
/// <param name="For">How long a suspicion is remembered; not at all where it is zero.</param>
/// <param name="Now">The time of the decision.</param>
[StructLayout(LayoutKind.Auto)]
public readonly record struct Suspicions(TimeSpan For, DateTimeOffset Now)
{
    /// <summary>Whether the node was suspected just now.</summary>
    public bool Include(NodeState node)
    {
        ArgumentNullException.ThrowIfNull(node);

        // Either side of it: where the clock was set back, the last suspicion is in the future, and must not hold for as long as that.
        return (Now - node.LastSuspectedAt)?.Duration() < For;
    }

    /// <summary>
    /// Those of <paramref name="nodes"/> that come first: who was not suspected just now, in their order; all, where that is nobody.
    /// </summary>
    internal string[] First(ClusterState state, string[] nodes)
    {
        var suspicions = this;
        string[] trusted = [.. nodes.Where(n => !suspicions.Include(state.Nodes[n]))];
        return trusted.Length > 0 ? trusted : nodes;
    }
}
