using Baton.Core.Users;
using Baton.Kafka;
using Baton.Kafka.Messages;
using static Baton.Core.Users.AclOperation;

namespace Baton.Gateway.Kafka.Authorization;

// Requests about transactions. Those of a producer get here only with Write on its transactional id.
internal sealed partial class Authorizer
{
    private bool MaySee(string transactionalId) => _rights.Allow(Describe, AclResource.TransactionalId, transactionalId);

    // All or nothing, as in Kafka.
    private async Task<object?> AddPartitionsToTxnAsync(AddPartitionsToTxnRequest request) =>
        request.Topics.All(t => OnTopic(Write, t.Name))
            ? await handleAsync(request)
            : new AddPartitionsToTxnResponse(0, TransactionResponses.Each(
                request.Topics, (topic, _) => OnTopic(Write, topic) ? KafkaError.OperationNotAttempted : TopicDenied));

    private async Task<TxnOffsetCommitResponse> TxnOffsetCommitAsync(TxnOffsetCommitRequest request) => new(0, await EachAsync(
        request.Topics,
        t => OnTopic(Read, t.Name) ? null : Errors(t.Name, t.Partitions.Select(p => p.Index), TopicDenied),
        async rest => (await PassAsync<TxnOffsetCommitResponse>(request with { Topics = rest })).Topics));

    private async Task<DescribeProducersResponse> DescribeProducersAsync(DescribeProducersRequest request) => new(0, await EachAsync(
        request.Topics,
        t => OnTopic(Read, t.Name)
            ? null
            : new TopicProducers(t.Name, [.. t.Partitions.Select(p => new PartitionProducers(p, TopicDenied, Lacks(Read), []))]),
        async rest => (await PassAsync<DescribeProducersResponse>(new DescribeProducersRequest(rest))).Topics));

    private async Task<DescribeTransactionsResponse> DescribeTransactionsAsync(DescribeTransactionsRequest request)
    {
        var described = await EachAsync(
            request.TransactionalIds,
            id => MaySee(id) ? null : DescribedTransaction.Refused(id, TransactionDenied),
            async rest => (await PassAsync<DescribeTransactionsResponse>(new DescribeTransactionsRequest(rest))).Transactions);
        return new(0, [.. described.Select(d => d with { Topics = [.. d.Topics.Where(t => OnTopic(Describe, t.Name))] })]);
    }

    private async Task<ListTransactionsResponse> ListTransactionsAsync(ListTransactionsRequest request)
    {
        var response = await PassAsync<ListTransactionsResponse>(request);
        return response with { Transactions = [.. response.Transactions.Where(t => MaySee(t.TransactionalId))] };
    }
}
