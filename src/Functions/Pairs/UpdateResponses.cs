using Baton.Core.Http.Messages;
using Baton.Core.Pairs.Configuration;
using Baton.Functions.Cluster;
using Baton.Functions.Cluster.Operations;
using Baton.Functions.Runtime;
using Configuration = Baton.Core.Pairs.Configuration.ReplicateConfiguration;

namespace Baton.Functions.Pairs;

/// <summary>The stored result of a configuration update or a forced promotion.</summary>
internal sealed record UpdateResult(UpdateOutcome Outcome, PromotionReport? Promotion = null);

/// <summary>Requests for the same configuration at the same version share one operation.</summary>
internal static class AlterOperationId
{
    public static string For(Configuration configuration, ReplicateConfigurationMeta meta) =>
        $"alter-{meta.Version}-{ReplicateEquality.Fingerprint(configuration)}";
}

/// <summary>The stored configuration as the API shows it.</summary>
internal static class ConfigurationViews
{
    /// <summary>The view; tokens are never shown.</summary>
    public static ReplicateConfigurationView ToView(this StoredConfiguration stored, string clusterId) =>
        stored.Admission(clusterId).View();

    /// <summary>The rules for updating this configuration.</summary>
    public static UpdateAdmission Admission(this StoredConfiguration stored, string clusterId) =>
        new(clusterId, stored.Meta, stored.Standing);
}

/// <summary>The response to a configuration update: the same for a caller that waits and one that reads the operation later.</summary>
internal sealed class UpdateResponses(
    OperationStore operations, ReplicateConfigurationStore configurations, TargetStatuses targets, ClusterOptions cluster)
{
    /// <summary>For a succeeded operation, with the current configuration. Waits up to <paramref name="wait"/> for the targets.</summary>
    public async Task<UpdateReplicateConfigurationResponse> OfAsync(string operationId, TimeSpan wait, CancellationToken cancellationToken)
    {
        var result = await operations.ReadResultAsync<UpdateResult>(operationId, cancellationToken)
            ?? throw new InvalidDataException($"Operation {operationId} succeeded without a result.");
        var current = await configurations.ReadAsync(cancellationToken);
        return Of(result.Outcome, current, result.Promotion, operationId) with
        {
            Targets = await targets.ReadAsync(current, wait, cancellationToken),
        };
    }

    public UpdateReplicateConfigurationResponse Of(
        UpdateOutcome outcome, StoredConfiguration current, PromotionReport? promotion, string? operationId) =>
        new(outcome, current.ToView(cluster.Id), promotion, operationId);
}
