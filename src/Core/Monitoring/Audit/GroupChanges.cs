using Baton.Core.Metadata;
using Baton.Core.Restore;
using Baton.Core.Runtime.Text;

namespace Baton.Core.Monitoring.Audit;

/// <summary>
/// Deletions of groups, and resets of their offsets. An admin client resets offsets with the same request with which a consumer that
/// assigns its own partitions commits. Such a commit is shown only if it moves an offset back, or if the group has had members.
/// </summary>
public static class GroupChanges
{
    /// <summary>How many commits of a series are shown.</summary>
    private const int ShownCommits = 10;

    /// <summary>Beyond this many characters of <c>--topic</c> options, the undo is for the whole group.</summary>
    private const int MaxScopeLength = 4_000;

    /// <summary>The deletions and resets among a client's commands, none of which comes from a Kafka group's member.</summary>
    public static IReadOnlyList<MetadataChange> OfClient(MetadataState state, IReadOnlyList<MetadataCommand> commands, DateTimeOffset at) =>
        [.. Resets(state, commands, at, isMirrored: false), .. DeletedBy(state, commands).Select(g => Deletion(state, g, at))];

    /// <summary>The same on a secondary, which cannot tell a deletion from an expiry, nor who has moved an offset forward.</summary>
    public static IReadOnlyList<MetadataChange> OfMirror(MetadataState state, IReadOnlyList<MetadataCommand> commands, DateTimeOffset at)
    {
        var applied = Applied(state, commands);
        var deletions = DeletedBy(state, applied).Select(group => Deletion(state, group, at)).Where(change => change.Undo.Count > 0);
        return [.. Resets(state, applied, at, isMirrored: true), .. deletions];
    }

    /// <summary>A reset or a deletion of offsets of the group that Kafka clients call <paramref name="name"/>.</summary>
    public static MetadataChange Reset(MetadataState state, string name, IEnumerable<CommitOffset> commits, DateTimeOffset at) =>
        Describe(name, MovesOf(state, commits), at);

    // A staged command takes effect with its cut, which may be in a later append.
    private static List<MetadataCommand> Applied(MetadataState state, IReadOnlyList<MetadataCommand> commands)
    {
        var (applied, staged) = (new List<MetadataCommand>(), state.Staged);
        foreach (var command in commands)
        {
            if (command is StageCommand stage)
            {
                staged = (stage.Index == 0 ? [] : staged).Add(stage.Command);
            }
            else
            {
                applied.AddRange(command is SetCut cut ? staged.Take(cut.Staged) : [command]);
            }
        }

        return applied;
    }

    private static IEnumerable<ConsumerGroup> DeletedBy(MetadataState state, IEnumerable<MetadataCommand> commands) =>
        commands.OfType<DeleteConsumerGroup>().Select(c => state.Groups.GetValueOrDefault(c.GroupId)).OfType<ConsumerGroup>();

    private static MetadataChange Deletion(MetadataState state, ConsumerGroup group, DateTimeOffset at)
    {
        var name = group.Name ?? group.GroupId;
        var cleared = group.Offsets.SelectMany(t => t.Value.Keys.Select(p => OffsetState.Deleted.StoreIn(group.GroupId, t.Key, p)));
        var was = Was(name, MovesOf(state, cleared));
        return Change("Deleted", name, Names.Shown(name)) with { Was = was, Undo = was is null ? [] : [ResetAsOf(name, at, [])] };
    }

    private static MetadataChange Change(string verb, string name, string subject) =>
        new(verb, "group", subject) { Resource = $"group {name}", IsInCut = true };

    private static IEnumerable<MetadataChange> Resets(
        MetadataState state, IEnumerable<MetadataCommand> commands, DateTimeOffset at, bool isMirrored)
    {
        foreach (var commits in commands.OfType<CommitOffset>().GroupBy(c => c.GroupId, StringComparer.Ordinal))
        {
            if (!state.Groups.TryGetValue(commits.Key, out var group))
            {
                continue;
            }

            var hadMembers = !isMirrored && (group.Modern is not null || group.Membership?.Generation > 0);
            var moves = MovesOf(state, commits.Where(c => group.Members.IsEmpty || c.Offset == 0)).FindAll(m => m.From != m.To);
            if (moves.Exists(m => m.From is not null && (hadMembers || m.To is null || m.To < m.From)))
            {
                var reset = Describe(group.Name ?? group.GroupId, moves, at) with { Series = new($"group {group.GroupId}", ShownCommits) };
                yield return isMirrored ? MirroredRestores.OfGroup(reset, state, commits, commands) : reset;
            }
        }
    }

    private static List<Move> MovesOf(MetadataState state, IEnumerable<CommitOffset> commits) =>
    [
        .. commits.Where(c => state.Topics.ContainsKey(c.Topic)).Select(c => new Move(
            state.Topics[c.Topic],
            c.Partition,
            CommittedOffset.Of(state.Groups.GetValueOrDefault(c.GroupId)?.OffsetOf(c.Topic, c.Partition))?.Offset,
            OffsetState.After(c).Commit?.Offset)),
    ];

    private static MetadataChange Describe(string name, List<Move> moves, DateTimeOffset at)
    {
        var (was, scope) = (Was(name, moves), Scope(moves));
        var undo = was is null
            ? CommandLines.Of("groups delete-offsets", name, scope)
            : ResetAsOf(name, at, scope.Length <= MaxScopeLength ? [scope] : []);
        var details = moves.ConvertAll(m => $"{m.TopicName}-{m.Partition} from {Shown(m.From)} to {Shown(m.To)}");
        return Change("Reset", name, $"{Names.Shown(name)} ({InWords.Few(details)})") with { Was = was, Undo = [undo] };
    }

    private static string Shown(long? offset) =>
        offset is null ? "none" : offset == CommittedOffset.LogStart.Offset ? "start" : $"{offset}";

    private static string? Was(string name, List<Move> moves) => moves.FindAll(m => m.From is not null) is { Count: > 0 } known
        ? $"{Names.Shown(name)} ({InWords.Few(known.ConvertAll(m => $"{m.TopicName}-{m.Partition} at {Shown(m.From)}"))})"
        : null;

    private static string ResetAsOf(string name, DateTimeOffset at, string[] scope) =>
        CommandLines.Of("groups reset", name, [CommandLines.Option("--as-of", UndoCommands.TimeBefore(at)), .. scope]);

    private static string Scope(IEnumerable<Move> moves) => string.Join(
        ' ',
        from topic in moves.GroupBy(m => m.TopicName, StringComparer.Ordinal)
        let partitions = topic.Select(m => m.Partition).Distinct().Order().ToList()
        let isWhole = partitions.Count == topic.First().Topic.PartitionCount
        select CommandLines.Option("--topic", isWhole ? topic.Key : $"{topic.Key}:{string.Join(',', partitions)}"));

    private readonly record struct Move(TopicState Topic, int Partition, long? From, long? To)
    {
        public string TopicName => Topic.KafkaName;
    }
}
