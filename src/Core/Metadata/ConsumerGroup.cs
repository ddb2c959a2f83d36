using System.Collections.Immutable;
using System.Text.Json.Serialization;
using Baton.Core.Coordination.Groups;
using Baton.Core.Coordination.ModernGroups;
using Baton.Core.Restore;

namespace Baton.Core.Metadata;

/// <summary>A consumer group.</summary>
/// <param name="GroupId">Its id.</param>
/// <param name="Protocol">How its members share partitions, in their words.</param>
/// <param name="State">Where they are in sharing them.</param>
/// <param name="Generation">Of the sharing; never goes back.</param>
/// <param name="Leader">The member that shares, if there is one.</param>
/// <param name="Members">The members.</param>
public sealed record ConsumerGroup(string GroupId, string? Protocol, GroupState State, long Generation, string? Leader, ImmutableArray<GroupMember> Members)
{
    /// <summary>Where it goes on, by topic and partition. No topic is there without a partition.</summary>
    public ImmutableSortedDictionary<string, ImmutableSortedDictionary<int, GroupOffset>> Offsets { get; init; } =
        ImmutableSortedDictionary.Create<string, ImmutableSortedDictionary<int, GroupOffset>>(StringComparer.Ordinal);

    /// <summary>What Kafka's clients call it; null where none has used it.</summary>
    public string? Name { get; init; }

    /// <summary>How its members last shared, where they are Kafka's clients.</summary>
    public GroupMembership? Membership { get; init; }

    /// <summary>Its members if it uses the consumer protocol (KIP-848). <see cref="Membership"/> then has none.</summary>
    public ModernGroup? Modern { get; init; }

    /// <summary>How many offsets it has.</summary>
    public int OffsetCount { get; init; }

    /// <summary>Its offset on <paramref name="partition"/> of <paramref name="topic"/>, or null.</summary>
    public GroupOffset? OffsetOf(string topic, int partition) => Offsets.TryGetValue(topic, out var partitions) ? partitions.GetValueOrDefault(partition) : null;

    /// <summary>Its offsets in <paramref name="topic"/>.</summary>
    public IReadOnlyList<SavedOffset> OffsetsIn(string topic) =>
        [.. Offsets.GetValueOrDefault(topic)?.Select(o => new SavedOffset(o.Key, o.Value.Offset, o.Value.Note)) ?? []];

    /// <summary>With this offset.</summary>
    internal ConsumerGroup With(string topic, int partition, GroupOffset offset)
    {
        var partitions = Offsets.GetValueOrDefault(topic) ?? ImmutableSortedDictionary<int, GroupOffset>.Empty;
        return this with { Offsets = Offsets.SetItem(topic, partitions.SetItem(partition, offset)), OffsetCount = OffsetCount + (partitions.ContainsKey(partition) ? 0 : 1) };
    }

    /// <summary>Without the offsets on <paramref name="topic"/>.</summary>
    internal ConsumerGroup Without(string topic) =>
        Offsets.TryGetValue(topic, out var partitions) ? this with { Offsets = Offsets.Remove(topic), OffsetCount = OffsetCount - partitions.Count } : this;
}

/// <summary>Where a group goes on reading a partition.</summary>
/// <param name="Offset">The next LSN to read, or 0.</param>
/// <param name="Note">Free text of the consumer, and what else an <see cref="OffsetState"/> stores.</param>
/// <param name="At">When it was committed.</param>
public sealed record GroupOffset(long Offset, string? Note, DateTimeOffset At);

/// <summary>A member of a consumer group.</summary>
/// <param name="MemberId">Its id, within the group.</param>
/// <param name="ClientId">Its client id.</param>
/// <param name="Topics">The topics that it subscribes to.</param>
/// <param name="Assignment">Its assignment. In one group of Kafka consumers: <c>orders:0,1 prices:2</c>.</param>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record GroupMember([property: JsonRequired] string MemberId, string? ClientId = null, IReadOnlyList<string>? Topics = null, string? Assignment = null);

/// <summary>Where a group's members are in sharing partitions.</summary>
public enum GroupState
{
    /// <summary>No members.</summary>
    Empty,

    /// <summary>Members come and go; the next sharing is about to begin.</summary>
    PreparingRebalance,

    /// <summary>The members are known, and their leader shares.</summary>
    CompletingRebalance,

    /// <summary>Shared.</summary>
    Stable,
}
