using System.Collections.Concurrent;
using Baton.Core.Cluster;
using Baton.Core.Recovery;
using Baton.Functions.Failover;
using Baton.Functions.Looks;
using Baton.Functions.Nodes;
using Baton.Functions.Reconcile;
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
    // Calls to the storage, of whose connections the fast path must have its share.
    private const int AtOnce = 8;

    /// <summary>How long a replica whose session has failed is left alone.</summary>
    private static readonly TimeSpan Rest = TimeSpan.FromSeconds(10);

    /// <summary>One sweep.</summary>
    /// <returns>How long the next may wait; null while every replica is in sync, or its node is gone.</returns>
    public async Task<TimeSpan?> RunAsync(DurableTaskClient client, CancellationToken cancellationToken)
    {
        var state = (await states.ReadAsync(cancellationToken)).State;
        var (beats, now) = (await heartbeats.ReadBeatsAsync(cancellationToken), time.GetUtcNow());
        var plan = new RecoveryPlan(beats, failover.HeartbeatTimeout, options.ReadyLag, now);
        var known = await recoveries.ListAsync(cancellationToken);
        var active = known.Values.SelectMany(c => c.Senders).Where(s => s.HasActiveSession).ToList();
        RecoveryMetrics.RecordUnderWay(active.Count);
        var parallel = new ParallelOptions { MaxDegreeOfParallelism = AtOnce, CancellationToken = cancellationToken };
        await Parallel.ForEachAsync(active, parallel, async (s, ct) => await assignments.EnsureRunsAsync(client, s.Replica, ct));
        var resting = new ConcurrentDictionary<(string Channel, string NodeId), bool>();
        var intents = plan.Intents(state, known, options.Budget, options.SessionsAtOnce);
        await Parallel.ForEachAsync(
            intents,
            parallel,
            async (intent, ct) =>
            {
                var rested = await WithoutRecentlyFailedAsync(intent, known.GetValueOrDefault(intent.Channel), ct);
                foreach (var nodeId in intent.RecoveryTargets.Keys.Except(rested.RecoveryTargets.Keys, StringComparer.Ordinal))
                {
                    resting[(intent.Channel, nodeId)] = true;
                }

                await assignments.ApplyAsync(client, rested, ct);
            });
        var gone = known.Values.Where(c => !state.Channels.ContainsKey(c.Channel)).ToList();
        await Parallel.ForEachAsync(gone, parallel, async (c, ct) => await ForgetAsync(client, c, ct));

        // A pass skips a node whose heartbeat is late, and nothing else requests another when that node catches up.
        var free = ReplicaSets.NodesForMissingReplicas(state);
        var isNews = LeavingCopies.CanGo(state) || !ReferenceEquals(plan.WithReadiness(state, state, known), state)
            || free.Any(n => beats.GetValueOrDefault(n)?.Counts(failover.HeartbeatTimeout, now) == true);
        if (isNews)
        {
            await reconcile.RequestAsync(client, cancellationToken);
        }

        var behind = Behind(state).ToList();
        var isUnderWay = active.Count > 0 || intents.Sum(i => i.RecoveryTargets.Count) > resting.Count;
        return isNews || isUnderWay || behind.Exists(r => !resting.ContainsKey(r)) ? LookChain.Soon
            : behind.Count > 0 || free.Count > 0 || gone.Count > 0 || !resting.IsEmpty || LeavingCopies.UnderWay(state).Count > 0
                ? LookChain.Pace
            : null;
    }

    // Those of nodes that are gone come back with a join, which asks for a look itself.
    private static IEnumerable<(string Channel, string NodeId)> Behind(ClusterState state) =>
        from channel in state.Channels
        where channel.Value.Leader is not null
        from replica in channel.Value.Replicas
        where replica.State != ReplicaProgress.InSync && state.Nodes.GetValueOrDefault(replica.NodeId) is { IsCandidate: true }
        select (channel.Key, replica.NodeId);

    // A channel that is gone has no replicas: its sessions end like any other's, and the next look finds nothing left to keep.
    private async Task ForgetAsync(DurableTaskClient client, ChannelReplicas gone, CancellationToken cancellationToken)
    {
        if (gone.Senders.Count > 0)
        {
            await assignments.ApplyAsync(client,
                new AssignmentIntent(gone.Channel, gone.Epoch, [], new Dictionary<string, SessionKind>(StringComparer.Ordinal)),
                cancellationToken);
            return;
        }

        await recoveries.ForgetAsync(gone.Channel, cancellationToken);
    }

    // What failed a moment ago would hardly succeed now, and each session leaves its events. A rebuild after a catch-up that found it to be needed is something else.
    private async Task<AssignmentIntent> WithoutRecentlyFailedAsync(AssignmentIntent intent, ChannelReplicas? known, CancellationToken cancellationToken)
    {
        var targets = new Dictionary<string, SessionKind>(intent.RecoveryTargets, StringComparer.Ordinal);
        foreach (var (nodeId, kind) in intent.RecoveryTargets)
        {
            if (known?.Find(nodeId) is { Session: { } last } sender && last.Kind == kind && sender.Epoch == intent.Epoch
                && await assignments.LastOverAsync(sender.Replica, cancellationToken) is { } over && time.GetUtcNow() - over < Rest)
            {
                targets.Remove(nodeId);
            }
        }

        return intent with { RecoveryTargets = targets };
    }
}
