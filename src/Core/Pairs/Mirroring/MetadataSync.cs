using System.Text.Json;
using Baton.Core.Coordination.ModernGroups;
using Baton.Core.Metadata;
using Baton.Core.Pairs.Protection;
using Baton.Core.Promotion;
using Baton.Core.Runtime.Json;

namespace Baton.Core.Pairs.Mirroring;

/// <summary>
/// The commands that make a secondary's metadata say what the primary's says. They are worked out from the two states, so they may be
/// written in several batches: after a crash between two, a complete <see cref="PortableMetadata"/> gives the rest.
/// <para>
/// Removals come first, while the old mirror state still tells whether a topic was deleted at the primary or never got there. Users and the
/// new state come next, so that no partition is filled before the epoch is durable. Groups and transactions come last, and take effect at
/// once.
/// </para>
/// </summary>
/// <param name="own">The secondary's metadata.</param>
/// <param name="primary">What the primary has sent.</param>
/// <param name="clusterId">The secondary.</param>
public sealed class MetadataSync(MetadataState own, PortableMetadata primary, string clusterId)
{
    private readonly Dictionary<string, PortableTopic> _topics = primary.Topics.ToDictionary(t => t.Name, StringComparer.Ordinal);

    /// <summary>
    /// Topics of the secondary that another topic of the same name replaces. One that has no record yet can become the copy.
    /// </summary>
    public IEnumerable<TopicState> Namesakes => Candidates.Where(t => !WasFollowing(t)
        && _topics.TryGetValue(t.Name, out var theirs) && theirs.Origin != t.OriginIn(clusterId) && t.PartitionCount <= theirs.Partitions);

    /// <summary>When the request was sent.</summary>
    public DateTimeOffset AskedAt { get; init; }

    /// <summary>See <see cref="MirrorCut.IsOnlySecondary"/>.</summary>
    public bool IsOnlySecondary { get; init; }

    /// <summary>The cut of the secondary's metadata, if that may outlast these commands: see <see cref="KeptCut"/>.</summary>
    public MirrorCut? CutToKeep { get; init; }

    /// <summary>
    /// Deleted topics that stay until the next cut, which has the results of their records. The caller adds them to the next response's
    /// deletions. They cannot stay once the primary adds partitions: those may need their name or their room, and the cut waits for them.
    /// A topic that is deleted ahead of its cut can still be restored.
    /// </summary>
    public IReadOnlyList<string> Deferred => own.Cut is null || primary.Cut is not null
        || primary.Topics.Any(t => !own.Topics.TryGetValue(t.Name, out var had) || !CanContinue(had) || had.PartitionCount < t.Partitions)
        ? []
        : [.. Candidates.Where(t => WasFollowing(t) && !_topics.ContainsKey(t.Name)).Select(t => t.Name)];

    private IEnumerable<TopicState> Candidates => primary.IsComplete
        ? own.Topics.Values.Where(t => _topics.ContainsKey(t.Name) || primary.State.Topics.Matches(t))
        : _topics.Keys.Union(primary.DeletedTopics, StringComparer.Ordinal).Select(own.Topics.GetValueOrDefault).OfType<TopicState>();

