namespace Baton.Core.Http.Messages;

/// <summary>One step of a search through a topic.</summary>
/// <param name="Partitions">Those that this step has read, in order.</param>
/// <param name="SearchedMessages">The messages that it has compared with the filter.</param>
/// <param name="SearchedBytes">Their decompressed size.</param>
/// <param name="Undecoded">
/// Messages that might have matched if they had been decoded. They have a schema that was not read, or binary data.
/// </param>
/// <param name="UndecodedReason">Why the first of them was not decoded.</param>
/// <param name="Skipped">A sentence for each range of offsets that could not be read.</param>
/// <param name="Cursor">Absent if the search is complete, and in a backward search.</param>
public sealed record SearchPage(
    IReadOnlyList<SearchedPartition> Partitions,
    long SearchedMessages,
    long SearchedBytes,
    long Undecoded,
    string? UndecodedReason,
    IReadOnlyList<string> Skipped,
    string? Cursor);

/// <summary>What a step of a search has found in a partition.</summary>
/// <param name="Partition">Its number.</param>
/// <param name="Messages">The matches.</param>
/// <param name="NextOffset">The first offset that was not searched.</param>
/// <param name="EndOffset">Where the search of this partition ends.</param>
public sealed record SearchedPartition(int Partition, IReadOnlyList<TopicMessage> Messages, long NextOffset, long EndOffset)
{
    /// <summary>Where a backward search continues. Absent if the partition is done.</summary>
    public long? OlderOffset { get; init; }

    /// <summary>The earliest timestamp that a backward step has passed.</summary>
    public DateTimeOffset? ReachedAt { get; init; }
}

/// <summary>A leader's read for a search.</summary>
/// <param name="Messages">Committed messages, in the order of their offsets.</param>
/// <param name="NextOffset">Where the next read continues.</param>
/// <param name="EndOffset">The last stable offset.</param>
/// <param name="Skipped">Which offsets were passed without being read, and why.</param>
public sealed record ScanPage(IReadOnlyList<TopicMessage> Messages, long NextOffset, long EndOffset, string? Skipped = null)
{
    /// <summary>The end offset, if an open transaction holds messages back.</summary>
    /// <inheritdoc cref="MessagePage.HighWatermark"/>
    public long? HighWatermark { get; init; }

    /// <summary>Where a backward search continues. Absent if the partition is done.</summary>
    /// <inheritdoc cref="SearchedPartition.OlderOffset"/>
    public long? OlderOffset { get; init; }
}
