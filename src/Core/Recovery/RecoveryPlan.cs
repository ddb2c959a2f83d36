using Baton.Core.Api;
using Baton.Core.Cluster;

namespace Baton.Core.Recovery;

/// <summary>What the cluster's state, the nodes' heartbeats and the known recoveries say together: which sessions there should be, and which replicas are ready to lead.</summary>
public sealed class RecoveryPlan
{
    /// <summary>The most concurrent sessions that rebuild a replica, or that are for one that is diverged or far behind.</summary>
    public const int MaxTransfers = 100;

    /// <summary>The sessions that a pair of nodes starts in a second. Their calls and row writes fit one batch.</summary>
    public const int SessionsPerSecond = 50;

    private readonly HashSet<string> _beating = new(StringComparer.Ordinal);
    private readonly Dictionary<(string NodeId, string Channel, string Role), HeartbeatChannel> _accounts = [];
    private readonly TimeSpan _heartbeatTimeout;
    private readonly long _readyLag;

    /// <summary>A plan by what is known at one moment.</summary>
    /// <param name="beats">Last heartbeats by node id.</param>
    /// <param name="heartbeatTimeout">
    /// An older beat counts for nothing; and a replica that has not followed for longer, though its leader lives, is not in sync.
    /// </param>
    /// <param name="readyLag">How many records behind its leader a replica may be and still count as in sync.</param>
    /// <param name="now">The time of the decision.</param>
    public RecoveryPlan(IReadOnlyDictionary<string, NodeBeat> beats, TimeSpan heartbeatTimeout, long readyLag, DateTimeOffset now)
    {
        ArgumentNullException.ThrowIfNull(beats);
        (_heartbeatTimeout, _readyLag) = (heartbeatTimeout, readyLag);
        foreach (var (nodeId, beat) in beats.Where(b => b.Value.Counts(heartbeatTimeout, now)))
        {
            _beating.Add(nodeId);
            ClientsWait |= beat.ClientsWait;
            foreach (var said in beat.Channels.Where(c => c is { Name: not null, Role: not null }))
            {
                _accounts[(nodeId, said.Name, said.Role)] = said;
            }
        }
    }

    /// <summary>A node reports that its clients are being kept waiting.</summary>
    public bool ClientsWait { get; }

    /// <summary>What all channels' recoveries should be, in creation order, where they are not so already (<c>IntentFor</c>).</summary>
    /// <param name="state">The cluster.</param>
    /// <param name="known">What is known of recoveries, by channel.</param>
    /// <param name="budget">What a session may take.</param>
    /// <param name="sessionsAtOnce">How many sessions there may be in the cluster.</param>
    public IReadOnlyList<AssignmentIntent> Intents(ClusterState state, IReadOnlyDictionary<string, ChannelReplicas> known, RecoveryBudget budget, int sessionsAtOnce)
    {
        ArgumentNullException.ThrowIfNull(state);
        ArgumentNullException.ThrowIfNull(known);
        var room = sessionsAtOnce - known.Values.Sum(c => c.Senders.Count(s => s.HasActiveSession));
        var transfers = known.Values.Sum(c => c.Senders.Count(s =>
            s.HasActiveSession && IsTransfer(state, c.Channel, s.Replica.ReplicaId, s.Session!.Kind)));
        var intents = new List<AssignmentIntent>();
        foreach (var (name, channel) in Placement.InOrder(state.Channels))
        {
            var replicas = known.GetValueOrDefault(name) ?? ChannelReplicas.Unknown(name);

            // Without room, a row is written only to end its sessions. Otherwise it would be written again when its turn comes.
            var mayChange = channel.Replicas.Count > 0 && (room > 0 || replicas.Senders.Any(s => s.HasActiveSession));
            if (mayChange && IntentFor(name, state, replicas, budget, (id, kind) => Admit(name, id, kind)) is { } intent)
            {
                intents.Add(intent);
            }
        }

        return intents;

        bool Admit(string name, string replicaId, SessionKind kind)
        {
            var isTransfer = IsTransfer(state, name, replicaId, kind);
            if (room <= 0 || (isTransfer && transfers >= MaxTransfers))
            {
                return false;
            }

            room--;
            transfers += isTransfer ? 1 : 0;
            return true;
        }
    }

    /// <summary>
    /// What a channel's recoveries should be: its replicas at its term, where their nodes are now, and a session for each that lives, is not in sync, and has none. Null where that is so already.
    /// </summary>
    /// <param name="name">The channel.</param>
    /// <param name="state">The cluster.</param>
    /// <param name="known">What is known of the channel's recoveries.</param>
    /// <param name="budget">What a session may take.</param>
    /// <param name="room">How many sessions may be made at most.</param>
    public AssignmentIntent? IntentFor(string name, ClusterState state, ChannelReplicas known, RecoveryBudget budget, int room)
    {
        ArgumentNullException.ThrowIfNull(state);
        ArgumentNullException.ThrowIfNull(known);
        return IntentFor(name, state, known, budget, (_, _) => room-- > 0);
    }

