using Baton.Core.Coordination.OffsetResets;
using Baton.Core.Metadata;
using Baton.Core.Metadata.Topics;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Roles;
using Baton.Core.Runtime.Text;

namespace Baton.Core.Restore;

/// <summary>What a plan's warnings need besides the present metadata.</summary>
/// <param name="ClusterId">The cluster.</param>
/// <param name="Mirrored">The pair's topics; null without a pair.</param>
/// <param name="Defaults">The cluster's defaults for topics.</param>
/// <param name="Then">The metadata of the restore's time; null if an undo's is no longer kept.</param>
/// <param name="Links">The applications that use transactions.</param>
/// <param name="StartOffsets">The start of each partition in which a named group gets an offset, by its channel.</param>
public sealed record RestoreFacts(
    string ClusterId,
    TopicFilter? Mirrored,
    TopicDefaults Defaults,
    MetadataState? Then,
    ApplicationLinks Links,
    IReadOnlyDictionary<string, long> StartOffsets);

/// <summary>Puts a plan into words. Every warning about a restore or an undo comes from here.</summary>
public sealed class RestorePreviews(RestorePlan plan, RestoreFacts facts)
{
    private readonly MetadataState _now = plan.Now;
    private readonly RestoreRecord _restore = plan.Restore;
    private readonly RestoreTable _table = new(plan.Now, facts.ClusterId);

    /// <summary>The response for a request that would change nothing, since <paramref name="restore"/> is done or running.</summary>
    public static RestorePreview OfExisting(RestoreRecord restore) => RestorePreview.Of(
    [
        .. restore.Topics.Select(member => new RestorePreview([], [], [], [], IsDone: !restore.IsRunning)
        {
            Topic = member.Source,
            Id = restore.Id,
            IsRunning = restore.IsRunning,
            Moment = restore.Moment,
        }),
    ]);

    /// <summary>The warning for every new name, since a classic group's pattern is known only to its members.</summary>
    public static string PatternWarning(string name) =>
        $"A group that subscribes by a pattern which matches {name} reads it too, and so gets the same messages again.";

    /// <summary>The plan with the scope that its warnings have named, and with the log's start for each position below that.</summary>
    public RestorePlan ToStore()
    {
        var positions = _restore.Positions.Select(position => position with
        {
            To = [.. position.To.Select(to => Expired(position, to) > 0 ? OffsetState.LogStart.SaveFor(to.Partition) : to)],
        });
        var scope = new LeftBehind(plan, facts.Then, facts.Links).Scope();
        return plan with { Restore = _restore with { Scope = scope, Positions = [.. positions] } };
    }

    /// <summary>The response.</summary>
    public RestorePreview ToPreview()
    {
        var topics = _restore.Topics.Select((member, index) => plan.Sources.Count == 0 ? OfUndo(member) : Of(member, plan.Sources[index]))
            .Select(topic => topic with { Id = _restore.Id, Moment = _restore.Moment })
            .ToList();
        topics[0] = topics[0] with { Warnings = [.. OfWholeRestore(), .. topics[0].Warnings] };
        return RestorePreview.Of(topics);
    }

    private static string NameOf(ConsumerGroup group) => group.Name ?? group.GroupId;

    private static List<RestoredConfig> Differences(IReadOnlyDictionary<string, string> then, IReadOnlyDictionary<string, string> today) =>
    [
        .. TopicConfigTable.All.Select(c => new RestoredConfig(c.Name, then.GetValueOrDefault(c.Name), today.GetValueOrDefault(c.Name)))
            .Where(config => config.Then != config.Now),
    ];

    private RestorePreview Of(RestoreMember member, PastTopic past)
    {
        var source = past.Source;
        var replaced = _restore.Request.Replaces ? member.PresentIn(_now) : null;
        var today = replaced?.Config ?? past.ConfigIn(_now) ?? source.Config;
        List<string> groups = _restore.Request.WithoutGroups ? [] : [.. PastTopic.GroupsOf(past.Then, source.Name).Select(NameOf)];
        var saved = _restore.Request.WithoutGroups ? [] : past.Then.SavedGroupsOf(source.Name);
        List<string> warnings =
        [
            .. OfErasure(member, source.Config, today, replaced),
            .. OfRepeatingGroups(member, replaced, saved, source.PartitionCount),
            .. OfNewName(member),
            .. OfPair(member),
        ];
        if (replaced?.PartitionCount > source.PartitionCount)
        {
            warnings.Add(
                $"Topic {member.Name} keeps its {replaced.PartitionCount} partitions. Those from {source.PartitionCount} on are empty.");
        }

        return new RestorePreview(past.Channels, Differences(source.Config, today), groups, warnings, replaced is not null)
        {
            Topic = member.Source,
            ContinuesSource = replaced is not null && (replaced.Logs == source.Logs || PastOffsets.IsCopyOf(replaced, source)),
        };
    }

