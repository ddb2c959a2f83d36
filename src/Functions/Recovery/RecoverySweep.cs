using Baton.Core.Cluster;
using Baton.Core.Recovery;
using Baton.Functions.Operations;
using Baton.Functions.Topology;

namespace Baton.Functions.Recovery;

/// <summary>
/// Sees to it that every replica that lives and is not in sync has a session, and asks for a reconciliation where the end of one is not in
/// the state yet, where copies that are leaving can go, or where a missing replica can be placed. While all replicas are in sync it costs
/// three reads. Decides nothing twice: what a channel's recoveries should be follows from what was read (<see cref="RecoveryPlan"/>), and
/// the same intent again changes nothing.
/// </summary>
internal sealed class RecoverySweep(
    RecoveryAssignments assignments,
    RecoveryStore recoveries,
    ClusterStateStore states,
    HeartbeatStore heartbeats,
    ReconcileRequests reconcile,
    FailoverOptions failover,
    RecoveryOptions options,
    TimeProvider time)
{
    /// <summary>A pair that needs less for its sessions is watched by every sweep.</summary>
    private static readonly TimeSpan LongQueue = TimeSpan.FromSeconds(3);

    /// <summary>How long a replica whose session has failed is left alone.</summary>
    private static readonly TimeSpan Rest = TimeSpan.FromSeconds(10);

    /// <summary>How long such a queue yields to clients before it is filled.</summary>
    private static readonly TimeSpan MaxYield = TimeSpan.FromSeconds(15);

    private long _busyUntilTicks;
    private long _yieldingSinceTicks;

    /// <summary>One sweep.</summary>
    /// <returns>How long the next may wait; null while every replica is in sync, or its node is gone.</returns>
    public async Task<TimeSpan?> RunAsync(DurableTaskClient client, CancellationToken cancellationToken)
    {
        if (TimeSpan.FromTicks(Interlocked.Read(ref _busyUntilTicks) - time.GetUtcNow().UtcTicks) is { Ticks: > 0 } left
            && left <= SweepSchedule.Interval)
        {
            return left;
        }

        var state = (await states.ReadAsync(cancellationToken)).State;
        var (beats, now) = (await heartbeats.ReadBeatsAsync(cancellationToken), time.GetUtcNow());
        var plan = new RecoveryPlan(beats, failover.HeartbeatTimeout, options.ReadyLag, now);
        if (Yields(state, plan, now))
        {
            return LongQueue;
        }

        var rows = await recoveries.ListRowsAsync(cancellationToken);
        var known = RecoveryStore.ReplicasOf(rows);
        RecoveryMetrics.RecordUnderWay(known.Values.Sum(c => c.Senders.Count(s => s.HasActiveSession)));
        var active = rows.SelectMany(r => RecoveryPair.WithWork(state, r.Key, r.Value)).ToList();
        await assignments.EnsureRunningAsync(client, active, cancellationToken);
        var intents = plan.Intents(state, known, options.Budget, options.SessionsAtOnce);
        var resting = intents
            .SelectMany(i => i.RecoveryTargets.Keys
                .Where(id => IsResting(i, id, rows.GetValueOrDefault(i.Channel), now))
                .Select(id => (i.Channel, id)))
            .ToHashSet();
        var rested = intents.Select(i => i with
        {
            RecoveryTargets = i.RecoveryTargets.Where(t => !resting.Contains((i.Channel, t.Key))).ToDictionary(StringComparer.Ordinal),
        });

        // A channel that is gone has no replicas: its sessions end like any other's, and the next sweep finds nothing left to keep.
        var gone = known.Values.Where(c => !state.Channels.ContainsKey(c.Channel)).ToList();
        var emptied = gone.Where(c => c.Senders.Count > 0)
            .Select(c => new AssignmentIntent(c.Channel, c.Epoch, [], new Dictionary<string, SessionKind>(StringComparer.Ordinal)));
        await assignments.ApplyAsync(client, state, [.. rested, .. emptied], cancellationToken);
        await recoveries.ForgetAsync(gone.Where(c => c.Senders.Count == 0).Select(c => c.Channel), cancellationToken);

        // A sweep and a pass each read every row, and ask for each other. So neither watches a long queue of sessions drain.
        var queued = intents.SelectMany(i => i.RecoveryTargets.Keys.Select(id => RecoveryPair.Of(state, i.Channel, id))).Concat(active);
        var longest = queued.CountBy(pair => pair).Select(pair => pair.Value).DefaultIfEmpty().Max() - resting.Count;
        if (TimeSpan.FromSeconds(Math.Min(longest / RecoveryPlan.SessionsPerSecond, SweepSchedule.Interval.TotalSeconds)) is var wait
            && wait >= LongQueue)
        {
            Interlocked.Exchange(ref _busyUntilTicks, (time.GetUtcNow() + wait).UtcTicks);
            return wait;
        }

        // A pass skips a node whose heartbeat is late, and nothing else requests another when that node catches up.
        var free = ReplicaSets.NodesForMissingReplicas(state);
        var isNews = LeavingCopies.CanGo(state) || !ReferenceEquals(plan.WithReadiness(state, state, known), state)
            || ReplicaSets.HasSurplus(state)
            || free.Any(n => beats.GetValueOrDefault(n)?.Counts(failover.HeartbeatTimeout, now) == true);
        if (isNews)
        {
            await reconcile.RequestAsync(client, cancellationToken);
        }

        var behind = Behind(state).ToList();
        var isUnderWay = active.Count > 0 || intents.Sum(i => i.RecoveryTargets.Count) > resting.Count;
        return isNews || isUnderWay || behind.Exists(r => !resting.Contains(r)) ? SweepSchedule.Soon
            : behind.Count > 0 || free.Count > 0 || gone.Count > 0 || resting.Count > 0 || LeavingCopies.UnderWay(state).Count > 0
                ? SweepSchedule.Interval
            : null;
    }

    // Once for each recovery: the deadline holds until few replicas are behind.
    private bool Yields(ClusterState state, RecoveryPlan plan, DateTimeOffset now)
    {
        if (Behind(state).Count() < LongQueue.TotalSeconds * RecoveryPlan.SessionsPerSecond)
        {
            Interlocked.Exchange(ref _yieldingSinceTicks, 0);
            return false;
        }

        Interlocked.CompareExchange(ref _yieldingSinceTicks, now.UtcTicks, 0);
        return plan.ClientsWait && Math.Abs(now.UtcTicks - Interlocked.Read(ref _yieldingSinceTicks)) < MaxYield.Ticks;
    }

    // Those of nodes that are gone come back with a join, which asks for a look itself.
    private static IEnumerable<(string Channel, string NodeId)> Behind(ClusterState state) =>
        from channel in state.Channels
        where channel.Value.Leader is not null
        from replica in channel.Value.Replicas
        where replica.State != ReplicaProgress.InSync && state.Nodes.GetValueOrDefault(replica.NodeId) is { IsCandidate: true }
        select (channel.Key, replica.NodeId);

    // What failed a moment ago would hardly succeed now, and each session leaves its events. A rebuild after a catch-up that found it to be needed is something else.
    private static bool IsResting(AssignmentIntent intent, string nodeId, RecoveryRow? row, DateTimeOffset now) =>
        row?.EndedAt is { } endedAt && endedAt.TryGetValue(nodeId, out var at) && now - at < Rest
        && row.Senders().Any(s =>
            s.Replica.ReplicaId == nodeId && s.Epoch == intent.Epoch && s.Session?.Kind == intent.RecoveryTargets[nodeId]);
}
