using Baton.Core.Http.Routes;
using Baton.Core.Repair;
using Baton.Core.Runtime;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Json;
using Baton.Core.Runtime.Text;
using Baton.Functions.Cluster;
using Baton.Functions.Cluster.Operations;
using Baton.Functions.Runtime;

namespace Baton.Functions.Repair;

/// <summary>The routes of scans and repairs. No operation waits for a person: a scan ends, and confirming it starts the repair.</summary>
internal sealed class RepairStart(
    ClusterStateStore states, OperationStore operations, OperationStarter starter, RepairStore store, IdSource ids)
{
    private const int MaxBodyBytes = 4 * 1024;

    /// <summary><c>POST /api/repairs/scan</c>.</summary>
    [Function("RepairScan")]
    public async Task<IResult> ScanAsync(
        [HttpTrigger(AuthorizationLevel.Admin, "post", Route = RecoveryRoutes.ScanLogsPath)] HttpRequest request,
        [DurableClient] DurableTaskClient client,
        CancellationToken ct)
    {
        var body = await RequestBody.ReadAsync(request, whenEmpty: new ScanLogsRequest(), MaxBodyBytes, ct);
        if (body.Channel is { } channel && !(await states.ReadAsync(ct)).State.Channels.ContainsKey(channel))
        {
            throw new ApiException(ApiErrorCode.NotFound, $"There is no channel '{Names.Shown(channel)}'.");
        }

        return await StartAsync(request, client, new RepairInput(RepairIds.OfScan(ids.NewGuid()), body.Channel, body.WithoutSecondary));
    }

    /// <summary><c>POST /api/repairs/{id}/confirm</c>.</summary>
    [Function("RepairConfirm")]
    public async Task<IResult> ConfirmAsync(
        [HttpTrigger(AuthorizationLevel.Admin, "post", Route = RecoveryRoutes.ConfirmRepairPath)] HttpRequest request,
        [DurableClient] DurableTaskClient client,
        CancellationToken ct)
    {
        var head = await FindAsync(request.RouteId("id"), ct);
        if (!RepairIds.IsScan(head.Id) || head.Running || await store.ReadAsync(head.Id, ct) is not { Progress.Pending: [] })
        {
            throw new ApiException(ApiErrorCode.Conflict, $"Operation {head.Id} is not a scan that has run to its end.");
        }

        return await StartAsync(request, client, new RepairInput(RepairIds.RepairOf(head.Id)));
    }

    /// <summary><c>GET /api/repairs/{id}</c>.</summary>
    [Function("RepairRead")]
    public async Task<IResult> ReadAsync(
        [HttpTrigger(AuthorizationLevel.Function, "get", Route = RecoveryRoutes.ReadRepairPath)] HttpRequest request, CancellationToken ct)
    {
        var head = await FindAsync(request.RouteId("id"), ct);
        var progress = (await store.ReadAsync(head.Id, ct))?.Progress;
        if (head.Running)
        {
            return Results.Json((progress ?? new RepairProgress([])).View with { Running = true }, BatonJson.Options);
        }

        // A channel without a report counts as whole, which those of an abandoned operation are not known to be.
        var reason = head.Error?.Detail ?? "Its operation has ended.";
        var ended = progress?.GiveUp(progress.Pending.Select(channel => (channel, reason)))
            ?? throw new ApiException(ApiErrorCode.Conflict, $"Operation {head.Id} has no result. {reason}");
        return Results.Json(ended.View, BatonJson.Options);
    }

    private async Task<IResult> StartAsync(HttpRequest request, DurableTaskClient client, RepairInput input)
    {
        var head = await starter.RequestAsync(
            client, input.OperationId, RepairOrchestration.Name, input, OperationStarter.UnlessSucceeded, CancellationToken.None);
        return Accepted.Of(request, head);
    }

    private async Task<OperationHead> FindAsync(string id, CancellationToken ct) =>
        await operations.ReadHeadAsync(id, ct) is { Kind: RepairOrchestration.Name, Expired: false } head
            ? head
            : throw new ApiException(ApiErrorCode.NotFound, $"There is no scan or repair '{id}'.");
}
