using Baton.Core.Metadata;
using Baton.Core.Pairs.Roles;
using Baton.Core.Runtime.Text;

namespace Baton.Core.Restore;

/// <summary>Warns of the parts of an application that a restore leaves in the present, while it returns the others to its moment.</summary>
/// <param name="plan">The restore.</param>
/// <param name="then">The metadata of its moment; null if that is gone, so that everything counts as changed since.</param>
/// <param name="links">The applications.</param>
internal sealed class LeftBehind(RestorePlan plan, MetadataState? then, ApplicationLinks links)
{
    private readonly MetadataState _now = plan.Now;

    /// <summary>The topics that return under names which applications use.</summary>
    private readonly HashSet<string> _topics = plan.Restore.Topics
        .Where(member => member.Name == member.Source && member.HasSource)
        .Select(member => KafkaNames.TopicOf(member.Name))
        .ToHashSet(StringComparer.Ordinal);

    private readonly HashSet<string> _groups =
        plan.Restore.Positions.Select(position => position.GroupId).ToHashSet(StringComparer.Ordinal);

    private List<ApplicationLink> Affected => field ??= [.. links.All.Concat(ByNames()).Where(IsAffected)];

    /// <summary>What the applications read in topics that are not restored.</summary>
    private List<(string GroupId, string Topic)> Reads =>
        field ??= [.. Affected.SelectMany(link => link.Reads).Where(read => !_topics.Contains(read.Topic)).Distinct()];

    /// <summary>The topics that they have written since, and that stay.</summary>
    private List<string> Outputs => field ??= InOrder(
        from link in Affected
        from write in link.Writes
        where !_topics.Contains(write.Key) && _now.Topics.ContainsKey(write.Key)
        where write.Value > (RestoredToMomentAt(write.Key) ?? plan.Restore.Moment) || WasReplaced(write.Key)
        select write.Key);

    /// <summary>The topics that they read, that were replaced since, and that stay.</summary>
    private List<string> Inputs =>
        field ??= InOrder(Reads.Select(read => read.Topic).Where(WasReplaced).Except(Outputs, StringComparer.Ordinal));

    /// <summary>The ids of their groups that have moved since, and that stay.</summary>
    private List<string> Groups =>
        field ??= InOrder(Reads.Where(read => !_groups.Contains(read.GroupId) && HasMoved(read)).Select(read => read.GroupId));

    public RestoreScope Scope()
    {
        if (Outputs.Count + Inputs.Count + Groups.Count + plan.SkippedInputs.Count > 0 || TornBefore() is not null)
        {
            return RestoreScope.PartOfApplication;
        }

        var isLinked = Affected.Exists(link => link.Reads.Count > 0 || !_topics.IsSupersetOf(link.Writes.Keys));
        return isLinked ? RestoreScope.WholeApplication : RestoreScope.NoApplication;
    }

    public IEnumerable<string> Warnings()
    {
        if (TornBefore() is { } earlier)
        {
            yield return $"This brings back the result of restore {earlier.Id}, which returned only a part of an application. "
                + "So the application will skip input, or process it twice.";
        }

        if (Outputs.Count > 0)
        {
            yield return $"The application's transactions also write {NamesOf(Outputs)}, which stays as it is. "
                + "Its results will be there twice, or be missing.";
        }

        if (Inputs.Count > 0)
        {
            yield return $"The application's input {NamesOf(Inputs)} was replaced after that moment, and stays as it is. "
                + "Its messages and the restored results may disagree.";
        }

        foreach (var group in Groups)
        {
            var read = InOrder(Reads.Where(r => r.GroupId == group).Select(r => r.Topic));
            yield return $"The application's group {Names.Shown(NameOf(group))} stays where it is in {NamesOf(read)}. "
                + "So the application will skip input, or process it twice.";
        }

        foreach (var advice in Advice([.. Outputs.Concat(Inputs).Where(ExistedThen)], Groups).Concat(OtherReaders(Groups)))
        {
            yield return advice;
        }
    }

