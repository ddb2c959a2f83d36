using Baton.Core.Api;
using Baton.Core.Operations;
using Baton.Functions.Hosting;
using Baton.Functions.Operations;
using Baton.Storage.Status;

namespace Baton.Functions.Monitoring;

/// <summary><c>GET /api/operations?status=running&amp;last=20</c>: the newest operations, or the newest of those that run.</summary>
internal sealed class OperationsRead(ControlPlaneTables tables, OlderOperations older)
{
    private const int MaxOperations = 100;

    /// <summary>Answers them, the newest first.</summary>
    [Function("OperationsRead")]
    [KnowsQuery("status", "last")]
    public async Task<IResult> RunAsync(
        [HttpTrigger(AuthorizationLevel.Function, "get", Route = "operations")] HttpRequest request,
        CancellationToken cancellationToken)
    {
        var last = request.QueryInt32("last", byDefault: 20, min: 1, max: MaxOperations);
        var onlyRunning = request.Query["status"].ToString() switch
        {
            "" => false,
            "running" => true,
            _ => throw new ApiException(ApiErrorCode.InvalidArgument, "'status' must be running. Omit it to list all operations."),
        };
        await older.PlaceAllAsync(cancellationToken);
        IReadOnlyList<Operation> found = onlyRunning
            ? await OperationRow.ReadRunningAsync(tables.Operations, last, cancellationToken)
            : await OperationRow.ReadNewestAsync(tables.Operations, last, cancellationToken);
        return Results.Json(found, BatonJson.Options);
    }
}
