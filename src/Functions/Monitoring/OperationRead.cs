using Baton.Core.Api;
using Baton.Core.Operations;
using Baton.Functions.ForcedPromotion;
using Baton.Functions.Hosting;
using Baton.Functions.Operations;
using Baton.Functions.Replication;

namespace Baton.Functions.Monitoring;

/// <summary><c>GET /api/operations/{id}</c>.</summary>
internal sealed class OperationRead(OperationStore operations, UpdateResponses answers, RetentionOptions retention)
{
    /// <summary>Answers how an operation stands.</summary>
    [Function("OperationRead")]
    public async Task<IResult> RunAsync(
        [HttpTrigger(AuthorizationLevel.Function, "get", Route = "operations/{id}")] HttpRequest request,
        CancellationToken cancellationToken)
    {
        var id = request.RouteId("id");
        var expiry = retention.KeepsForever
            ? string.Empty
            : $" An operation is deleted {retention.Days} days after it ends ({RetentionOptions.Setting}).";
        var operation = await operations.ReadAsync(id, cancellationToken)
            ?? throw new ApiException(ApiErrorCode.NotFound, $"There is no operation '{id}'.{expiry}");
        var isUpdate = operation.Kind is ForcedPromotionOrchestration.Name or AlterReplicateConfigurationOrchestration.Name;
        return Results.Json(
            isUpdate && operation.Status == OperationStatus.Succeeded
                ? operation with { Result = await answers.OfAsync(id, TimeSpan.Zero, cancellationToken) }
                : operation,
            BatonJson.Options);
    }
}
