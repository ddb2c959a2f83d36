using Baton.Core.Http.Messages;
using Baton.Core.Http.Routes;
using Baton.Core.Log.Broadcasts;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Json;
using Baton.Functions.Runtime;

namespace Baton.Functions.Log.Broadcasts;

/// <summary><c>GET /api/broadcasts/{id}</c>.</summary>
internal sealed class BroadcastRead(BroadcastStore broadcasts)
{
    [Function("BroadcastRead")]
    public async Task<IResult> RunAsync(
        [HttpTrigger(AuthorizationLevel.Function, "get", Route = BroadcastRoutes.ReadBroadcastPath)] HttpRequest request,
        CancellationToken cancellationToken)
    {
        var id = request.RouteInt64("id");
        var stored = await broadcasts.ReadAsync(id, cancellationToken)
            ?? throw new ApiException(ApiErrorCode.NotFound, $"There is no broadcast {id}.");
        return Results.Json(stored.Task.ToView(), BatonJson.Options);
    }
}

/// <summary><c>GET /api/broadcasts?state=…</c>: tasks in the order of their ids.</summary>
internal sealed class BroadcastList(BroadcastStore broadcasts)
{
    private const int MaxTasks = 1_000;

    [Function("BroadcastList")]
    public async Task<IResult> RunAsync(
        [HttpTrigger(AuthorizationLevel.Function, "get", Route = BroadcastRoutes.ListBroadcastsPath)] HttpRequest request,
        CancellationToken cancellationToken)
    {
        BroadcastState? state = null;
        if (request.Query["state"].ToString() is { Length: > 0 } text)
        {
            state = Enum.TryParse<BroadcastState>(text, ignoreCase: true, out var parsed) && Enum.IsDefined(parsed)
                && !char.IsAsciiDigit(text[0])
                ? parsed
                : throw new ApiException(ApiErrorCode.InvalidArgument, "'state' must be pending, replicated, tombstone or done.");
        }

        var tasks = await broadcasts.ListAsync(state, MaxTasks, cancellationToken);
        return Results.Json(tasks.Select(t => t.ToView()), BatonJson.Options);
    }
}

/// <summary>Tasks as the API shows them.</summary>
internal static class BroadcastViews
{
    public static BroadcastView ToView(this BroadcastTask task) => new(
        task.BroadcastId,
        task.Message.Kind,
        task.State,
        task.State is BroadcastState.Pending or BroadcastState.Replicated ? task.PendingVChannels : [],
        [.. task.Message.VChannels
            .Where(v => task.Acks.ContainsKey(v))
            .Select(v => new BroadcastAckView(v, task.Acks[v].Lsn, task.Acks[v].TimeTick))],
        task.CreatedAt);

    public static string OperationId(long broadcastId) => $"broadcast-{broadcastId}";
}
