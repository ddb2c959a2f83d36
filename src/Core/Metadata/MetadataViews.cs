using Baton.Core.Access;
using Baton.Core.Coordination.Groups;
using Baton.Core.Coordination.ModernGroups;

namespace Baton.Core.Metadata;

/// <summary>The catalogue as the API shows it. Lists are pages: the rows above <c>after</c> in the order of names, at most <c>max</c>.</summary>
/// <remarks>With a user's <c>rights</c>, a view omits the topics, configs, groups and offsets that the user may not describe.</remarks>
public static class MetadataViews
{
    /// <summary>All users and ACLs.</summary>
    public static UsersView Users(MetadataState state)
    {
        ArgumentNullException.ThrowIfNull(state);
        return state.UserTable.ToView();
    }

    /// <summary>A page of topics; shorter where they have more than <see cref="MetadataLimits.MaxPartitionsPerPage"/> partitions together.</summary>
    /// <remarks>With <c>names</c> it has only those of them that exist.</remarks>
    public static MetadataPage<TopicView> Topics(
        MetadataState state,
        string? after = null,
        int max = MetadataLimits.MaxPage,
        Rights? rights = null,
        IEnumerable<string>? names = null)
    {
        ArgumentNullException.ThrowIfNull(state);
        var named = names?.Distinct(StringComparer.Ordinal).Where(state.Topics.ContainsKey).Order(StringComparer.Ordinal)
            .Select(name => KeyValuePair.Create(name, state.Topics[name]));
        var topics = (named ?? state.Topics).Where(t => Allow(rights, AclOperation.Describe, t.Key, state));
        return Page(topics, after, max, t => Of(t, rights, state), t => t.PartitionCount);
    }

    /// <summary>A topic, or null.</summary>
    public static TopicView? Topic(MetadataState state, string name, Rights? rights = null)
    {
        ArgumentNullException.ThrowIfNull(state);
        return state.Topics.TryGetValue(name, out var topic) ? Of(topic, rights, state) : null;
    }

    /// <summary>The topics that records <paramref name="firstLsn"/> to <paramref name="lastLsn"/> created and that are still there, in the commands' order; null where there are none, as an answer leaves them out.</summary>
    /// <param name="state">The state with these records.</param>
    /// <param name="commands">Their commands.</param>
    /// <param name="firstLsn">LSN of the first.</param>
    /// <param name="lastLsn">LSN of the last.</param>
    public static IReadOnlyList<TopicView>? Created(MetadataState state, IEnumerable<MetadataCommand> commands, long firstLsn, long lastLsn)
    {
        ArgumentNullException.ThrowIfNull(state);
        var views = commands.OfType<CreateTopic>().Select(c => state.Topics.GetValueOrDefault(c.Name)).OfType<TopicState>()
            .Where(t => t.TopicId >= firstLsn && t.TopicId <= lastLsn).DistinctBy(t => t.TopicId).Select(t => Of(t)).ToArray();
        return views.Length == 0 ? null : views;
    }

    /// <summary>A page of nodes.</summary>
    public static MetadataPage<MetadataNodeView> Nodes(MetadataState state, string? after = null, int max = MetadataLimits.MaxPage)
    {
        ArgumentNullException.ThrowIfNull(state);
        return Page(state.Nodes, after, max, Of, _ => 0);
    }

    /// <summary>A node, or null.</summary>
    public static MetadataNodeView? Node(MetadataState state, string nodeId)
    {
        ArgumentNullException.ThrowIfNull(state);
        return state.Nodes.TryGetValue(nodeId, out var node) ? Of(node) : null;
    }

    /// <summary>A page of groups, without their offsets.</summary>
    public static MetadataPage<GroupView> Groups(
        MetadataState state, string? after = null, int max = MetadataLimits.MaxPage, Rights? rights = null)
    {
        ArgumentNullException.ThrowIfNull(state);
        var groups = state.Groups.Where(g => rights is null || RequiredRight.OnGroup(AclOperation.Describe, g.Key, state).IsIn(rights));
        return Page(groups, after, max, g => Of(g, withOffsets: false), _ => 0);
    }

    /// <summary>A page of the groups that have configs, in the order of their ids.</summary>
    public static MetadataPage<GroupConfig> GroupConfigs(MetadataState state, string? after = null, int max = MetadataLimits.MaxPage)
    {
        ArgumentNullException.ThrowIfNull(state);
        return Page(state.GroupConfigs.Where(row => !StoredQuotas.IsReserved(row.Value.Name)), after, max, config => config, _ => 0);
    }

    /// <summary>A group with its offsets, or null.</summary>
    public static GroupView? Group(MetadataState state, string groupId, Rights? rights = null)
    {
        ArgumentNullException.ThrowIfNull(state);
        return state.Groups.TryGetValue(groupId, out var group) && Of(group, withOffsets: true) is var view
            ? view with
            {
                Members = AssignedMember.Of(group) is { Count: > 0 } members
                    ? [.. members.Select(m => Of(group.Modern, m, IsShown))]
                    : view.Members,
                Offsets = [.. view.Offsets!.Where(o => Allow(rights, AclOperation.Describe, o.Topic, state))],
                HidesOffsets = group.Offsets.Any(topic => !Allow(rights, AclOperation.Describe, topic.Key, state)
                    && topic.Value.Values.Any(offset => CommittedOffset.Of(offset) is not null)),
            }
            : null;

        bool IsShown(string topic) => rights?.Allow(AclOperation.Describe, AclResource.Topic, topic) != false;
    }

