namespace Baton.Core.Metadata;

/// <summary>What a Kafka client commits for a partition. It reads back as given, whatever the offset.</summary>
/// <param name="Offset">Kafka's offset. kafkajs commits −2 for "earliest" and −1 for "latest".</param>
/// <param name="Metadata">The consumer's free text.</param>
/// <param name="LeaderEpoch">Kafka's leader epoch of the last record that was consumed; negative for none.</param>
public readonly record struct CommittedOffset(long Offset, string? Metadata, int LeaderEpoch)
{
    /// <summary>What a partition without a committed offset reads as.</summary>
    public static CommittedOffset None { get; } = new(-1, null, -1);

    /// <summary>What <see cref="GroupPositions"/> commits for a group: "earliest". OffsetFetch returns the log's start.</summary>
    public static CommittedOffset LogStart { get; } = new(-2, OffsetCodec.LogStartText, -1);

    /// <summary>Whether the stored LSN alone tells the offset.</summary>
    public static bool FitsLsn(long offset) => OffsetCodec.LsnOf(offset) - 1 == offset;

    /// <summary>The most characters of metadata that can be stored with an offset.</summary>
    public static int MaxMetadataLength(long offset) => MetadataLimits.MaxNoteLength - (FitsLsn(offset) ? 0 : OffsetCodec.MarkLength);

    /// <summary>What was committed; null unless the offset is <see cref="OffsetKind.Committed"/>.</summary>
    public static CommittedOffset? Of(GroupOffset? stored) => OffsetState.Of(stored).Commit;
}
