using Baton.Core.Api;
using Baton.Core.Producers;
using Baton.Core.Transactions;
using Baton.Edge.Bodies;
using Baton.Edge.Queries;
using Baton.Kafka.Messages;
using Baton.Node.Access;
using Baton.Node.Answers;
using Baton.Node.Channels;
using Baton.Node.Kafka;
using Baton.Node.Leadership;
using Baton.Node.Messages;
using Baton.Node.Metadata;

namespace Baton.Node.Transactions;

/// <summary>Kafka transactions, for gateways and the coordinator. A client's request has Kafka's own body, as for groups.</summary>
internal static class CoordinatorEndpoints
{
    public static void MapCoordinator(this IEndpointRouteBuilder routes)
    {
        Map<InitProducerIdRequest>(routes, "init", (handlers, r, call) => handlers.InitProducerIdAsync(r, call));
        Map<AddPartitionsToTxnRequest>(routes, "add-partitions", (handlers, r, call) => handlers.AddPartitionsAsync(r, call));
        Map<AddOffsetsToTxnRequest>(routes, "add-offsets", (handlers, r, call) => handlers.AddOffsetsAsync(r, call));
        Map<TxnOffsetCommitRequest>(routes, "commit-offsets", (handlers, r, call) => handlers.CommitOffsetsAsync(r, call));
        Map<EndTxnRequest>(routes, "end", (handlers, r, call) => handlers.EndAsync(r, call));
        routes.MapPost("/transactions/describe", DescribeAsync).Takes(Caller.Client);
        routes.MapPost("/transactions/list", ListAsync).Takes(Caller.Client);
        routes.MapPost("/transactions/lookup", LookUpAsync).Takes(Caller.Client);
        routes.MapPost("/transactions/producer-id", IssueProducerIdAsync).Takes(Caller.Client);
        routes.MapPost($"/{PartitionCalls.Path}", ServePartitionsAsync).Takes(Caller.Control);
        routes.MapGet("/channels/{channel}/producers", ProducersAsync).Takes(Caller.Client);
    }

    private static void Map<TRequest>(
        IEndpointRouteBuilder routes, string name, Func<ProducerHandlers, TRequest, ProducerCall, Task<object>> handleAsync) =>
        routes.MapPost($"/transactions/{name}", (HttpContext context, ProducerHandlers handlers, CoordinatorLog coordinator) =>
        {
            var version = QueryNumber.Read(context.Request.Query, "version", 0, 0, ExactNumbers.End);
            return KafkaAsync<TRequest>(context, async (led, request, ct) =>
            {
                await coordinator.CheckAsync(ct);
                return await handleAsync(handlers, request, new ProducerCall(led, version, ct));
            });
        }).Takes(Caller.Client).TakesQuery("version");

    private static Task<IResult> DescribeAsync(HttpContext context, MetadataCopy copy) =>
        ReadAsync<DescribeTransactionsRequest>(context, r => TransactionListings.Describe(copy.State, r));

    private static Task<IResult> ListAsync(HttpContext context, MetadataCopy copy, TimeProvider time) =>
        ReadAsync<ListTransactionsRequest>(context, r => TransactionListings.List(copy.State, r, time.GetUtcNow()));

    private static Task<IResult> ReadAsync<TRequest>(HttpContext context, Func<TRequest, object> read) =>
        KafkaAsync<TRequest>(context, async (led, request, _) =>
        {
            await led.AwaitCompletionsAsync();
            return read(request);
        });

    private static async Task<IResult> KafkaAsync<TRequest>(
        HttpContext context, Func<LedChannel, TRequest, CancellationToken, Task<object>> handleAsync)
    {
        var body = await RequestBody.ReadAsync(context.Request);
        var (api, request) = (KafkaApi.Of<TRequest>(), KafkaBodies.Read<TRequest>(body));
        return await AtLeaderAsync(
            context, body, async (led, ct) => Results.Bytes(MessageCodec.WriteBody(api, await handleAsync(led, request, ct)).ToArray()));
    }

    private static async Task<IResult> LookUpAsync(HttpContext context, ProducerHandlers handlers, CoordinatorLog coordinator)
    {
        var body = await RequestBody.ReadAsync(context.Request);
        var lookup = JsonBody.Parse<TransactionLookup>(body.Span);
        if (lookup.Partitions?.Any(p => p.Topic is null) == true)
        {
            throw new ApiException(ApiErrorCode.InvalidArgument, "a partition has no topic");
        }

        return await AtLeaderAsync(context, body, async (led, ct) =>
        {
            await coordinator.CheckAsync(ct);
            return Results.Json(await handlers.LookUpAsync(led, lookup, ct), BatonJson.Options);
        });
    }

    // A secondary issues ids too: a client that knows both clusters asks any broker.
    private static Task<IResult> IssueProducerIdAsync(HttpRequest request) =>
        AtLeaderAsync(request.HttpContext, ReadOnlyMemory<byte>.Empty, async (led, _) =>
        {
            var (producerId, durable) = await led.QueueProducerIdAsync();
            await led.SettledAsync(durable);
            return Results.Json(new ProducerIdResponse(producerId), BatonJson.Options);
        });

    private static Task<IResult> AtLeaderAsync(
        HttpContext context, ReadOnlyMemory<byte> body, Func<LedChannel, CancellationToken, Task<IResult>> handleAsync) =>
        context.RequestServices.GetRequiredService<Drain>().AnswerAsync(
            context,
            ct => context.RequestServices.GetRequiredService<MetadataForwarder>()
                .AnswerAsync(ForwardedRequest.Of(context.Request, body), (led, _) => handleAsync(led, ct), ct));

    private static async Task<IResult> ServePartitionsAsync(HttpContext context, PartitionCalls partitions, Drain drain)
    {
        var request = await JsonBody.ReadAsync<PartitionsRequest>(context.Request);
        if (request.Channels.Count > PartitionCalls.MaxChannels || !request.Channels.All(Names.IsValidId)
            || (request.Commit is not null && (!ExactNumbers.IsPosition(request.TxnId) || request.ProducerId < 0)))
        {
            throw new ApiException(
                ApiErrorCode.InvalidArgument,
                $"channels must name at most {PartitionCalls.MaxChannels} partitions, and a marker needs a txnId and a producerId");
        }

        return await drain.AnswerAsync(context, async ct => Results.Json(await partitions.ServeAsync(request, ct), BatonJson.Options));
    }

    private static async Task<IResult> ProducersAsync(string channel, HttpRequest request, TopicGuard topics)
    {
        ChannelNames.Check(channel);
        var led = topics.Led(channel, TopicIdHeader.Read(request));
        return Results.Json(await led.Transactions.ProducersAsync(), BatonJson.Options);
    }
}