    /// <summary>A state for views only, in which a classic group is as its coordinator has it. No rebalance is ever stored.</summary>
    public static MetadataState WithLiveGroup(MetadataState state, string name, GroupState groupState, GroupMembership live)
    {
        var id = KafkaNames.GroupOf(name);
        var group = (state.Groups.GetValueOrDefault(id) ?? new ConsumerGroup(id, null, groupState, 0, null, [])) with
        {
            Name = name,
            Protocol = live.ProtocolType,
            State = groupState,
            Generation = live.Generation,
            Leader = live.Leader,
            Members = [.. live.Members.Select(m => new GroupMember(m.MemberId, m.ClientId))],
            Membership = live,
            Modern = null,
        };
        return state with { Groups = state.Groups.SetItem(id, group) };
    }

    /// <summary>A topic's view.</summary>
    public static TopicView Of(TopicState topic)
    {
        ArgumentNullException.ThrowIfNull(topic);
        var partitions = Enumerable.Range(0, topic.PartitionCount).Select(p => Of(topic, p));
        return new TopicView(topic.Name, topic.TopicId, topic.CreatedAt, topic.ReplicationFactor, topic.Config, [.. partitions])
        {
            Origin = topic.Origin,
        };
    }

    private static bool Allow(Rights? rights, AclOperation operation, string topic, MetadataState state) =>
        rights is null || RequiredRight.OnTopic(operation, topic, state).IsIn(rights);

    // The Kafka name is stored as a config, but is not one.
    private static TopicView Of(TopicState topic, Rights? rights, MetadataState state) =>
        Allow(rights, AclOperation.DescribeConfigs, topic.Name, state)
            ? Of(topic)
            : Of(topic with { Config = TopicCodec.Encode(new TopicProperties { Alias = topic.Properties.Alias }) }) with
            {
                HidesConfigs = true,
            };

    private static PartitionView Of(TopicState topic, int number) => topic.Partitions.TryGetValue(number, out var p)
        ? new PartitionView(number, p.Channel, p.Leader, p.Term, p.Replicas, p.Isr, p.HighWatermark)
        : new PartitionView(number, topic.ChannelOf(number), null, 0, [], [], 0);

    private static MetadataNodeView Of(MetadataNode node) => new(node.NodeId, node.Endpoint, node.Incarnation, node.Zone, node.Capacity, node.Status);

    private static GroupView Of(ConsumerGroup group, bool withOffsets) => new(
        group.GroupId,
        group.Protocol,
        group.Modern is { IsStable: false } ? GroupState.CompletingRebalance : group.State,
        group.Generation,
        group.Leader,
        group.Members,
        withOffsets ? [.. OffsetsOf(group)] : null)
    {
        Name = group.Name == group.GroupId ? null : group.Name,
        Type = group.Modern is null ? null : ModernGroup.Type,
        Assignor = group.Modern?.Assignor,
    };

    private static IEnumerable<GroupOffsetView> OffsetsOf(ConsumerGroup group) =>
        group.Offsets.SelectMany(t => t.Value.Where(o => !OffsetState.Of(o.Value).AwaitsCommit).Select(o => Of(t.Key, o.Key, o.Value)));

    internal static GroupOffsetView Of(string topic, int partition, GroupOffset stored)
    {
        var committed = CommittedOffset.Of(stored) ?? CommittedOffset.None;
        var metadata = committed.Metadata == OffsetCodec.LogStartText ? null : committed.Metadata;
        return new(topic, partition, stored.Offset, metadata, stored.At)
        {
            KafkaOffset = CommittedOffset.FitsLsn(committed.Offset) ? null : committed.Offset,
        };
    }

    private static GroupMember Of(ModernGroup? group, AssignedMember member, Func<string, bool> isShown)
    {
        var subscribed = group is null ? null
            : group.Subscriptions.GetValueOrDefault(group.Members[member.MemberId].Subscription)?.Names ?? [];
        var assigned = member.Assignment?.Where(t => isShown(t.Topic)).Select(t => $"{t.Topic}:{string.Join(',', t.Partitions)}");
        return new(
            member.MemberId, member.ClientId, subscribed?.Where(isShown).ToList(), assigned is null ? null : string.Join(' ', assigned));
    }

    // The rows before the page are walked over, since an immutable sorted dictionary has no seek: some milliseconds for 100,000.
    private static MetadataPage<TView> Page<TState, TView>(IEnumerable<KeyValuePair<string, TState>> state, string? after, int max, Func<TState, TView> view, Func<TState, int> partitions)
    {
        var rows = new List<TView>();
        var (last, left) = ((string?)null, MetadataLimits.MaxPartitionsPerPage);
        foreach (var (name, row) in state.SkipWhile(r => after is not null && string.CompareOrdinal(r.Key, after) <= 0))
        {
            left -= partitions(row);
            if (rows.Count == Math.Clamp(max, 1, MetadataLimits.MaxPage) || (left < 0 && rows.Count > 0))
            {
                return new MetadataPage<TView>(rows, last);
            }

            rows.Add(view(row));
            last = name;
        }

        return new MetadataPage<TView>(rows, null);
    }
}

/// <summary>A page of a list.</summary>
/// <param name="Rows">Its rows.</param>
/// <param name="Next">What to ask for the next one with, as <c>after</c>; null where this is the last.</param>
public sealed record MetadataPage<T>(IReadOnlyList<T> Rows, string? Next);
