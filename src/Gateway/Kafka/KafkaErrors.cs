using Baton.Core.Api;
using Baton.Kafka;

namespace Baton.Gateway.Kafka;

/// <summary>Baton's errors as Kafka's clients understand them.</summary>
internal static class KafkaErrors
{
    /// <summary>As <see cref="ToKafka"/>, for a write to a partition.</summary>
    public static KafkaError ToPartitionError(this ApiException refusal) =>
        refusal.Error.Primary is null ? refusal.ToKafka() : KafkaError.NotLeaderOrFollower;

    /// <summary>What a client is told where Baton says <paramref name="refusal"/>.</summary>
    public static KafkaError ToKafka(this ApiException refusal) => refusal.Error.Code switch
    {
        ApiErrorCode.NotFound => KafkaError.UnknownTopicOrPartition,
        ApiErrorCode.PayloadTooLarge => KafkaError.MessageTooLarge,
        ApiErrorCode.CorruptMessage => KafkaError.CorruptMessage,
        ApiErrorCode.InvalidArgument => KafkaError.InvalidRecord,
        ApiErrorCode.OutOfOrderSequence => KafkaError.OutOfOrderSequenceNumber,
        ApiErrorCode.DuplicateSequence => KafkaError.DuplicateSequenceNumber,
        ApiErrorCode.InvalidProducerEpoch => KafkaError.InvalidProducerEpoch,
        ApiErrorCode.ReplicateViolation when refusal.Error.Primary is not null => KafkaError.NotController,
        ApiErrorCode.ReplicateViolation or ApiErrorCode.Conflict or ApiErrorCode.FeatureDisabled => KafkaError.PolicyViolation,
        ApiErrorCode.Unauthorized => KafkaError.ClusterAuthorizationFailed,
        ApiErrorCode.RangeNotSatisfiable => KafkaError.OffsetOutOfRange,

        // Clients send it again.
        _ => KafkaError.RequestTimedOut,
    };
}
