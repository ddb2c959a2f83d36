using Baton.Core.Access;
using Baton.Core.Coordination.Groups;
using Baton.Core.Coordination.ModernGroups;
using Baton.Core.Coordination.Transactions;
using Baton.Core.Metadata;
using Baton.Core.Monitoring.Lag;

namespace Baton.Core.Monitoring.Overview;

/// <summary>A classic group as its coordinator has it in memory. During a rebalance that differs from the metadata.</summary>
/// <param name="Name">Its Kafka name.</param>
/// <param name="State">Its state.</param>
/// <param name="Members">How many members it has, with those that are joining.</param>
public sealed record LiveGroup(string Name, GroupState State, int Members);

/// <summary>
/// The groups as one reader may see them. As in Kafka, it needs Describe on a group, and on a topic for the group's offsets there.
/// </summary>
/// <param name="state">The metadata.</param>
/// <param name="rights">The reader's.</param>
/// <param name="live">By group id, the classic groups in the coordinator's memory that have members or expect some.</param>
public sealed class GroupOverview(MetadataState state, Rights rights, IReadOnlyDictionary<string, LiveGroup> live)
{
    private const string ByLag = "lag", ByMembers = "members";
    private const string Classic = "classic";

    /// <summary>What the list can be sorted by.</summary>
    public static IReadOnlyList<string> Sorts { get; } = [ListQuery.ByName, ByLag, ByMembers];

    /// <summary>The id of the group with this Kafka name, if there is one that the reader may describe.</summary>
    public string? Find(string name) => new[] { KafkaNames.GroupOf(name), name }.FirstOrDefault(
        id => (state.Groups.ContainsKey(id) || live.ContainsKey(id)) && NameOf(id) == name && MayDescribe(id));

    /// <summary>A page of the list.</summary>
    public GroupsReport List(DateTimeOffset at, LagReport lag, ListQuery query)
    {
        var lags = ByGroupAndTopic(lag);
        var ids = state.Groups.Keys.Union(live.Keys, StringComparer.Ordinal).Where(MayDescribe).ToList();
        var matched = ids.Where(id => query.Matches(NameOf(id))).Select(id => Summarize(id, TopicsOf(id), lags)).ToList();
        return new GroupsReport(at, ids.Count, matched.Count, [.. query.Page(matched, g => FigureOf(g, query.Sort), g => g.Name)]);
    }

    /// <summary>The groups that read a topic, with their lag there.</summary>
    public IReadOnlyList<GroupSummary> ReadersOf(TopicState topic, LagReport lag)
    {
        var lags = ByGroupAndTopic(lag);
        var ids = (state.GroupsOfTopic.GetValueOrDefault(topic.Name) ?? [with(StringComparer.Ordinal)])
            .Union(lag.Topics.Where(t => t.Topic == TopicOverview.NameOf(topic)).Select(t => t.GroupId), StringComparer.Ordinal)
            .Where(id => TopicsOf(id).Exists(t => t.TopicId == topic.TopicId) && MayDescribe(id));
        return [.. ids.Select(id => Summarize(id, [topic], lags))];
    }

    /// <summary>A group that <see cref="Find"/> has returned, with a page of its partitions.</summary>
    /// <param name="id">The group.</param>
    /// <param name="current">Its members in the coordinator's memory, if it is one of the live groups.</param>
    /// <param name="survey">What was measured of it.</param>
    /// <param name="query">The page.</param>
    public GroupReport Describe(string id, GroupMembership? current, GroupSurvey survey, ListQuery query)
    {
        var (stored, modern, members) = (state.Groups.GetValueOrDefault(id), ModernOf(id), MembersOf(id, current));
        var (topics, lags) = (TopicsOf(id), ByGroupAndTopic(survey.Lag));
        var owners = new Dictionary<(string Topic, int Partition), string>();
        foreach (var member in members)
        {
            foreach (var partition in (member.Assignment ?? []).SelectMany(a => a.Partitions.Select(p => (a.Topic, p))))
            {
                owners[partition] = member.MemberId;
            }
        }

        var ofTopics = from topic in topics
                       let name = TopicOverview.NameOf(topic)
                       from number in Enumerable.Range(0, topic.PartitionCount)
                       select (Topic: name, Partition: number);
        var partitions = ofTopics.Union(owners.Keys).OrderBy(p => p.Topic, StringComparer.Ordinal).ThenBy(p => p.Partition).ToList();
        return new GroupReport(
            survey.At,
            Summarize(id, topics, lags),
            modern is null ? Classic : ModernGroup.Type,
            current?.ProtocolType ?? stored?.Protocol,
            modern?.Assignor ?? (current ?? stored?.Membership)?.Protocol,
            [.. members.Take(ListQuery.MaxRows)],
            partitions.Count,
            [.. query.Page(partitions).Select(p => PositionOf(p.Topic, p.Partition))])
        {
            Transaction = OldestTransaction(topics.Select(t => lags.GetValueOrDefault((id, TopicOverview.NameOf(t))))),
        };

        GroupPosition PositionOf(string name, int number)
        {
            var topic = TopicOverview.Find(state, rights, name)!;
            var offset = survey.Group?.OffsetOf(topic.Name, number);
            var committed = CommittedOffset.Of(offset);
            var measured = lags.GetValueOrDefault((id, name))?.Partitions?.ElementAtOrDefault(number);
            return new GroupPosition(
                name,
                number,
                committed?.Offset,
                committed is null ? null : offset!.At,
                measured?.EndOffset
                    ?? (topic.Partitions.TryGetValue(number, out var placed) ? survey.Offsets.EndOffset(placed.Channel) : null),
                measured?.Lag,
                owners.GetValueOrDefault((name, number)));
        }
    }

