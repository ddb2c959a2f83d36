using Baton.Core.Http.Messages;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Runtime.Errors;
using Baton.Functions.Cluster;
using Baton.Functions.Cluster.Operations;
using Baton.Functions.Runtime;

namespace Baton.Functions.Pairs;

/// <summary>Activity: stores the result of an applied update. The first result stays.</summary>
internal sealed class KeepAlterResult(OperationStore operations)
{
    [Function(nameof(KeepAlterResult))]
    public Task RunAsync([ActivityTrigger] AlterInput input, CancellationToken cancellationToken) =>
        operations.KeepResultAsync(input.OperationId, new UpdateResult(UpdateOutcome.Applied), cancellationToken);
}

/// <summary>Whether the configuration has arrived, or why it never will.</summary>
internal sealed record ArrivalState(bool Arrived, ApiError? Overtaken = null);

/// <summary>Activity: checks whether the configuration that a secondary waits for has arrived by replication.</summary>
internal sealed class CheckArrival(ReplicateConfigurationStore configurations, OperationStore operations, ClusterOptions cluster)
{
    [Function(nameof(CheckArrival))]
    public async Task<ArrivalState> RunAsync([ActivityTrigger] AlterInput input, CancellationToken cancellationToken)
    {
        await operations.RecordStepAsync(input.OperationId, 2, "WaitForArrival", null, cancellationToken);
        var wanted = await WantedConfiguration.ReadAsync(operations, input.OperationId, cancellationToken);
        var meta = (await configurations.ReadAsync(cancellationToken)).Meta;
        if (ReplicateEquality.Same(wanted, meta.Configuration))
        {
            return new ArrivalState(Arrived: true);
        }

        return ReplicateRoles.RoleOf(meta.Configuration, cluster.Id) == ClusterRole.Secondary
            ? new ArrivalState(Arrived: false)
            : new ArrivalState(Arrived: false, Overtaken(meta));
    }

    /// <summary>The error of a secondary's update once <paramref name="meta"/> has made the cluster a primary.</summary>
    public static ApiError Overtaken(ReplicateConfigurationMeta meta) => ApiError.Conflict(meta.ForceUpdated
        ? "A forced promotion superseded this update: the cluster is now a primary, and no longer replicates from its former primary."
        : $"Another configuration (version {meta.Version}) superseded this update: the cluster is no longer a secondary.");
}
