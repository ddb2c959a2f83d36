using System.Collections.Immutable;
using Baton.Core.Pairs.Mirroring;

namespace Baton.Core.Restore;

/// <summary>
/// The topics that can be restored. When it is full, those deleted first make room. Its bounds are part of how commands are applied, and
/// must not change.
/// </summary>
public sealed record RestorableTopics
{
    /// <summary>Topics that are kept.</summary>
    public const int MaxTopics = 10_000;

    /// <summary>Their approximate size: about 250,000 offsets. The last topic is kept whatever its size.</summary>
    public const long MaxBytes = 16 * 1024 * 1024;

    /// <summary>No topics.</summary>
    public static RestorableTopics Empty { get; } = new();

    /// <summary>How many there are.</summary>
    public int Count => ById.Count;

    /// <summary>All, in the order of their deletion.</summary>
    public IEnumerable<RestorableTopic> All => IdsByLsn.Values.Select(id => ById[id]);

    /// <summary>Those with undecided transactions. Every decision checks them, so they are indexed.</summary>
    internal IEnumerable<RestorableTopic> Undecided => UndecidedIds.Select(id => ById[id]);

    private ImmutableDictionary<long, RestorableTopic> ById { get; init; } = [];

    private ImmutableSortedDictionary<long, long> IdsByLsn { get; init; } = ImmutableSortedDictionary<long, long>.Empty;

    private ImmutableSortedSet<long> UndecidedIds { get; init; } = [];

    private long SizeBytes { get; init; }

    /// <summary>The one that had this id, or null.</summary>
    public RestorableTopic? Find(long topicId) => ById.GetValueOrDefault(topicId);

    /// <summary>The deleted copy in whose logs a secondary can continue a topic that its primary has restored, or null.</summary>
    public RestorableTopic? FindCopyOf(PortableTopic topic)
    {
        ArgumentNullException.ThrowIfNull(topic);
        return topic.RestoredFrom is null
            ? null
            : All.LastOrDefault(t => !t.WasRetired && t.Origin == topic.RestoredFrom && t.Partitions <= topic.Partitions);
    }

    internal RestorableTopics Add(RestorableTopic topic)
    {
        var next = Put(topic);
        while (next.Count > MaxTopics || (next.SizeBytes > MaxBytes && next.Count > 1))
        {
            next = next.Remove(next.All.First().TopicId);
        }

        return next;
    }

    /// <summary>Adds or replaces a topic, and evicts none.</summary>
    internal RestorableTopics Put(RestorableTopic topic) => new()
    {
        ById = ById.SetItem(topic.TopicId, topic),
        IdsByLsn = IdsByLsn.SetItem(topic.DeletedLsn, topic.TopicId),
        UndecidedIds = topic.Undecided.Count > 0 ? UndecidedIds.Add(topic.TopicId) : UndecidedIds.Remove(topic.TopicId),
        SizeBytes = SizeBytes + topic.SizeBytes() - (Find(topic.TopicId)?.SizeBytes() ?? 0),
    };

    internal RestorableTopics Remove(long topicId) => Find(topicId) is not { } topic ? this : new()
    {
        ById = ById.Remove(topicId),
        IdsByLsn = IdsByLsn.Remove(topic.DeletedLsn),
        UndecidedIds = UndecidedIds.Remove(topicId),
        SizeBytes = SizeBytes - topic.SizeBytes(),
    };
}
