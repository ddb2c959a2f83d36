using System.Globalization;
using System.Text.Json;
using Baton.Core.Http.Routes;
using Baton.Core.Restore;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Json;
using Baton.Functions.Cluster;
using Baton.Functions.Cluster.Operations;
using Baton.Functions.Runtime;

namespace Baton.Functions.Restore;

/// <summary>The routes of restores.</summary>
internal sealed class RestoreStart(
    ClusterStateStore states, NodeClient nodes, OperationStore operations, OperationStarter starter, CommandLog commands)
{
    private const int MaxBodyBytes = 16 * 1024;

    /// <summary><c>POST /api/topics/restore</c>: starts or joins a <see cref="RestoreOrchestration"/>, or returns its plan.</summary>
    [Function("RestoreStart")]
    public async Task<IResult> RunAsync(
        [HttpTrigger(AuthorizationLevel.Admin, "post", Route = RestoreRoutes.RestoreTopicPath)] HttpRequest request,
        [DurableClient] DurableTaskClient client,
        CancellationToken ct)
    {
        var body = await RequestBody.ReadAsync<TopicRestoreRequest>(request, MaxBodyBytes, ct);
        var step = new RestorePreviewStep(body.ToRequest());
        return await StartAsync(request, client, step, request.IsDryRun(body.DryRun), ct);
    }

    /// <summary><c>POST /api/restores/{id}/undo</c>: the same for the undo of a restore.</summary>
    [Function("RestoreUndo")]
    public Task<IResult> UndoAsync(
        [HttpTrigger(AuthorizationLevel.Admin, "post", Route = RestoreRoutes.UndoRestorePath)] HttpRequest request,
        [DurableClient] DurableTaskClient client,
        CancellationToken ct)
    {
        var step = new RestorePreviewStep(RestoreRequest.UndoOf(request.RouteId("id")));
        return StartAsync(request, client, step, request.IsDryRun(inBody: null), ct);
    }

    /// <summary><c>POST /api/restores/{id}/cancel</c>.</summary>
    [Function("RestoreCancel")]
    public async Task<IResult> CancelAsync(
        [HttpTrigger(AuthorizationLevel.Admin, "post", Route = RestoreRoutes.CancelRestorePath)] HttpRequest request, CancellationToken ct)
    {
        var id = request.RouteId("id");
        var cluster = await NodesAsync(ct);
        var step = new RestoreIdStep(id);
        if (await operations.ReadHeadAsync(id, ct) is { Running: true, Kind: RestoreOrchestration.Name })
        {
            var input = await operations.ReadInputAsync(id, ct);
            step = step with { Request = input.Deserialize<RestoreInput>(BatonJson.Options)!.ToRequest() };
        }
        else
        {
            await FindAsync(cluster, id, ct);
        }

        var ended = await cluster.EndAsync(step);
        await commands.NoteAsync($"The end of restore {id} was requested.", id);
        return Results.Json(ended.View, BatonJson.Options);
    }

    /// <summary><c>GET /api/restores</c>.</summary>
    [Function("RestoreList")]
    public async Task<IResult> ListAsync(
        [HttpTrigger(AuthorizationLevel.Function, "get", Route = RestoreRoutes.ListRestoresPath)] HttpRequest request,
        CancellationToken ct) =>
        Results.Json(await (await NodesAsync(ct)).ListAsync(), BatonJson.Options);

    /// <summary><c>GET /api/restores/{id}</c>.</summary>
    [Function("RestoreRead")]
    public async Task<IResult> ReadAsync(
        [HttpTrigger(AuthorizationLevel.Function, "get", Route = RestoreRoutes.ReadRestorePath)] HttpRequest request,
        CancellationToken ct) =>
        Results.Json(await FindAsync(await NodesAsync(ct), request.RouteId("id"), ct), BatonJson.Options);

    /// <summary><c>GET /api/channels/{name}/past</c>: what a partition had at a time.</summary>
    [Function("PastPartitionRead")]
    public async Task<IResult> ReadPastAsync(
        [HttpTrigger(AuthorizationLevel.Function, "get", Route = RestoreRoutes.ReadPastPartitionPath)] HttpRequest request,
        CancellationToken ct)
    {
        var channel = request.RouteId("name");
        return DateTimeOffset.TryParse(request.Query["at"], CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var at)
            ? Results.Json(await (await NodesAsync(ct)).PlanAsync(channel, at), BatonJson.Options)
            : throw new ApiException(ApiErrorCode.InvalidArgument, "at must be a time such as 2026-12-24T08:00:00Z.");
    }

    private async Task<IResult> StartAsync(
        HttpRequest request, DurableTaskClient client, RestorePreviewStep step, bool isDryRun, CancellationToken ct)
    {
        var plan = await (await NodesAsync(ct)).PreviewAsync(step);
        if (isDryRun || plan.IsDone)
        {
            return Results.Json(plan, BatonJson.Options);
        }

        var input = new RestoreInput(plan.Id!) { Restore = step.Request };
        var head = await starter.RequestAsync(
            client, input.OperationId, RestoreOrchestration.Name, input, OperationStarter.Always, CancellationToken.None);
        return Accepted.Of(request, head);
    }

    private async Task<RestoreView> FindAsync(RestoreNodes cluster, string id, CancellationToken ct)
    {
        // The operation begins before the record, and is read first, so that neither is missed.
        var head = await operations.ReadHeadAsync(id, ct);
        if ((await cluster.ListAsync()).Restores.FirstOrDefault(restore => restore.Id == id) is { } found)
        {
            return found;
        }

        throw head is { Running: true, Kind: RestoreOrchestration.Name }
            ? new ApiException(ApiErrorCode.Unavailable, $"Restore {id} is starting.") { RetryAfterSeconds = 1 }
            : RestoreViews.Unknown(id).ToException();
    }

    private async Task<RestoreNodes> NodesAsync(CancellationToken ct)
    {
        var state = (await states.ReadAsync(ct)).State;
        return new(state, nodes, ct);
    }
}
