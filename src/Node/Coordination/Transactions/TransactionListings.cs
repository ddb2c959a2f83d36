using Baton.Core.Coordination.Transactions;
using Baton.Core.Metadata;
using Baton.Kafka;
using Baton.Kafka.Messages;

namespace Baton.Node.Coordination.Transactions;

/// <summary>DescribeTransactions and ListTransactions, with Kafka's names for the states.</summary>
internal static class TransactionListings
{
    private static readonly string[] States =
        ["Empty", "Ongoing", "PrepareCommit", "PrepareAbort", "CompleteCommit", "CompleteAbort", "Dead", "PrepareEpochFence"];

    public static DescribeTransactionsResponse Describe(MetadataState state, DescribeTransactionsRequest request) => new(
        0,
        [
            .. request.TransactionalIds.Select(id => state.Transactions.Producers.TryGetValue(id, out var producer)
                ? Describe(state, producer)
                : DescribedTransaction.Refused(id, KafkaError.TransactionalIdNotFound)),
        ]);

    public static ListTransactionsResponse List(MetadataState state, ListTransactionsRequest request, DateTimeOffset now)
    {
        var table = state.Transactions;
        var (states, producerIds) = (request.States.ToHashSet(StringComparer.Ordinal), request.ProducerIds.ToHashSet());
        var listed = from producer in table.Producers.Values
                     let name = StateOf(table, producer)
                     where (states.Count == 0 || states.Contains(name))
                         && (producerIds.Count == 0 || producerIds.Contains(producer.ProducerId))
                     where request.LongerThanMs < 0
                         || (table.OpenOf(producer) is not null && now.ToUnixTimeMilliseconds() - StartMs(producer) > request.LongerThanMs)
                     select new ListedTransaction(producer.TransactionalId, producer.ProducerId, name);
        return new ListTransactionsResponse(0, KafkaError.None, [.. states.Except(States, StringComparer.Ordinal)], [.. listed]);
    }

    private static DescribedTransaction Describe(MetadataState state, TransactionalProducer producer)
    {
        var topics = (state.Transactions.OpenOf(producer)?.Partitions ?? []).Where(p => state.Topics.ContainsKey(p.Topic))
            .GroupBy(p => p.Topic, p => p.Partition, StringComparer.Ordinal)
            .Select(topic => new TopicPartitions(KafkaNames.Of(topic.Key, state.Topics[topic.Key].Config), [.. topic]));
        return new DescribedTransaction(
            KafkaError.None,
            producer.TransactionalId,
            StateOf(state.Transactions, producer),
            producer.TimeoutMs,
            StartMs(producer),
            producer.ProducerId,
            producer.Epoch,
            [.. topics]);
    }

    private static long StartMs(TransactionalProducer producer) =>
        producer.TxnId == 0 ? -1 : TransactionIds.TimeOf(producer.TxnId).ToUnixTimeMilliseconds();

    private static string StateOf(CoordinatorState table, TransactionalProducer producer) => table.OpenOf(producer)?.Phase switch
    {
        TransactionPhase.Ongoing => "Ongoing",
        TransactionPhase.Committing => "PrepareCommit",
        TransactionPhase.Aborting => "PrepareAbort",
        _ => producer.Committed switch { true => "CompleteCommit", false => "CompleteAbort", null => "Empty" },
    };
}
