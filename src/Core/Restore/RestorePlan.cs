using Baton.Core.Coordination.OffsetResets;
using Baton.Core.Metadata;
using Baton.Core.Pairs.Roles;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Text;

namespace Baton.Core.Restore;

/// <summary>What a new restore will do: its record, and what that was made from. The dry run and the restore use the same plan.</summary>
/// <param name="Now">The metadata that it was made for.</param>
/// <param name="Restore">The record.</param>
/// <param name="Sources">The topics that it copies, in the record's order. An undo has none.</param>
/// <param name="SkippedInputs">A sentence for each topic in which a named group cannot return.</param>
public sealed record RestorePlan(
    MetadataState Now, RestoreRecord Restore, IReadOnlyList<PastTopic> Sources, IReadOnlyList<string> SkippedInputs)
{
    /// <summary>The plan that returns topics to a time.</summary>
    /// <exception cref="ApiException">Conflict: a name is taken, or a group had no offsets. InvalidArgument: too large.</exception>
    public static RestorePlan OfTime(MetadataState now, RestoreBeginStep begin, IReadOnlyList<PastTopic> sources, string clusterId)
    {
        var request = begin.Request;
        var then = sources[0].Then;
        var members = request.Topics.Zip(sources, (topic, past) => new RestoreMember(topic, request.TargetOf(topic))
        {
            Logs = new RestoreLogs(past.Source.Logs, past.Source.PartitionCount),
        });
        var inputs = request.Groups.SelectMany(group => InputsOf(group, request, then, now), (group, input) => (Group: group, Input: input))
            .ToLookup(read => read.Input.TopicId is not null);
        var positions = inputs[true].Select(read => PositionOf(now, read.Group, read.Input, clusterId)).OfType<RestorePosition>();
        var record = Begin(now, begin, MomentOf(request, then), [.. members], clusterId) with { Positions = [.. positions] };
        ThrowIf(record.Topics.Select(member => RestoreTarget.CheckNames(now, record.RunOf(member))).FirstOrDefault(e => e is not null));
        if (record.Positions.Sum(position => position.To.Count) is > RestoreTable.MaxOffsets and var offsets)
        {
            ThrowIf(ApiError.InvalidArgument(
                $"The groups have {offsets} offsets in other topics, and one restore returns up to {RestoreTable.MaxOffsets}. "
                + "Return some groups with `baton groups reset GROUP --as-of TIME` instead."));
        }

        return new(now, record, sources, [.. inputs[false].Select(read => Skipped(read.Group, read.Input.Topic, read.Input.Skipped!))]);
    }

    /// <summary>The plan that takes a restore back.</summary>
    /// <exception cref="ApiException">See <see cref="RestoreUndo.Check"/>.</exception>
    public static RestorePlan OfUndo(MetadataState now, RestoreBeginStep begin, string clusterId)
    {
        ThrowIf(RestoreUndo.Check(now, begin.Request.Undoes!, clusterId));
        var undone = now.FindRestore(begin.Request.Undoes!)!;
        var positions = RestoreUndo.PositionsOf(undone)
            .ToLookup(p => now.Topics.GetValueOrDefault(p.Topic)?.OriginIn(clusterId) == p.Origin);
        var record = Begin(now, begin, undone.SwappedAfter!.Value, RestoreUndo.TopicsOf(undone), clusterId) with
        {
            State = RestoreState.Ready,
            Positions = [.. positions[true]],
        };
        var skipped = positions[false]
            .Select(p => Skipped(p.Group, MirrorAccess.KafkaNameOf(p.Topic, now), "it was deleted or replaced since"));
        return new(now, record, [], [.. skipped]);
    }

    /// <summary>The one write that stores the record, and creates the copies with the deny ACLs of their names.</summary>
    public IReadOnlyList<MetadataCommand> Commands(string clusterId) =>
    [
        .. Sources.Zip(Restore.Topics, (past, member) => past.Create(Now, Restore.RunOf(member))),
        .. Restore.Topics.SelectMany(member => new RestoreRights(Now.Users, member.Source, member.Name).Commands()),
        .. new RestoreTable(Now, clusterId).RoomFor(Restore),
        new PutRestore(Restore),
    ];

    private static RestoreRecord Begin(
        MetadataState now, RestoreBeginStep begin, DateTimeOffset moment, IReadOnlyList<RestoreMember> members, string clusterId) =>
        new(begin.Id, begin.Request, begin.StartedAt, moment, members)
        {
            Owner = RestoreOwner.Of(now, clusterId),
            ChangedAt = begin.StartedAt,
        };

    /// <summary>One state of the metadata defines whole transactions, and a secondary's is that of its cut.</summary>
    private static DateTimeOffset MomentOf(RestoreRequest request, MetadataState then) =>
        then is { Mirror.IsCopy: true, Cut: { } cut } && cut.At < request.At ? cut.At : request.At!.Value;

    /// <summary>A group that has begun since returns to the start. One that has none at either time is refused.</summary>
    private static IEnumerable<PastTopicOffsets> InputsOf(string group, RestoreRequest request, MetadataState then, MetadataState now)
    {
        var today = PastOffsets.TopicsReadBy(group, now).Select(topic => new PastTopicOffsets(topic.KafkaName, topic.TopicId, [])).ToList();
        var hasBegunSince = today.Count > 0 && !PastOffsets.TopicsReadBy(group, then).Any();
        var inputs = hasBegunSince ? today : PastOffsets.Of(new PastOffsetsRequest(group, request.At!.Value), then, now).Topics!;
        return inputs.Where(input => !RestoreRun.IsStagingName(input.Topic))
            .Where(input => !request.Topics.Contains(input.Topic, StringComparer.Ordinal));
    }

    /// <summary>Null if the group had no offset in the topic, and has none.</summary>
    private static RestorePosition? PositionOf(MetadataState now, string group, PastTopicOffsets input, string clusterId)
    {
        var topic = now.Topics[KafkaNames.TopicOf(input.Topic)];
        var position = new RestorePosition(group, OffsetResetPlan.GroupIdOf(now, group), topic.Name, topic.OriginIn(clusterId), []);
        if (input.Offsets.Count == 0)
        {
            return position.OffsetsIn(now).Count == 0 ? null : position;
        }

        var offsets = input.Offsets.Select(past => past.CommittedAt is null
            ? OffsetState.LogStart.SaveFor(past.Partition)
            : OffsetState.Committed(new CommittedOffset(past.Offset, past.Metadata, LeaderEpoch: -1)).SaveFor(past.Partition));
        return position with { To = [.. offsets] };
    }

    private static string Skipped(string group, string topic, string reason) =>
        $"Group {Names.Shown(group)} does not return in topic {topic}, because {reason}. Its input and its results will disagree.";

    private static void ThrowIf(ApiError? error)
    {
        if (error is not null)
        {
            throw error.ToException();
        }
    }
}