    private RestorePreview OfUndo(RestoreMember member)
    {
        var replaced = member.PresentIn(_now);
        if (_table.FindDeleted(member.Result) is not { } returning)
        {
            List<string> deletion = replaced is null ? [] : [$"Topic {member.Name} is deleted, since no topic had that name before."];
            deletion.AddRange(RestoreErasure.OfDeadlines(member.Name, deadlineMs: null, replaced?.Config, otherDeleted: 0));
            return new RestorePreview([], [], [], deletion, replaced is not null) { Topic = member.Name };
        }

        var today = replaced?.Config ?? returning.Config;
        var groups = returning.Groups.Select(group => group.Name ?? group.GroupId).Distinct(StringComparer.Ordinal).ToList();
        List<string> warnings =
        [
            .. OfErasure(member, returning.Config, today, replaced),
            .. OfRepeatingGroups(member, replaced, returning.Groups, returning.Partitions),
        ];
        if (replaced?.PartitionCount > returning.Partitions)
        {
            warnings.Add($"Topic {member.Name} returns to {InWords.Count(returning.Partitions, "partition")}. Restart its clients.");
        }

        return new RestorePreview([], Differences(returning.Config, today), groups, warnings, replaced is not null) { Topic = member.Name };
    }

    private IEnumerable<string> OfWholeRestore() =>
    [
        .. OfMoment(),
        .. OfOverlaps(),
        .. OfNamedGroups(),
        .. plan.SkippedInputs,
        .. new LeftBehind(plan, facts.Then, facts.Links).Warnings(),
        .. OfLocalState(),
    ];

    private IEnumerable<string> OfLocalState()
    {
        if (_restore.Request.Replaces && _restore.Topics.Any(member => member.HasSource && member.PresentIn(_now) is not null))
        {
            yield return RestoreLines.StopApplication;
        }
    }

    private IEnumerable<string> OfMoment()
    {
        if (_restore.Request.Undoes is { } id)
        {
            var undone = _now.FindRestore(id)!;
            if (undone.Owner?.Continues(_restore.Owner!) != true)
            {
                yield return "The primary has changed since that restore. The topics return with what this cluster had mirrored by then. "
                    + "If their application was running, or mirroring was behind, they and the groups may disagree.";
            }
        }
        else if (facts.Then is { Mirror.IsCopy: true, Cut: null })
        {
            yield return "This cluster was a secondary at that time, and had not caught up. So its topics and groups may disagree.";
        }
        else if (facts.Then is { Mirror.IsCopy: true, Cut: { } cut } && cut.At < _restore.Request.At)
        {
            yield return "This cluster was a secondary at that time. Transactions and group offsets return to an older moment, "
                + $"{InWords.ExactTime(cut.At)}, the last that it had mirrored whole by then. Later commits are left out.";
        }
    }

    private IEnumerable<string> OfOverlaps()
    {
        if (_restore.Request.Undoes is not null)
        {
            return [];
        }

        var topics = from member in _restore.Topics
                     let run = member.PresentIn(_now)?.Lifecycle.LastRun
                     where run is not null
                     select (StartedAt: DateTimeOffset.FromUnixTimeMilliseconds(run.StartedMs), Part: $"topic {member.Name}");
        var groups = from name in _restore.Request.Groups
                     let earlier = _now.Restores.FindLast(r => _table.Stands(r) && r.Positions.Any(position => position.Group == name))
                     where earlier is not null
                     select (earlier.StartedAt, Part: $"group {Names.Shown(name)}");
        return from overlap in topics.Concat(groups).ToLookup(shared => shared.StartedAt, shared => shared.Part)
               let earlier = _now.Restores.Find(r => r.StartedAt == overlap.Key)
               let id = earlier?.Id ?? "an earlier restore"
               select $"This overlaps {id} of {InWords.Time(overlap.Key)} in {InWords.Few([.. overlap])}. "
                   + $"All of this request is restored anew, without what was written there since.{OfTheRest(earlier)}";
    }

