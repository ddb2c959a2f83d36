using Baton.Core.Api;
using Baton.Functions.Hosting;
using Baton.Functions.Operations;
using Baton.Functions.Topology;

namespace Baton.Functions.Replication;

/// <summary>
/// What an update of the replicate configuration is answered with: whoever waits for it gets the same as whoever looks at its operation
/// later.
/// </summary>
internal sealed class UpdateResponses(
    OperationStore operations, ReplicateConfigurationStore configurations, TargetStatuses targets, ClusterOptions cluster)
{
    /// <summary>The answer of an operation that has succeeded, with what is in force now.</summary>
    /// <param name="operationId">The operation.</param>
    /// <param name="wait">How long the clusters that this one replicates to may take to say how they stand.</param>
    /// <param name="cancellationToken">Gives up.</param>
    public async Task<UpdateReplicateConfigurationResponse> OfAsync(string operationId, TimeSpan wait, CancellationToken cancellationToken)
    {
        var result = await operations.ReadResultAsync<UpdateResult>(operationId, cancellationToken)
            ?? throw new InvalidDataException($"Operation {operationId} succeeded without a result.");
        var inForce = await configurations.ReadAsync(cancellationToken);
        return Of(result.Outcome, inForce, result.Promotion, operationId) with
        {
            Targets = await targets.ReadAsync(inForce, wait, cancellationToken),
        };
    }

    /// <summary>The answer of an update that writes nothing more.</summary>
    public UpdateReplicateConfigurationResponse Of(
        UpdateOutcome outcome, StoredConfiguration inForce, PromotionReport? promotion, string? operationId) =>
        new(outcome, inForce.ToView(cluster.Id), promotion, operationId);
}
