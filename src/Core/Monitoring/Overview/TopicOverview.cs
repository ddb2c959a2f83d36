using Baton.Core.Access;
using Baton.Core.Metadata;
using Baton.Core.Metadata.Topics;

namespace Baton.Core.Monitoring.Overview;

/// <summary>The topics as one reader may see them. No name and no sum includes a topic that it may not describe.</summary>
public sealed class TopicOverview(MetadataState state, Rights rights, UsageSurvey usage)
{
    private const string BySize = "size", ByRate = "rate", ByPartitions = "partitions";

    /// <summary>What the list can be sorted by.</summary>
    public static IReadOnlyList<string> Sorts { get; } = [ListQuery.ByName, BySize, ByRate, ByPartitions];

    /// <summary>The topic with this Kafka name, if there is one that the reader may describe.</summary>
    public static TopicState? Find(MetadataState state, Rights rights, string name)
    {
        var topic = state.Topics.GetValueOrDefault(KafkaNames.TopicOf(name)) ?? state.Topics.GetValueOrDefault(name);
        return topic is not null && NameOf(topic) == name && Allows(state, rights, AclOperation.Describe, topic) ? topic : null;
    }

    /// <summary>A page of the list.</summary>
    public TopicsReport List(string clusterId, string readerName, ListQuery query)
    {
        var topics = state.Topics.Values.Where(t => Allows(state, rights, AclOperation.Describe, t)).ToList();
        var matched = topics.Select(t => (Name: NameOf(t), Topic: t)).Where(t => query.Matches(t.Name)).ToList();
        var page = query.Page(matched, t => FigureOf(t.Topic, query.Sort), t => t.Name);
        return new TopicsReport(
            usage.At,
            clusterId,
            new ReportReader(readerName, RequiredRight.ToSeeCluster.All(right => right.IsIn(rights))),
            topics.Count,
            matched.Count,
            usage.Sum(state, topics),
            usage.UnknownNodes(topics),
            [.. page.Select(t => new TopicSummary(t.Name, t.Topic.ReplicationFactor, usage.Sum(state, [t.Topic])))]);
    }

    /// <summary>A topic that <see cref="Find"/> has returned, with a page of its partitions and the groups that read it.</summary>
    public TopicReport Describe(
        TopicState topic, OffsetSurvey offsets, TopicDefaults defaults, IReadOnlyList<GroupSummary> groups, ListQuery query) => new(
        usage.At,
        NameOf(topic),
        topic.CreatedAt,
        topic.ReplicationFactor,
        usage.Sum(state, [topic]),
        usage.UnknownNodes([topic]),
        Allows(state, rights, AclOperation.Read, topic),
        [.. query.Page(Enumerable.Range(0, topic.PartitionCount)).Select(number => PartitionOf(topic, number, offsets))],
        Allows(state, rights, AclOperation.DescribeConfigs, topic) ? ConfigsOf(topic.Properties, defaults) : null,
        groups.Count,
        [.. new ListQuery().Page(groups, g => g.Lag?.Messages, g => g.Name)]);

    internal static string NameOf(TopicState topic) => topic.KafkaName;

    internal static bool Allows(MetadataState state, Rights rights, AclOperation operation, TopicState topic) =>
        rights.IsSuperuser || RequiredRight.OnTopic(operation, topic.Name, state).IsIn(rights);

    private static PartitionSummary PartitionOf(TopicState topic, int number, OffsetSurvey offsets) =>
        topic.Partitions.GetValueOrDefault(number) is { Channel: var channel } p
            ? new(number, p.Leader, p.Replicas, p.Isr, offsets.StartOffset(channel), offsets.EndOffset(channel), offsets.SizeBytes(channel))
            : new(number, null, [], [], null, null, null);

    // The same rows as in DescribeConfigs: every known config, and the topic's free-form keys.
    private static List<EffectiveConfig> ConfigsOf(TopicProperties topic, TopicDefaults defaults)
    {
        var stored = topic.Settings;
        var policy = TopicPolicy.Of(stored, defaults);
        var known = TopicConfigTable.All.Where(c => !c.IsInternal || c.Own(stored) is not null)
            .Select(c => new EffectiveConfig(c.Name, c.InForce(stored, defaults), !IsSet(c), policy.Applies(c)));
        var free = TopicCodec.ShownToClients(topic).Where(c => TopicConfigTable.Find(c.Key) is null)
            .Select(c => new EffectiveConfig(c.Key, c.Value, IsDefault: false, HasEffect: !stored.ContainsKey(c.Key)));
        return [.. known, .. free];

        bool IsSet(TopicConfig config) =>
            !topic.IsInherited(config.Name) && (config.Own(stored) ?? config.Implied?.Invoke(stored)) is not null;
    }

    private double? FigureOf(TopicState topic, string sort) => sort switch
    {
        BySize => usage.Sum(state, [topic]).SizeBytes,
        ByRate => usage.Sum(state, [topic]).MessagesPerSecond,
        ByPartitions => topic.PartitionCount,
        _ => 0,
    };
}