    // Topics that were restored together belong together, also where no transaction of that time shows it.
    private string OfTheRest(RestoreRecord? earlier)
    {
        var named = _restore.Topics.Select(member => member.Name);
        List<string> rest = [.. (earlier?.Topics ?? []).Select(member => member.Name).Except(named, StringComparer.Ordinal)];
        return rest.Count == 0 ? "" : $" That restore also returned {InWords.Few(rest)}, which this one leaves out, so they may disagree.";
    }

    private IEnumerable<string> OfNamedGroups()
    {
        foreach (var positions in _restore.Positions.GroupBy(position => position.Group, StringComparer.Ordinal))
        {
            var topics = positions.Select(position => MirrorAccess.KafkaNameOf(position.Topic, _now)).ToList();
            yield return $"Group {Names.Shown(positions.Key)} also returns to that moment in {InWords.Few(topics)}.";
        }

        foreach (var position in _restore.Positions)
        {
            var topic = _now.Topics[position.Topic];
            if (position.Commits(_now).Any(commit => IsReturnToStart(_now, commit)))
            {
                yield return $"Group {Names.Shown(position.Group)} lacked offsets in {topic.KafkaName} then, and will read those "
                    + "partitions from their start.";
            }

            if (position.To.Sum(offset => Expired(position, offset)) is > 0 and var expired)
            {
                yield return FormattableString.Invariant(
                    $"Group {Names.Shown(position.Group)} no longer finds up to {expired} messages of its input ")
                    + $"{KafkaNames.Of(topic.Name, topic.Config)}: they have expired or were deleted. Their results cannot be made again.";
            }
        }
    }

    private static bool IsReturnToStart(MetadataState state, CommitOffset commit) => OffsetState.After(commit) == OffsetState.LogStart
        && state.Groups.GetValueOrDefault(commit.GroupId)?.OffsetOf(commit.Topic, commit.Partition)?.Offset > 0;

    private long Expired(RestorePosition position, SavedOffset stored)
    {
        var start = facts.StartOffsets.GetValueOrDefault(_now.Topics[position.Topic].ChannelOf(stored.Partition));
        return stored.State().Commit is { Offset: >= 0 and var offset } ? Math.Max(0, start - offset) : 0;
    }

    private IEnumerable<string> OfErasure(
        RestoreMember member,
        IReadOnlyDictionary<string, string> returning,
        IReadOnlyDictionary<string, string> today,
        TopicState? replaced)
    {
        var otherDeleted = _now.Restorable.All.Count(topic => topic.KafkaName() == member.Name && topic.Origin != member.Result);
        return
        [
            .. RestoreErasure.OfDeadlines(member.Name, RestoreWindow.DeadlineOf(returning), replaced?.Config, otherDeleted),
            .. RestoreErasure.OfCleanup(member.Name, TopicPolicy.Of(returning, facts.Defaults), TopicPolicy.Of(today, facts.Defaults)),
        ];
    }

    /// <summary>The groups that will read a returning partition from its start, for lack of an offset.</summary>
    private IEnumerable<string> OfRepeatingGroups(
        RestoreMember member, TopicState? replaced, IReadOnlyList<SavedGroup> returning, int partitions)
    {
        var kept = returning.SelectMany(saved => saved.Offsets, (saved, offset) => (saved.GroupId, Offset: offset))
            .ToLookup(entry => entry.GroupId, entry => entry.Offset, StringComparer.Ordinal);
        var dropped = replaced is null ? [] : _now.SavedGroupsOf(replaced.Name);
        var repeating = from saved in returning.Concat(dropped)
                        let offsets = kept[saved.GroupId].ToList()
                        where GroupPositions.After(offsets, saved.Offsets, partitions, firstNew: 0).Except(offsets).Any()
                        select saved.Name ?? saved.GroupId;
        if (repeating.Distinct(StringComparer.Ordinal).ToList() is [_, ..] names)
        {
            yield return $"These groups lacked offsets in {member.Name} then, and will read those partitions from their start: "
                + $"{InWords.Few(names)}.";
        }
    }

    private IEnumerable<string> OfNewName(RestoreMember member)
    {
        if (member.Name == member.Source)
        {
            yield break;
        }

        yield return PatternWarning(member.Name);
        foreach (var warning in new RestoreRights(_now.Users, member.Source, member.Name).Warnings())
        {
            yield return warning;
        }
    }

    private IEnumerable<string> OfPair(RestoreMember member)
    {
        if (facts.Mirrored is not { } mirrored)
        {
            yield break;
        }

        if (!mirrored.Matches(member.Name) && mirrored.Matches(member.Source))
        {
            yield return $"Topic {member.Name} will not be mirrored: the pair mirrors {mirrored}.";
        }
    }
}
