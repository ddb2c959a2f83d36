using Baton.Core.Cluster;
using Baton.Core.Log.Channels;
using Baton.Core.Log.Wal;
using Baton.Core.Metadata;

namespace Baton.Core.Runtime.Limits;

/// <summary>The limits of a cluster and its requests. Where a value can be configured, this is its default.</summary>
public static class Caps
{
    /// <summary>Channels of a cluster. Each partition is one.</summary>
    public static Limit Channels { get; } = new("channels", PartitionInitializer.MaxChannels, "Delete unused topics.");

    /// <summary>What the channels reserve of the cluster state.</summary>
    public static Limit ClusterStateBytes { get; } =
        new("cluster_state_bytes", StateSize.MaxChannelBytes, "Delete unused topics, or use fewer replicas or shorter names.");

    /// <summary>Topics in the metadata.</summary>
    public static Limit Topics { get; } = new("topics", MetadataLimits.MaxTopics, "Delete unused topics.");

    /// <summary>Partitions in the metadata, with or without a channel.</summary>
    public static Limit Partitions { get; } = new("partitions", MetadataLimits.MaxPartitions, "Delete unused topics.");

    /// <summary>Partitions of one topic.</summary>
    public static Limit PartitionsPerTopic { get; } =
        new("partitions_per_topic", MetadataLimits.MaxPartitionsPerTopic, "Use fewer partitions, or several topics.");

    /// <summary>Configs of one topic.</summary>
    public static Limit TopicConfigs { get; } = new("topic_configs", MetadataLimits.MaxConfigEntries, "Remove unused configs.");

    /// <summary>Topic changes in flight at a gateway. Kafka's controller has the same limit for one request.</summary>
    public static Limit TopicChanges { get; } = new("topic_changes", 10_000, "Create, grow or delete fewer topics at once.");

    /// <summary>Nodes in the metadata, failed ones included.</summary>
    public static Limit Nodes { get; } = new("nodes", MetadataLimits.MaxNodes, "Remove the nodes that are gone.");

    /// <summary>Named users.</summary>
    public static Limit Users { get; } = new("users", MetadataLimits.MaxUsers, "Remove unused users.");

    /// <summary>ACLs of all users.</summary>
    public static Limit Acls { get; } = new("acls", MetadataLimits.MaxAcls, "Revoke unused ACLs, or use prefixes.");

    /// <summary>One Kafka request, as Kafka's <c>socket.request.max.bytes</c>. A smaller body budget lowers it.</summary>
    public static Limit KafkaRequestBytes { get; } =
        new("kafka_request_bytes", 100 * 1024 * 1024, "Lower the client's max.request.size or message.max.bytes.");

    /// <summary>Elements of all arrays of a request: more than a cluster's partitions, and few enough to hold as objects.</summary>
    public static Limit KafkaRequestElements { get; } = new("kafka_request_elements", 100_000, "Split the request.");

    /// <summary>One record batch. A topic's <c>max.message.bytes</c> replaces the value.</summary>
    public static Limit BatchBytes { get; } =
        new("batch_bytes", ChannelLimits.KafkaBatchBytes, "Send smaller batches, or raise the topic's max.message.bytes.");

    /// <summary>Records of one batch.</summary>
    public static Limit BatchRecords { get; } = new("batch_records", WalRecord.MaxPositions, "Lower the producer's batch.size.");

    /// <summary>The payload of a message of the HTTP API.</summary>
    public static Limit MessageBytes { get; } = new("message_bytes", ChannelLimits.Default.MaxPayloadBytes, "Split the message.");

    /// <summary>Characters of its key.</summary>
    public static Limit MessageKeyLength { get; } = new("message_key_length", ChannelLimits.Default.MaxKeyLength, "Use a shorter key.");

    /// <summary>Messages of one HTTP append.</summary>
    public static Limit MessagesPerAppend { get; } = new("messages_per_append", ChannelLimits.Default.MaxMessages, "Split the request.");

    /// <summary>Metadata commands of one HTTP request.</summary>
    public static Limit CommandsPerRequest { get; } =
        new("commands_per_request", MetadataLimits.MaxCommandsPerRequest, "Split the request.");

    /// <summary>Open HTTP transactions of one channel.</summary>
    public static Limit HttpTransactions { get; } =
        new("http_transactions", ChannelLimits.Default.Transactions.MaxOpen, "End transactions sooner, or use more channels.");

    /// <summary>Vchannels of one broadcast.</summary>
    public static Limit BroadcastVChannels { get; } = new("broadcast_vchannels", 1_000, "Split the broadcast.");

    /// <summary>Resource keys of one broadcast.</summary>
    public static Limit BroadcastKeys { get; } = new("broadcast_keys", 100, "Lock fewer resources.");

    /// <summary>The payload of one broadcast.</summary>
    public static Limit BroadcastBytes { get; } = new("broadcast_bytes", 512 * 1024, "Send a smaller payload.");

    /// <summary>The body of a request to the control plane. Some routes allow more.</summary>
    public static Limit ControlBodyBytes { get; } = new("control_body_bytes", 16 * 1024, "Send a smaller request.");
}
