using Baton.Core.Metadata;
using Baton.Core.Restore;

namespace Baton.Core.Monitoring.Audit;

/// <summary>
/// A secondary gets a restore as single changes of topics and groups. The command that undoes one of them would tear the application, so
/// its entry names the restore's undo instead.
/// </summary>
internal static class MirroredRestores
{
    /// <summary>The change of a topic that <paramref name="commands"/> delete.</summary>
    public static MetadataChange OfTopic(MetadataChange change, TopicState? topic, IEnumerable<MetadataCommand> commands) =>
        change.Undo.Count > 0 ? WithUndoOf(change, FindReplacing(topic, commands)) : change;

    /// <summary>
    /// The reset of a group by <paramref name="commits"/>. Those in restored topics are among the swap's <paramref name="commands"/>.
    /// Those in other topics arrive with a later cut.
    /// </summary>
    public static MetadataChange OfGroup(
        MetadataChange change, MetadataState state, IEnumerable<CommitOffset> commits, IEnumerable<MetadataCommand> commands)
    {
        var topics = commits.Select(commit => commit.Topic).Distinct(StringComparer.Ordinal);
        var swapping = topics.Select(topic => FindReplacing(state.Topics.GetValueOrDefault(topic), commands)).OfType<RestoreRecord>();
        var swapped = state.Restores.FindLast(r => r.SwappedAfter is not null && commits.Any(commit => r.Positions.Any(IsOf(commit))));
        return WithUndoOf(change, swapping.FirstOrDefault() ?? swapped);

        static Func<RestorePosition, bool> IsOf(CommitOffset commit) => position => position.GroupId == commit.GroupId
            && position.Topic == commit.Topic
            && position.To.Contains(new SavedOffset(commit.Partition, commit.Offset, commit.Note));
    }

    private static RestoreRecord? FindReplacing(TopicState? topic, IEnumerable<MetadataCommand> commands) =>
        commands.OfType<PutRestore>().Select(put => put.Restore)
            .FirstOrDefault(restore => topic?.Origin is { } origin && restore.Topics.Any(member => member.Replaced == origin));

    private static MetadataChange WithUndoOf(MetadataChange change, RestoreRecord? restore) =>
        restore is null ? change : change with { Undo = [UndoCommands.UndoRestore(restore.Id)] };
}