    /// <summary>The commands, in order.</summary>
    /// <param name="source">The primary's id.</param>
    /// <param name="version">The secondary's configuration version.</param>
    /// <param name="empty">Names of those <see cref="Namesakes"/> whose partitions have no record.</param>
    public IReadOnlyList<MetadataCommand> Commands(string source, long version, IReadOnlySet<string> empty)
    {
        ArgumentNullException.ThrowIfNull(empty);
        var (commands, state) = (new List<MetadataCommand>(), own);
        var staying = empty.Concat(Deferred).ToHashSet(StringComparer.Ordinal);
        foreach (var topic in Candidates.Where(t => !staying.Contains(t.Name) && !CanContinue(t)))
        {
            Add(WasFollowing(topic) ? new DeleteTopic(topic.Name, topic.TopicId) : new RetireTopic(topic.Name, topic.TopicId));
        }

        // Before the topics, so that a user whom the primary does not know never sees one of them. And before the state, with which a
        // former primary serves named users again.
        commands.AddRange(primary.Users is { } users ? UserSync.Commands(own.UserTable, users) : []);
        if (primary.State.FollowedBy(own.Mirror, source, version).WithUnmarkedCommitsOf(own) is var mirror && mirror != own.Mirror)
        {
            Add(new SetMirrorState(mirror));
        }

        foreach (var topic in primary.Topics.Where(t => !IsSame(state.Topics.GetValueOrDefault(t.Name), t)))
        {
            Add(new MirrorTopic(topic));
        }

        // MirrorTopic leaves the factor of an existing topic, and stored logs must replay as they did.
        foreach (var topic in primary.Topics.Where(t => state.Topics[t.Name].ReplicationFactor != t.ReplicationFactor))
        {
            Add(new SetReplicationFactor(topic.Name, topic.ReplicationFactor));
        }

        commands.AddRange(RestoreSync.Commands(own, primary));
        commands.AddRange(GroupConfigSync.Commands(own, primary));
        commands.AddRange(FirstCommitSync.AddTo([.. Staged(state)], state, primary));
        return commands;

        void Add(MetadataCommand command)
        {
            commands.Add(command);
            state = state.Apply(state.LastLsn + 1, DateTimeOffset.UnixEpoch, command);
        }
    }

    // A secondary without a cut takes the groups of a complete response, so that it has some during its first fill.
    private IEnumerable<MetadataCommand> Staged(MetadataState state)
    {
        if (state.Cut is null && KeptCut.Across(CutToKeep, own, state) is { } kept)
        {
            var offsets = KeptCut.RestoredOffsets(own, primary).Select((command, index) => new StageCommand(index, command)).ToList();
            return [.. offsets, kept with { Staged = offsets.Count }];
        }

        if ((primary.Cut?.Changes ?? (primary.IsComplete && state.Cut is null ? primary : null)) is not { IsEmpty: false } changes)
        {
            return [];
        }

        // Under RPO 0 a cut has passed no barrier, and only continues the previous one.
        var isInterrupted = own.Cut is not null && state.Cut is null;
        var cut = primary.Cut is not { } taken || isInterrupted
            ? null
            : new MirrorCut(AskedAt.AddMilliseconds(taken.TakenAfterMs), changes.State.Sync is { Phase: SyncPhase.On }, IsOnlySecondary);
        if (cut is not null && primary.Cut!.IncompleteTopics is { } incomplete)
        {
            cut = KeptCut.Partial(cut, incomplete, own with { Mirror = state.Mirror });
        }

        var staged = GroupsAndTransactions(state, changes).Select((command, index) => new StageCommand(index, command)).ToList();
        return [.. staged, new SetCut(staged.Count, state.Retired.Count, cut)];
    }

    private IEnumerable<MetadataCommand> GroupsAndTransactions(MetadataState state, PortableMetadata changes)
    {
        var transactions = changes.Transactions ?? (changes.IsComplete ? PortableTransactions.None : null);
        return
        [
            .. transactions?.Updates(state.Transactions) ?? [],
            .. changes.Groups.SelectMany(g => Updates(state, g)),
            .. transactions?.Removals(state.Transactions, changes.IsComplete) ?? [],
            .. GoneGroups(changes).SelectMany(id => Removals(state, id)),
        ];
    }

    // A topic cannot lose partitions, so one that grew only on the old primary is replaced too.
    private bool CanContinue(TopicState topic) =>
        _topics.TryGetValue(topic.Name, out var theirs) && theirs.Origin == topic.OriginIn(clusterId)
            && topic.PartitionCount <= theirs.Partitions;

