using Baton.Core.Api;
using Baton.Core.Recovery;
using Baton.Functions.Hosting;

namespace Baton.Functions.Recovery;

/// <summary>
/// <c>DELETE /api/recovery/channels/{channel}/replicas/{nodeId}/session</c>: ends a session. The log is let go of, and the replica follows by itself again; while it is not in sync, the next sweep makes
/// another session.
/// </summary>
internal sealed class RecoveryCancel(RecoveryAssignments assignments, CommandLog orders)
{
    /// <summary>Ends it.</summary>
    [Function("RecoveryCancel")]
    public async Task<IResult> RunAsync(
        [HttpTrigger(AuthorizationLevel.Function, "delete", Route = "recovery/channels/{channel}/replicas/{nodeId}/session")] HttpRequest request,
        CancellationToken cancellationToken)
    {
        var replica = new ReplicaKey(request.RouteId("channel"), request.RouteId("nodeId"));
        var ended = await assignments.CancelAsync(replica, cancellationToken)
            ?? throw new ApiException(ApiErrorCode.NotFound, $"There is no recovery state for {replica}.");
        await orders.NoteAsync($"The recovery session of {replica} was ended.");
        return Results.Json(new { ended }, BatonJson.Options);
    }
}
