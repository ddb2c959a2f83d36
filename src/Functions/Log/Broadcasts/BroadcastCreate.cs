using System.Text.Json;
using Baton.Core.Http.Messages;
using Baton.Core.Http.Routes;
using Baton.Core.Log.Broadcasts;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Json;
using Baton.Functions.Cluster;
using Baton.Functions.Cluster.Operations;
using Baton.Functions.Runtime;

namespace Baton.Functions.Log.Broadcasts;

/// <summary>
/// <c>POST /api/broadcasts</c>: sends one message to many vchannels, eventually to all. Schedules a sweep, stores the task, then starts its
/// operation. After a crash between the last two, <see cref="OrphanSweep"/> or a retry with the same <c>broadcastId</c> starts it.
/// </summary>
internal sealed class BroadcastCreate(
    BroadcastStore broadcasts,
    ClusterStateStore states,
    ReplicateConfigurationStore configurations,
    OperationStarter starter,
    OperationStore operations,
    SweepSchedule sweeps,
    ClusterOptions cluster,
    IHostApplicationLifetime lifetime,
    TimeProvider time)
{
    private const int MaxBodyBytes = 2 * 1024 * 1024;

    [Function("BroadcastCreate")]
    public async Task<IResult> RunAsync(
        [HttpTrigger(AuthorizationLevel.Function, "post", Route = BroadcastRoutes.CreateBroadcastPath)] HttpRequest request,
        [DurableClient] DurableTaskClient client,
        CancellationToken cancellationToken)
    {
        RefuseWhileStopping();
        var body = await RequestBody.ReadAsync<CreateBroadcastRequest>(request, MaxBodyBytes, cancellationToken);
        var message = new BroadcastMessage(body.Kind, body.VChannels ?? [], body.ResourceKeys ?? [], body.Payload);
        await CheckAsync(message, body.BroadcastId, cancellationToken);

        if (body.BroadcastId is { } known && await WasCollectedAsync(known, cancellationToken))
        {
            return Results.Json(BroadcastRules.Collected(known, message, time.GetUtcNow()).ToView(), BatonJson.Options);
        }

        var id = body.BroadcastId ?? await broadcasts.AllocateIdAsync(cancellationToken);
        RefuseWhileStopping();

        // From here on neither the caller's disconnect nor the app's stop changes anything.
        await sweeps.RequestAsync(SweepSchedule.Interval, CancellationToken.None);
        var task = await broadcasts.AddAsync(BroadcastRules.Create(id, message, time.GetUtcNow()), CancellationToken.None);
        if (!IsSame(task.Message, message))
        {
            throw new ApiException(ApiErrorCode.Conflict, $"Broadcast {id} already exists with a different message.");
        }

        await BroadcastOrchestration.StartAsync(starter, client, id, CancellationToken.None);
        var status = task.State == BroadcastState.Tombstone ? StatusCodes.Status200OK : StatusCodes.Status202Accepted;
        return Results.Json(task.ToView(), BatonJson.Options, statusCode: status);
    }

    private void RefuseWhileStopping()
    {
        if (lifetime.ApplicationStopping.IsCancellationRequested)
        {
            throw new ApiException(
                ApiErrorCode.Unavailable, "The control plane is shutting down and accepts no more broadcasts. Retry the request.")
            {
                RetryAfterSeconds = 1,
            };
        }
    }

    // The operation outlives the tombstone. A new task would never be delivered, since a succeeded operation does not run again.
    private async Task<bool> WasCollectedAsync(long broadcastId, CancellationToken cancellationToken) =>
        await operations.ReadHeadAsync(BroadcastViews.OperationId(broadcastId), cancellationToken)
            is { Status: Core.Cluster.Operations.OperationStatus.Succeeded }
        && await broadcasts.ReadAsync(broadcastId, cancellationToken) is null;

    private async Task CheckAsync(BroadcastMessage message, long? broadcastId, CancellationToken cancellationToken)
    {
        if (BroadcastRules.IsConfigChange(message))
        {
            throw new ApiException(
                ApiErrorCode.InvalidArgument, "Use PUT /api/replicate-configuration to change the replicate configuration.");
        }

        if (BroadcastSize.Check(message) is { } tooLarge)
        {
            throw tooLarge.ToException();
        }

        if (broadcastId is { } id && !ExactNumbers.IsPosition(id))
        {
            throw new ApiException(ApiErrorCode.InvalidArgument, "'broadcastId' must be above 0 and below 2^53.");
        }

        var state = (await states.ReadAsync(cancellationToken)).State;
        if (BroadcastRules.Check(message, [.. state.PChannels.Select(c => c.Key)]) is { } invalid)
        {
            throw invalid.ToException();
        }

        var stored = await configurations.ReadAsync(cancellationToken);
        var refused = ReplicateAdmission.CheckBroadcast(stored.Meta, cluster.Id, stored.Superseded, message.VChannels)
            ?? Core.Pairs.Roles.MirrorAccess.CheckMembership(stored.Standing);
        if (refused is not null)
        {
            throw refused.ToException();
        }
    }

    private static bool IsSame(BroadcastMessage a, BroadcastMessage b) =>
        JsonSerializer.Serialize(a, BatonJson.Options) == JsonSerializer.Serialize(b, BatonJson.Options);
}
