using Baton.Core.Metadata;
using Baton.Core.Metadata.Topics;
using Baton.Edge.Settings;

namespace Baton.Node.Runtime.Settings;

/// <summary>When a metadata command is answered.</summary>
internal enum MetadataCommit
{
    /// <summary>When the log has it. Followers hear of it afterwards, and the answer does not wait for any of them.</summary>
    Wal,

    /// <summary>
    /// When the log has it and a majority of the nodes has confirmed it. The older way: it costs a round over the network more, and is kept
    /// as the way back and to compare with.
    /// </summary>
    Quorum,
}

/// <summary>Section <c>Metadata</c>: the catalogue of topics, nodes and groups.</summary>
internal sealed class MetadataSettings
{
    /// <summary>Configuration section.</summary>
    public const string Section = "Metadata";

    /// <summary>When a command is answered; see <see cref="MetadataCommit"/>.</summary>
    public MetadataCommit Commit { get; set; } = MetadataCommit.Wal;

    /// <summary>
    /// Milliseconds that a command waits for a majority with <see cref="MetadataCommit.Quorum"/>; then it is answered 503, although the log
    /// has it.
    /// </summary>
    public int QuorumTimeoutMs { get; set; } = 5_000;

    /// <summary>
    /// Milliseconds that a request waits for a metadata leader that answers. Longer sits out longer failovers; whoever asks must wait at
    /// least as long.
    /// </summary>
    public int ForwardTimeoutMs { get; set; } = 10_000;

    /// <summary>Milliseconds that a read with <c>minLsn</c> waits for this node's own copy before it is forwarded to the leader.</summary>
    public int ReadWaitMs { get; set; } = 500;

    /// <summary>The first append to partition p of a topic that does not exist creates the topic.</summary>
    public bool AutoCreateTopics { get; set; } = true;

    /// <summary>Partitions of a topic whose creation does not say how many.</summary>
    public int DefaultPartitions { get; set; } = 1;

    /// <summary>
    /// Copies of each partition of a topic whose creation does not say how many; as many as there are live nodes where these are fewer.
    /// </summary>
    public int DefaultReplicationFactor { get; set; } = 3;

    /// <summary>The configs that new topics get, such as <c>max.message.bytes=5000000;cleanup.policy=compact,delete</c>.</summary>
    public string? DefaultTopicConfigs { get; set; }

    /// <summary>Seconds between two comparisons of a follower's state with the leader's.</summary>
    public int AntiEntropySeconds { get; set; } = 60;

    /// <summary>Milliseconds between two reports of how far the partitions led here are, for those that have moved.</summary>
    public int HighWatermarkIntervalMs { get; set; } = 5_000;

    /// <summary>
    /// Milliseconds that a new group of Kafka's clients waits for more members after each, before it shares partitions for the first time.
    /// Longer saves sharing again where many start together; shorter has a single consumer read sooner.
    /// </summary>
    public int GroupDelayMs { get; set; } = BrokerSettings.Standard.GroupDelayMs;

    /// <summary>Kafka's <c>group.max.size</c>: the members of one group.</summary>
    public int GroupMaxSize { get; set; } = BrokerSettings.Standard.GroupMaxSize;

    /// <summary>
    /// Kafka's <c>group.consumer.session.timeout.ms</c>: a silent member of the consumer protocol loses its partitions after this long.
    /// </summary>
    public int ConsumerSessionTimeoutMs { get; set; } = BrokerSettings.Standard.ConsumerSessionTimeoutMs;

    /// <summary>
    /// Kafka's <c>group.consumer.heartbeat.interval.ms</c>. Shorter intervals move partitions sooner, and cost more requests.
    /// </summary>
    public int ConsumerHeartbeatIntervalMs { get; set; } = BrokerSettings.Standard.ConsumerHeartbeatIntervalMs;

    /// <summary>Kafka's <c>group.consumer.min.session.timeout.ms</c>: the lowest that a group's config may have.</summary>
    public int ConsumerMinSessionTimeoutMs { get; set; } = BrokerSettings.Standard.ConsumerMinSessionTimeoutMs;

    /// <summary>Kafka's <c>group.consumer.max.session.timeout.ms</c>.</summary>
    public int ConsumerMaxSessionTimeoutMs { get; set; } = BrokerSettings.Standard.ConsumerMaxSessionTimeoutMs;

    /// <summary>Kafka's <c>group.consumer.min.heartbeat.interval.ms</c>: the lowest that a group's config may have.</summary>
    public int ConsumerMinHeartbeatIntervalMs { get; set; } = BrokerSettings.Standard.ConsumerMinHeartbeatIntervalMs;

    /// <summary>Kafka's <c>group.consumer.max.heartbeat.interval.ms</c>.</summary>
    public int ConsumerMaxHeartbeatIntervalMs { get; set; } = BrokerSettings.Standard.ConsumerMaxHeartbeatIntervalMs;

    /// <summary>
    /// Kafka's <c>offsets.retention.minutes</c>: a group is deleted this long after its last member and its last commit. By default that is
    /// never, because a consumer that comes back without offsets skips or repeats messages.
    /// </summary>
    public int OffsetsRetentionMinutes { get; set; } = BrokerSettings.Standard.OffsetsRetentionMinutes;

