using Baton.Core.Coordination.Transactions;
using Baton.Core.Http.Routes;
using Baton.Core.Log.Producers;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Json;
using Baton.Core.Runtime.Text;
using Baton.Edge.Bodies;
using Baton.Edge.Hosting;
using Baton.Edge.Queries;
using Baton.Kafka.Messages;
using Baton.Node.Cluster.Leadership;
using Baton.Node.Coordination.KafkaApis;
using Baton.Node.Coordination.Transactions;
using Baton.Node.Http.Requests;
using Baton.Node.Log.Channels;

namespace Baton.Node.Http.CoordinatorApi;

/// <summary>The routes of Kafka's transaction APIs, for gateways and for the coordinator.</summary>
internal static class KafkaTransactionEndpoints
{
    public static void MapKafkaTransactions(this IEndpointRouteBuilder routes)
    {
        CoordinatorRoutes.Map<InitProducerIdRequest>(routes, TransactionRoutes.InitTransactions, VersionOf);
        CoordinatorRoutes.Map<AddPartitionsToTxnRequest>(routes, TransactionRoutes.AddPartitionsToTransaction, VersionOf);
        CoordinatorRoutes.Map<AddOffsetsToTxnRequest>(routes, TransactionRoutes.AddOffsetsToTransaction, VersionOf);
        CoordinatorRoutes.Map<TxnOffsetCommitRequest>(routes, TransactionRoutes.CommitOffsetsInTransaction, VersionOf);
        CoordinatorRoutes.Map<EndTxnRequest>(routes, TransactionRoutes.EndKafkaTransaction, VersionOf);
        CoordinatorRoutes.Map<DescribeTransactionsRequest>(routes, TransactionRoutes.DescribeKafkaTransactions);
        CoordinatorRoutes.Map<ListTransactionsRequest>(routes, TransactionRoutes.ListKafkaTransactions);
        routes.For(TransactionRoutes.LookUpKafkaTransaction).Map("", LookUpAsync);
        routes.For(TransactionRoutes.IssueProducerId).Map("", IssueProducerIdAsync);
        routes.For(TransactionRoutes.CallTransactionPartitions).Map("", ServePartitionsAsync);
        routes.For(TransactionRoutes.ReadChannelProducers).Map("", ProducersAsync);
    }

    private static RequestContext VersionOf(HttpRequest request) =>
        new() { SeenVersion = QueryNumber.Read(request.Query, "version", 0, 0, ExactNumbers.End) };

    private static async Task<IResult> LookUpAsync(HttpContext http, CoordinatorRoutes routes, TimeProvider time)
    {
        var body = await RequestBody.ReadAsync(http.Request);
        var lookup = JsonBody.Parse<TransactionLookup>(body.Span);
        if (lookup.Partitions?.Any(p => p.Topic is null) == true)
        {
            throw new ApiException(ApiErrorCode.InvalidArgument, "a partition has no topic");
        }

        return await routes.AtCoordinatorAsync(http, body, async (coordinator, ct) =>
        {
            if (await coordinator.Transactions.CheckAsync(ct) is { } refusal)
            {
                throw refusal.ToException();
            }

            return Results.Json(await TransactionLookups.FindAsync(coordinator.Store, lookup, time.GetUtcNow(), ct), BatonJson.Options);
        });
    }

    // A secondary issues ids too: a client that knows both clusters asks any broker.
    private static Task<IResult> IssueProducerIdAsync(HttpContext http, CoordinatorRoutes routes) =>
        routes.AtCoordinatorAsync(http, ReadOnlyMemory<byte>.Empty, async (coordinator, _) =>
        {
            var (producerId, durable) = await coordinator.Store.QueueProducerIdAsync();
            await coordinator.Store.SettledAsync(durable);
            return Results.Json(new ProducerIdResponse(producerId), BatonJson.Options);
        });

    private static async Task<IResult> ServePartitionsAsync(HttpContext http, PartitionCalls partitions, Drain drain)
    {
        var request = await JsonBody.ReadAsync<PartitionsRequest>(http.Request);
        if (request.Channels.Count > PartitionCalls.MaxChannels || !request.Channels.All(Names.IsValidId)
            || (request.Commit is not null && (!ExactNumbers.IsPosition(request.TxnId) || request.ProducerId < 0)))
        {
            throw new ApiException(
                ApiErrorCode.InvalidArgument,
                $"channels must name at most {PartitionCalls.MaxChannels} partitions, and a marker needs a txnId and a producerId");
        }

        return await drain.AnswerAsync(http, async ct => Results.Json(await partitions.ServeAsync(request, ct), BatonJson.Options));
    }

    private static async Task<IResult> ProducersAsync(string channel, HttpRequest request, TopicGuard topics)
    {
        ChannelNames.Check(channel);
        var partition = topics.Partition(channel, TopicIdHeader.Read(request));
        return Results.Json(await partition.Transactions.ProducersAsync(), BatonJson.Options);
    }
}
