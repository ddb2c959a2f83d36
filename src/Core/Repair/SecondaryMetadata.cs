using Baton.Core.Metadata;
using Baton.Core.Pairs.Mirroring;
using Baton.Core.Promotion;
using Baton.Core.Restore;
using Baton.Core.Runtime.Json;

namespace Baton.Core.Repair;

/// <summary><c>POST /mirror/metadata-copy</c>: asks a secondary for what it has of its primary's metadata.</summary>
/// <param name="ClusterId">The primary.</param>
public sealed record SecondaryMetadataRequest(string ClusterId) : IRequestBody;

/// <summary>What a secondary has of its primary's metadata.</summary>
/// <param name="ClusterId">The secondary.</param>
/// <param name="Metadata">All of it; null if the cluster does not follow that primary.</param>
/// <param name="Cut">The cut of its groups and transactions, dated by its last confirmation; null if it has none.</param>
/// <param name="CutLsn">The cut's LSN at the primary. It is null if the metadata leader has changed since the last cut.</param>
public sealed record SecondaryMetadata(string ClusterId, PortableMetadata? Metadata = null, MirrorCut? Cut = null, long? CutLsn = null)
{
    /// <summary>What a cluster that has <paramref name="state"/> tells <paramref name="primary"/>.</summary>
    public static SecondaryMetadata Of(MetadataState state, string clusterId, string primary)
    {
        ArgumentNullException.ThrowIfNull(state);
        if (state.Mirror is not { IsCopy: true } mirror || mirror.Source != primary)
        {
            return new SecondaryMetadata(clusterId);
        }

        var restores = RestoreSync.Between(before: null, state);
        var metadata = PortableMetadata.Between(before: null, state, clusterId) with { Restores = restores };
        return new SecondaryMetadata(clusterId, metadata, state.Cut);
    }

    /// <summary>Whether it has all that the primary had acknowledged of <paramref name="state"/>, and may have more.</summary>
    /// <param name="state">The primary's metadata before some lost commands.</param>
    /// <param name="lastAt">The time of its last record; null if it has none.</param>
    internal bool IsAheadOf(MetadataState state, DateTimeOffset? lastAt)
    {
        if (Metadata is null || Cut is null || (state.Mirror is { } own && own.Lineage != Metadata.State.Lineage))
        {
            return false;
        }

        return CutLsn is { } lsn ? lsn > state.LastLsn : Cut.IsSynchronous || lastAt is null || Cut.At >= lastAt;
    }

    /// <summary>Gives the topics from <paramref name="firstLostLsn"/> on their true time of creation, and their configs.</summary>
    internal MetadataState WithLostCreations(MetadataState state, string primary, long firstLostLsn)
    {
        foreach (var theirs in (Metadata?.Topics ?? []).Where(t => t.Origin.ClusterId == primary && t.Origin.TopicId >= firstLostLsn))
        {
            if (state.Topics.TryGetValue(theirs.Name, out var topic) && topic.TopicId == theirs.Origin.TopicId)
            {
                state = WithConfig(state, topic with { CreatedAt = theirs.Origin.CreatedAt, BaseEpoch = theirs.BaseEpoch }, theirs);
            }
        }

        return state;
    }

    /// <summary>Takes its users, ACLs, quotas, configs and restores. Only if it <see cref="IsAheadOf"/> the state.</summary>
    internal MetadataState WithDefinitions(MetadataState state, string primary, DateTimeOffset at)
    {
        var theirs = Metadata!;
        foreach (var topic in SharedTopics(state, primary))
        {
            state = WithConfig(state, state.Topics[topic.Name] with { ReplicationFactor = topic.ReplicationFactor }, topic);
        }

        state = state with { Mirror = state.Mirror is { } mirror ? mirror with { SyncTopics = theirs.State.SyncTopics } : null };
        state = Applied(state, at, UserSync.Commands(state.UserTable, theirs.Users!));
        state = Applied(state, at, GroupConfigSync.Commands(state, theirs));
        return Applied(state, at, RestoreSync.Commands(state, theirs));
    }

    /// <summary>Takes its groups, offsets and transactions. Only if it <see cref="IsAheadOf"/> the state.</summary>
    /// <remarks>An offset that it lacks stays: it may be one of a topic that is not mirrored, or that is still being copied.</remarks>
    internal MetadataState WithProgress(MetadataState state, string primary, DateTimeOffset at)
    {
        var transactions = Metadata!.Transactions;
        var shared = SharedTopics(state, primary).Select(topic => topic.Name).ToHashSet(StringComparer.Ordinal);
        state = Applied(state, at, transactions?.Updates(state.Transactions) ?? []);
        foreach (var theirs in Metadata.Groups)
        {
            var own = state.Groups.GetValueOrDefault(theirs.GroupId);
            var commits = theirs.Offsets.Where(offset => shared.Contains(offset.Topic) && IsNews(offset, own))
                .Select(offset => new CommitOffset(theirs.GroupId, offset.Topic, offset.Partition, offset.Offset, offset.Note));
            state = Applied(state, at, [.. MetadataSync.Members(state, own, theirs), .. commits]);
        }

        return Applied(state, at, transactions?.Removals(state.Transactions, isComplete: true) ?? []);
    }

    // A secondary notes a first commit that its cut lacks as lost. That must not replace a real one.
    private static bool IsNews(PortableOffset theirs, ConsumerGroup? group) =>
        group?.OffsetOf(theirs.Topic, theirs.Partition) is not { } own
        || ((own.Offset, own.Note) != (theirs.Offset, theirs.Note)
            && new SavedOffset(theirs.Partition, theirs.Offset, theirs.Note).State().Kind != OffsetKind.Lost);

    private static MetadataState WithConfig(MetadataState state, TopicState topic, PortableTopic theirs) =>
        state with { Topics = state.Topics.SetItem(topic.Name, topic with { Config = topic.Config.Clear().AddRange(theirs.Config) }) };

    private static MetadataState Applied(MetadataState state, DateTimeOffset at, IEnumerable<MetadataCommand> commands) =>
        commands.Aggregate(state, (next, command) => next.ApplyAt(next.LastLsn, at, command));

    private List<PortableTopic> SharedTopics(MetadataState state, string primary) =>
        [.. Metadata!.Topics.Where(theirs => state.Topics.GetValueOrDefault(theirs.Name)?.OriginIn(primary) == theirs.Origin)];
}
