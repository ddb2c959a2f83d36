using Baton.Core.Groups;
using Baton.Core.Metadata;

namespace Baton.Core.Mirror;

/// <summary>
/// Keeps a <see cref="StartPosition"/> on a secondary wherever the primary has a position and the cut has no commit. Without one, a
/// promotion would leave the group to <c>auto.offset.reset</c>, which skips to the end by default.
/// <code>
/// the primary has                            the secondary stores
/// a start                                    that start
/// a commit                                   the earliest start that either cluster knows
/// a commit before that start, or no start    an unknown start
/// nothing any more                           nothing
/// </code>
/// Starts take effect together with the cut of their response, so no crash leaves a cut that has removed them.
/// </summary>
public static class StartSync
{
    /// <summary>The commits with which a lossy promotion returns groups to their starts.</summary>
    public static IEnumerable<CommitOffset> Commits(MetadataState state) =>
        from start in Stored(state)
        let note = start.Lsn == StartPosition.Unknown ? StartPosition.LogStart.EncodeNote() : null
        select new CommitOffset(start.Group.GroupId, start.Topic, start.Partition, start.Lsn, note);

    /// <summary>The commands of <paramref name="cut"/>, with those for the starts.</summary>
    /// <param name="cut">The staged commands and their <see cref="SetCut"/>, or none.</param>
    /// <param name="state">The secondary's metadata before them.</param>
    /// <param name="primary">The response.</param>
    internal static IEnumerable<MetadataCommand> AddTo(IReadOnlyList<MetadataCommand> cut, MetadataState state, PortableMetadata primary)
    {
        // A secondary without a cut takes all groups of a complete response.
        if ((!primary.IsComplete ? primary.Starts : state.Cut is null ? null : OfComplete(state, primary)) is not { } starts)
        {
            return cut;
        }

        var commands = Commands(state, cut.Aggregate(state, Applied), starts);
        if (cut is not [.., SetCut last])
        {
            return [.. cut, .. commands];
        }

        var staged = commands.Select((command, index) => new StageCommand(last.Staged + index, command));
        return [.. cut.SkipLast(1), .. staged, last with { Staged = last.Staged + commands.Count }];
    }

    private static List<MetadataCommand> Commands(MetadataState beforeCut, MetadataState state, PortableStarts starts)
    {
        var commands = new List<MetadataCommand>();
        foreach (var start in starts.Changed)
        {
            var id = KafkaNames.GroupOf(start.Group);
            var stored = OffsetOf(state, id, start);
            var lsn = LsnOf(start, StartPosition.Of(OffsetOf(beforeCut, id, start)), StartPosition.Of(stored));
            if (PortableStarts.CommittedLsn(stored) is not null || lsn == StartPosition.Of(stored))
            {
                continue;
            }

            if (!state.Groups.ContainsKey(id))
            {
                Add(new SetGroupMembership(id, start.Group, new GroupMembership(0, null, null, null, [])));
            }

            Add(new CommitOffset(id, start.Topic, start.Partition, 0, lsn is null ? null : StartPosition.Note(lsn.Value)));
        }

        // Any other group goes with a cut.
        var unused = starts.DeletedGroups.Where(id => state.Groups.GetValueOrDefault(id) is { Generation: 0, Members.IsEmpty: true } group
            && group.Offsets.Values.SelectMany(p => p.Values).All(offset => CommittedOffset.Of(offset) is null));
        return [.. commands, .. unused.Select(id => new DeleteConsumerGroup(id))];

        // A topic that has diverged may have been retired since the request.
        void Add(MetadataCommand command)
        {
            if (MetadataFit.Problem(state, command) is null)
            {
                commands.Add(command);
                state = Applied(state, command);
            }
        }
    }

    private static long? LsnOf(PortableStart start, params long?[] known) =>
        start.CommittedLsn is null ? start.StartLsn
        : known.Append(start.StartLsn).Min() is { } lsn && lsn <= start.CommittedLsn ? lsn
        : StartPosition.Unknown;

    // The next cut is complete too, and deletes the groups that are gone.
    private static PortableStarts OfComplete(MetadataState state, PortableMetadata primary)
    {
        var listed = from theirs in primary.Groups
                     where theirs.Name is not null
                     from o in theirs.Offsets
                     let stored = new GroupOffset(o.Offset, o.Note, default)
                     let committed = PortableStarts.CommittedLsn(stored)
                     select new PortableStart(theirs.Name!, o.Topic, o.Partition, StartPosition.Of(stored), committed);
        var topics = primary.Topics.Select(t => t.Name).ToHashSet(StringComparer.Ordinal);
        var gone = Stored(state).Where(s => s.Group.Name is not null && topics.Contains(s.Topic))
            .Select(s => new PortableStart(s.Group.Name!, s.Topic, s.Partition, null, null));
        return new([.. (primary.Starts?.Changed ?? []).Concat(listed).Concat(gone).DistinctBy(s => (s.Group, s.Topic, s.Partition))], []);
    }

    private static IEnumerable<(ConsumerGroup Group, string Topic, int Partition, long Lsn)> Stored(MetadataState state) =>
        from known in state.Groups.Values
        from topic in known.Offsets
        from offset in topic.Value
        let lsn = StartPosition.Of(offset.Value)
        where lsn is >= 0 and < Api.ExactNumbers.End
        select (known, topic.Key, offset.Key, lsn.GetValueOrDefault());

    private static GroupOffset? OffsetOf(MetadataState state, string groupId, PortableStart start) =>
        state.Groups.GetValueOrDefault(groupId)?.OffsetOf(start.Topic, start.Partition);

    private static MetadataState Applied(MetadataState state, MetadataCommand command) =>
        state.Apply(state.LastLsn + 1, DateTimeOffset.UnixEpoch, command);
}
