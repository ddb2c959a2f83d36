using Baton.Core.Http.Routes;
using Baton.Core.Recovery;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Json;
using Baton.Functions.Cluster;
using Baton.Functions.Runtime;

namespace Baton.Functions.Recovery;

/// <summary>Ends a session: its pin is released and the replica follows again. A later sweep creates another if needed.</summary>
internal sealed class RecoveryCancel(RecoveryAssignments assignments, ClusterStateStore states, CommandLog commands)
{
    [Function("RecoveryCancel")]
    public async Task<IResult> RunAsync(
        [HttpTrigger(AuthorizationLevel.Function, "delete", Route = RecoveryRoutes.EndRecoverySessionPath)]
        HttpRequest request,
        CancellationToken cancellationToken)
    {
        var replica = new ReplicaKey(request.RouteId("channel"), request.RouteId("nodeId"));
        var ended = await assignments.CancelAsync(replica, cancellationToken);
        var channel = (await states.ReadAsync(cancellationToken)).State.Channels.GetValueOrDefault(replica.Channel);
        if (!ended && channel?.Replicas.Any(r => r.NodeId == replica.ReplicaId) != true)
        {
            throw new ApiException(ApiErrorCode.NotFound, $"There is no recovery state for {replica}.");
        }

        await commands.NoteAsync($"The recovery session of {replica} was ended.");
        return Results.Json(new { ended }, BatonJson.Options);
    }
}
