using System.Text.Json.Serialization;
using Baton.Core.Runtime.Json;

namespace Baton.Core.Coordination.OffsetResets;

/// <summary><c>POST /metadata/past-offsets</c>: reads what a group had committed at a time.</summary>
/// <param name="Group">Its Kafka name. It need not exist any more.</param>
/// <param name="At">The time.</param>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record PastOffsetsRequest([property: JsonRequired] string Group, [property: JsonRequired] DateTimeOffset At) : IRequestBody;

/// <summary>Its 200.</summary>
/// <param name="Topics">If absent, repeat the request. Null while the history is being read: repeat the request.</param>
/// <param name="MirroredFrom">The primary, if this cluster was a secondary then. The offsets are those that had arrived.</param>
public sealed record PastOffsetsResponse(IReadOnlyList<PastTopicOffsets>? Topics = null, string? MirroredFrom = null)
{
    /// <summary>Topics that the caller may not describe are left out.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool HidesOffsets { get; init; }
}

/// <summary>A group's earlier offsets in one topic.</summary>
/// <param name="Topic">Its present Kafka name.</param>
/// <param name="TopicId">Its present id, unless it is skipped.</param>
/// <param name="Offsets">The partitions that the group was reading, has a commit in now, or that were added since.</param>
/// <param name="Skipped">Why no offset of that time applies to the topic.</param>
public sealed record PastTopicOffsets(string Topic, long? TopicId, IReadOnlyList<PastOffset> Offsets, string? Skipped = null);

/// <summary>A group's earlier position in one partition. It may be outside the log by now.</summary>
/// <param name="Partition">The partition.</param>
/// <param name="Offset">Kafka's offset. It may be outside the log by now.</param>
/// <param name="Metadata">The consumer's text.</param>
/// <param name="CommittedAt">Absent if the group returns to the log's start, for lack of a commit.</param>
public sealed record PastOffset(int Partition, long Offset, string? Metadata = null, DateTimeOffset? CommittedAt = null)
{
    /// <summary>Without a commit: the offset at which the group seemed to have begun, if that is known.</summary>
    public long? BeganAt { get; init; }
}
