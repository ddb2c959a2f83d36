using Baton.Core.Coordination.Transactions;
using Baton.Core.Metadata;

namespace Baton.Core.Monitoring.Lag;

/// <summary>Turns committed offsets into one request for each leader, and their responses into a report.</summary>
public sealed class LagSurvey
{
    /// <summary>Pairs of group and topic in a report on all groups. Each is a series of every lag metric.</summary>
    public const int MaxRows = 2_000;

    /// <summary>The partitions of those pairs, added up.</summary>
    public const int MaxPositions = 100_000;

    private const long EarliestOffset = -2;

    private readonly List<(ConsumerGroup Group, TopicState Topic)> _rows = [];
    private readonly MetadataState _state;
    private readonly bool _isOfOneGroup;
    private readonly int _omitted;

    /// <summary>Plans a survey of <paramref name="only"/>, or of all groups: those with members first, then by their last commit.</summary>
    public LagSurvey(MetadataState state, ConsumerGroup? only = null)
    {
        ArgumentNullException.ThrowIfNull(state);
        _state = state;
        _isOfOneGroup = only is not null;
        IEnumerable<ConsumerGroup> groups = only is not null ? [only] : state.Groups.Values
            .OrderBy(g => g.Members.IsEmpty)
            .ThenByDescending(g => g.Offsets.Values.Max(t => t.Values.Max(o => (DateTimeOffset?)o.At)));
        var positions = 0;
        foreach (var group in groups)
        {
            var topics = TopicsOf(state, group).ToList();
            var partitions = topics.Sum(t => t.PartitionCount);
            if (!_isOfOneGroup && (_rows.Count + topics.Count > MaxRows || positions + partitions > MaxPositions))
            {
                _omitted++;
                continue;
            }

            positions += partitions;
            _rows.AddRange(topics.Select(t => (group, t)));
        }

        Requests = _rows.SelectMany(r => r.Topic.Partitions.Select(p => (State: p.Value, Lsn: PositionOf(r.Group, r.Topic, p.Key))))
            .Where(p => p.State.Leader is { } leader && state.Nodes.ContainsKey(leader))
            .GroupBy(p => state.Nodes[p.State.Leader!])
            .ToDictionary(led => led.Key, led => new LagRequest(led.GroupBy(p => p.State.Channel, p => p.Lsn, StringComparer.Ordinal)
                .ToDictionary(c => c.Key, c => c.Distinct().ToArray(), StringComparer.Ordinal)));
    }

    /// <summary>The request for each leader.</summary>
    public IReadOnlyDictionary<MetadataNode, LagRequest> Requests { get; }

    /// <summary>The topics that a group reads: those that its members subscribe to, or else those on which it has a position.</summary>
    public static IEnumerable<TopicState> TopicsOf(MetadataState state, ConsumerGroup group)
    {
        var names = Subscribers.SubscriptionOf(group)?.Select(KafkaNames.TopicOf)
            ?? group.Offsets.Where(t => t.Value.Values.Any(IsPosition)).Select(t => t.Key);
        return names.Select(name => state.Topics.GetValueOrDefault(name)).OfType<TopicState>();
    }

    /// <summary>The report. A partition that no response has is unknown.</summary>
    public LagReport Report(IReadOnlyList<LagResponse> responses)
    {
        var asked = Requests.Values.SelectMany(r => r.Channels).ToDictionary(StringComparer.Ordinal);
        var found = responses.SelectMany(r => r.Channels)
            .SelectMany(c => asked[c.Key].Zip(c.Value, (lsn, lag) => KeyValuePair.Create((c.Key, lsn), lag)))
            .ToDictionary();
        var logs = responses.Where(r => r.Logs is not null).SelectMany(r => r.Logs!).ToDictionary(StringComparer.Ordinal);
        var pending = _state.Transactions.ById.Values.Where(t => t.Phase == TransactionPhase.Ongoing)
            .SelectMany(t => t.Offsets.Select(o => KeyValuePair.Create((o.GroupId, o.Topic), t)))
            .DistinctBy(p => p.Key)
            .ToDictionary(p => p.Key, p => TransactionSummary.Of(p.Value));
        var topics = _rows.Select(r => LagOf(r.Group, r.Topic, found, logs, pending.GetValueOrDefault((r.Group.GroupId, r.Topic.Name))));
        return new([.. topics.OrderBy(t => t.Group, StringComparer.Ordinal).ThenBy(t => t.Topic, StringComparer.Ordinal)], _omitted);
    }

    // A deleted offset stays as LSN 0. So does a reset to the earliest offset, after which the group has everything to read.
    private static bool IsPosition(GroupOffset stored) =>
        stored.Offset > 0 || OffsetState.Of(stored).AwaitsCommit || CommittedOffset.Of(stored)?.Offset == EarliestOffset;

    // A partition without a known position counts in full: too much lag wakes a consumer, and too little would hide a stuck one.
    private static long PositionOf(ConsumerGroup group, TopicState topic, int partition) =>
        group.OffsetOf(topic.Name, partition) is { } stored ? OffsetState.Of(stored).StartLsn ?? stored.Offset : 0;

    private TopicLag LagOf(
        ConsumerGroup group,
        TopicState topic,
        Dictionary<(string, long), ConsumerLag> found,
        Dictionary<string, MeasuredLog> logs,
        TransactionSummary? withOffsets)
    {
        var name = topic.KafkaName;
        var partitions = Enumerable.Range(0, topic.PartitionCount)
            .Select(p => new PartitionLag(p, found.GetValueOrDefault((topic.ChannelOf(p), PositionOf(group, topic, p)))))
            .ToList();
        var (sum, unknown) = (ConsumerLag.Sum(partitions.Select(p => p.Lag)), partitions.Count(p => p.Lag is null));
        var holding = partitions.Where(p => p.Lag?.Held > 0)
            .Select(p => TransactionSummary.Of(_state, LogOf(p)!.OpenTxnId!.Value, new PartitionName(name, p.Partition).ToString()));
        return new TopicLag(
            group.GroupId,
            group.Name ?? group.GroupId,
            name,
            sum.Messages == 0 && unknown > 0 ? null : sum,
            unknown,
            _isOfOneGroup ? partitions.ConvertAll(WithOffsets) : null)
        {
            Transaction = holding.MinBy(t => t.StartedAt) ?? withOffsets,
        };

        MeasuredLog? LogOf(PartitionLag p) => logs.GetValueOrDefault(topic.ChannelOf(p.Partition));

        PartitionLag WithOffsets(PartitionLag p) => p with
        {
            Committed = group.OffsetOf(topic.Name, p.Partition) is { } offset && !OffsetState.Of(offset).AwaitsCommit
                ? MetadataViews.Of(topic.Name, p.Partition, offset)
                : null,
            EndOffset = LogOf(p)?.EndOffset,
        };
    }
}