    // Within one epoch a copy has nothing of its own: what the primary lacks was deleted there. A cluster that was primary itself may have
    // more than its source, which can still be in that epoch if it has not heard of its own promotion yet.
    private bool WasFollowing(TopicState topic) => own.Mirror is { IsCopy: true } mirror
        && (mirror.Lineage, mirror.Epoch) == (primary.State.Lineage, primary.State.Epoch)
        && mirror.Topics.Matches(topic);

    private bool IsSame(TopicState? topic, PortableTopic theirs) => topic is not null
        && (topic.OriginIn(clusterId), topic.PartitionCount, topic.Config.Count) == (theirs.Origin, theirs.Partitions, theirs.Config.Count)
        && theirs.Config.All(entry => topic.Config.Contains(entry));

    private IEnumerable<string> GoneGroups(PortableMetadata changes) => changes.IsComplete
        ? own.Groups.Keys.Except(changes.Groups.Select(g => g.GroupId), StringComparer.Ordinal)
        : changes.DeletedGroups.Where(own.Groups.ContainsKey);

    private IEnumerable<MetadataCommand> Updates(MetadataState state, PortableGroup theirs)
    {
        var group = state.Groups.GetValueOrDefault(theirs.GroupId);
        foreach (var command in Members(state, group, theirs))
        {
            yield return command;
        }

        var offsets = group is null || theirs.IsPartial ? [] : PortableMetadata.OffsetsOf(group, state, primary.State.Topics);
        var onlyHere = offsets.ExceptBy(theirs.Offsets.Select(o => (o.Topic, o.Partition)), o => (o.Topic, o.Partition));
        foreach (var offset in theirs.Offsets.Concat(onlyHere.Select(Cleared)).Except(offsets))
        {
            yield return new CommitOffset(theirs.GroupId, offset.Topic, offset.Partition, offset.Offset, offset.Note);
        }
    }

    // A group is emptied before it changes its protocol, but the secondary may not have seen that moment.
    internal static IEnumerable<MetadataCommand> Members(MetadataState state, ConsumerGroup? group, PortableGroup theirs)
    {
        var id = theirs.GroupId;
        MetadataCommand[] emptied = group is { Members.IsEmpty: false } ? [new UpdateConsumerGroup(id, GroupState.Empty, Members: [])] : [];
        if (theirs is { Name: { } modernName, Modern: { } change })
        {
            var next = change.ApplyTo(theirs.IsModernPartial ? group?.Modern : null);
            return group?.Modern is not { } known ? [.. emptied, .. IdleState.Dated(state, id, modernName, next)]
                : ModernGroupChange.Between(known, next) == new ModernGroupChange(known.Epoch, known.Assignor) ? []
                : IdleState.Dated(state, id, modernName, next);
        }

        if (theirs is { Name: { } name, Membership: { } membership }
            && (group?.Name != name || group.Modern is not null || Json(group.Membership) != Json(membership)))
        {
            return [.. group?.Modern is null ? [] : emptied, .. IdleState.Dated(state, new SetGroupMembership(id, name, membership))];
        }

        return group is null ? [new CreateConsumerGroup(id, theirs.Protocol)] : [];
    }

    // A group that has offsets on topics which are not mirrored keeps those.
    private IEnumerable<MetadataCommand> Removals(MetadataState state, string groupId)
    {
        var group = state.Groups[groupId];
        if (group.Offsets.Keys.Any(t => !primary.State.Topics.Matches(state.Topics[t])))
        {
            return Updates(state, new PortableGroup(groupId, null, null, null, []));
        }

        return group.Members.IsEmpty
            ? [new DeleteConsumerGroup(groupId)]
            : [new UpdateConsumerGroup(groupId, GroupState.Empty, Members: []), new DeleteConsumerGroup(groupId)];
    }

    private static PortableOffset Cleared(PortableOffset offset) => offset with { Offset = 0, Note = null };

    private static string Json(Coordination.Groups.GroupMembership? membership) => JsonSerializer.Serialize(membership, BatonJson.Options);
}
