using Baton.Core.Api;

namespace Baton.Core.Cluster;

/// <summary>
/// Which releases run together in a cluster: this one and the previous one. A node of any earlier release is "old".
/// <code>
/// the cluster         an old node that joins    a node of this release that joins
/// has old members     is admitted               is refused while one of them runs; otherwise its join raises the cluster
/// is raised           is refused                is admitted
/// </code>
/// The members' levels in the state are the only record: a cluster is raised once none of them is old. A control plane of the previous
/// release would drop a field of its own. Raising is part of the join's one conditional write, so a crash leaves both or neither.
/// That write precedes all that a new node writes. Old nodes are admitted until then, so that a control plane that was upgraded too far
/// keeps the cluster running.
/// <para>A cluster can always return to the previous release.</para>
/// </summary>
/// <remarks>A join is refused with 503, which nodes log and retry. Every released node takes a 409 for its removal.</remarks>
public static class Releases
{
    /// <summary>The level with which a node of this release joins.</summary>
    public const FeatureLevel Current = FeatureLevel.Version11;

    /// <summary>The oldest release that runs beside this one.</summary>
    public const FeatureLevel Previous = FeatureLevel.Version10;

    /// <summary>What an operator can do about old members.</summary>
    public static readonly string WaysUp =
        $"Stop all nodes and gateways and then start them with {NameOf(Current)}, or go back and upgrade one release at a time.";

    /// <summary>A 409 while the cluster has old members; otherwise null.</summary>
    public static ApiError? CheckNodes(ClusterState state) =>
        FindOldMembers(state) is [var nodeId, ..] ? ApiError.Conflict($"{DescribeOld(state, nodeId)} {WaysUp}") : null;

    /// <summary>Whether a peer that names this version may run beside this program. One that names none may not.</summary>
    public static bool Accepts(string? version) => LevelOf(version) >= Previous;

    /// <summary>Whether a server that names this version never runs beside an old node.</summary>
    public static bool ExcludesOldNodes(string? version) => LevelOf(version) >= Current;

    /// <summary>Whether <see cref="RequirePrevious"/> has been stored.</summary>
    public static bool RequiresPrevious(ClusterState? state) => state?.RequiredLevel >= (int)Previous;

    /// <summary>The state in which old nodes are refused even by a control plane of the previous release.</summary>
    /// <exception cref="ApiException">See <see cref="CheckNodes"/>.</exception>
    public static ClusterState RequirePrevious(ClusterState state)
    {
        if (CheckNodes(state) is { } refusal)
        {
            throw refusal.ToException();
        }

        return RequiresPrevious(state) ? state : state with { Version = state.Version + 1, RequiredLevel = (int)Previous };
    }

    /// <summary>What is wrong with an old member, as a sentence.</summary>
    public static string DescribeOld(ClusterState state, string nodeId) =>
        $"Node {nodeId} has version {VersionOf(state, nodeId)}, which is too old for a control plane of {NameOf(Current)}.";

    /// <summary>The ids of the old members, those that are not marked failed first.</summary>
    public static IReadOnlyList<string> FindOldMembers(ClusterState state)
    {
        ArgumentNullException.ThrowIfNull(state);
        var old = state.Nodes.Where(n => n.Value.RemovedAt is null && n.Value.FeatureLevel < Previous);
        return [.. old.OrderBy(n => n.Value.Failed).ThenBy(n => n.Key, StringComparer.Ordinal).Select(n => n.Key)];
    }

    /// <summary>The old members that must have stopped before this node joins. <see cref="Admission"/> covers its predecessor.</summary>
    public static IReadOnlyList<string> FindBlockers(ClusterState state, string nodeId, FeatureLevel level) =>
        level < Current ? [] : [.. FindOldMembers(state).Where(id => id != nodeId)];