    /// <summary>Whether a channel's leader sends heartbeats, and has not yet reported the channel open at its term.</summary>
    public bool IsOpening(string name, ChannelState channel)
    {
        ArgumentNullException.ThrowIfNull(channel);
        return channel.Leader is { } leader && _beating.Contains(leader)
            && (AccountOf(name, leader, Assignments.Leader)?.Term ?? 0) < channel.Term;
    }

    private AssignmentIntent? IntentFor(
        string name, ClusterState state, ChannelReplicas known, RecoveryBudget budget, Func<string, SessionKind, bool> admit)
    {
        var channel = state.Channels[name];
        if (channel.Leader is null || IsOpening(name, channel) || channel.Term < known.Epoch)
        {
            // Nobody to follow yet, or a state that was read before what is known.
            return null;
        }

        var listed = channel.Replicas
            .Where(r => state.Nodes.GetValueOrDefault(r.NodeId) is { RemovedAt: null })
            .Select(r => new AssignedReplica(r.NodeId, EndpointOf(state.Nodes[r.NodeId])))
            .ToList();
        var targets = listed
            .Where(r => state.Nodes[r.ReplicaId].IsCandidate)
            .Select(r => (r.ReplicaId, Kind: KindFor(name, channel, r, known.Find(r.ReplicaId))))
            .Where(r => r.Kind is { } kind && admit(r.ReplicaId, kind))
            .ToDictionary(r => r.ReplicaId, r => r.Kind!.Value, StringComparer.Ordinal);
        var isKnown = known.Epoch == channel.Term && known.Senders.Count == listed.Count && listed.TrueForAll(r => known.Find(r.ReplicaId) is { Stopped: false } s && s.Endpoint == r.Endpoint);
        return isKnown && targets.Count == 0 ? null : new AssignmentIntent(name, channel.Term, listed, targets, budget);
    }

    /// <summary>
    /// The state with every replica as ready as it is: in sync is who completed a session at the channel's term and at its node's present
    /// incarnation, and keeps up with its leader. Nobody else is, whatever he says. Where nothing tells whether somebody keeps up, he is
    /// what he was.
    /// </summary>
    /// <param name="before">The state as read.</param>
    /// <param name="repaired">The same with its copies repaired (<see cref="ReplicaSets"/>), which goes by what replicas say of themselves.</param>
    /// <param name="known">What is known of recoveries, by channel.</param>
    /// <returns><paramref name="before"/> where nothing is to be changed, else a state one version above it.</returns>
    public ClusterState WithReadiness(ClusterState before, ClusterState repaired, IReadOnlyDictionary<string, ChannelReplicas> known)
    {
        ArgumentNullException.ThrowIfNull(before);
        ArgumentNullException.ThrowIfNull(repaired);
        ArgumentNullException.ThrowIfNull(known);
        var channels = new Dictionary<string, ChannelState>(repaired.Channels, StringComparer.Ordinal);
        var changed = repaired.Nodes.Count != before.Nodes.Count;
        foreach (var (name, channel) in repaired.Channels)
        {
            var was = before.Channels[name].Replicas;
            List<ReplicaState> replicas = [.. channel.Replicas.Select(r => Kept(WithReadiness(name, channel, r, repaired.Nodes.GetValueOrDefault(r.NodeId), known.GetValueOrDefault(name)?.Find(r.NodeId)), was))];
            var isSame = replicas.SequenceEqual(was);
            channels[name] = isSame ? before.Channels[name] : channel with { Replicas = replicas };
            changed |= !isSame;
        }

        return changed ? repaired with { Version = before.Version + 1, Channels = channels } : before;
    }

    /// <summary>
    /// The state in which a replica is not in sync: before its copy is cut or dropped, so that no failover counts on it. The same object
    /// where it is not anyway.
    /// </summary>
    public static ClusterState WithoutReadiness(ClusterState state, ReplicaKey replica)
    {
        ArgumentNullException.ThrowIfNull(state);
        ArgumentNullException.ThrowIfNull(replica);
        if (state.Channels.GetValueOrDefault(replica.Channel) is not { } channel || !channel.Replicas.Any(IsReady))
        {
            return state;
        }

        var after =
            channel with { Replicas = [.. channel.Replicas.Select(r => IsReady(r) ? r with { State = ReplicaProgress.CatchingUp } : r)] };
        var channels = new Dictionary<string, ChannelState>(state.Channels, StringComparer.Ordinal) { [replica.Channel] = after };
        return state with { Version = state.Version + 1, Channels = channels };

        bool IsReady(ReplicaState r) => r.NodeId == replica.ReplicaId && r.State == ReplicaProgress.InSync;
    }

