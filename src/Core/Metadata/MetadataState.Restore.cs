using System.Collections.Immutable;
using Baton.Core.Coordination.Groups;
using Baton.Core.Coordination.Transactions;
using Baton.Core.Restore;

namespace Baton.Core.Metadata;

// A restored topic is a new topic that continues old logs. Its id is new, so that no late request for the deleted topic can affect it.
public sealed partial record MetadataState
{
    /// <summary>The deleted and retired topics that can be restored.</summary>
    public RestorableTopics Restorable { get; internal init; } = RestorableTopics.Empty;

    /// <summary>It has a restorable or a restored topic.</summary>
    public bool UsesRestore => Restorable.Count > 0 || !RestoredByLogs.IsEmpty;

    /// <summary>The names of the restored topics.</summary>
    internal ImmutableDictionary<TopicLogs, string> RestoredByLogs { get; init; } = [];

    /// <summary>Whether the restored partition of <paramref name="channel"/> may still have to skip used offsets.</summary>
    /// <remarks>An importing topic is the copy of a point-in-time restore, which skips by itself. A secondary mirrors the skip.</remarks>
    public bool AwaitsSkip(string channel) =>
        !UnassignedTopics.IsEmpty
        && this.FindPartition(channel) is ({ Restored: { } restore, Generation: > 1 } topic, var partition)
        && !topic.Partitions.ContainsKey(partition)
        && topic.NamedAt == restore.At
        && !topic.Lifecycle.IsFilling
        && !(Mirror is { IsCopy: true } mirror && mirror.Topics.Matches(topic));

    internal MetadataState WithRestore(TopicState topic, TopicRestore restore) => this with
    {
        RestoredByLogs = RestoredByLogs.SetItem(restore.Logs, topic.Name),
        Topics = Topics.SetItem(topic.Name, topic with
        {
            Restored = restore,
            Partitions = topic.Partitions.ToImmutableSortedDictionary(
                p => p.Key, p => p.Value with { Channel = restore.Logs.ChannelOf(p.Key) }),
        }),
    };

    private MetadataState SoftDeleted(long lsn, DateTimeOffset at, SoftDeleteTopic c)
    {
        var (t, removed) = (Topics[c.Name], Changed(lsn, at, c.Removal()));
        if (t.Partitions.IsEmpty && t.Restored is null)
        {
            // It never had a channel, and logs of those names may be somebody else's.
            return removed;
        }

        var parts = Transactions.ById.Values.Select(txn => txn.Only(name => name == t.Name))
            .Where(txn => txn.Partitions.Count + txn.Offsets.Count > 0).ToList();
        var kept = new RestorableTopic(
            t.Name, t.TopicId, t.OriginIn(c.ClusterId), t.Logs, t.PartitionCount, t.ReplicationFactor, t.BaseEpoch, t.Config)
        {
            DeletedLsn = lsn,
            DeletedAt = at,
            WasRetired = c.Retires,
            Tenure = t.Restored is null ? null : new NameTenure(t.Name, t.Generation, t.NamedAt),
            Groups = SavedGroupsOf(t.Name),
            Undecided = [.. parts.Where(txn => txn.Phase == TransactionPhase.Ongoing)],
            Commits = [.. t.Restored?.Commits ?? [], .. parts.Where(txn => txn.IsCommit).Select(txn => txn.TxnId)],
        };
        return removed with { Restorable = Restorable.Add(kept) };
    }

    /// <summary>The groups that have offsets on a topic, with those offsets.</summary>
    internal IReadOnlyList<SavedGroup> SavedGroupsOf(string topic) =>
        [.. GroupsOfTopic.GetValueOrDefault(topic, NoNames).Select(id => Saved(id, Groups[id].OffsetsIn(topic)))];

    private SavedGroup Saved(string groupId, IEnumerable<SavedOffset> offsets) =>
        new(groupId, Groups.GetValueOrDefault(groupId)?.Name, Groups.GetValueOrDefault(groupId)?.Protocol, [.. offsets]);

