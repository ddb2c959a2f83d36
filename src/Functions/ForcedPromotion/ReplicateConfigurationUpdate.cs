using Baton.Core.Api;
using Baton.Core.ForcedPromotion;
using Baton.Core.HttpApi;
using Baton.Core.Mirror;
using Baton.Core.Operations;
using Baton.Core.Replication;
using Baton.Functions.Hosting;
using Baton.Functions.Operations;
using Baton.Functions.Replication;
using Baton.Functions.Topology;

namespace Baton.Functions.ForcedPromotion;

/// <summary>
/// <c>PUT /api/replicate-configuration</c>: validates, starts or joins the operation, and waits for its end. The operation validates again
/// under the cluster lock, since the role may change. A force update continues in <see cref="ForcedPromotionOrchestration"/>, a normal one
/// in <see cref="AlterReplicateConfigurationOrchestration"/>.
/// </summary>
internal sealed class ReplicateConfigurationUpdate(
    ReplicateConfigurationStore configurations,
    ClusterStateStore states,
    OperationStore operations,
    OperationStarter starter,
    OperationWait waiting,
    UpdateResponses responses,
    TargetStatuses targets,
    CommandLog commands,
    ExpectedPromotion expected,
    AttachGuard guard,
    WitnessGuard witness,
    ForceUpdateOptions forceUpdate,
    ClusterOptions cluster,
    PromotionVeto veto,
    TimeProvider time,
    ILogger<ReplicateConfigurationUpdate> logger)
{
    private const int MaxBodyBytes = 1024 * 1024;

    [Function("ReplicateConfigurationUpdate")]
    public async Task<IResult> RunAsync(
        [HttpTrigger(AuthorizationLevel.Admin, "put", Route = PairRoutes.UpdateReplicateConfigurationPath)] HttpRequest request,
        [DurableClient] DurableTaskClient client,
        CancellationToken cancellationToken)
    {
        var update = await RequestBody.ReadAsync<UpdateReplicateConfigurationRequest>(request, MaxBodyBytes, cancellationToken);
        var dryRun = request.IsDryRun(update.DryRun);
        if (update.WaitMs is < 0 or > RequestValues.MaxWaitMs)
        {
            throw new ApiException(ApiErrorCode.InvalidArgument, $"'waitMs' must be from 0 to {RequestValues.MaxWaitMs}.");
        }

        var stored = await configurations.ReadAsync(cancellationToken);
        var admission = stored.Admission(cluster.Id);
        if (admission.CheckFlags(update) is { } invalid)
        {
            throw invalid.ToException();
        }

        var wanted = MirrorConfiguration.Kept(update.Configuration, stored.Meta.Configuration);
        update = admission.Completed(update with { Configuration = ReplicateTokens.Kept(wanted, stored.Meta.Configuration) });
        var unchanged = update.ForceUpdate
            ? await IsForceUnchangedAsync(update, stored, cancellationToken)
            : await IsUnchangedAsync(update, stored, cancellationToken);
        if (!unchanged && await witness.CheckAsync(update, cancellationToken) is { } refusal)
        {
            logger.LogWarning("Rejected a replicate configuration: {Reason}", refusal.Detail);
            throw refusal.ToException();
        }

        stored = await GuardAsync(update, stored, dryRun, cancellationToken);
        var allowed = unchanged || update.ForceUpdate ? null : await veto.AskAsync(update, stored.Meta, dryRun, cancellationToken);
        var operation = unchanged
            ? await LastPromotionAsync(stored, cancellationToken)
            : dryRun ? null : await StartAsync(client, update, stored.Meta);
        if (operation is null || (unchanged && !operation.Running))
        {
            var response = unchanged
                ? responses.Of(UpdateOutcome.Unchanged, stored, promotion: null, operation?.Id) with
                {
                    Targets = await targets.ReadAsync(stored, TimeSpan.Zero, cancellationToken),
                }
                : responses.Of(
                    UpdateOutcome.Validated,
                    stored,
                    update.ForceUpdate && ReplicateRoles.SourceOf(stored.Meta.Configuration, cluster.Id) is not null
                        ? await expected.PreviewAsync(stored.Meta.Configuration!, update.PromoteAs, cancellationToken)
                        : null,
                    operationId: null);
            return Results.Json(response with { Hook = allowed }, BatonJson.Options);
        }

        var (begun, wait) = (time.GetTimestamp(), TimeSpan.FromMilliseconds(update.WaitMs));
        var head = await waiting.WaitAsync(operation.Id, wait, cancellationToken);

        // A promotion happens during an outage, so its response does not wait for targets.
        return await RespondAsync(request, head, update.ForceUpdate ? TimeSpan.Zero : wait - time.GetElapsedTime(begun), cancellationToken);
    }

    private async Task<bool> IsForceUnchangedAsync(
        UpdateReplicateConfigurationRequest update, StoredConfiguration stored, CancellationToken cancellationToken)
    {
        var decision = await witness.AdmitPromotionAsync(
            stored, update.Configuration, update.TakeBack, update.IgnoreWitness, forceUpdate.Enabled, cancellationToken);
        if (decision is ForceUpdateDecision.Refused(var error))
        {
            logger.LogWarning("Rejected a force update: {Reason} (forceUpdate=true)", error.Detail);
            PromotionMetrics.Count("refused");
            throw error.ToException();
        }

        return decision is ForceUpdateDecision.Unchanged;
    }

    /// <summary>Applies the <see cref="AttachGuard"/>. Returns the stored configuration, whose version a consent raises.</summary>
    private async Task<StoredConfiguration> GuardAsync(
        UpdateReplicateConfigurationRequest update, StoredConfiguration stored, bool dryRun, CancellationToken cancellationToken)
    {
        if (update is { ForceUpdate: true } and ({ Discard: true } or { ReadOnly: true }))
        {
            throw new ApiException(ApiErrorCode.InvalidArgument, "'discard' and 'readOnly' do not apply to a force update: omit them.");
        }

        if (!update.ForceUpdate && await guard.CheckAsync(update, stored, cancellationToken) is { } refusal)
        {
            logger.LogWarning("Rejected a replicate configuration: {Reason}", refusal.Detail);
            throw refusal.ToException();
        }

        return update.Discard && !dryRun && ReplicateRoles.SourceOf(update.Configuration, cluster.Id) is not null
            ? await guard.AllowDiscardAsync(cancellationToken)
            : stored;
    }

    private async Task<bool> IsUnchangedAsync(
        UpdateReplicateConfigurationRequest update, StoredConfiguration stored, CancellationToken cancellationToken)
    {
        var configuration = update.Configuration;
        if (configuration is not null && ReplicateEquality.Same(configuration, stored.Meta.Configuration))
        {
            return stored.Admission(cluster.Id).CheckUnchanged() is { } refusal ? throw refusal.ToException() : true;
        }

        var state = (await states.ReadAsync(cancellationToken)).State;
        var before = update.RotateTokens ? ReplicateTokens.Rotated(stored.Meta, configuration) : stored.Meta;
        var error = ReplicateConfigurationValidator.ValidateUpdate(configuration, before, stored.Superseded, cluster.Id, state)
            ?? MirrorConfiguration.CheckSince(configuration!, time.GetUtcNow());
        return error is null ? false : throw error.ToException();
    }

    // The promotion that stored the current configuration. While it runs, a repeated request joins it; later it gets "unchanged". A
    // broadcast's operation cannot be joined, since it has no result.
    private async Task<OperationHead?> LastPromotionAsync(StoredConfiguration stored, CancellationToken cancellationToken) =>
        stored.ChangeId is { } id
            && await operations.ReadHeadAsync(id, cancellationToken) is { Kind: ForcedPromotionOrchestration.Name } head ? head : null;

    // No cancellation token: once the checks have passed, the caller's disconnect changes nothing.
    private async Task<OperationHead> StartAsync(
        DurableTaskClient client, UpdateReplicateConfigurationRequest update, ReplicateConfigurationMeta meta)
    {
        var configuration = update.Configuration!;
        if (update.ForceUpdate)
        {
            var promotion = PromotionInput.Of(update, meta, time.GetUtcNow(), CommandAuthor.Current);
            return await RequestAsync(promotion.OperationId, ForcedPromotionOrchestration.Name, promotion);
        }

        var id = AlterOperationId.For(configuration, meta) + (update.IgnoreWitness ? "-override" : "");
        var ofSecondary = ReplicateRoles.RoleOf(meta.Configuration, cluster.Id) == ClusterRole.Secondary;
        var input = new AlterInput(id, ofSecondary, update.RotateTokens) { IgnoreWitness = update.IgnoreWitness };
        var head = await RequestAsync(id, AlterReplicateConfigurationOrchestration.Name, input);
        if (head.Requests == 1)
        {
            var option = update.Discard ? ", with discard" : "";
            option += update.IgnoreWitness ? ", ignoring the witness" : "";
            await commands.NoteAsync($"A new replicate configuration was requested{option}.", id);
        }

        return head;

        async Task<OperationHead> RequestAsync<T>(string operationId, string kind, T options)
        {
            await WantedConfiguration.KeepAsync(operations, operationId, configuration, CancellationToken.None);
            return await starter.RequestAsync(client, operationId, kind, options, OperationStarter.UnlessSucceeded, CancellationToken.None);
        }
    }

    private async Task<IResult> RespondAsync(HttpRequest request, OperationHead head, TimeSpan wait, CancellationToken cancellationToken)
    {
        switch (head.Status)
        {
            case OperationStatus.Running:
                return Accepted.Of(request, head);
            case OperationStatus.Succeeded:
                return Results.Json(await responses.OfAsync(head.Id, wait, cancellationToken), BatonJson.Options);
            default:
                throw (head.Error ?? new ApiError(ApiErrorCode.Conflict, $"Operation {head.Id} was terminated by an operator."))
                    .ToException();
        }
    }
}