    /// <summary>Why a node of <paramref name="level"/> is too old to join; null if it is not.</summary>
    public static ApiError? CheckJoin(ClusterState state, string nodeId, FeatureLevel level)
    {
        ArgumentNullException.ThrowIfNull(state);

        // A later release's control plane may have set it.
        if (level >= Previous && (FeatureLevel?)state.RequiredLevel is { } required && level < required)
        {
            return Refusal(
                $"Node {nodeId} has version {NameOf(level)}, but this cluster has stored data that only {NameOf(required)} can read. "
                + $"Start the node with {NameOf(required)}.");
        }

        // A control plane of the previous release may have admitted an old node beside one of this release.
        var isRaised = state.FeatureLevel >= Previous || state.Nodes.Values.Any(n => n.FeatureLevel >= Current);
        if (level >= Previous || !isRaised)
        {
            return null;
        }

        return Refusal(
            $"Node {nodeId} has version {NameOf(level)}, but this cluster has been upgraded and needs {NameOf(Previous)} or later. "
            + $"An older node would damage its data. Start the node with {NameOf(Current)}.");
    }

    /// <summary>Why a node of this release cannot join beside an old member; null if that member has ended or is silent.</summary>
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
        if (!runs)
        {
            return null;
        }

        return Refusal(
            $"A node of {NameOf(Current)} cannot join while node {oldId} runs {VersionOf(state, oldId)} at {member.Endpoint}. {WaysUp}");
    }

    /// <summary>Why a node of this release must not ask its control plane to join; null if it may.</summary>
    /// <param name="version">The control plane's <see cref="TopologyView.ProgramVersion"/>.</param>
    /// <param name="state">The cluster's state. Only a control plane of this release can raise it.</param>
    public static ApiError? CheckControlPlane(string? version, ClusterState state)
    {
        var level = LevelOf(version);
        if (level < Previous)
        {
            return Refusal(
                $"The control plane has version {NameOf(level)}, which is too old for a node of {NameOf(Current)}. "
                + $"Upgrade the control plane first. {WaysUp}");
        }

        if (level < Current && FindOldMembers(state) is [var oldId, ..])
        {
            return Refusal(
                $"Node {oldId} has version {VersionOf(state, oldId)}, and a control plane of {NameOf(level)} cannot keep it apart from "
                + $"a node of {NameOf(Current)}. Upgrade that node to {NameOf(Previous)}, or the control plane to {NameOf(Current)}.");
        }

        return null;
    }

    /// <summary>
    /// Marks stopped old members as failed, and records them with the lowest level at which they can return. One that was only frozen
    /// must join again, and is refused. Their channels are offline until <see cref="ClusterMembership.Join"/> gives them leaders.
    /// </summary>
    public static ClusterState Raise(ClusterState state, IReadOnlyList<string> stopped)
    {
        ArgumentNullException.ThrowIfNull(stopped);
        return stopped.Aggregate(state, RaiseMember);
    }

    private static ClusterState RaiseMember(ClusterState state, string nodeId)
    {
        var node = state.Nodes[nodeId];
        var raised = node with
        {
            Failed = true,
            HeldBack = null,
            Level = (int)Previous,
            KnowsConsumerProtocol = true,

            // A later release that does not know the journal has declined it with Node:UseJournal.
            KnowsJournal = node.KnowsJournal || node.FeatureLevel == FeatureLevel.Initial,
        };
        return state with
        {
            Nodes = new Dictionary<string, NodeState>(state.Nodes, StringComparer.Ordinal) { [nodeId] = raised },
            Channels = state.Channels.ToDictionary(c => c.Key, c => Without(c.Value), StringComparer.Ordinal),
        };

        ChannelState Without(ChannelState channel) =>
            channel.Leader == nodeId ? channel with { Leader = null } : FailoverPlanner.WithoutSync(channel, nodeId);
    }

    private static FeatureLevel LevelOf(string? version) => Version.TryParse(version?.Split('-')[0], out var number)
        ? (FeatureLevel)(number.Major > 0 ? int.MaxValue : number.Minor)
        : FeatureLevel.Initial;

    private static string VersionOf(ClusterState state, string nodeId) => NameOf(state.Nodes[nodeId].FeatureLevel);

    private static string NameOf(FeatureLevel level) => level == FeatureLevel.Initial ? "0.3.0 or older" : $"0.{level:D}.0";

    private static ApiError Refusal(string detail) => new(ApiErrorCode.Unavailable, detail);
}
