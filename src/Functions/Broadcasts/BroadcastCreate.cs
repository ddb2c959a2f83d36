using System.Text.Json;
using Baton.Core.Api;
using Baton.Core.Broadcasts;
using Baton.Core.Replication;
using Baton.Functions.Hosting;
using Baton.Functions.Operations;
using Baton.Functions.Replication;
using Baton.Functions.Topology;

namespace Baton.Functions.Broadcasts;

/// <summary>
/// <c>POST /api/broadcasts</c>: one message to many vchannels, all or eventually all. A look is asked for, the task is stored, then its
/// operation is asked for. A crash between the last two leaves a task that <see cref="OrphanSweep"/> begins, or the same request (same
/// <c>broadcastId</c>) when it comes again; whoever sent it had no answer. An app that is told to stop takes none any more (case B57), and
/// what it has begun to store it also starts.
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

    /// <summary>Stores the task and starts it.</summary>
    [Function("BroadcastCreate")]
    public async Task<IResult> RunAsync(
        [HttpTrigger(AuthorizationLevel.Function, "post", Route = "broadcasts")] HttpRequest request,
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

        await starter.RequestAsync(client, BroadcastViews.OperationId(id), "Broadcast", new BroadcastInput(BroadcastViews.OperationId(id), id), OperationStarter.UnlessSucceeded, CancellationToken.None);
        return Results.Json(task.ToView(), BatonJson.Options, statusCode: task.State == BroadcastState.Tombstone ? StatusCodes.Status200OK : StatusCodes.Status202Accepted);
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

    // The operation outlives its broadcast's tombstone. A task made anew would never be carried out: what has succeeded does not run again.
    private async Task<bool> WasCollectedAsync(long broadcastId, CancellationToken cancellationToken) =>
        await operations.ReadHeadAsync(BroadcastViews.OperationId(broadcastId), cancellationToken) is { Status: Core.Operations.OperationStatus.Succeeded }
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
        if (BroadcastRules.Check(message, [.. state.PChannels.Select(c => c.Key)]) is { } wrong)
        {
            throw wrong.ToException();
        }

        var stored = await configurations.ReadAsync(cancellationToken);
        var refused = ReplicateAdmission.CheckBroadcast(stored.Meta, cluster.Id, stored.Superseded, message.VChannels)
            ?? Core.Mirror.MirrorAccess.CheckReadOnly(stored.Role);
        if (refused is not null)
        {
            throw refused.ToException();
        }
    }

    private static bool IsSame(BroadcastMessage a, BroadcastMessage b) =>
        JsonSerializer.Serialize(a, BatonJson.Options) == JsonSerializer.Serialize(b, BatonJson.Options);
}
