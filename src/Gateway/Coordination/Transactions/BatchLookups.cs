using Baton.Core.Coordination.Transactions;
using Baton.Core.Runtime.Errors;
using Baton.Gateway.Kafka.Connections;
using Baton.Gateway.Metadata;
using Baton.Kafka;
using Baton.Kafka.Messages;
using Baton.Kafka.Records;

namespace Baton.Gateway.Coordination.Transactions;

/// <summary>
/// Binds the batches of one Produce to the transaction that is ongoing when it arrives, with one call to the coordinator. However late an
/// attempt then reaches a partition, it cannot join a later transaction (KIP-890).
/// <para>
/// A batch for a replaced topic gets INVALID_TXN_STATE, because the transaction would commit without it.
/// </para>
/// </summary>
internal sealed class BatchLookups(ProduceRequest request, TransactionForwarder coordinator, KafkaCall call)
{
    private (long ProducerId, short Epoch) _producer;
    private Task<(TransactionFound Found, HashSet<PartitionKey> NotIncluded)>? _lookup;
    private TransactionError _error;
    private IReadOnlyDictionary<string, long>? _topicIds;

    /// <summary>The batch's transaction.</summary>
    /// <exception cref="ApiException">None includes its partition, or the coordinator has not responded.</exception>
    public async Task<long> TxnIdAsync(string topic, int partition, RecordBatch batch)
    {
        if (_lookup is null)
        {
            _producer = (batch.ProducerId, batch.ProducerEpoch);
            _lookup = LookUpAsync();
        }

        var (found, notIncluded) = _producer == (batch.ProducerId, batch.ProducerEpoch)
            ? await _lookup
            : throw new ApiException(ApiErrorCode.InvalidArgument, "the batches of a transactional request have different producers");
        return found.Error switch
        {
            TransactionError.ProducerFenced => throw new ApiException(
                ApiErrorCode.InvalidProducerEpoch, "the producer is fenced: its transaction timed out, or another has its id"),
            TransactionError.UnknownProducerId => throw Invalid("a promotion or the end of RPO 0 has ended the transaction"),
            _ => found.TxnId == 0 ? throw Invalid("the producer has no ongoing transaction")
                : notIncluded.Contains(new(topic, partition)) ? throw Invalid("the partition was not added to the transaction")
                : found.TxnId,
        };

        static ApiException Invalid(string why) => new(ApiErrorCode.InvalidTransactionState, why);
    }

    /// <summary>
    /// Whether the transaction includes an earlier topic of the partition's name. A batch in the new topic would get no marker, and be
    /// aborted although its transaction commits. Call it when <see cref="TxnIdAsync"/> has completed.
    /// </summary>
    public bool IsForEarlierTopic(KnownPartition partition) =>
        _topicIds is not null && _topicIds.TryGetValue(partition.Topic, out var topicId) && topicId < partition.TopicId;

    /// <summary>A batch's result, with the error that its client needs if the lookup or the partition found no transaction.</summary>
    public ProducedPartition ForClient(ProducedPartition result) =>
        result.Error == KafkaError.InvalidTxnState ? result with { Error = coordinator.ErrorsFor(call).OfBatch(_error) } : result;

    private async Task<(TransactionFound, HashSet<PartitionKey>)> LookUpAsync()
    {
        PartitionKey[] partitions = [.. request.Topics.SelectMany(t => t.Partitions.Select(p => new PartitionKey(t.Name, p.Index)))];
        var lookup = new TransactionLookup(request.TransactionalId!, _producer.ProducerId, _producer.Epoch, partitions);
        var found = await coordinator.LookUpAsync(lookup, call.Aborted);
        (_error, _topicIds) = (found.Error, found.TopicIds);
        return (found, [.. found.NotIncluded ?? []]);
    }
}
