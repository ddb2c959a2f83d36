using Baton.Functions.Operations;

namespace Baton.Functions.Recovery;

/// <summary>What a pass changed of the channels' copies.</summary>
/// <param name="Channels">How many channels have other replicas, or replicas in another state.</param>
/// <param name="Version">The state's version afterwards.</param>
/// <param name="ElapsedMs">How long it took.</param>
internal sealed record ReplicasRepaired(int Channels, long Version, long ElapsedMs);

/// <summary>Activity: the repair of a pass (<see cref="ReplicaRepair"/>).</summary>
internal sealed class RepairReplicas(OperationStore operations, ReplicaRepair repair, TimeProvider time)
{
    /// <summary>Repairs them.</summary>
    [Function(nameof(RepairReplicas))]
    public async Task<ReplicasRepaired> RunAsync([ActivityTrigger] ReconcileInput input, CancellationToken cancellationToken)
    {
        var began = time.GetTimestamp();
        await operations.RecordStepAsync(input.OperationId, 3, "Replicas", null, cancellationToken);
        var (changed, state) = await repair.RunAsync(null, cancellationToken);
        return new ReplicasRepaired(changed, state.Version, (long)time.GetElapsedTime(began).TotalMilliseconds);
    }
}
