namespace Baton.Kafka.Messages;

/// <summary>Responses of the transaction coordinator that say the same of the whole request.</summary>
public static class TransactionResponses
{
    /// <summary>The response to <paramref name="request"/> with <paramref name="error"/> in every place.</summary>
    public static object With(object request, KafkaError error) => request switch
    {
        InitProducerIdRequest => new InitProducerIdResponse(0, error, -1, -1),
        AddPartitionsToTxnRequest r => new AddPartitionsToTxnResponse(0, Each(r.Topics, (_, _) => error)),
        AddOffsetsToTxnRequest => new AddOffsetsToTxnResponse(0, error),
        EndTxnRequest => new EndTxnResponse(0, error),
        TxnOffsetCommitRequest r => new TxnOffsetCommitResponse(0, Each(PartitionsOf(r), (_, _) => error)),
        DescribeTransactionsRequest r =>
            new DescribeTransactionsResponse(0, [.. r.TransactionalIds.Select(id => DescribedTransaction.Refused(id, error))]),
        ListTransactionsRequest => new ListTransactionsResponse(0, error, [], []),
        _ => throw new ArgumentException("It is not a request to the transaction coordinator.", nameof(request)),
    };

    /// <summary>An error for each partition, by its topic and number.</summary>
    public static PartitionErrors[] Each(IEnumerable<TopicPartitions> topics, Func<string, int, KafkaError> errorOf) =>
        [.. topics.Select(t => new PartitionErrors(t.Name, [.. t.Partitions.Select(p => new PartitionError(p, errorOf(t.Name, p)))]))];

    private static IEnumerable<TopicPartitions> PartitionsOf(TxnOffsetCommitRequest request) =>
        request.Topics.Select(t => new TopicPartitions(t.Name, [.. t.Partitions.Select(p => p.Index)]));
}
