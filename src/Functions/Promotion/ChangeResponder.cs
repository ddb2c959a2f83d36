using Baton.Core.Cluster.Operations;
using Baton.Core.Http.Messages;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Json;
using Baton.Functions.Cluster;
using Baton.Functions.Cluster.Operations;
using Baton.Functions.Pairs;

namespace Baton.Functions.Promotion;

/// <summary>Makes the HTTP response for a <see cref="ChangeOutcome"/>, after waiting up to <c>waitMs</c> for its operation.</summary>
internal sealed class ChangeResponder(
    OperationStore operations, OperationWait waiting, UpdateResponses responses, TargetStatuses targets, TimeProvider time)
{
    public Task<IResult> RespondAsync(
        HttpRequest request, UpdateReplicateConfigurationRequest update, ChangeOutcome outcome, CancellationToken ct) => outcome switch
        {
            ChangeOutcome.Started(var operation) => WaitAsync(request, update, operation.Id, ct),
            ChangeOutcome.Unchanged(var stored) => UnchangedAsync(request, update, stored, ct),
            ChangeOutcome.Validated validated => Task.FromResult(Validated(validated)),
        };

    private async Task<IResult> WaitAsync(
        HttpRequest request, UpdateReplicateConfigurationRequest update, string operationId, CancellationToken ct)
    {
        var began = time.GetTimestamp();
        var timeout = TimeSpan.FromMilliseconds(update.WaitMs);
        var operation = await waiting.WaitAsync(operationId, timeout, ct);
        if (operation.Status == OperationStatus.Running)
        {
            return Accepted.Of(request, operation);
        }

        if (operation.Status != OperationStatus.Succeeded)
        {
            var error = operation.Error ?? ApiError.Conflict($"Operation {operation.Id} was terminated by an operator.");
            throw error.ToException();
        }

        // A promotion happens during an outage, so its response does not wait for targets.
        var targetsTimeout = update.ForceUpdate ? TimeSpan.Zero : timeout - time.GetElapsedTime(began);
        var response = await responses.OfAsync(operation.Id, targetsTimeout, ct);
        return Results.Json(response, BatonJson.Options);
    }

    // A promotion stores its configuration before it ends, so a repeated request may still have to join it.
    private async Task<IResult> UnchangedAsync(
        HttpRequest request, UpdateReplicateConfigurationRequest update, StoredConfiguration stored, CancellationToken ct)
    {
        var promotion = await PromotionOfAsync(stored, ct);
        if (promotion is { Running: true })
        {
            return await WaitAsync(request, update, promotion.Id, ct);
        }

        var response = responses.Of(UpdateOutcome.Unchanged, stored, promotion: null, promotion?.Id);
        var statuses = await targets.ReadAsync(stored, TimeSpan.Zero, ct);
        return Results.Json(response with { Targets = statuses }, BatonJson.Options);
    }

    // A broadcast's operation cannot be joined, since it has no result.
    private async Task<OperationHead?> PromotionOfAsync(StoredConfiguration stored, CancellationToken ct)
    {
        var operation = stored.ChangeId is { } id ? await operations.ReadHeadAsync(id, ct) : null;
        return operation?.Kind == ForcedPromotionOrchestration.Name ? operation : null;
    }

    private IResult Validated(ChangeOutcome.Validated validated)
    {
        var response = responses.Of(UpdateOutcome.Validated, validated.Stored, validated.Preview, operationId: null);
        return Results.Json(response with { Hook = validated.Hook }, BatonJson.Options);
    }
}
