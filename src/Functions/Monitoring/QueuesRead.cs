using Baton.Core.Http.Routes;
using Baton.Core.Monitoring.Status;
using Baton.Core.Runtime.Json;
using Baton.Functions.Runtime;

namespace Baton.Functions.Monitoring;

/// <summary><c>GET /api/queues</c>: waiting messages, dead letters, and what to do about them.</summary>
internal sealed class QueuesRead(QueueInspector queues)
{
    [Function("QueuesRead")]
    public async Task<IResult> RunAsync(
        [HttpTrigger(AuthorizationLevel.Function, "get", Route = MonitoringRoutes.ReadQueuesPath)] HttpRequest request,
        CancellationToken cancellationToken) => Results.Json(await queues.ReadAsync(cancellationToken), BatonJson.Options);
}

/// <summary><c>DELETE /api/queues/{name}/dead-letters</c>.</summary>
internal sealed class DeadLettersDelete(QueueInspector queues, CommandLog commands)
{
    [Function("DeadLettersDelete")]
    public async Task<IResult> RunAsync(
        [HttpTrigger(AuthorizationLevel.Function, "delete", Route = MonitoringRoutes.ForgetDeadLettersPath)] HttpRequest request,
        CancellationToken cancellationToken)
    {
        var queue = request.RouteId("name");
        var deleted = await queues.PurgeAsync(queue, cancellationToken);
        if (deleted > 0)
        {
            await commands.NoteAsync($"The dead letters of {queue} were deleted: {deleted}.");
        }

        return Results.Json(new DeadLettersDeleted(deleted), BatonJson.Options);
    }
}
