using Baton.Core.Api;

namespace Baton.Core.Cluster;

/// <summary>
/// Something that waits until the cluster has reached a <see cref="FeatureLevel"/>, because it writes what an older node cannot read.
/// </summary>
/// <param name="Name">As errors and logs name it.</param>
/// <param name="Level">The level that it needs.</param>
public sealed record Feature(string Name, FeatureLevel Level)
{
    /// <summary>The level with which a node of this version joins.</summary>
    public const FeatureLevel LatestLevel = FeatureLevel.Version10;

    /// <summary>Metadata commands for users and ACLs.</summary>
    public static Feature Users { get; } = new("users and ACLs", FeatureLevel.Version03);

    /// <summary>Metadata commands for transactional producers.</summary>
    public static Feature Transactions { get; } = new("Kafka transactions", FeatureLevel.Version03);

    /// <summary>Groups of Kafka's consumer protocol (KIP-848).</summary>
    public static Feature ConsumerProtocol { get; } = new("group.protocol=consumer", FeatureLevel.Version04);

    /// <summary>Classic members in a group of the consumer protocol, and their generations after its downgrade.</summary>
    public static Feature GroupConversion { get; } = new("protocol changes of running groups", FeatureLevel.Version05);

    /// <summary>Group memberships that are stored compressed.</summary>
    public static Feature LargeGroups { get; } = new("groups above 1 MiB or 1,000 members", FeatureLevel.Version04);

    /// <summary>Deletions that keep a topic restorable.</summary>
    public static Feature RestorableTopics { get; } = new("restorable topics", FeatureLevel.Version04);

    /// <summary>Repaired logs.</summary>
    public static Feature Repairs { get; } = new("repairs", FeatureLevel.Version04);

    /// <summary>Blocks above 4 MiB in several appends. An older node could not take over a log that ends in a part of one.</summary>
    public static Feature SplitBlocks { get; } = new("split blocks", FeatureLevel.Version04);

    /// <summary>Journal segments in a table, and a backlog that exceeds the memory of a successor.</summary>
    public static Feature LowLatencyAndSpilling { get; } = new("low-latency mode and spilling", FeatureLevel.Version04);

    /// <summary>The metadata command and the snapshot section for the configs of groups.</summary>
    public static Feature GroupConfigs { get; } = new("group configs", FeatureLevel.Version05);

    /// <summary>Kafka names in requests for channels. An older control plane rejects them, and never reports this level.</summary>
    public static Feature TopicNames { get; } = new("topic names in the cluster state", FeatureLevel.Version05);

    /// <summary>Importing topics. An older leader would let producers write to one.</summary>
    public static Feature Imports { get; } = new("imports", FeatureLevel.Version05);

    /// <summary>The metadata command <c>SetReplicationFactor</c>.</summary>
    public static Feature ReplicationFactorChanges { get; } = new("changes of the replication factor", FeatureLevel.Version06);

    /// <summary>Session ids in a password's keys. An older node drops them, so its metadata would differ from its leader's.</summary>
    public static Feature SessionIds { get; } = new("sessions that outlast their password", FeatureLevel.Version06);

    /// <summary>Manifests that list pages. An older node would take the segments in them for orphaned blobs.</summary>
    public static Feature Pages { get; } = new("paged manifests", FeatureLevel.Version07);

    /// <summary>A cut for only some topics. An older node drops its scope, so its metadata would differ from its leader's.</summary>
    public static Feature ScopedCuts { get; } = new("cuts for some topics", FeatureLevel.Version08);

    /// <summary><c>topics restore --at</c>. An older node lacks its steps, and erases removed records at once.</summary>
    public static Feature PointInTimeRestores { get; } = new("point-in-time restores", FeatureLevel.Version08);

    /// <summary>An older node keeps quotas, but does not give them to the gateways.</summary>
    public static Feature Quotas { get; } = new("quotas", FeatureLevel.Version08);

    /// <summary>See <see cref="ReadLease"/>. An older node would take over without waiting for one.</summary>
    public static Feature ReadLeases { get; } = new("leases for end offsets", FeatureLevel.Version09);

    /// <summary>An older node plans a restore without its transactions, and swaps one topic at a time.</summary>
    public static Feature WholeRestores { get; } = new("restores of whole transactions", FeatureLevel.Version09);

    /// <summary>See <see cref="Restore.UsedOffsets"/>. An older leader would accept producers before the skip, and reject that.</summary>
    public static Feature UnusedOffsets { get; } = new("unused offsets after a restore", FeatureLevel.Version09);

    /// <summary>See <see cref="Topics.TopicRemnants"/>. A rollback beside an older node finds all deleted topics.</summary>
    public static Feature DeletedTopicDeadlines { get; } = new("deadlines for deleted topics", FeatureLevel.Version09);

    /// <summary>The metadata log in the journal. An older node cannot load the metadata from there.</summary>
    public static Feature JournalledMetadata { get; } = new("metadata in the journal", FeatureLevel.Version09);

    /// <summary>The ids of the members below <see cref="Level"/>, running ones first.</summary>
    public IReadOnlyList<string> FindOlderNodes(ClusterState state)
    {
        ArgumentNullException.ThrowIfNull(state);
        var older = state.Nodes.Where(n => n.Value.RemovedAt is null && n.Value.FeatureLevel < Level);
        return [.. older.OrderBy(n => n.Value.Failed).ThenBy(n => n.Key, StringComparer.Ordinal).Select(n => n.Key)];
    }

    /// <summary>Null if no member is below <see cref="Level"/>; otherwise a 409 that names one.</summary>
    public ApiError? Check(ClusterState state)
    {
        if (FindOlderNodes(state) is not [var nodeId, ..])
        {
            return null;
        }

        if (state.Nodes[nodeId].Failed)
        {
            return ApiError.Conflict($"Node {nodeId} is down and last ran a version without {Name}. Upgrade and start it, or remove it.");
        }

        return ApiError.Conflict($"Node {nodeId} runs a version without {Name}. Upgrade every node of this cluster first.");
    }
}
