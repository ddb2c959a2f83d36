using System.Runtime.CompilerServices;
using Baton.Core.Metadata;
using Baton.Core.Metadata.Topics;
using Baton.Node.Runtime.Settings;
using Baton.Storage.Wal;
using Microsoft.Extensions.Options;

namespace Baton.Node.Cluster;

/// <summary>The policy of each channel's topic, by this node's copy of the metadata.</summary>
internal sealed class TopicPolicies(
    MetadataCopy copy, ICluster cluster, IOptions<MetadataSettings> metadata, IOptions<WalOptions> wal, IOptions<NodeSettings> node)
{
    // A topic's config is immutable, so its identity tells whether it has changed.
    private readonly ConditionalWeakTable<IReadOnlyDictionary<string, string>, TopicPolicy> _parsed = [];

    /// <summary>What a topic gets where it has no value of its own.</summary>
    public TopicDefaults Defaults { get; } =
        new(metadata.Value.DefaultPartitions, metadata.Value.DefaultReplicationFactor, wal.Value.RetainMs, wal.Value.RetainBytes)
        {
            NewTopicConfigs = metadata.Value.DefaultTopicConfigs is { Length: > 0 } configs ? configs : null,
            RestoreWindowMs = wal.Value.RetainRemovedMs ?? DefaultRestoreWindowMs(node.Value),
        };

    /// <summary>Null where the channel is no partition, or its topic is not in the copy: not yet, or not any more.</summary>
    public TopicPolicy? Find(string channel) => copy.State.FindPartition(channel) is var (topic, _)
        ? _parsed.TryGetValue(topic.Config, out var known) ? known : _parsed.GetOrAdd(topic.Config, TopicPolicy.Of(topic.Config, Defaults))
        : null;

    /// <summary>Whether the channel is known to belong to no topic, so that the cluster's retention applies to it.</summary>
    public bool IsPlain(string channel) =>
        !PartitionChannels.MayBePartition(channel)
        || (cluster.Known?.Channels.GetValueOrDefault(channel) is { TopicId: null } && copy.State.FindPartition(channel) is null);

    // An operator who has lowered this limit relies on prompt erasure.
    private static long DefaultRestoreWindowMs(NodeSettings node) =>
        node.MaxCleanupDelayMs < new NodeSettings().MaxCleanupDelayMs ? node.MaxCleanupDelayMs : TopicDefaults.Standard.RestoreWindowMs;
}
