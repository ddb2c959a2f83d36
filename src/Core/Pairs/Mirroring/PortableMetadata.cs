using Baton.Core.Access;
using Baton.Core.Coordination.Groups;
using Baton.Core.Coordination.ModernGroups;
using Baton.Core.Metadata;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Roles;
using Baton.Core.Restore;

namespace Baton.Core.Pairs.Mirroring;

/// <summary>A topic without what belongs to one cluster: leaders, replicas, and its id there.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Origin">Its identity.</param>
/// <param name="Generation">Its generation at the primary.</param>
/// <param name="BaseEpoch">See <see cref="TopicState.BaseEpoch"/>.</param>
/// <param name="Partitions">How many partitions it has.</param>
/// <param name="ReplicationFactor">Its replication factor.</param>
/// <param name="Config">Its configs.</param>
public sealed record PortableTopic(
    string Name,
    TopicOrigin Origin,
    long Generation,
    long BaseEpoch,
    int Partitions,
    int ReplicationFactor,
    IReadOnlyDictionary<string, string> Config)
{
    /// <summary>See <see cref="TopicRestore.From"/>.</summary>
    public TopicOrigin? RestoredFrom { get; init; }
}

/// <summary>A consumer group with its offsets on mirrored topics.</summary>
/// <param name="GroupId">Its id.</param>
/// <param name="Protocol">Its protocol.</param>
/// <param name="Name">What Kafka clients call it; null where none has used it.</param>
/// <param name="Membership">
/// Its members and their assignments. With them a consumer keeps its partitions and its position through a switchover. Without them it
/// would rejoin, and read again from its committed offset. Null if they have not changed.
/// </param>
/// <param name="Offsets">Its committed offsets.</param>
public sealed record PortableGroup(
    string GroupId, string? Protocol, string? Name, GroupMembership? Membership, IReadOnlyList<PortableOffset> Offsets)
{
    /// <summary>Only the changed offsets are listed.</summary>
    public bool IsPartial { get; init; }

    /// <summary>What has changed in a group of the consumer protocol. It takes the place of <see cref="Membership"/>.</summary>
    public ModernGroupChange? Modern { get; init; }

    /// <summary><c>modern</c> counts from the secondary's state of the group.</summary>
    [System.Text.Json.Serialization.JsonIgnore(Condition = System.Text.Json.Serialization.JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsModernPartial { get; init; }
}

/// <summary>A committed offset, as the next LSN to read. It is mirrored as it is.</summary>
public sealed record PortableOffset(string Topic, int Partition, long Offset, string? Note);

/// <summary>A state of the primary's metadata whose records the secondary has.</summary>
/// <param name="Changes">Its groups and transactions, as changes since the secondary's cut. Empty if that is still current.</param>
/// <param name="TakenAfterMs">When it was the latest state, counted from the request's arrival; negative for an earlier time.</param>
public sealed record PortableCut(PortableMetadata Changes, long TakenAfterMs)
{
    /// <summary>Topics that a partial cut does not cover. These are Kafka names; null if there is none.</summary>
    public IReadOnlyList<string>? IncompleteTopics { get; init; }
}

/// <summary>The mirrored part of a primary's metadata, or what has changed in it since an earlier state.</summary>
/// <param name="Lsn">The LSN of the metadata that it was taken from.</param>
/// <param name="State">The primary's mirror state.</param>
/// <param name="IsComplete">It lists everything, so whatever it does not list is gone.</param>
/// <param name="Topics">Topics that are new or changed.</param>
/// <param name="Groups">Groups that are new or changed.</param>
/// <param name="DeletedTopics">Names of topics that are gone.</param>
/// <param name="DeletedGroups">Ids of groups that are gone.</param>
public sealed record PortableMetadata(
    long Lsn,
    MirrorState State,
    bool IsComplete,
    IReadOnlyList<PortableTopic> Topics,
    IReadOnlyList<PortableGroup> Groups,
    IReadOnlyList<string> DeletedTopics,
    IReadOnlyList<string> DeletedGroups)
{
    /// <summary>All users and ACLs, which replace the secondary's. Null if they have not changed.</summary>
    public UsersView? Users { get; init; }

    /// <summary>The group configs that are new or changed, and an empty one for each that is gone. Null if there is none.</summary>
    public IReadOnlyList<GroupConfig>? GroupConfigs { get; init; }

    /// <summary>Kafka transactions. Null if they have not changed, and from a primary that never had any.</summary>
    public PortableTransactions? Transactions { get; init; }

    /// <summary>All restores of mirrored topics. Null if none has changed, and in a cut.</summary>
    public IReadOnlyList<RestoreRecord>? Restores { get; init; }

    /// <summary>Null while the next cut waits for records.</summary>
    public PortableCut? Cut { get; init; }

    /// <summary>Null if there is no news. The JSON name is a released one.</summary>
    [System.Text.Json.Serialization.JsonPropertyName("starts")]
    public FirstCommits? FirstCommits { get; init; }

    /// <summary>Who has made these changes and those of the cut, as far as the leader knows.</summary>
    public IReadOnlyList<AuthorNote>? Authors { get; init; }

    /// <summary>Whether a secondary has nothing to do about it.</summary>
    [System.Text.Json.Serialization.JsonIgnore]
    public bool IsEmpty => !IsComplete && Users is null && GroupConfigs is null && Transactions is null && FirstCommits is null
        && Restores is null && Cut is not { Changes.IsEmpty: false }
        && Topics.Count + Groups.Count + DeletedTopics.Count + DeletedGroups.Count == 0;

    /// <summary>What a secondary needs of <paramref name="now"/>.</summary>
    /// <param name="before">The state that it has; null where that is not known.</param>
    /// <param name="now">The primary's metadata, which has a mirror state.</param>
    /// <param name="clusterId">The primary.</param>
    public static PortableMetadata Between(MetadataState? before, MetadataState now, string clusterId)
    {
        ArgumentNullException.ThrowIfNull(now);
        var mirror = now.Mirror ?? throw new ArgumentException("The metadata has no mirror state.", nameof(now));
        var isComplete = before?.Mirror != mirror;
        before = isComplete ? MetadataState.Empty : before!;

        // States share what has not changed, so most comparisons end at the references.
        var topics = ReferenceEquals(before.Topics, now.Topics) ? [] : now.Topics.Values.Where(t => IsChanged(before, t));
        var groups = TableChanges.Between(before.Groups, now.Groups);
        return new PortableMetadata(
            now.LastLsn,
            mirror,
            isComplete,
            [.. topics.Where(mirror.Topics.Matches).Select(t => Of(t, clusterId))],
            [.. groups.Changed.Select(g => Of(g, before, now))],
            ReferenceEquals(before.Topics, now.Topics) ? []
                : [.. before.Topics.Values.Where(t => !now.Topics.ContainsKey(t.Name) && mirror.Topics.Matches(t)).Select(t => t.Name)],
            groups.Deleted)
        {
            Users = !isComplete && now.UsersLsn == before.UsersLsn ? null : MetadataViews.Users(now),
            GroupConfigs = GroupConfigSync.Between(before, now),
            Transactions = PortableTransactions.Between(before.Transactions, now),
        };
    }

    /// <summary>As <see cref="Between"/>, without the changes that travel in a cut.</summary>
    public static PortableMetadata AheadOfCut(MetadataState? before, MetadataState now, string clusterId)
    {
        var known = before is null ? null : before with { Groups = now.Groups, Transactions = now.Transactions };
        return Between(known, now, clusterId) with { Restores = RestoreSync.Between(before, now) };
    }

    /// <summary>The offsets of <paramref name="group"/> on mirrored topics.</summary>
    internal static PortableOffset[] OffsetsOf(ConsumerGroup group, MetadataState state, TopicFilter topics) =>
    [
        .. group.Offsets.Where(t => topics.Matches(state.Topics[t.Key]))
            .SelectMany(t => t.Value.Select(p => new PortableOffset(t.Key, p.Key, p.Value.Offset, p.Value.Note))),
    ];

    // One member's commit must not send all members and offsets of its group across regions.
    private static PortableGroup Of(ConsumerGroup group, MetadataState before, MetadataState now)
    {
        var known = before.Groups.GetValueOrDefault(group.GroupId);
        var membership = ReferenceEquals(known?.Membership, group.Membership) ? null : group.Membership;
        var isPartial = known is not null && known.Offsets.All(
            t => group.Offsets.TryGetValue(t.Key, out var partitions) && before.Topics[t.Key].TopicId == now.Topics[t.Key].TopicId
                && TableChanges.Between(t.Value, partitions).Deleted.Count == 0);
        var offsets = OffsetsOf(group, now, now.Mirror!.Topics)
            .Where(o => !isPartial || known!.OffsetOf(o.Topic, o.Partition) is not { } had || (had.Offset, had.Note) != (o.Offset, o.Note));
        return new(group.GroupId, group.Protocol, group.Name, membership, [.. offsets])
        {
            IsPartial = isPartial,
            Modern = ReferenceEquals(known?.Modern, group.Modern) || group.Modern is null
                ? null
                : ModernGroupChange.Between(known?.Modern, group.Modern),
            IsModernPartial = known?.Modern is not null && group.Modern is not null,
        };
    }

    private static bool IsChanged(MetadataState before, TopicState topic) => !before.Topics.TryGetValue(topic.Name, out var known)
        || (known.TopicId, known.PartitionCount, known.ReplicationFactor) != (topic.TopicId, topic.PartitionCount, topic.ReplicationFactor)
        || !ReferenceEquals(known.Config, topic.Config);

    private static PortableTopic Of(TopicState t, string clusterId) =>
        new(t.Name, t.OriginIn(clusterId), t.Logs.Generation, t.BaseEpoch, t.PartitionCount, t.ReplicationFactor, t.Config)
        {
            Config = TopicImport.MirroredConfig(t),
            RestoredFrom = t.Restored?.From,
        };
}
