using System.Globalization;
using Baton.Core.Coordination.Groups;
using Baton.Core.Metadata;
using Baton.Core.Metadata.Topics;
using Baton.Core.Runtime.Limits;
using Baton.Kafka.Messages;

namespace Baton.Gateway.Kafka.Admin;

/// <summary>
/// The configs in force of topics and brokers, with Kafka's sources, types and synonyms. A broker shows the defaults of
/// <see cref="TopicConfigTable"/> under their broker names, and the cluster's settings that tools read.
/// </summary>
internal static class ConfigDescriptions
{
    private const sbyte FromTopic = 1;
    private const sbyte FromSettings = 4;
    private const sbyte FromDefault = 5;
    private const long HourMs = 60 * 60 * 1_000;
    private const string NoEffect = "Accepted for compatibility with Kafka; has no effect";

    /// <summary>ksqlDB checks a statement's rights only if the broker names an authorizer.</summary>
    private const string AuthorizerName = "baton.Authorizer";

    /// <summary>UIs choose their requests by it. Kafka 3.2 added versions of JoinGroup and LeaveGroup that are not served.</summary>
    private const string KafkaVersion = "3.1-IV0";

    /// <summary>Every known config, and the topic's free-form keys. An invalid stored value is not in force, and is not shown.</summary>
    public static IEnumerable<DescribedConfig> OfTopic(TopicProperties topic, TopicDefaults defaults)
    {
        var known = TopicConfigTable.All.Where(c => !c.IsInternal || c.Own(topic.Settings) is not null);
        var others = TopicCodec.ShownToClients(topic).Where(c => TopicConfigTable.Find(c.Key) is null);
        return known.Select(c => OfTopic(c, topic, defaults)).Concat(others.Select(c => OfOtherKey(topic, c.Key, c.Value)));
    }

    /// <summary>All are read-only: they follow from Baton's settings.</summary>
    public static IEnumerable<DescribedConfig> OfBroker(
        string brokerId, (TopicDefaults Topics, BrokerSettings? Broker) cluster, KafkaSettings settings) =>
        TopicConfigTable.All.Where(c => c.BrokerName is not null)
            .Select(c => Described(c.BrokerName!, OfNewTopics(c, cluster.Topics), c.Type, c.Effect ?? NoEffect, isReadOnly: true))
            .Concat(Settings(brokerId, cluster.Topics, settings))
            .Concat(cluster.Broker is { } broker ? Settings(broker) : [])
            .OrderBy(c => c.Name, StringComparer.Ordinal);

    private static DescribedConfig OfTopic(TopicConfig config, TopicProperties topic, TopicDefaults defaults)
    {
        // An implied value is a default: Terraform and Strimzi take a config that they did not set for drift.
        ConfigSynonym[] own = config.Own(topic.Settings) is { } value && !topic.IsInherited(config.Name)
            ? [new(config.Name, value, FromTopic)]
            : [];
        var atCreation = topic.Defaults.GetValueOrDefault(config.Name)?.Value;
        var inherited = atCreation is null && config.Implied?.Invoke(topic.Settings) is { } implied
            ? [new(config.Name, implied, FromDefault)]
            : Defaults(config, defaults, atCreation);
        return Described(config.Name, [.. own, .. inherited], config.Type, config.Effect ?? NoEffect, isReadOnly: false);
    }

    private static DescribedConfig OfOtherKey(TopicProperties topic, string key, string value) => !topic.Settings.ContainsKey(key)
        ? Described(key, [new(key, value, FromSettings)], TopicConfigType.Text, TopicCodec.ImportIsReadOnly, isReadOnly: true)
        : Described(key, [new(key, value, FromTopic)], TopicConfigType.Text, "A free-form key; has no effect", isReadOnly: false);

    private static IEnumerable<DescribedConfig> Settings(string brokerId, TopicDefaults cluster, KafkaSettings settings)
    {
        var standard = TopicDefaults.Standard;
        yield return Number("num.partitions", cluster.Partitions, standard.Partitions, "Metadata:DefaultPartitions");
        yield return Number(
            "default.replication.factor", cluster.ReplicationFactor, standard.ReplicationFactor, "Metadata:DefaultReplicationFactor");
        if (cluster.RetentionMs % HourMs == 0 && cluster.RetentionMs / HourMs <= int.MaxValue)
        {
            yield return Number("log.retention.hours", cluster.RetentionMs / HourMs, standard.RetentionMs / HourMs, "Wal:RetainMs");
        }

        yield return Flag("auto.create.topics.enable", settings.CreatesTopics, "Kafka:CreatesTopics");
        yield return Number(
            "max.connections", settings.MaxConnections, ConnectionLimit.DefaultMax, "Kafka:MaxConnections, if file descriptors allow");
        var idle = Number("connections.max.idle.ms", settings.MaxIdleMs, KafkaSettings.DefaultMaxIdleMs, "Kafka:MaxIdleMs");
        yield return idle with { Type = (sbyte)TopicConfigType.Integer64 };
        yield return Flag("delete.topic.enable", true, "Topics can be deleted");
        yield return Flag("log.cleaner.enable", true, "Topics can be compacted");
        yield return Number(
            "offset.metadata.max.bytes", MetadataLimits.MaxNoteLength, MetadataLimits.MaxNoteLength, "The longest metadata of an offset");
        var (shortest, longest) = ((long)GroupLimits.MinSession.TotalMilliseconds, GroupCaps.SessionTimeout.Max);
        yield return Number("group.min.session.timeout.ms", shortest, shortest, "The shortest session timeout of a member");
        yield return Number("group.max.session.timeout.ms", longest, longest, "The longest session timeout of a member");
        yield return Setting("authorizer.class.name", AuthorizerName, AuthorizerName, TopicConfigType.Text, "ACLs apply to named users");
        yield return Setting(
            "inter.broker.protocol.version", KafkaVersion, KafkaVersion, TopicConfigType.Text, "The Kafka release with the closest APIs");
        foreach (var name in brokerId.Length > 0 ? ["broker.id", "node.id"] : Array.Empty<string>())
        {
            yield return Setting(name, brokerId, "-1", TopicConfigType.Integer32, "This broker's id");
        }
    }

