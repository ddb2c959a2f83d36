using Baton.Core.Cluster;
using Baton.Core.Cluster.Balancing;
using Baton.Core.Failover;
using Baton.Core.Http.Messages;

namespace Baton.Core.Recovery;

/// <summary>What the control plane should do about replicas. Once it is carried out, the same facts give an empty plan.</summary>
/// <param name="State">The cluster state to write; the same object if nothing changes. No leader or term does.</param>
/// <param name="Qualified">The replicas that come in sync by that write, and had no session for it.</param>
/// <param name="Intents">They start sessions, and end outdated ones.</param>
/// <param name="Obsolete">The channels whose stored recovery can be deleted.</param>
/// <param name="Wait">When to plan again; null if all is done.</param>
public sealed record ReplicaPlan(
    ClusterState State,
    IReadOnlyList<ReplicaKey> Qualified,
    IReadOnlyList<AssignmentIntent> Intents,
    IReadOnlyList<string> Obsolete,
    TimeSpan? Wait);

/// <summary>
/// Decides which replicas each channel has, which are in sync, and which get a session.
/// <para>
/// Sweeps run until all replicas are in sync. When none runs, the metadata leader checks the heartbeats every 5 s, and requests one if
/// needed. A failed session is repeated after ten seconds.
/// </para>
/// </summary>
/// <param name="readiness">The heartbeats and the stored sessions.</param>
/// <param name="budget">What a session may take.</param>
/// <param name="sessionsAtOnce">The cluster's limit of active sessions.</param>
/// <param name="failedAt">When a replica's last session ended without completing.</param>
public sealed class ReplicaPlanner(
    ReplicaReadiness readiness, RecoveryBudget budget, int sessionsAtOnce, Func<ReplicaKey, DateTimeOffset?> failedAt)
{
    /// <summary>Up to 0.7.0 every channel had a stored recovery, so thousands may be obsolete at once.</summary>
    private const int MaxDeletions = 400;

    /// <summary>After a failed session, and between plans that only wait for something to heal.</summary>
    public static TimeSpan Backoff { get; } = TimeSpan.FromSeconds(10);

    private ReplicaReports Reports => readiness.Reports;

    /// <summary>Whether a stored recovery has nothing left to complete, and the cluster state has moved past it.</summary>
    public static bool IsObsolete(ClusterState state, ChannelReplicas stored)
    {
        ArgumentNullException.ThrowIfNull(state);
        ArgumentNullException.ThrowIfNull(stored);
        return IsOutdated(state, stored) && !stored.Senders.Any(ReplicaReadiness.IsUnfinished);
    }

    /// <summary>Plans from the cluster state as it was read.</summary>
    public ReplicaPlan Plan(ClusterState read)
    {
        var state = NextState(read);
        var qualified = Recoverable(state).Where(r => IsInSync(state, r) && !IsInSync(read, r) && !HasCompleted(state, r));
        var intents = Intents(state, NewSessions(state));
        var obsolete = readiness.Recoveries.Values.Where(stored => IsObsolete(state, stored)).Select(stored => stored.Channel)
            .Except(intents.Select(i => i.Channel), StringComparer.Ordinal)
            .Take(Reports.Pace.Of(MaxDeletions))
            .ToList();
        return new ReplicaPlan(state, [.. qualified], intents, obsolete, Wait(state, changesRows: intents.Count + obsolete.Count > 0));
    }

    // Replicas on other nodes wait for a join, which requests a plan.
    private static IEnumerable<ReplicaKey> Recoverable(ClusterState state) =>
        from channel in Placement.InOrder(state.Channels)
        where channel.Value.Leader is not null
        from replica in channel.Value.Replicas
        where state.Nodes[replica.NodeId].IsCandidate
        select new ReplicaKey(channel.Key, replica.NodeId);

    private static bool IsInSync(ClusterState state, ReplicaKey replica) =>
        state.Channels[replica.Channel].Replicas.Any(r => r.NodeId == replica.ReplicaId && r.State == ReplicaProgress.InSync);

    // A recovery of a higher term was stored after this state was read.
    private static bool IsOutdated(ClusterState state, ChannelReplicas stored) =>
        state.Channels.GetValueOrDefault(stored.Channel) is not { } channel
        || stored.Epoch < channel.Term
        || (stored.Epoch == channel.Term && !stored.Senders.All(s => ReplicaReadiness.IsCurrent(state, s)));

    private bool HasCompleted(ClusterState state, ReplicaKey replica) =>
        readiness.Stored(replica) is { IsInSync: true } sender && ReplicaReadiness.IsCurrent(state, sender);

    private ReplicaHealth HealthOf(ClusterState state, ReplicaKey replica) =>
        Reports.HealthOf(replica.Channel, state.Channels[replica.Channel], replica.ReplicaId);

    // Places and drops replicas, judges each, and then lets those go that a move has replaced.
    private ClusterState NextState(ClusterState read)
    {
        var repaired = ReplicaSets.Repair(read, Reports.Heartbeats, Reports.Timeout, Reports.Now);
        var channels = read.Channels.ToDictionary(StringComparer.Ordinal);
        var isChanged = repaired.Nodes.Count != read.Nodes.Count;
        foreach (var (name, channel) in repaired.Channels)
        {
            // A position is stored only with another change: alone it would change with every heartbeat.
            var before = read.Channels[name].Replicas;
            var after = channel.Replicas.Select(r => readiness.Judge(repaired, name, r))
                .Select(r => before.FirstOrDefault(b => b with { FlushedLsn = r.FlushedLsn } == r) ?? r)
                .ToList();
            if (!after.SequenceEqual(before))
            {
                (channels[name], isChanged) = (channel with { Replicas = after }, true);
            }
        }

        var next = LeavingCopies.LetGo(isChanged ? repaired with { Channels = channels } : read, read.Version + 1);
        next = HeldFailovers.Heard(next, Reports.Heartbeats, Reports.Timeout, Reports.Now);
        return ReferenceEquals(next, read) ? read : next with { Version = read.Version + 1 };
    }

    private List<(ReplicaKey Replica, SessionKind Kind)> NewSessions(ClusterState state)
    {
        var active = readiness.Recoveries.Values.Sum(c => c.Senders.Count(s => s.HasActiveSession));
        var wanted = from replica in Recoverable(state)
                     where NeedsSession(state, replica)
                     let kind = KindOf(state, replica)
                     where !IsBackingOff(state, replica, kind)
                     select (replica, kind);
        return [.. wanted.Take(Reports.Pace.Of(sessionsAtOnce) - active)];
    }

    private bool NeedsSession(ClusterState state, ReplicaKey replica)
    {
        var (channel, health) = (state.Channels[replica.Channel], HealthOf(state, replica));
        var isStateOld = readiness.Recoveries.GetValueOrDefault(replica.Channel)?.Epoch > channel.Term;
        if (isStateOld || health == ReplicaHealth.Unreported || Reports.IsOpening(replica.Channel, channel))
        {
            return false;
        }

        return readiness.Unfinished(replica) is { } sender
            ? !(sender.HasActiveSession && ReplicaReadiness.IsCurrent(state, sender))
            : health == ReplicaHealth.NeedsSession;
    }

    private SessionKind KindOf(ClusterState state, ReplicaKey replica) =>
        (readiness.Stored(replica), Reports.OfReplica(replica.Channel, replica.ReplicaId)) switch
        {
            ({ State: ReplicaProgress.NeedsRebuild }, _) or (_, { State: FollowState.NeedsRebuild }) => SessionKind.Rebuild,
            (null, { FlushedLsn: 0 }) => SessionKind.Bootstrap,
            ({ } sender, _) when !ReplicaReadiness.IsCurrent(state, sender) => SessionKind.Reassign,
            _ => SessionKind.Catchup,
        };

    // Only a repetition waits. A rebuild follows the catch-up that found it necessary at once.
    private bool IsBackingOff(ClusterState state, ReplicaKey replica, SessionKind kind) =>
        readiness.Stored(replica)?.Session is { } failed
        && (failed.Kind, failed.Epoch) == (kind, state.Channels[replica.Channel].Term)
        && Reports.Now - failedAt(replica) < Backoff;

    // An intent lists a channel's present replicas, which ends the sessions of any other term, incarnation or replica.
    private List<AssignmentIntent> Intents(ClusterState state, List<(ReplicaKey Replica, SessionKind Kind)> sessions)
    {
        var targets = sessions.ToLookup(s => s.Replica.Channel, StringComparer.Ordinal);
        var outdated = readiness.Recoveries.Values.Where(stored => IsOutdated(state, stored) && !IsObsolete(state, stored));
        return
        [
            .. from name in targets.Select(t => t.Key).Union(outdated.Select(stored => stored.Channel), StringComparer.Ordinal)
               let channel = state.Channels.GetValueOrDefault(name)
               let replicas = channel?.Replicas.Select(r => new AssignedReplica(r.NodeId, ReplicaEndpoint.Of(state.Nodes[r.NodeId])))
               let kinds = targets[name].ToDictionary(s => s.Replica.ReplicaId, s => s.Kind, StringComparer.Ordinal)
               select new AssignmentIntent(name, channel?.Term ?? readiness.Recoveries[name].Epoch, [.. replicas ?? []], kinds, budget),
        ];
    }

    private TimeSpan? Wait(ClusterState state, bool changesRows)
    {
        var pending = Recoverable(state).Where(r => !IsInSync(state, r) || HealthOf(state, r) == ReplicaHealth.Waiting).ToList();
        var advancing = pending.FindAll(r => !IsBackingOff(state, r, KindOf(state, r)));
        if (advancing.Count > 0)
        {
            // A plan reads every heartbeat, so the next one comes when the nodes can have taken their assignments.
            var most = advancing.CountBy(r => r.ReplicaId, StringComparer.Ordinal).Max(node => node.Value);
            var seconds = most / Reports.Pace.AssignmentsPerHeartbeat;
            return TimeSpan.FromSeconds(Math.Clamp(seconds, Reports.Pace.Interval.TotalSeconds, Backoff.TotalSeconds));
        }

        // Nothing else notices when a node that could take a missing replica sends heartbeats again.
        var lacksReplicas = ReplicaSets.NodesForMissingReplicas(state).Count > 0 || LeavingCopies.UnderWay(state).Count > 0;
        return pending.Count > 0 || lacksReplicas || changesRows ? Backoff : null;
    }
}
