using Baton.Core.Http.Messages;
using Baton.Core.Http.Routes;
using Baton.Core.Metadata;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Json;
using Baton.Edge.Audit;
using Baton.Edge.Hosting;
using Baton.Node.Access;
using Baton.Node.Cluster;
using Baton.Node.Cluster.Leadership;
using Baton.Node.Http.Requests;

namespace Baton.Node.Http.PartitionApi;

/// <summary>
/// Kafka's DeleteRecords. Only of partitions: clients may delete a whole topic anyway, and other channels are the operator's.
/// </summary>
internal static class DeleteRecordsEndpoint
{
    /// <summary>For this node's copy of the catalogue to hear of a topic that was created just now.</summary>
    private static readonly TimeSpan CatalogueWait = TimeSpan.FromMilliseconds(500);

    public static void MapDeleteRecords(this IEndpointRouteBuilder routes) =>
        routes.For(MessageRoutes.DeleteMessages).Map("", DeleteAsync).WithMetadata(PartitionPaths.Marker);

    private static async Task<IResult> DeleteAsync(
        string channel,
        HttpRequest request,
        PartitionPaths paths,
        MetadataCopy copy,
        MirrorRole role,
        ImportGuard imports,
        SlowReads slowReads,
        AuditedDeletions deletions,
        Drain drain)
    {
        ChannelNames.Check(channel);
        var before = (await JsonBody.ReadAsync<DeleteMessagesRequest>(request)).BeforeLsn;
        if (before != DeleteMessagesRequest.All && !ExactNumbers.IsPosition(before))
        {
            throw new ApiException(ApiErrorCode.InvalidArgument, $"beforeLsn is {before}: give an LSN, or -1 for all messages");
        }

        var (author, requestedAt) = (request.HttpContext.AuthorOf(), AuthorHeaders.Of(request).RequestedAt);
        return await drain.AnswerAsync(request.HttpContext, async ct =>
        {
            var led = (await paths.LedAsync(request.HttpContext, channel)).Partition;
            await copy.WaitAsync(s => s.FindPartition(channel) is not null, CatalogueWait, ct);
            var topic = copy.State.FindPartition(channel)?.Topic
                ?? throw new ApiException(
                    ApiErrorCode.NotFound, $"channel {channel} is not a topic partition, so its messages cannot be deleted");
            if (led.Log.Machine.Role == ClusterRole.Secondary && role.Mirror is null)
            {
                throw ApiError.ReplicateViolation($"channel {channel} is a secondary's copy: delete records on its primary").ToException();
            }

            await imports.RefreshAsync(channel, isEmpty: false);
            if (copy.State.FindImporting(channel) is not null)
            {
                throw TopicImport.ReadOnly(topic).ToException();
            }

            await led.Writes.AdmitDeletionAsync();
            var (roleBefore, waits) = (role.Snapshot(), !request.Headers.ContainsKey(BatonHeaders.NoWait));

            // The search for the last deleted message may outlast this request.
            while (true)
            {
                var (deleted, pending) = await slowReads.RunAsync<DeletedMessages>(
                    (led, before), bytes: 0, (_, stop) => deletions.DeleteAsync(led, before, author, requestedAt, stop), ct);
                if (pending is null)
                {
                    var startLsn = before == DeleteMessagesRequest.All ? led.Log.StartLsn : Math.Min(before, led.Log.StartLsn);
                    var unaware = await led.Writes.ConfirmStartAsync(startLsn, roleBefore, waits, ct);
                    return Results.Json(deleted! with { Unaware = unaware }, BatonJson.Options);
                }

                await pending.WaitAsync(ct).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                ct.ThrowIfCancellationRequested();
            }
        });
    }
}