    /// <summary>The topics that <see cref="Describe"/> shows.</summary>
    public IReadOnlyList<TopicState> ShownTopics(string id, GroupMembership? current)
    {
        var assigned = MembersOf(id, current).SelectMany(m => m.Assignment ?? []).Select(a => TopicOverview.Find(state, rights, a.Topic)!);
        return [.. TopicsOf(id).Concat(assigned).DistinctBy(t => t.TopicId)];
    }

    // Two topics show the same name if an HTTP client has given one a name that looks like a stored one.
    private static Dictionary<(string GroupId, string Topic), TopicLag> ByGroupAndTopic(LagReport lag) =>
        lag.Topics.DistinctBy(t => (t.GroupId, t.Topic)).ToDictionary(t => (t.GroupId, t.Topic));

    private static double? FigureOf(GroupSummary group, string sort) => sort switch
    {
        ByLag => group.Topics == 0 ? -1 : group.Lag?.Messages,
        ByMembers => group.Members,
        _ => 0,
    };

    private TransactionSummary? OldestTransaction(IEnumerable<TopicLag?> topics)
    {
        var oldest = topics.Select(t => t?.Transaction).OfType<TransactionSummary>().MinBy(t => t.StartedAt);
        return oldest?.TransactionalId is { } id && !rights.Allow(AclOperation.Describe, AclResource.TransactionalId, id)
            ? new(oldest.TxnId, oldest.StartedAt)
            : oldest;
    }

    private string NameOf(string id) => state.Groups.GetValueOrDefault(id)?.Name ?? live.GetValueOrDefault(id)?.Name ?? id;

    private bool MayDescribe(string id) => live.TryGetValue(id, out var group)
        ? rights.Allow(AclOperation.Describe, AclResource.Group, group.Name)
        : RequiredRight.OnGroup(AclOperation.Describe, id, state).IsIn(rights);

    // Classic members may join a group that the consumer protocol has left empty.
    private ModernGroup? ModernOf(string id) =>
        state.Groups.GetValueOrDefault(id)?.Modern is { } modern && !(modern.Members.IsEmpty && live.ContainsKey(id)) ? modern : null;

    private List<MemberSummary> MembersOf(string id, GroupMembership? current)
    {
        var group = state.Groups.GetValueOrDefault(id) ?? new ConsumerGroup(id, null, GroupState.Empty, 0, null, []);
        group = group with { Modern = ModernOf(id), Membership = current ?? group.Membership };

        // HTTP clients describe their assignments in their own words.
        var members = group is { Modern: null, Membership: null }
            ? group.Members.Select(m => new MemberSummary(m.MemberId, m.ClientId, null, null, null))
            : AssignedMember.Of(group).Select(m => new MemberSummary(m.MemberId, m.ClientId, m.ClientHost, m.InstanceId, Shown(m)));
        return [.. members.OrderBy(m => m.MemberId, StringComparer.Ordinal)];

        List<NamedPartitions>? Shown(AssignedMember member) =>
            member.Assignment?.Where(a => TopicOverview.Find(state, rights, a.Topic) is not null).ToList();
    }

    private List<TopicState> TopicsOf(string id)
    {
        var topics = state.Groups.TryGetValue(id, out var group) ? LagSurvey.TopicsOf(state, group) : [];
        return [.. topics.Where(topic => TopicOverview.Allows(state, rights, AclOperation.Describe, topic))];
    }

    private GroupSummary Summarize(string id, List<TopicState> topics, Dictionary<(string GroupId, string Topic), TopicLag> lags)
    {
        var (sum, unknown) = (new ConsumerLag(0, 0), 0);
        foreach (var topic in topics)
        {
            // The survey lacks a group that is newer than it, or for which it had no room.
            var row = lags.GetValueOrDefault((id, TopicOverview.NameOf(topic)));
            sum = ConsumerLag.Sum([sum, row?.Lag]);
            unknown += row?.UnknownPartitions ?? topic.PartitionCount;
        }

        var (groupState, members) = StateOf(id);
        var isUnknown = topics.Count == 0 || (sum.Messages == 0 && unknown > 0);
        return new GroupSummary(NameOf(id), groupState, members, topics.Count, isUnknown ? null : sum, unknown);
    }

    private (string State, int Members) StateOf(string id)
    {
        if (ModernOf(id) is { } modern)
        {
            return (modern.State, modern.Members.Count);
        }

        return live.TryGetValue(id, out var group)
            ? (group.State.ToString(), group.Members)
            : (state.Groups[id].State.ToString(), state.Groups[id].Members.Length);
    }
}

/// <summary>What was measured of one group. Its offsets were read first, so none is beyond the end that its consumer had reached.</summary>
/// <param name="At">When.</param>
/// <param name="Group">The group as it was stored then; null if it was not.</param>
/// <param name="Lag">The lag at those offsets.</param>
/// <param name="Offsets">The ends of its partitions.</param>
public sealed record GroupSurvey(DateTimeOffset At, ConsumerGroup? Group, LagReport Lag, OffsetSurvey Offsets);
