using Baton.Core.Http.Messages;
using Baton.Core.Http.Routes;
using Baton.Core.Log.Broadcasts;
using Baton.Core.Log.Channels;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Json;
using Baton.Functions.Cluster.Operations;
using Baton.Functions.Runtime;

namespace Baton.Functions.Log.Broadcasts;

/// <summary>
/// <c>POST /api/broadcasts/{id}/acks</c>: a node reports that a replicated broadcast's record is durable on a vchannel. The last ack starts
/// the operation that runs the callback. After a crash between the two, the node's retry starts it.
/// </summary>
internal sealed class BroadcastAckReceive(ClusterAccess access, BroadcastStore broadcasts, OperationStarter starter)
{
    private const int MaxBodyBytes = 4 * 1024 * 1024;

    [Function("BroadcastAck")]
    public async Task<IResult> RunAsync(
        [HttpTrigger(AuthorizationLevel.Function, "post", Route = BroadcastRoutes.AcknowledgeBroadcastPath)] HttpRequest request,
        [DurableClient] DurableTaskClient client,
        CancellationToken cancellationToken)
    {
        access.RequireNode(request);
        var id = request.RouteInt64("id");
        var body = await RequestBody.ReadAsync<BroadcastAckRequest>(request, MaxBodyBytes, cancellationToken);
        Check(id, body);

        var task = await broadcasts.AckAsync(id, body.VChannel, body.Ack, body.Message, body.Source, cancellationToken);

        // A pending task was created here, with its operation. A tombstone needs none.
        if (task.State == BroadcastState.Replicated && BroadcastRules.AllAcked(task))
        {
            if (body.Source is { } source)
            {
                CommandAuthor.Continue(CommandAuthor.ReportedBy(source.ClusterId, CommandAuthor.Of(task)));
            }

            await BroadcastOrchestration.StartAsync(starter, client, id, CancellationToken.None);
        }

        return Results.Json(task.ToView(), BatonJson.Options);
    }

    private static void Check(long id, BroadcastAckRequest body)
    {
        if (body is not { VChannel: not null, Ack: not null, Message: not null })
        {
            throw new ApiException(ApiErrorCode.InvalidArgument, "An ack needs 'vchannel', 'ack' and 'message'.");
        }

        // New ids lie above every id seen, so a huge one would exhaust them.
        if (!ExactNumbers.IsPosition(id) || body.Ack.TimeTick < 0 || body.Ack.Lsn < 0)
        {
            throw new ApiException(
                ApiErrorCode.InvalidArgument,
                $"Broadcast {id}: the id must be above 0 and below 2^53, and the ack's 'lsn' and 'timeTick' must not be negative.");
        }

        if (body.Message.ResourceKeys.Any(k => k is null))
        {
            throw new ApiException(ApiErrorCode.InvalidArgument, "'message.resourceKeys' must not contain null.");
        }

        if (body.Message.VChannels is not { Count: > 0 } || !body.Message.VChannels.All(VChannels.IsValid)
            || !body.Message.VChannels.Contains(body.VChannel, StringComparer.Ordinal))
        {
            throw new ApiException(
                ApiErrorCode.InvalidArgument, "The ack's message must list valid vchannels, including the acknowledged one.");
        }
    }
}
