using System.Runtime.InteropServices;
using System.Text.Json.Serialization;

namespace Baton.Core.Coordination.ModernGroups;

/// <summary>A partition, by the topic id that Kafka clients know. That id is the same on every cluster that mirrors the topic.</summary>
[StructLayout(LayoutKind.Auto)]
public readonly record struct PartitionId(Guid TopicId, int Index);

/// <summary>Some partitions of one topic.</summary>
/// <param name="TopicId">The topic.</param>
/// <param name="Partitions">The partitions.</param>
/// <param name="Since">For partitions that a member owns: the epoch in which it got them.</param>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record TopicAssignment(
    Guid TopicId, IReadOnlyList<int> Partitions, [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] int Since = 0)
{
    /// <summary>The partitions by topic, in order.</summary>
    public static IReadOnlyList<TopicAssignment> Of(IEnumerable<PartitionId> partitions, int since = 0) =>
    [
        .. partitions.GroupBy(p => p.TopicId, p => p.Index).OrderBy(t => t.Key)
            .Select(t => new TopicAssignment(t.Key, [.. t.Order()], since)),
    ];

    /// <summary>The partitions one by one.</summary>
    public static IEnumerable<PartitionId> Flatten(IEnumerable<TopicAssignment> topics) =>
        topics.SelectMany(t => t.Partitions.Select(p => new PartitionId(t.TopicId, p)));

    /// <summary>Those partitions that pass <paramref name="filter"/>, with their epochs.</summary>
    public static IReadOnlyList<TopicAssignment> Where(IEnumerable<TopicAssignment> topics, Func<PartitionId, bool> filter) =>
    [
        .. topics.Select(t => t with { Partitions = [.. t.Partitions.Where(p => filter(new(t.TopicId, p)))] })
            .Where(t => t.Partitions.Count > 0),
    ];
}
