using Baton.Core.Coordination.Groups;
using Baton.Core.Metadata;

namespace Baton.Core.Pairs.Mirroring;

/// <summary>
/// Marks each partition on a secondary where the primary has a group's commit and the cut has none. Without the mark, a promotion would
/// leave that group to <c>auto.offset.reset</c>, which skips to the end by default. A group that has never committed gets no mark.
/// Marks take effect together with the cut of their response, so no crash leaves a cut that has removed them.
/// </summary>
public static class FirstCommitSync
{
    /// <summary>The commands of <paramref name="cut"/>, with those for the marks.</summary>
    /// <param name="cut">The staged commands and their <see cref="SetCut"/>, or none.</param>
    /// <param name="state">The secondary's metadata before them.</param>
    /// <param name="primary">The response.</param>
    internal static IEnumerable<MetadataCommand> AddTo(IReadOnlyList<MetadataCommand> cut, MetadataState state, PortableMetadata primary)
    {
        // A secondary without a cut takes all groups of a complete response.
        if ((!primary.IsComplete ? primary.FirstCommits : state.Cut is null ? null : OfComplete(state, primary)) is not { } news)
        {
            return cut;
        }

        var commands = Commands(cut.Aggregate(state, Applied), news);
        if (cut is not [.., SetCut last])
        {
            return [.. cut, .. commands];
        }

        var staged = commands.Select((command, index) => new StageCommand(last.Staged + index, command));
        return [.. cut.SkipLast(1), .. staged, last with { Staged = last.Staged + commands.Count }];
    }

    private static List<MetadataCommand> Commands(MetadataState state, FirstCommits news)
    {
        var commands = new List<MetadataCommand>();
        foreach (var commit in news.Changed)
        {
            var id = KafkaNames.GroupOf(commit.Group);
            var stored = state.Groups.GetValueOrDefault(id)?.OffsetOf(commit.Topic, commit.Partition);
            var needsMark = commit.CommittedLsn is not null;
            if (FirstCommits.CommittedLsn(stored) is not null || needsMark == IsMark(stored))
            {
                continue;
            }

            if (!state.Groups.ContainsKey(id))
            {
                Add(new SetGroupMembership(id, commit.Group, new GroupMembership(0, null, null, null, [])));
            }

            var next = needsMark ? OffsetState.Lost : OffsetState.Deleted;
            Add(next.StoreIn(id, commit.Topic, commit.Partition));
        }

        // Any other group goes with a cut.
        var unused = news.DeletedGroups.Where(id => state.Groups.GetValueOrDefault(id) is { Generation: 0, Members.IsEmpty: true } group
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

    // The next cut is complete too, and deletes the groups that are gone.
    private static FirstCommits OfComplete(MetadataState state, PortableMetadata primary)
    {
        var listed = from theirs in primary.Groups
                     where theirs.Name is not null
                     from o in theirs.Offsets
                     select new FirstCommit(theirs.Name!, o.Topic, o.Partition, FirstCommits.CommittedLsn(new(o.Offset, o.Note, default)));
        var topics = primary.Topics.Select(t => t.Name).ToHashSet(StringComparer.Ordinal);
        var gone = Marks(state).Where(mark => mark.Group.Name is not null && topics.Contains(mark.Topic))
            .Select(mark => new FirstCommit(mark.Group.Name!, mark.Topic, mark.Partition, null));
        return new([.. listed.Concat(gone).DistinctBy(commit => (commit.Group, commit.Topic, commit.Partition))], []);
    }

    private static bool IsMark(GroupOffset? stored) => OffsetState.Of(stored).Kind == OffsetKind.Lost;

    private static IEnumerable<(ConsumerGroup Group, string Topic, int Partition)> Marks(MetadataState state) =>
        from known in state.Groups.Values
        from topic in known.Offsets
        from offset in topic.Value
        where IsMark(offset.Value)
        select (known, topic.Key, offset.Key);

    private static MetadataState Applied(MetadataState state, MetadataCommand command) =>
        state.Apply(state.LastLsn + 1, DateTimeOffset.UnixEpoch, command);
}
