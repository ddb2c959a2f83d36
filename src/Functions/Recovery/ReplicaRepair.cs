using Baton.Core.Cluster;
using Baton.Core.Cluster.Balancing;
using Baton.Core.Recovery;
using Baton.Functions.Cluster;
using Baton.Functions.Cluster.Operations;

namespace Baton.Functions.Recovery;

/// <summary>A plan whose cluster state has been written, and what it was made from.</summary>
internal sealed record WrittenPlan(
    ReplicaPlan Plan, ClusterState Before, ReplicaReports Reports, IReadOnlyDictionary<string, RecoveryRow> Rows);

/// <summary>
/// Gives <see cref="ReplicaPlanner"/> its facts, and writes the planned cluster state: three reads, and one conditional write if anything
/// changes. It calls no node. After a conflict, as with a failover, it plans again.
/// </summary>
internal sealed class ReplicaRepair(
    ClusterStateStore states,
    HeartbeatStore heartbeats,
    CircuitStore circuits,
    RecoveryStore recoveries,
    RecoveryLogStore log,
    SweepSchedule sweeps,
    FailoverOptions failover,
    RecoveryOptions options,
    TimeProvider time)
{
    private const int MaxForgottenNodes = 50;

    public async Task<ReplicaReports> ReadReportsAsync(CancellationToken ct) =>
        new(await heartbeats.ReadBeatsAsync(ct), failover.HeartbeatTimeout, options.ReadyLag, time.GetUtcNow());

    /// <summary>For an activity, which leaves the plan's sessions to a sweep. <paramref name="more"/> adds to the same write.</summary>
    /// <returns>How many channels changed, and the state afterwards.</returns>
    public async Task<(int Changed, ClusterState State)> RunAsync(Func<ClusterState, ClusterState>? more, CancellationToken ct)
    {
        var (plan, before, reports, _) = await WriteAsync(more, ct);
        var changed = plan.State.Channels.Count(c => !ReferenceEquals(c.Value, before.Channels.GetValueOrDefault(c.Key)));
        if (changed > 0)
        {
            await sweeps.RequestAsync(reports.Pace.Interval, ct);
        }

        await ForgetNodesAsync(reports.Heartbeats.Where(h => !plan.State.Nodes.ContainsKey(h.Key)), ct);
        return (changed, plan.State);
    }

    /// <summary>A crash after the write loses only the log's entries for the replicas that it has qualified.</summary>
    public async Task<WrittenPlan> WriteAsync(Func<ClusterState, ClusterState>? more, CancellationToken cancellationToken)
    {
        WrittenPlan written = null!;
        await states.UpdateAsync(
            async (state, ct) =>
            {
                // After the state: a session is stored before it revokes readiness there, so this cannot give it back.
                var reports = await ReadReportsAsync(ct);
                var rows = await recoveries.ListRowsAsync(ct);
                var readiness = new ReplicaReadiness(reports, RecoveryStore.ReplicasOf(rows));
                var planner = new ReplicaPlanner(
                    readiness, options.Budget, options.SessionsAtOnce, r => rows[r.Channel].EndedAt?.GetValueOrDefault(r.ReplicaId));
                var plan = planner.Plan(state);
                if (more?.Invoke(plan.State) is { } next && !ReferenceEquals(next, plan.State))
                {
                    plan = plan with { State = next with { Version = state.Version + 1 } };
                }

                written = new WrittenPlan(plan, state, reports, rows);
                return plan.State;
            },
            cancellationToken);

        var events = written.Plan.Qualified.Select(
            r => new RecoveryEvent(r.Channel, r.ReplicaId, SessionId: 0, RecoveryEvents.Completed, RecoveryEvents.ZeroGap));
        await log.WriteAsync(RecoveryEntry.Of(events, written.Reports.Now, afterNumber: 0), cancellationToken);
        return written;
    }

    // Nodes with new names come and go for years, and every poll of the heartbeats would read their rows.
    private async Task ForgetNodesAsync(IEnumerable<KeyValuePair<string, NodeBeat>> unknown, CancellationToken ct)
    {
        var before = time.GetUtcNow() - ReplicaSets.RemovedRowsStayFor;
        foreach (var (nodeId, _) in unknown.Where(h => h.Value.At < before).Take(MaxForgottenNodes))
        {
            // The heartbeat goes last, so that the next pass finds what a crash has left.
            await circuits.UpdateAsync(nodeId, _ => NodeCircuit.Closed, ct);
            await heartbeats.ForgetAsync(nodeId, before, ct);
        }
    }
}