    /// <summary>
    /// Whether the cluster's state and the heartbeats tell of something to do for replicas of nodes that live. What nothing but the
    /// recoveries themselves tells of, such as a session that was ordered and has failed, they do not.
    /// </summary>
    public bool IsDue(ClusterState state)
    {
        ArgumentNullException.ThrowIfNull(state);
        return state.Channels.Any(c => c.Value.Leader is { } leader && !IsOpening(c.Key, c.Value) && c.Value.Replicas.Any(r =>
            state.Nodes.GetValueOrDefault(r.NodeId) is { IsCandidate: true }
            && AccountOf(c.Key, r.NodeId, Assignments.Replica) is { } account
            && (r.State != ReplicaProgress.InSync || KeepsUp(c.Key, leader, account) == false)));
    }

    /// <summary>Where the replicas on a node are: at its address, in its present incarnation.</summary>
    public static ReplicaEndpoint EndpointOf(NodeState node)
    {
        ArgumentNullException.ThrowIfNull(node);
        return new ReplicaEndpoint(node.Endpoint, node.Endpoint, node.Incarnation);
    }

    private bool IsTransfer(ClusterState state, string channel, string replicaId, SessionKind kind) => kind == SessionKind.Rebuild
        || (state.Channels.GetValueOrDefault(channel)?.Leader is { } leader
            && AccountOf(channel, replicaId, Assignments.Replica) is { } account && !LacksNothing(channel, leader, account));

    private SessionKind? KindFor(string name, ChannelState channel, AssignedReplica replica, ReplicaSender? sender)
    {
        if (AccountOf(name, replica.ReplicaId, Assignments.Replica) is not { } account)
        {
            // It does not follow the channel yet, or is silent: it could not take a session.
            return null;
        }

        var isPresent = sender is { Stopped: false } && sender.Epoch == channel.Term && sender.Endpoint == replica.Endpoint;
        if (isPresent && (sender!.HasActiveSession || (sender.IsInSync && LacksNothing(name, channel.Leader!, account))))
        {
            return null;
        }

        return sender?.State == ReplicaProgress.NeedsRebuild || account.State == FollowState.NeedsRebuild ? SessionKind.Rebuild
            : sender is null ? SessionKind.Bootstrap
            : isPresent ? SessionKind.Catchup
            : SessionKind.Reassign;
    }

    private ReplicaState WithReadiness(string name, ChannelState channel, ReplicaState replica, NodeState? node, ReplicaSender? sender)
    {
        var account = AccountOf(name, replica.NodeId, Assignments.Replica);
        var isPresent = node is not null && sender is not null && sender.Epoch == channel.Term && sender.Endpoint == EndpointOf(node);
        var isReady = isPresent && sender!.IsInSync && account is not null
            && (KeepsUp(name, channel.Leader!, account) ?? replica.State == ReplicaProgress.InSync);
        var state = isReady ? ReplicaProgress.InSync
            : isPresent && sender!.State == ReplicaProgress.NeedsRebuild ? ReplicaProgress.NeedsRebuild
            : replica.State == ReplicaProgress.InSync && account is not null ? ReplicaSets.ProgressOf(account.State)
            : replica.State;
        return state == replica.State ? replica : replica with { State = state, FlushedLsn = account?.FlushedLsn ?? replica.FlushedLsn };
    }

    // How far it has come is noted with its state: alone it would change with every heartbeat.
    private static ReplicaState Kept(ReplicaState now, IReadOnlyList<ReplicaState> before) =>
        before.FirstOrDefault(r => r.NodeId == now.NodeId) is { } was && was with { FlushedLsn = now.FlushedLsn } == now ? was : now;

    /// <summary>Whether a replica could lead as well as it says, by what it and its leader say; null where that cannot be told.</summary>
    private bool? KeepsUp(string channel, string leader, HeartbeatChannel account) =>
        !LacksNothing(channel, leader, account) ? false
        : account.State is null or FollowState.Following ? true

        // Whoever waits for a leader that is gone lacks nothing by that, and just then a failover needs to know it. A leader that has died
        // is silent for as long before it counts as gone.
        : AccountOf(channel, leader, Assignments.Leader) is not null && account.AwayMs > _heartbeatTimeout.TotalMilliseconds ? false
        : null;

    // What a session could mend. A leader that is silent says nothing of how far behind it anybody is.
    private bool LacksNothing(string channel, string leader, HeartbeatChannel account) =>
        account.State is not (FollowState.Diverged or FollowState.NeedsRebuild)
        && (AccountOf(channel, leader, Assignments.Leader) is not { } led || led.FlushedLsn - account.FlushedLsn <= _readyLag);

    private HeartbeatChannel? AccountOf(string channel, string nodeId, string role) => _accounts.GetValueOrDefault((nodeId, channel, role));
}
