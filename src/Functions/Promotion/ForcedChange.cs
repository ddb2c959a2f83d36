using Baton.Core.Http.Messages;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Promotion;
using Baton.Core.Runtime.Errors;
using Baton.Functions.Cluster;
using Baton.Functions.Cluster.Operations;
using Baton.Functions.Pairs;
using Baton.Functions.Runtime;

namespace Baton.Functions.Promotion;

/// <summary>
/// Checks a force update, and starts <see cref="ForcedPromotionOrchestration"/>. That checks again under the cluster lock, since the role
/// may change. Nothing here contacts the primary.
/// </summary>
internal sealed class ForcedChange(
    WitnessGuard witness,
    ExpectedPromotion expected,
    OperationStore operations,
    OperationStarter starter,
    ForceUpdateOptions forceUpdate,
    ClusterOptions cluster,
    TimeProvider time,
    ILogger<ForcedChange> logger)
{
    public async Task<ChangeOutcome> RequestAsync(
        DurableTaskClient client,
        UpdateReplicateConfigurationRequest update,
        StoredConfiguration stored,
        bool isDryRun,
        CancellationToken ct)
    {
        var isUnchanged = await ValidateAsync(update, stored, ct);
        if (isUnchanged)
        {
            return new ChangeOutcome.Unchanged(stored);
        }

        if (isDryRun)
        {
            return new ChangeOutcome.Validated(stored, await PreviewAsync(update, stored, ct));
        }

        // No cancellation token: once the checks have passed, the caller's disconnect changes nothing.
        var input = PromotionInput.Of(update, stored.Meta, time.GetUtcNow(), CommandAuthor.Current);
        await WantedConfiguration.KeepAsync(operations, input.OperationId, update.Configuration!, CancellationToken.None);
        var operation = await starter.RequestAsync(
            client, input.OperationId, ForcedPromotionOrchestration.Name, input, OperationStarter.UnlessSucceeded, CancellationToken.None);
        return new ChangeOutcome.Started(operation);
    }

    /// <returns>Whether the cluster has this configuration already.</returns>
    private async Task<bool> ValidateAsync(UpdateReplicateConfigurationRequest update, StoredConfiguration stored, CancellationToken ct)
    {
        var decision = await witness.AdmitPromotionAsync(
            stored, update.Configuration, update.TakeBack, update.IgnoreWitness, forceUpdate.Enabled, ct);
        if (decision is ForceUpdateDecision.Refused(var error))
        {
            logger.LogWarning("Rejected a force update: {Reason} (forceUpdate=true)", error.Detail);
            PromotionMetrics.Count("refused");
            throw error.ToException();
        }

        var isUnchanged = decision is ForceUpdateDecision.Unchanged;
        if (!isUnchanged && await witness.CheckAsync(update, ct) is { } refusal)
        {
            logger.LogWarning("Rejected a replicate configuration: {Reason}", refusal.Detail);
            throw refusal.ToException();
        }

        if (update.Discard || update.ReadOnly)
        {
            throw new ApiException(ApiErrorCode.InvalidArgument, "'discard' and 'readOnly' do not apply to a force update: omit them.");
        }

        return isUnchanged;
    }

    private async Task<PromotionReport?> PreviewAsync(
        UpdateReplicateConfigurationRequest update, StoredConfiguration stored, CancellationToken ct)
    {
        var current = stored.Meta.Configuration;
        var isSecondary = ReplicateRoles.SourceOf(current, cluster.Id) is not null;
        return isSecondary ? await expected.PreviewAsync(current!, update.PromoteAs, ct) : null;
    }
}
