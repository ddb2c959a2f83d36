using System.Text.Json.Serialization;
using Baton.Core.Monitoring.Lag;
using Baton.Core.Runtime.Json;

namespace Baton.Core.Coordination.OffsetResets;

/// <summary><c>POST /metadata/reset-offsets</c>: sets offsets of a group that has no members.</summary>
/// <param name="Group">Its Kafka name. It is created if it does not exist.</param>
/// <param name="Offsets">The new offsets. One that is rejected rejects all.</param>
/// <param name="DryRun">Makes every check, and returns the resulting lag instead of writing.</param>
/// <schema name="offsets">minItems: 1, maxItems: 20000</schema>
/// <schema name="dryRun">default: false</schema>
/// <schema name="delete">default: false</schema>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record OffsetResetRequest(string Group, IReadOnlyList<OffsetReset> Offsets, bool DryRun = false) : IRequestBody
{
    /// <summary>Deletes the offsets, given as -1. Members may subscribe to other topics.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool Delete { get; init; }
}

/// <summary>The new offset in one partition.</summary>
/// <param name="Topic">Its Kafka name.</param>
/// <param name="Partition">The partition.</param>
/// <param name="Offset">Kafka's offset of the next message to read.</param>
/// <param name="IfOffset">Applies only if this is the committed offset; -1 for none.</param>
/// <param name="TopicId">Applies only if this is the topic's id.</param>
/// <param name="Metadata">The consumer's text to store with the offset.</param>
/// <schema name="delete">default: false</schema>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record OffsetReset(
    string Topic, int Partition, long Offset, long? IfOffset = null, long? TopicId = null, string? Metadata = null)
{
    /// <summary>Deletes this offset, given as -1.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool Delete { get; init; }
}

/// <summary>Its 200.</summary>
/// <param name="Lag">For a dry run: the lag on the named topics.</param>
public sealed record OffsetResetResponse(IReadOnlyList<TopicLag>? Lag = null);
