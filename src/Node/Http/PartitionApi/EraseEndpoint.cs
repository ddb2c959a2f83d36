using Baton.Core.Http.Routes;
using Baton.Core.Log.Retention;
using Baton.Core.Metadata;
using Baton.Core.Monitoring.Audit;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Json;
using Baton.Core.Runtime.Time;
using Baton.Edge.Hosting;
using Baton.Node.Access;
using Baton.Node.Cluster;
using Baton.Node.Http.Requests;
using Baton.Node.Log.Channels;
using Baton.Node.Log.Channels.Upkeep;

namespace Baton.Node.Http.PartitionApi;

/// <summary>Erases a partition's removed records now. That changes nothing for readers, so a secondary does it too.</summary>
internal static class EraseEndpoint
{
    public static void MapErase(this IEndpointRouteBuilder routes) =>
        routes.For(MessageRoutes.EraseRemovedRecords).Map("", ServeAsync);

    private static async Task<IResult> ServeAsync(
        string channel,
        HttpContext context,
        TopicGuard topics,
        MetadataCopy copy,
        LogCleaner cleaner,
        SlowReads slowReads,
        AuditTrail audit,
        TimeProvider time)
    {
        ChannelNames.Check(channel);

        // Before the body is awaited, so that it is the topic on which the caller's rights were checked.
        var partition = copy.State.FindPartition(channel);
        var request = await JsonBody.ReadAsync<EraseRequest>(context.Request);
        var led = topics.Partition(channel, Math.Max(0, request.TopicId));
        if (partition is not var (topic, number) || topic.TopicId != request.TopicId)
        {
            throw new ApiException(ApiErrorCode.NotFound, $"channel {channel} is no partition of a topic with id {request.TopicId}");
        }

        var author = context.AuthorOf();
        using var wait = new Deadline(EraseRequest.Wait, time, context.RequestAborted);
        var (result, _) = await slowReads.RunAsync<ErasureResult>((led, request), bytes: 0, RunAsync, wait.Token);
        return Results.Json(new EraseResponse(result), BatonJson.Options);

        Task<ErasureResult> RunAsync(ErasureResult? earlier, CancellationToken stop) => earlier is not null
            ? Task.FromResult(earlier)
            : cleaner.RunAsync(led, () => request.DryRun ? led.Erasure.DescribeAsync(stop) : EraseAsync(stop), stop);

        async Task<ErasureResult> EraseAsync(CancellationToken stop)
        {
            var outcome = "interrupted";
            try
            {
                var erased = await led.Erasure.EraseAsync(stop);
                outcome = $"{erased.ErasedBytes} bytes";
                return erased;
            }
            finally
            {
                var subject = $"{topic.KafkaName}-{number} (only its removed records, {outcome})";
                audit.Record([new MetadataChange("Erased", "partition", subject)], author);
            }
        }
    }
}
