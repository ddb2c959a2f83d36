using Baton.Functions.Cluster.Operations;

namespace Baton.Functions.Recovery;

/// <summary>How many channels' replicas a pass has changed, and the state's version afterwards.</summary>
internal sealed record ReplicasRepaired(int Channels, long Version, long ElapsedMs);

/// <summary>Activity: the repair of a pass (<see cref="ReplicaRepair"/>).</summary>
internal sealed class RepairReplicas(OperationStore operations, ReplicaRepair repair, TimeProvider time)
{
    [Function(nameof(RepairReplicas))]
    public async Task<ReplicasRepaired> RunAsync([ActivityTrigger] ReconcileInput input, CancellationToken cancellationToken)
    {
        var began = time.GetTimestamp();
        await operations.RecordStepAsync(input.OperationId, 3, "Replicas", null, cancellationToken);
        var (changed, state) = await repair.RunAsync(null, cancellationToken);
        return new ReplicasRepaired(changed, state.Version, (long)time.GetElapsedTime(began).TotalMilliseconds);
    }
}
