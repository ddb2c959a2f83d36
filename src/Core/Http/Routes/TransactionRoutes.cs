using Baton.Core.Coordination.Transactions;
using Baton.Core.Log.Producers;

namespace Baton.Core.Http.Routes;

/// <summary>The routes of Kafka transactions, which gateways and nodes call.</summary>
public static class TransactionRoutes
{
    /// <summary>Serves Kafka's InitProducerId for a transactional id.</summary>
    /// <request>Kafka's request, in the highest version served.</request>
    /// <response code="200">Kafka's response, in the highest version served.</response>
    public static HttpRoute<RawBody, RawBody> InitTransactions { get; } = new(
        HttpMethod.Post, "/transactions/init", Caller.Client, RouteTag.BetweenNodes)
    {
        Parameters = [InQuery.Version],
    };

    /// <summary>Serves Kafka's AddPartitionsToTxn.</summary>
    /// <request>Kafka's request, in the highest version served.</request>
    /// <response code="200">Kafka's response, in the highest version served.</response>
    public static HttpRoute<RawBody, RawBody> AddPartitionsToTransaction { get; } = new(
        HttpMethod.Post, "/transactions/add-partitions", Caller.Client, RouteTag.BetweenNodes)
    {
        Parameters = [InQuery.Version],
    };

    /// <summary>Serves Kafka's AddOffsetsToTxn.</summary>
    /// <request>Kafka's request, in the highest version served.</request>
    /// <response code="200">Kafka's response, in the highest version served.</response>
    public static HttpRoute<RawBody, RawBody> AddOffsetsToTransaction { get; } = new(
        HttpMethod.Post, "/transactions/add-offsets", Caller.Client, RouteTag.BetweenNodes)
    {
        Parameters = [InQuery.Version],
    };

    /// <summary>Serves Kafka's TxnOffsetCommit.</summary>
    /// <request>Kafka's request, in the highest version served.</request>
    /// <response code="200">Kafka's response, in the highest version served.</response>
    public static HttpRoute<RawBody, RawBody> CommitOffsetsInTransaction { get; } = new(
        HttpMethod.Post, "/transactions/commit-offsets", Caller.Client, RouteTag.BetweenNodes)
    {
        Parameters = [InQuery.Version],
    };

    /// <summary>Serves Kafka's EndTxn.</summary>
    /// <request>Kafka's request, in the highest version served.</request>
    /// <response code="200">Kafka's response, in the highest version served.</response>
    public static HttpRoute<RawBody, RawBody> EndKafkaTransaction { get; } = new(
        HttpMethod.Post, "/transactions/end", Caller.Client, RouteTag.BetweenNodes)
    {
        Parameters = [InQuery.Version],
    };

    /// <summary>Serves Kafka's DescribeTransactions.</summary>
    /// <request>Kafka's request, in the highest version served.</request>
    /// <response code="200">Kafka's response, in the highest version served.</response>
    public static HttpRoute<RawBody, RawBody> DescribeKafkaTransactions { get; } =
        new(HttpMethod.Post, "/transactions/describe", Caller.Client, RouteTag.BetweenNodes);

    /// <summary>Serves Kafka's ListTransactions.</summary>
    /// <request>Kafka's request, in the highest version served.</request>
    /// <response code="200">Kafka's response, in the highest version served.</response>
    public static HttpRoute<RawBody, RawBody> ListKafkaTransactions { get; } =
        new(HttpMethod.Post, "/transactions/list", Caller.Client, RouteTag.BetweenNodes);

    /// <summary>Returns a transactional producer's version, or the transaction that its batches belong to.</summary>
    /// <response code="200">The coordinator's current state.</response>
    public static HttpRoute<TransactionLookup, TransactionFound> LookUpKafkaTransaction { get; } =
        new(HttpMethod.Post, "/transactions/lookup", Caller.Client, RouteTag.BetweenNodes);

    /// <summary>Issues the id of an idempotent Kafka producer. Any node forwards it to the metadata leader.</summary>
    /// <response code="200">An id that no other producer has.</response>
    public static HttpRoute<ProducerIdResponse> IssueProducerId { get; } =
        new(HttpMethod.Post, "/transactions/producer-id", Caller.Client, RouteTag.BetweenNodes);

    /// <summary>Writes a transaction's markers to up to 1,000 partitions of this node, or reports on their transactions.</summary>
    /// <response code="200">A result or an error for each partition.</response>
    public static HttpRoute<PartitionsRequest, PartitionsResponse> CallTransactionPartitions { get; } =
        new(HttpMethod.Post, "/transactions/partitions", Caller.Control, RouteTag.BetweenNodes);

    /// <summary>Returns the Kafka producers that a partition remembers.</summary>
    /// <response code="200">The producers.</response>
    public static HttpRoute<KnownProducers> ReadChannelProducers { get; } = new(
        HttpMethod.Get, "/channels/{channel}/producers", Caller.Client, RouteTag.BetweenNodes)
    {
        Parameters = [InPath.Channel],
    };
}