    // As in Kafka, a transaction goes on without a deleted topic. To stay atomic it must end the same way there, if the topic returns.
    private MetadataState DecidedInDeletedTopics(DecideTransaction c)
    {
        var restorable = Restorable;
        foreach (var topic in Restorable.Undecided)
        {
            if (topic.Undecided.FirstOrDefault(txn => txn.TxnId == c.TxnId) is { } part)
            {
                var decided = topic with { Undecided = [.. topic.Undecided.Where(txn => txn.TxnId != c.TxnId)] };
                var offsets = part.Offsets.GroupBy(
                    o => o.GroupId, o => new SavedOffset(o.Partition, o.Offset, o.Note), Saved, StringComparer.Ordinal);
                restorable = restorable.Put(
                    c.Commit ? decided with { Commits = [.. topic.Commits, c.TxnId], Groups = [.. topic.Groups, .. offsets] } : decided);
            }
        }

        return this with { Restorable = restorable };
    }

    private MetadataState Restored(long lsn, DateTimeOffset at, RestoreTopic c)
    {
        var (kept, name) = (Restorable.Find(c.TopicId)!, c.Target());
        var config = NoConfig.AddRange(kept.Config);
        if (c.NewName is not null)
        {
            config = TopicCodec.WithAlias(config, c.NewName == name ? null : c.NewName);
        }

        // The origin is Kafka's topic id. Clients expect one name for an id, and a retired topic's may belong to its replacement.
        var origin = name == kept.Name && !kept.WasRetired ? kept.Origin : null;
        var next = Created(lsn, at, new CreateTopic(name, kept.Partitions, kept.ReplicationFactor, config));
        next = next.Continuing(at, kept, next.Topics[name] with { Origin = origin, BaseEpoch = kept.BaseEpoch });
        next = kept.Groups.Aggregate(next, (state, group) => state.WithOffsets(lsn, at, group, name));
        return kept.Undecided.Aggregate(next, (state, part) => state.Rejoined(part, name));
    }

    // Offsets and transactions come from the primary.
    private MetadataState RestoredCopy(long lsn, DateTimeOffset at, RestoreMirroredTopic c)
    {
        var next = Mirrored(lsn, at, c.Topic);
        return next.Continuing(at, Restorable.Find(c.TopicId)!, next.Topics[c.Topic.Name]);
    }

    private MetadataState Continuing(DateTimeOffset at, RestorableTopic kept, TopicState topic)
    {
        var restore = new TopicRestore(at, kept.Logs, kept.WasRetired ? null : kept.Origin, kept.Commits) { Before = kept.Tenure };
        return WithRestore(topic, restore) with { Restorable = Restorable.Remove(kept.TopicId), Retired = Retired.Remove(kept.TopicId) };
    }

    // A group that was left without offsets may have been removed since.
    private MetadataState WithOffsets(long lsn, DateTimeOffset at, SavedGroup group, string topic)
    {
        MetadataCommand create = group.Name is null
            ? new CreateConsumerGroup(group.GroupId, group.Protocol)
            : new SetGroupMembership(group.GroupId, group.Name, new GroupMembership(0, group.Protocol, null, null, []));
        return group.Offsets.Aggregate(
            Groups.ContainsKey(group.GroupId) ? this : Changed(lsn, at, create),
            (state, o) => state.Committed(at, new CommitOffset(group.GroupId, topic, o.Partition, o.Offset, o.Note)));
    }

    private MetadataState Rejoined(KafkaTransaction part, string topic)
    {
        if (Transactions.ById.GetValueOrDefault(part.TxnId) is not { Phase: TransactionPhase.Ongoing } open)
        {
            return this;
        }

        var renamed = open.Header() with
        {
            Partitions = [.. part.Partitions.Select(p => p with { Topic = topic })],
            Offsets = [.. part.Offsets.Select(o => o with { Topic = topic })],
        };
        return this with { Transactions = Transactions.With(open.Merge(renamed)) };
    }
}
