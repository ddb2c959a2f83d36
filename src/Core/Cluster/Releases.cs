using Baton.Core.Failover;
using Baton.Core.Http.Messages;
using Baton.Core.Runtime.Errors;

namespace Baton.Core.Cluster;

/// <summary>
/// This release runs only beside the previous one. A peer that names no version, or an earlier one, is "old", and is refused.
/// <para>
/// An upgrade with a stop leaves old members in the cluster state. No node joins while one of them runs. The first join marks them as
/// failed in its one conditional write, which precedes all that the new node writes.
/// </para>
/// </summary>
/// <remarks>A release's level is its minor number. A join is refused with 503, which nodes log and retry: 409 means a removal.</remarks>
public static class Releases
{
    /// <summary>The level with which a node of this release joins.</summary>
    public const int Current = 12;

    /// <summary>The oldest release that runs beside this one.</summary>
    public const int Previous = 11;

    /// <summary>What an operator can do about old servers.</summary>
    public static readonly string WaysUp =
        $"Stop all nodes and gateways and then start them with {NameOf(Current)}, or go back and upgrade one release at a time.";

    /// <summary>Whether a peer that names this version may run beside this program. One that names none may not.</summary>
    public static bool Accepts(string? version) => LevelOf(version) >= Previous;

    /// <summary>Whether a live member runs another release. Its metadata then has another hash for the same state.</summary>
    public static bool IsMixed(ClusterState? state) => state?.Nodes.Values.Any(n => n.IsLive && n.Level != Current) == true;

    /// <summary>The ids of the old members, those that are not marked failed first.</summary>
    public static IReadOnlyList<string> FindOldMembers(ClusterState state)
    {
        ArgumentNullException.ThrowIfNull(state);
        var old = state.Nodes.Where(n => n.Value is { RemovedAt: null, Level: null or < Previous });
        return [.. old.OrderBy(n => n.Value.Failed).ThenBy(n => n.Key, StringComparer.Ordinal).Select(n => n.Key)];
    }

    /// <summary>What is wrong with an old node, as a sentence.</summary>
    public static string DescribeOld(string nodeId, int? level) =>
        $"Node {nodeId} has version {NameOf(level)}, which is too old for a control plane of {NameOf(Current)}.";

    /// <summary>Why a node of <paramref name="level"/> is too old to join; null if it is not.</summary>
    public static ApiError? CheckJoin(ClusterState state, string nodeId, int? level)
    {
        ArgumentNullException.ThrowIfNull(state);
        if (level is null or < Previous)
        {
            return Refusal($"{DescribeOld(nodeId, level)} {WaysUp}");
        }

        // A later release's control plane may have set it.
        return level < state.RequiredLevel
            ? Refusal($"Node {nodeId} has version {NameOf(level)}, but this cluster needs {NameOf(state.RequiredLevel)}. Upgrade the node.")
            : null;
    }

    /// <summary>Why no node can join beside an old member; null if that member has ended or is silent.</summary>
    /// <param name="state">The state as read.</param>
    /// <param name="oldId">The old member.</param>
    /// <param name="call">The call to its address.</param>
    /// <param name="hasRecentHeartbeat">Decides only if the call tells nothing.</param>
    public static ApiError? CheckStopped(ClusterState state, string oldId, AddressCall call, bool hasRecentHeartbeat)
    {
        ArgumentNullException.ThrowIfNull(state);
        ArgumentNullException.ThrowIfNull(call);
        var member = state.Nodes[oldId];
        var runs = call switch
        {
            { Who: { } who } => who.NodeId == oldId && who.ClusterId == state.ClusterId && Admission.IsProcessOf(member, who),
            { NobodyListens: true } => false,
            _ => hasRecentHeartbeat,
        };
        return runs ? Refusal($"No node can join while node {oldId} runs {NameOf(member.Level)} at {member.Endpoint}. {WaysUp}") : null;
    }

    /// <summary>Why a node of this release must not ask its control plane to join; null if it may.</summary>
    /// <param name="version">The control plane's <see cref="TopologyView.ProgramVersion"/>.</param>
    /// <param name="state">The cluster's state. A control plane of the previous release lets its old members go on.</param>
    public static ApiError? CheckControlPlane(string? version, ClusterState state)
    {
        if (!Accepts(version))
        {
            return Refusal(
                $"The control plane has version {NameOf(LevelOf(version))}, which is too old for a node of {NameOf(Current)}. "
                + $"Upgrade the control plane first. {WaysUp}");
        }

        return LevelOf(version) < Current && FindOldMembers(state) is [var oldId, ..]
            ? Refusal($"Node {oldId} is too old to run beside a node of {NameOf(Current)}. Upgrade it to {NameOf(Previous)} first.")
            : null;
    }

    /// <summary>
    /// Marks the old members as failed, and records them with the lowest level at which they can return. One that was only frozen must
    /// join again, and is refused. Their channels are offline until <see cref="ClusterMembership.Join"/> gives them leaders.
    /// </summary>
    public static ClusterState FailOldMembers(ClusterState state) => FindOldMembers(state).Aggregate(state, FailOldMember);

    /// <summary>The state in which old nodes are refused even after a rollback of the control plane.</summary>
    /// <exception cref="ApiException">Conflict: an old node is a member.</exception>
    public static ClusterState RequirePrevious(ClusterState state)
    {
        if (FindOldMembers(state) is [var oldId, ..])
        {
            throw ApiError.Conflict($"{DescribeOld(oldId, state.Nodes[oldId].Level)} {WaysUp}").ToException();
        }

        return state.RequiredLevel >= Previous ? state : state with { Version = state.Version + 1, RequiredLevel = Previous };
    }

    private static ClusterState FailOldMember(ClusterState state, string nodeId)
    {
        var failed = state.Nodes[nodeId] with { Failed = true, HeldBack = null, Level = Previous };
        return state with
        {
            Nodes = new Dictionary<string, NodeState>(state.Nodes, StringComparer.Ordinal) { [nodeId] = failed },
            Channels = state.Channels.ToDictionary(c => c.Key, c => Without(c.Value), StringComparer.Ordinal),
        };

        ChannelState Without(ChannelState channel) =>
            channel.Leader == nodeId ? channel with { Leader = null } : FailoverPlanner.WithoutSync(channel, nodeId);
    }

    private static int? LevelOf(string? version)
    {
        if (!Version.TryParse(version?.Split('-')[0], out var number))
        {
            return null;
        }

        return number.Major > 0 ? int.MaxValue : number.Minor;
    }

    private static string NameOf(int? level) => level is null ? "0.4.0 or older" : $"0.{level}.0";

    private static ApiError Refusal(string detail) => new(ApiErrorCode.Unavailable, detail);
}