    private static IEnumerable<DescribedConfig> Settings(BrokerSettings broker)
    {
        yield return Of("offsets.retention.minutes", s => s.OffsetsRetentionMinutes, "Metadata:OffsetsRetentionMinutes");
        yield return Of("group.max.size", s => s.GroupMaxSize, "Metadata:GroupMaxSize");
        yield return Of("group.initial.rebalance.delay.ms", s => s.GroupDelayMs, "Metadata:GroupDelayMs");
        yield return Of("group.consumer.session.timeout.ms", s => s.ConsumerSessionTimeoutMs, "Metadata:ConsumerSessionTimeoutMs");
        yield return Of("group.consumer.heartbeat.interval.ms", s => s.ConsumerHeartbeatIntervalMs, "Metadata:ConsumerHeartbeatIntervalMs");
        yield return Of(
            "group.consumer.min.session.timeout.ms", s => s.ConsumerMinSessionTimeoutMs, "Metadata:ConsumerMinSessionTimeoutMs");
        yield return Of(
            "group.consumer.max.session.timeout.ms", s => s.ConsumerMaxSessionTimeoutMs, "Metadata:ConsumerMaxSessionTimeoutMs");
        yield return Of(
            "group.consumer.min.heartbeat.interval.ms", s => s.ConsumerMinHeartbeatIntervalMs, "Metadata:ConsumerMinHeartbeatIntervalMs");
        yield return Of(
            "group.consumer.max.heartbeat.interval.ms", s => s.ConsumerMaxHeartbeatIntervalMs, "Metadata:ConsumerMaxHeartbeatIntervalMs");
        yield return Of("transaction.max.timeout.ms", s => s.MaxTransactionTimeoutMs, "Metadata:MaxTransactionTimeoutMs");
        yield return Of("transactional.id.expiration.ms", s => s.TransactionalIdExpirationMs, "Metadata:TransactionalIdExpirationMs");
        yield return Of("producer.id.expiration.ms", s => s.ProducerIdExpirationMs, "Node:ProducerIdExpirationMs");

        DescribedConfig Of(string name, Func<BrokerSettings, long> read, string setting) =>
            Number(name, read(broker), read(BrokerSettings.Standard), setting);
    }

    private static DescribedConfig Number(string name, long value, long standard, string documentation) => Setting(
        name,
        value.ToString(CultureInfo.InvariantCulture),
        standard.ToString(CultureInfo.InvariantCulture),
        TopicConfigType.Integer32,
        documentation);

    private static DescribedConfig Flag(string name, bool value, string documentation) =>
        Setting(name, value ? "true" : "false", "true", TopicConfigType.Flag, documentation);

    private static DescribedConfig Setting(string name, string value, string standard, TopicConfigType type, string documentation) =>
        Described(name, Chain(name, value, standard), type, documentation, isReadOnly: true);

    private static ConfigSynonym[] OfNewTopics(TopicConfig config, TopicDefaults defaults) =>
        Defaults(config, defaults, config.Own(DefaultConfigs.Parse(defaults.NewTopicConfigs)));

    private static ConfigSynonym[] Defaults(TopicConfig config, TopicDefaults defaults, string? configured) =>
        Chain(config.BrokerName ?? config.Name, configured ?? config.Default(defaults), config.Default(TopicDefaults.Standard));

    private static ConfigSynonym[] Chain(string name, string value, string standard) =>
        value == standard ? [new(name, standard, FromDefault)] : [new(name, value, FromSettings), new(name, standard, FromDefault)];

    // Synonyms are in order of precedence, so the first is in force.
    private static DescribedConfig Described(string name, ConfigSynonym[] synonyms, TopicConfigType type, string text, bool isReadOnly) =>
        new(name, synonyms[0].Value, isReadOnly, synonyms[0].Source, false, synonyms, (sbyte)type, text);
}
