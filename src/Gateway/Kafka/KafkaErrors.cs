using Baton.Core.Log.Producers;
using Baton.Core.Runtime.Errors;
using Baton.Kafka;
using Baton.Kafka.Messages;

namespace Baton.Gateway.Kafka;

/// <summary>Baton's errors as Kafka's clients understand them.</summary>
internal static class KafkaErrors
{
    /// <summary>As <see cref="ToKafka"/>, for a write to a partition.</summary>
    public static KafkaError ToPartitionError(this ApiException refusal) =>
        refusal.Error.Primary is null ? refusal.ToKafka() : KafkaError.NotLeaderOrFollower;

    /// <summary>The records for which a batch was rejected; null where it was rejected as a whole.</summary>
    public static RecordError[]? ToRecordErrors(this ApiException refusal) => refusal.Error.Records?
        .Select(r => new RecordError(r.Index, r.Fault == RecordFault.NullKey
            ? "a compacted topic does not accept a record without a key"
            : "the timestamp is outside the topic's message.timestamp.before.max.ms and message.timestamp.after.max.ms"))
        .ToArray();

    /// <summary>What a client is told where Baton says <paramref name="refusal"/>.</summary>
    public static KafkaError ToKafka(this ApiException refusal) => refusal.Error.Code switch
    {
        not (ApiErrorCode.PayloadTooLarge or ApiErrorCode.InvalidArgument) when refusal.Error.LimitName is not null =>
            KafkaError.PolicyViolation,
        ApiErrorCode.NotFound => KafkaError.UnknownTopicOrPartition,
        ApiErrorCode.PayloadTooLarge => KafkaError.MessageTooLarge,
        ApiErrorCode.CorruptMessage => KafkaError.CorruptMessage,
        ApiErrorCode.InvalidArgument when refusal.Error.Records?.Any(r => r.Fault == RecordFault.Timestamp) == true =>
            KafkaError.InvalidTimestamp,
        ApiErrorCode.InvalidArgument => KafkaError.InvalidRecord,

        // Clients take DUPLICATE_SEQUENCE_NUMBER for an acknowledgement.
        ApiErrorCode.OutOfOrderSequence or ApiErrorCode.DuplicateSequence => KafkaError.OutOfOrderSequenceNumber,
        ApiErrorCode.InvalidProducerEpoch => KafkaError.InvalidProducerEpoch,
        ApiErrorCode.InvalidTransactionState => KafkaError.InvalidTxnState,
        ApiErrorCode.ReplicateViolation when refusal.Error.Primary is not null => KafkaError.NotController,
        ApiErrorCode.ReplicateViolation or ApiErrorCode.Conflict or ApiErrorCode.FeatureDisabled => KafkaError.PolicyViolation,
        ApiErrorCode.Unauthorized => KafkaError.ClusterAuthorizationFailed,
        ApiErrorCode.RangeNotSatisfiable => KafkaError.OffsetOutOfRange,

        // Clients send it again.
        _ => KafkaError.RequestTimedOut,
    };
}
