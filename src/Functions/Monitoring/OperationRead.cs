using Baton.Core.Cluster.Operations;
using Baton.Core.Http.Routes;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Json;
using Baton.Functions.Cluster.Operations;
using Baton.Functions.Pairs;
using Baton.Functions.Promotion;
using Baton.Functions.Runtime;
using Baton.Storage.Status;

namespace Baton.Functions.Monitoring;

/// <summary><c>GET /api/operations/{id}</c>.</summary>
internal sealed class OperationRead(OperationStore operations, UpdateResponses responses, RetentionOptions retention)
{
    [Function("OperationRead")]
    public async Task<IResult> RunAsync(
        [HttpTrigger(AuthorizationLevel.Function, "get", Route = MonitoringRoutes.ReadOperationPath)] HttpRequest request,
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
                ? operation with { Result = await responses.OfAsync(id, TimeSpan.Zero, cancellationToken) }
                : operation,
            BatonJson.Options);
    }
}

/// <summary><c>GET /api/operations?status=running&amp;last=20</c>: the newest operations, or the newest of those that run.</summary>
internal sealed class OperationsRead(ControlPlaneTables tables, OperationIndexBackfill older)
{
    private const int MaxOperations = 100;

    [Function("OperationsRead")]
    public async Task<IResult> RunAsync(
        [HttpTrigger(AuthorizationLevel.Function, "get", Route = MonitoringRoutes.ReadOperationsPath)] HttpRequest request,
        CancellationToken cancellationToken)
    {
        var last = request.QueryInt32("last", byDefault: 20, min: 1, max: MaxOperations);
        var onlyRunning = request.Query["status"].ToString() switch
        {
            "" => false,
            "running" => true,
            _ => throw new ApiException(ApiErrorCode.InvalidArgument, "'status' must be running. Omit it to list all operations."),
        };
        await older.IndexAllAsync(cancellationToken);
        IReadOnlyList<Operation> found = onlyRunning
            ? await OperationRow.ReadRunningAsync(tables.Operations, last, cancellationToken)
            : await OperationRow.ReadNewestAsync(tables.Operations, last, cancellationToken);
        return Results.Json(found, BatonJson.Options);
    }
}
