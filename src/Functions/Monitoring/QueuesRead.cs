using Baton.Core.Api;
using Baton.Core.Queues;
using Baton.Functions.Hosting;

namespace Baton.Functions.Monitoring;

/// <summary><c>GET /api/queues</c>: what waits, what was given up, and what to do about it.</summary>
internal sealed class QueuesRead(QueueInspector queues)
{
    /// <summary>Answers how each queue stands.</summary>
    [Function("QueuesRead")]
    public async Task<IResult> RunAsync(
        [HttpTrigger(AuthorizationLevel.Function, "get", Route = "queues")] HttpRequest request,
        CancellationToken cancellationToken) => Results.Json(await queues.ReadAsync(cancellationToken), BatonJson.Options);
}

/// <summary><c>DELETE /api/queues/{name}/dead-letters</c>: forgets what was given up.</summary>
internal sealed class DeadLettersDelete(QueueInspector queues)
{
    /// <summary>Deletes them.</summary>
    [Function("DeadLettersDelete")]
    public async Task<IResult> RunAsync(
        [HttpTrigger(AuthorizationLevel.Function, "delete", Route = "queues/{name}/dead-letters")] HttpRequest request,
        CancellationToken cancellationToken) =>
        Results.Json(new DeadLettersDeleted(await queues.ForgetAsync(request.RouteId("name"), cancellationToken)), BatonJson.Options);
}
