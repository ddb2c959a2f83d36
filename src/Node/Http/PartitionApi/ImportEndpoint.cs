using System.Runtime.InteropServices;
using Baton.Core.Http.Routes;
using Baton.Core.Log.Import;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Json;
using Baton.Edge.Bodies;
using Baton.Edge.Hosting;
using Baton.Edge.Queries;
using Baton.Kafka;
using Baton.Kafka.Records;
using Baton.Node.Cluster.Leadership;
using Baton.Node.Http.Requests;
using Baton.Node.Log.Channels;

namespace Baton.Node.Http.PartitionApi;

/// <summary>The writes of <c>baton import</c>. They bypass a topic's limits, so no named user may send them.</summary>
internal static class ImportEndpoint
{
    public static void MapImport(this IEndpointRouteBuilder routes) =>
        routes.For(MessageRoutes.ImportBatches).Map("", WriteAsync);

    private static async Task<IResult> WriteAsync(string channel, HttpContext context, TopicGuard topics, Drain drain)
    {
        ChannelNames.Check(channel);
        var write = Parse(context.Request.Query);
        var body = await RequestBody.ReadAsync(context.Request);
        return await drain.AnswerAsync(context, async ct =>
        {
            var partition = topics.Partition(channel, write.TopicId);
            if (topics.IsRestoring(channel))
            {
                throw new ApiException(ApiErrorCode.Conflict, $"channel {channel} is being restored, not imported");
            }

            try
            {
                var batches = SourceBatches.Parse(MemoryMarshal.AsMemory(body), write.To);
                return Results.Json(await partition.Import.WriteAsync(write, batches, ct), BatonJson.Options);
            }
            catch (KafkaFormatException e)
            {
                throw new ApiException(CodeOf(e.Error), $"channel {channel}: {e.Message}");
            }
        });
    }

    private static ImportWrite Parse(IQueryCollection query)
    {
        var from = Required("from", least: 0);
        var start = QueryNumber.Read(query, "start", otherwise: 0, least: 0, ImportWrite.MaxOffset);
        var end = QueryNumber.Read(query, "end", otherwise: 0, least: 0, ImportWrite.MaxOffset);
        return new ImportWrite(Required("topicId", least: 1), from, Required("to", least: from), start) { End = end };

        long Required(string name, long least) => QueryNumber.Read(query, name, -1, least, ImportWrite.MaxOffset) is >= 0 and var value
            ? value
            : throw new ApiException(ApiErrorCode.InvalidArgument, $"the query lacks {name}: give topicId, from and to");
    }

    private static ApiErrorCode CodeOf(KafkaError error) => error switch
    {
        KafkaError.CorruptMessage => ApiErrorCode.CorruptMessage,
        KafkaError.MessageTooLarge => ApiErrorCode.PayloadTooLarge,
        _ => ApiErrorCode.InvalidArgument,
    };
}
