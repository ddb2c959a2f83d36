namespace Baton.Core.Monitoring.Overview;

/// <summary><c>GET /status/topics</c>: a page of the topics that the reader may describe.</summary>
/// <param name="At">When their leaders were asked.</param>
/// <param name="ClusterId">The cluster.</param>
/// <param name="Reader">Who asks.</param>
/// <param name="Total">The topics that the caller may describe.</param>
/// <param name="Matched">How many of them match the search.</param>
/// <param name="Summary">Over all, whatever the search.</param>
/// <param name="UnknownNodes">Leaders that gave no figures.</param>
/// <param name="Topics">The page.</param>
public sealed record TopicsReport(
    DateTimeOffset At,
    string ClusterId,
    ReportReader Reader,
    int Total,
    int Matched,
    TopicUsage Summary,
    IReadOnlyList<string> UnknownNodes,
    IReadOnlyList<TopicSummary> Topics);

/// <summary>The caller.</summary>
/// <param name="Name">Its name.</param>
/// <param name="SeesCluster">Whether it may read <c>/status/cluster</c> and <c>/status/service</c>.</param>
public sealed record ReportReader(string Name, bool SeesCluster);

/// <summary>A topic in a list, under its Kafka name.</summary>
public sealed record TopicSummary(string Name, int ReplicationFactor, TopicUsage Usage);

/// <summary>Sums over some partitions. A sum covers those that are known, and is absent if it is 0 while others are unknown.</summary>
/// <param name="Partitions">How many partitions there are.</param>
/// <param name="OfflinePartitions">Those without a leader.</param>
/// <param name="UnderReplicatedPartitions">Fewer in sync than the factor and the nodes allow.</param>
/// <param name="UnknownPartitions">The sums lack these, and are absent if they would be 0.</param>
/// <param name="SizeBytes">Their bytes in the storage account.</param>
/// <param name="MessagesPerSecond">Writes, over the last two steps of the history.</param>
/// <param name="BytesPerSecond">The same for their bytes, as they are stored.</param>
/// <param name="History">Absent if all partitions are unknown.</param>
/// <param name="StartingPartitions">Of those, fully placed ones of topics under a minute old. Absent if none.</param>
public sealed record TopicUsage(
    int Partitions,
    int OfflinePartitions,
    int UnderReplicatedPartitions,
    int UnknownPartitions,
    long? SizeBytes,
    double? MessagesPerSecond,
    double? BytesPerSecond,
    WriteHistory? History,
    int? StartingPartitions = null);

/// <summary>What was written in each step of the last minutes, oldest first. A null is unknown.</summary>
/// <param name="From">When the first step began.</param>
/// <param name="StepMs">The length of a step.</param>
/// <param name="CompleteFrom">Earlier steps lack some partitions. Absent if all do.</param>
/// <param name="Messages">In each step; null if unknown.</param>
/// <param name="Bytes">Their bytes.</param>
/// <schema name="messages">items: {type: [integer, 'null']}</schema>
/// <schema name="bytes">items: {type: [integer, 'null']}</schema>
public sealed record WriteHistory(
    DateTimeOffset From, int StepMs, DateTimeOffset? CompleteFrom, IReadOnlyList<long?> Messages, IReadOnlyList<long?> Bytes);

/// <summary><c>GET /status/topic</c>: one topic.</summary>
/// <param name="At">When its leaders were asked.</param>
/// <param name="Name">Its Kafka name.</param>
/// <param name="CreatedAt">When it was created.</param>
/// <param name="ReplicationFactor">Replicas of each partition, with the leader.</param>
/// <param name="Usage">The sum over its partitions.</param>
/// <param name="UnknownNodes">Its leaders that gave no figures.</param>
/// <param name="MayRead">Whether the caller may read its messages.</param>
/// <param name="Partitions">A page of its partitions.</param>
/// <param name="Configs">Needs DescribeConfigs.</param>
/// <param name="GroupCount">How many groups that the reader may describe have committed offsets on it.</param>
/// <param name="Groups">The 100 that lag most here.</param>
public sealed record TopicReport(
    DateTimeOffset At,
    string Name,
    DateTimeOffset CreatedAt,
    int ReplicationFactor,
    TopicUsage Usage,
    IReadOnlyList<string> UnknownNodes,
    bool MayRead,
    IReadOnlyList<PartitionSummary> Partitions,
    IReadOnlyList<EffectiveConfig>? Configs,
    int GroupCount,
    IReadOnlyList<GroupSummary> Groups);

/// <summary>A partition as Kafka describes it: the leader is one of its replicas. What its leader has not told is absent.</summary>
/// <schema name="replicas">description: With the leader.</schema>
public sealed record PartitionSummary(
    int Partition,
    string? Leader,
    IReadOnlyList<string> Replicas,
    IReadOnlyList<string> InSyncReplicas,
    long? StartOffset,
    long? EndOffset,
    long? SizeBytes);

/// <summary>A config in force.</summary>
/// <param name="Name">Kafka's name.</param>
/// <param name="Value">Its value.</param>
/// <param name="IsDefault">The topic does not set it.</param>
/// <param name="HasEffect">False if it is only accepted for compatibility, or the topic's cleanup policy ignores it.</param>
public sealed record EffectiveConfig(string Name, string Value, bool IsDefault, bool HasEffect);
