namespace Baton.Core.Metadata.Topics;

/// <summary>The cluster's defaults for configs that a topic does not set.</summary>
/// <param name="Partitions"><c>Metadata:DefaultPartitions</c>.</param>
/// <param name="ReplicationFactor"><c>Metadata:DefaultReplicationFactor</c>.</param>
/// <param name="RetentionMs"><c>Wal:RetainMs</c>.</param>
/// <param name="RetentionBytes"><c>Wal:RetainBytes</c>.</param>
public sealed record TopicDefaults(int Partitions, int ReplicationFactor, long RetentionMs, long RetentionBytes)
{
    /// <summary><c>Metadata:DefaultTopicConfigs</c>, if it is set. Only new topics get these.</summary>
    public string? NewTopicConfigs { get; init; }

    /// <summary>The default of <c>file.delete.delay.ms</c>.</summary>
    public long RestoreWindowMs { get; init; } = 24 * 60 * 60 * 1_000;

    /// <summary>The settings' own defaults.</summary>
    public static TopicDefaults Standard { get; } = new(1, 3, 7L * 24 * 60 * 60 * 1_000, RetentionBytes: -1);
}