    private static List<string> InOrder(IEnumerable<string> names) =>
        [.. names.Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal)];

    /// <summary>For an undo: the restore that last gave a returning topic its name, if that one has left a part behind.</summary>
    private RestoreRecord? TornBefore() => plan.Restore.Topics.Where(member => member.Result is not null)
        .Select(member => _now.Restores.FindLast(
            r => r is { State: RestoreState.Done, IsOfDeletedTopic: false } && r.Topics.Any(m => m.Result == member.Result)))
        .FirstOrDefault(restore => restore?.Scope == RestoreScope.PartOfApplication);

    private IEnumerable<string> Advice(List<string> topics, List<string> groups)
    {
        if (topics.Count + groups.Count == 0)
        {
            yield break;
        }

        var restore = plan.Restore;
        var groupNames = groups.ConvertAll(NameOf);
        var whole = new RestoreRequest(InOrder(_topics.Concat(topics).Select(KafkaNameOf)), restore.Request.At ?? restore.Moment)
        {
            Replaces = true,
            Groups = InOrder(RestoreViews.GroupsOf(restore).Concat(groupNames)),
        };
        var missing = topics.Select(KafkaNameOf).Concat(groupNames.Select(name => CommandLines.Option("--group", name)));
        var how = restore.Request.Undoes is null ? $"add {InWords.Few([.. missing])}" : "restore it to that moment instead";
        yield return $"To return all of the application, {how}: `{RestoreLines.Of(whole)}`.";
    }

    /// <summary>Groups that read a restored topic and others, and that no transaction ties to it.</summary>
    private IEnumerable<string> OtherReaders(List<string> reported)
    {
        if (then is null || plan.Restore.Request.Undoes is not null)
        {
            return [];
        }

        var readers = _topics.SelectMany(topic => PastTopic.GroupsOf(then, topic))
            .DistinctBy(group => group.GroupId, StringComparer.Ordinal);
        return from reader in readers
               where !_groups.Contains(reader.GroupId) && !reported.Contains(reader.GroupId)
               let others = InOrder(reader.Offsets.Keys.Where(topic => !_topics.Contains(topic)))
               where others.Count > 0
               let name = reader.Name ?? reader.GroupId
               select $"Group {Names.Shown(name)} also reads {NamesOf(others)}. To return it to the same moment there, "
                   + $"add {CommandLines.Option("--group", name)}.";
    }

    /// <summary>Kafka Streams names its internal topics after its group, also when it uses no transactions.</summary>
    private IEnumerable<ApplicationLink> ByNames()
    {
        var internals = _topics.Where(topic => KafkaNameOf(topic).EndsWith("-changelog", StringComparison.Ordinal)
            || KafkaNameOf(topic).EndsWith("-repartition", StringComparison.Ordinal)).ToList();
        foreach (var group in internals.Count == 0 ? [] : _now.Groups.Values)
        {
            var link = new ApplicationLink();
            foreach (var topic in internals.Where(topic => KafkaNameOf(topic).StartsWith($"{group.Name}-", StringComparison.Ordinal)))
            {
                link.Writes[topic] = plan.Restore.Moment;
            }

            link.Reads.UnionWith(group.Offsets.Keys.Select(topic => (group.GroupId, topic)));
            if (link.Writes.Count > 0)
            {
                yield return link;
            }
        }
    }

    private bool ExistedThen(string topic) => then?.Topics.ContainsKey(topic) != false;

    private bool IsAffected(ApplicationLink link) =>
        _topics.Overlaps(link.Writes.Keys) || link.Reads.Any(read => _topics.Contains(read.Topic) || _groups.Contains(read.GroupId));

    /// <summary>When another restore has returned the topic to the same moment, with the same transactions; null if none has.</summary>
    private DateTimeOffset? RestoredToMomentAt(string topic)
    {
        var present = _now.Topics[topic];
        var hadOpenTransactions = then?.Transactions.ById.IsEmpty != true;
        var isSame = present.Lifecycle.LastRun is { } run && run.At == plan.Restore.Request.At && (run.IsWhole || !hadOpenTransactions);
        return isSame ? present.CreatedAt : null;
    }

    private bool WasReplaced(string topic) => _now.Topics.TryGetValue(topic, out var present) && RestoredToMomentAt(topic) is null
        && (then is null ? present.CreatedAt > plan.Restore.Moment : IsOtherThan(present, then.Topics.GetValueOrDefault(topic)));

    private static bool IsOtherThan(TopicState present, TopicState? earlier) =>
        earlier is not null && earlier.TopicId != present.TopicId;

    private bool HasMoved((string GroupId, string Topic) read) =>
        _now.Topics.ContainsKey(read.Topic) && (then is null || !OffsetsIn(then, read).SequenceEqual(OffsetsIn(_now, read)));

    private static IEnumerable<(int Partition, long Offset)> OffsetsIn(MetadataState state, (string GroupId, string Topic) read) =>
        from stored in state.Groups.GetValueOrDefault(read.GroupId)?.Offsets.GetValueOrDefault(read.Topic)?.AsEnumerable() ?? []
        let commit = CommittedOffset.Of(stored.Value)
        where commit is not null
        select (stored.Key, commit.Value.Offset);

    private string NameOf(string groupId) =>
        (_now.Groups.GetValueOrDefault(groupId) ?? then?.Groups.GetValueOrDefault(groupId))?.Name ?? groupId;

    private string KafkaNameOf(string topic) =>
        plan.Restore.Topics.FirstOrDefault(member => KafkaNames.TopicOf(member.Name) == topic)?.Name
        ?? MirrorAccess.KafkaNameOf(topic, _now.Topics.ContainsKey(topic) ? _now : then ?? _now);

    private string NamesOf(List<string> topics) => InWords.Few(topics.ConvertAll(KafkaNameOf));
}
