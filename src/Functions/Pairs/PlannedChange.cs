using Baton.Core.Http.Messages;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Runtime.Errors;
using Baton.Functions.Cluster;
using Baton.Functions.Cluster.Operations;
using Baton.Functions.Runtime;

namespace Baton.Functions.Pairs;

/// <summary>
/// Checks an update that is not forced, and starts <see cref="AlterReplicateConfigurationOrchestration"/>. That validates again under the
/// cluster lock, since the role may change.
/// </summary>
internal sealed class PlannedChange(
    ClusterStateStore states,
    WitnessGuard witness,
    AttachGuard attach,
    PromotionVeto veto,
    OperationStore operations,
    OperationStarter starter,
    CommandLog commands,
    ClusterOptions cluster,
    TimeProvider time,
    ILogger<PlannedChange> logger)
{
    public async Task<ChangeOutcome> RequestAsync(
        DurableTaskClient client,
        UpdateReplicateConfigurationRequest update,
        StoredConfiguration stored,
        bool isDryRun,
        CancellationToken ct)
    {
        var isUnchanged = update.Configuration is { } wanted && ReplicateEquality.Same(wanted, stored.Meta.Configuration);
        if (isUnchanged)
        {
            ThrowIfInvalid(stored.Admission(cluster.Id).CheckUnchanged());
        }
        else
        {
            ThrowIfInvalid(await ValidateAsync(update, stored, ct));
            ThrowIfRefused(await witness.CheckAsync(update, ct));
        }

        ThrowIfRefused(await attach.CheckAsync(update, stored, ct));
        var isSecondary = ReplicateRoles.SourceOf(update.Configuration, cluster.Id) is not null;
        if (update.Discard && isSecondary && !isDryRun)
        {
            // The consent raises the configuration's version.
            stored = await attach.AllowDiscardAsync(ct);
        }

        if (isUnchanged)
        {
            return new ChangeOutcome.Unchanged(stored);
        }

        var hook = await veto.AskAsync(update, stored.Meta, isDryRun, ct);
        if (isDryRun)
        {
            return new ChangeOutcome.Validated(stored, Hook: hook);
        }

        return new ChangeOutcome.Started(await StartAsync(client, update, stored.Meta));
    }

    private async Task<ApiError?> ValidateAsync(
        UpdateReplicateConfigurationRequest update, StoredConfiguration stored, CancellationToken ct)
    {
        var wanted = update.Configuration;
        var state = (await states.ReadAsync(ct)).State;
        var before = update.RotateTokens ? ReplicateTokens.Rotated(stored.Meta, wanted) : stored.Meta;
        return ReplicateConfigurationValidator.ValidateUpdate(wanted, before, stored.Superseded, cluster.Id, state)
            ?? MirrorConfiguration.CheckSince(wanted!, time.GetUtcNow());
    }

    // No cancellation token: once the checks have passed, the caller's disconnect changes nothing.
    private async Task<OperationHead> StartAsync(
        DurableTaskClient client, UpdateReplicateConfigurationRequest update, ReplicateConfigurationMeta meta)
    {
        var id = AlterOperationId.For(update.Configuration!, meta) + (update.IgnoreWitness ? "-override" : "");
        var ofSecondary = ReplicateRoles.RoleOf(meta.Configuration, cluster.Id) == ClusterRole.Secondary;
        var input = new AlterInput(id, ofSecondary, update.RotateTokens) { IgnoreWitness = update.IgnoreWitness };
        await WantedConfiguration.KeepAsync(operations, id, update.Configuration!, CancellationToken.None);
        var operation = await starter.RequestAsync(
            client, id, AlterReplicateConfigurationOrchestration.Name, input, OperationStarter.UnlessSucceeded, CancellationToken.None);
        if (operation.Requests == 1)
        {
            var discard = update.Discard ? ", with discard" : "";
            var ignoring = update.IgnoreWitness ? ", ignoring the witness" : "";
            await commands.NoteAsync($"A new replicate configuration was requested{discard}{ignoring}.", id);
        }

        return operation;
    }

    private static void ThrowIfInvalid(ApiError? error)
    {
        if (error is not null)
        {
            throw error.ToException();
        }
    }

    private void ThrowIfRefused(ApiError? refusal)
    {
        if (refusal is not null)
        {
            logger.LogWarning("Rejected a replicate configuration: {Reason}", refusal.Detail);
            throw refusal.ToException();
        }
    }
}
