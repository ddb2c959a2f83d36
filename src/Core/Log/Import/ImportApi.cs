using Baton.Core.Runtime.Json;

namespace Baton.Core.Log.Import;

/// <summary>
/// The query of <c>POST /channels/{channel}/import</c>, in Kafka's offsets. The body has every committed record that the source has in
/// the range, so the other offsets of the range become holes. A write whose range begins beyond the partition's end is never accepted.
/// </summary>
/// <param name="TopicId">The importing topic's id in this cluster.</param>
/// <param name="From">The first offset of the range.</param>
/// <param name="To">The offset after the range.</param>
/// <param name="Start">The source's log start offset.</param>
public sealed record ImportWrite(long TopicId, long From, long To, long Start)
{
    /// <summary>The highest end offset. It leaves half of <see cref="ExactNumbers"/> for later records and gaps.</summary>
    public const long MaxOffset = ExactNumbers.End / 2;

    /// <summary>The source's end offset, or 0. The leader reserves time ticks up to it.</summary>
    public long End { get; init; }

    /// <summary>How long a write that has overtaken its predecessor waits for it at the leader.</summary>
    public static TimeSpan PredecessorWait { get; } = TimeSpan.FromSeconds(2);

    /// <summary>A write of nothing, which returns the partition's position, or the reason why its import cannot continue.</summary>
    public static ImportWrite Probe(long topicId) => new(topicId, 0, 0, 0);
}

/// <summary>How far a partition is imported, in Kafka's offsets.</summary>
/// <param name="StartOffset">Its log start offset.</param>
/// <param name="EndOffset">The offset at which the import continues.</param>
public sealed record ImportPosition(long StartOffset, long EndOffset);

/// <summary>A source's record batch as the log stores it: of no producer or transaction, and ending with its last record.</summary>
/// <param name="FirstOffset">Its base offset, which need not have a record.</param>
/// <param name="LastOffset">The offset of its last record.</param>
/// <param name="Bytes">The batch. It may be a part of the request's buffer.</param>
public readonly record struct ImportedBatch(long FirstOffset, long LastOffset, ReadOnlyMemory<byte> Bytes)
{
    /// <summary>Set for a restored message of the HTTP API, since each vchannel has its own keys.</summary>
    public string? VChannel { get; init; }
}