    /// <summary>Kafka's <c>transactional.id.expiration.ms</c>: an id is forgotten this long after its last transaction.</summary>
    public int TransactionalIdExpirationMs { get; set; } = BrokerSettings.Standard.TransactionalIdExpirationMs;

    /// <summary>
    /// The longest <c>transaction.timeout.ms</c> that a producer may ask for. A dead producer's transaction holds <c>read_committed</c>
    /// consumers up for that long. Flink asks for an hour.
    /// </summary>
    public int MaxTransactionTimeoutMs { get; set; } = BrokerSettings.Standard.MaxTransactionTimeoutMs;

    /// <summary>
    /// Status reports a transaction that has kept committed messages from consumers for longer. The default is the clients' default
    /// <c>transaction.timeout.ms</c>, within which a transaction ends by itself.
    /// </summary>
    public int TransactionWarningMs { get; set; } = 60_000;

    /// <summary>What DescribeConfigs reports.</summary>
    public BrokerSettings ForBroker(long producerIdExpirationMs) => new(
        OffsetsRetentionMinutes, GroupMaxSize, GroupDelayMs, MaxTransactionTimeoutMs, TransactionalIdExpirationMs, producerIdExpirationMs)
    {
        ConsumerSessionTimeoutMs = ConsumerSessionTimeoutMs,
        ConsumerHeartbeatIntervalMs = ConsumerHeartbeatIntervalMs,

        // Kafka does not start with a value outside its bounds. Here the bounds give way, since 0.4.0 had the values without them.
        ConsumerMinSessionTimeoutMs = Math.Min(ConsumerMinSessionTimeoutMs, ConsumerSessionTimeoutMs),
        ConsumerMaxSessionTimeoutMs = Math.Max(ConsumerMaxSessionTimeoutMs, ConsumerSessionTimeoutMs),
        ConsumerMinHeartbeatIntervalMs = Math.Min(ConsumerMinHeartbeatIntervalMs, ConsumerHeartbeatIntervalMs),
        ConsumerMaxHeartbeatIntervalMs = Math.Max(ConsumerMaxHeartbeatIntervalMs, ConsumerHeartbeatIntervalMs),
    };

    /// <summary>Throws when a value makes no sense.</summary>
    /// <exception cref="InvalidOperationException">One does not; the message names it.</exception>
    public void Validate()
    {
        SettingRange.Check(Section, nameof(QuorumTimeoutMs), QuorumTimeoutMs, 10, 60_000);
        SettingRange.Check(Section, nameof(ForwardTimeoutMs), ForwardTimeoutMs, 10, 60_000);
        SettingRange.Check(Section, nameof(ReadWaitMs), ReadWaitMs, 0, 60_000);
        SettingRange.Check(Section, nameof(DefaultPartitions), DefaultPartitions, 1, 1_000);
        SettingRange.Check(Section, nameof(DefaultReplicationFactor), DefaultReplicationFactor, 1, MetadataLimits.MaxReplicationFactor);
        SettingRange.Check(Section, nameof(AntiEntropySeconds), AntiEntropySeconds, 1, 86_400);
        SettingRange.Check(Section, nameof(HighWatermarkIntervalMs), HighWatermarkIntervalMs, 100, 3_600_000);
        SettingRange.Check(Section, nameof(GroupDelayMs), GroupDelayMs, 0, 60_000);
        SettingRange.Check(Section, nameof(GroupMaxSize), GroupMaxSize, 1, Core.Coordination.Groups.GroupCaps.MaxMembers);
        SettingRange.Check(Section, nameof(ConsumerSessionTimeoutMs), ConsumerSessionTimeoutMs, 1_000, 1_800_000);
        SettingRange.Check(Section, nameof(ConsumerHeartbeatIntervalMs), ConsumerHeartbeatIntervalMs, 100, ConsumerSessionTimeoutMs - 1);
        SettingRange.Check(Section, nameof(ConsumerMinSessionTimeoutMs), ConsumerMinSessionTimeoutMs, 1_000, 1_800_000);
        SettingRange.Check(
            Section, nameof(ConsumerMaxSessionTimeoutMs), ConsumerMaxSessionTimeoutMs, ConsumerMinSessionTimeoutMs, 1_800_000);
        SettingRange.Check(Section, nameof(ConsumerMinHeartbeatIntervalMs), ConsumerMinHeartbeatIntervalMs, 100, 1_800_000);
        SettingRange.Check(
            Section, nameof(ConsumerMaxHeartbeatIntervalMs), ConsumerMaxHeartbeatIntervalMs, ConsumerMinHeartbeatIntervalMs, 1_800_000);
        SettingRange.Check(Section, nameof(OffsetsRetentionMinutes), OffsetsRetentionMinutes, 1, int.MaxValue);
        SettingRange.Check(Section, nameof(TransactionalIdExpirationMs), TransactionalIdExpirationMs, 1_000, int.MaxValue);
        SettingRange.Check(Section, nameof(MaxTransactionTimeoutMs), MaxTransactionTimeoutMs, 1_000, 86_400_000);
        SettingRange.Check(Section, nameof(TransactionWarningMs), TransactionWarningMs, 1_000, 86_400_000);
        if (DefaultConfigs.Problem(DefaultTopicConfigs) is { } problem)
        {
            throw new InvalidOperationException($"{Section}:{nameof(DefaultTopicConfigs)} is '{DefaultTopicConfigs}': {problem}");
        }
    }
}
