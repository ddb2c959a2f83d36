using Baton.Core.Recovery;

namespace Baton.Functions.Recovery;

/// <summary>Carries out a <see cref="ReplicaPlan"/>. It keeps nothing in memory, so the next sweep does what a crash has left.</summary>
internal sealed class RecoverySweep(ReplicaRepair repair, RecoveryAssignments assignments, RecoveryStore recoveries)
{
    /// <returns>How long the next sweep may wait; null if the replicas need none.</returns>
    public async Task<TimeSpan?> RunAsync(DurableTaskClient client, CancellationToken ct)
    {
        var (plan, _, reports, rows) = await repair.WriteAsync(more: null, ct);
        RecoveryMetrics.RecordUnderWay(rows.Values.Sum(row => row.Senders().Count(s => s.HasActiveSession)));

        var running = rows.SelectMany(row => RecoveryPair.WithWork(plan.State, row.Key, row.Value)).ToList();
        await assignments.EnsureRunningAsync(client, running, ct);
        await assignments.ApplyAsync(client, plan.State, plan.Intents, ct);
        await recoveries.DeleteObsoleteAsync(plan.State, plan.Obsolete, ct);
        return running.Count > 0 ? reports.Pace.Interval : plan.Wait;
    }
}
