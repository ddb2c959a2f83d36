using Baton.Core.Coordination.Transactions;
using Baton.Gateway.Kafka;
using Baton.Gateway.Kafka.Connections;
using Baton.Kafka;

namespace Baton.Gateway.Coordination.Transactions;

/// <summary>
/// Translates the coordinator's UNKNOWN_PRODUCER_ID into an error from which the client recovers. No single code serves all.
/// <code>
/// error                           Kafka Streams   Java's producer, Flink    librdkafka
/// fenced                          recovers        fatal; Flink restarts     fatal
/// UNKNOWN_PRODUCER_ID             shuts down      aborts, bumps its epoch   aborts, bumps its epoch
/// the same in Produce             times out       retries until a timeout   aborts, bumps its epoch
/// INVALID_TXN_STATE in Produce    shuts down      aborts, bumps its epoch   aborts, and fails once more
/// </code>
/// <para>
/// Kafka Streams is told that it is fenced, and so is a client without a software name, which is too old to bump its epoch. Any other gets
/// an abortable error. <c>Kafka:LostTransactionError</c> overrides the choice.
/// </para>
/// </summary>
internal sealed class LostTransactionErrors(LostTransactionError setting, Quirks quirks)
{
    private bool Fences => setting == LostTransactionError.Fenced
        || (setting == LostTransactionError.Auto && (quirks & (Quirks.SurvivesOnlyFencing | Quirks.CannotBumpEpoch)) != Quirks.None);

    /// <summary>Streams also shuts down on the errors for an id that is gone, and for a batch behind its transaction's abort.</summary>
    private bool FencesForAnyCause => Fences && quirks.HasFlag(Quirks.SurvivesOnlyFencing);

    /// <summary>The client's error where the coordinator has responded with <paramref name="error"/>.</summary>
    public KafkaError? OfRequest(KafkaError? error) => error switch
    {
        KafkaError.UnknownProducerId when Fences => KafkaError.ProducerFenced,
        KafkaError.InvalidProducerIdMapping when FencesForAnyCause => KafkaError.ProducerFenced,
        _ => error,
    };

    /// <summary>The error of a batch that belongs to no ongoing transaction, by the result of its lookup.</summary>
    public KafkaError OfBatch(TransactionError found) => found switch
    {
        _ when FencesForAnyCause => KafkaError.InvalidProducerEpoch,
        TransactionError.UnknownProducerId when Fences => KafkaError.InvalidProducerEpoch,
        TransactionError.InvalidProducerIdMapping when Fences => KafkaError.InvalidProducerIdMapping,
        TransactionError.UnknownProducerId or TransactionError.InvalidProducerIdMapping
            when quirks.HasFlag(Quirks.AbortsOnUnknownProducer) => KafkaError.UnknownProducerId,
        _ => KafkaError.InvalidTxnState,
    };
}
