using Baton.Kafka;
using Baton.Kafka.Messages;

namespace Baton.Cli.Kafka;

/// <summary>A partition of the source.</summary>
internal readonly record struct SourcePartition(string Topic, int Index)
{
    public override string ToString() => $"{Topic}-{Index}";
}

/// <summary>Where to read a partition.</summary>
/// <param name="Partition">The partition.</param>
/// <param name="Offset">The first offset that is wanted.</param>
/// <param name="TopicId">The id that its topic must have; empty for any.</param>
/// <param name="LastEpoch">The leader epoch of the batch that ends just before the offset; −1 if there is none.</param>
internal sealed record FetchPosition(SourcePartition Partition, long Offset, Guid TopicId = default, int LastEpoch = -1);

/// <summary>What a fetch got of a partition. No records do not mean a gap: the response may have had no room for them.</summary>
/// <param name="Partition">The partition.</param>
/// <param name="Error">
/// An error that a retry does not cure. <see cref="KafkaError.UnknownTopicOrPartition"/> means that the topic was deleted, and
/// <see cref="KafkaError.UnknownTopicId"/> that it was created again.
/// </param>
/// <param name="Records">Whole batches, unchecked. The first may begin before the offset.</param>
/// <param name="Aborted">The aborted transactions among them.</param>
/// <param name="HighWatermark">The end of the log.</param>
/// <param name="LastStableOffset">The start of the oldest open transaction, or else the end.</param>
/// <param name="LogStartOffset">The start of the log; −1 if the broker does not say.</param>
/// <param name="TruncatedAt">From this offset on at the latest, the log differs from what was read before (Kafka 2.8 and later).</param>
internal sealed record SourceRecords(
    SourcePartition Partition,
    KafkaError Error,
    ReadOnlyMemory<byte> Records,
    IReadOnlyList<AbortedTransaction> Aborted,
    long HighWatermark,
    long LastStableOffset,
    long LogStartOffset,
    long? TruncatedAt)
{
    public static SourceRecords Failed(SourcePartition partition, KafkaError error) => new(partition, error, default, [], -1, -1, -1, null);
}
