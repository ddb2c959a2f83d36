using Baton.Core.Monitoring.Drill;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Mirroring;
using Baton.Core.Pairs.Protection;
using Baton.Core.Pairs.Status;
using Baton.Core.Promotion.Witness;
using Baton.Core.Repair;

namespace Baton.Core.Http.Routes;

/// <summary>A node's routes for the other cluster of a pair, and for the pair's status.</summary>
public static class MirrorRoutes
{
    /// <summary>Fetches all partitions that this node leads. For a node of a secondary.</summary>
    /// <remarks>503 if this cluster is not that secondary's primary in that epoch, or the secondary runs 0.10.0 or older.</remarks>
    /// <response code="200">
    /// One or more frames. Each is a four-byte length, that many bytes of JSON, then batches in the log's format.
    /// </response>
    public static HttpRoute<MirrorFetchRequest, RawBody> MirrorFetch { get; } =
        new(HttpMethod.Post, "/mirror/fetch", Caller.Replication, RouteTag.Replication);

    /// <summary>Finds up to which LSN another cluster's logs match this cluster's.</summary>
    /// <response code="200">One LSN for each partition.</response>
    public static HttpRoute<MirrorCompareRequest, MirrorCompareResponse> MirrorCompare { get; } =
        new(HttpMethod.Post, "/mirror/compare", Caller.Replication, RouteTag.Replication);

    /// <summary>Reads records of a mirrored partition, for a repair in another cluster.</summary>
    /// <response code="200">About 2 MiB of records, from the first that it has.</response>
    public static HttpRoute<MirrorRecordsRequest, IReadOnlyList<CopiedRecord>> MirrorRecords { get; } =
        new(HttpMethod.Post, "/mirror/records", Caller.Replication, RouteTag.Replication);

    /// <summary>Reads a secondary's metadata at its metadata leader, for a repair at the primary.</summary>
    /// <response code="200">The mirrored metadata, and its cut.</response>
    public static HttpRoute<SecondaryMetadataRequest, SecondaryMetadata> MirrorMetadataCopy { get; } =
        new(HttpMethod.Post, "/mirror/metadata-copy", Caller.Replication, RouteTag.Replication);

    /// <summary>Fetches topics and groups from the metadata leader. For a secondary.</summary>
    /// <response code="200">What has changed since <c>sinceLsn</c>.</response>
    public static HttpRoute<MirrorMetadataRequest, PortableMetadata> MirrorMetadata { get; } =
        new(HttpMethod.Post, "/mirror/metadata", Caller.Replication, RouteTag.Replication);

    /// <summary>Describes the topics, at the primary's metadata leader.</summary>
    /// <response code="200">The topics.</response>
    public static HttpRoute<PrimaryTopics> MirrorDescribeTopics { get; } = new(
        HttpMethod.Get, "/mirror/topics", Caller.Replication, RouteTag.Replication)
    {
        Parameters = [InQuery.Names],
    };

    /// <summary>Creates a topic that a Kafka client has asked a secondary for.</summary>
    /// <response code="200">The topic exists.</response>
    public static HttpRoute<WantedTopicRequest, WantedTopicRequest> MirrorCreateTopic { get; } =
        new(HttpMethod.Post, "/mirror/topics", Caller.Replication, RouteTag.Replication);

    /// <summary>Commits the offsets that a group's member has sent to a secondary.</summary>
    /// <response code="200">The coordinator's response.</response>
    public static HttpRoute<RelayedCommit, RelayedCommit> MirrorCommit { get; } =
        new(HttpMethod.Post, "/mirror/commit", Caller.Replication, RouteTag.Replication);

    /// <summary>Returns the cluster's role, and the ends of the mirrored partitions that this node leads.</summary>
    /// <response code="200">This node's part of the history.</response>
    public static HttpRoute<ClusterHistory> MirrorHistory { get; } = new(
        HttpMethod.Get, "/mirror/history", Caller.Replication, RouteTag.Replication)
    {
        Parameters =
        [
            InQuery.Version with { Description = "The configuration version to wait for.", Minimum = null, Default = null },
            InQuery.Messages,
        ],
    };

    /// <summary>Collects the history from every node of this cluster or another, to check an attach.</summary>
    /// <response code="200">The history, or in <c>problem</c> why it could not be read.</response>
    public static HttpRoute<ClusterHistoryRequest, ClusterHistory> MirrorClusterHistory { get; } =
        new(HttpMethod.Post, "/mirror/cluster-history", Caller.Control, RouteTag.BetweenNodes);

    /// <summary>This node's part of the region drill.</summary>
    /// <response code="200">The result, also of checks that have failed.</response>
    public static HttpRoute<NodeProbeRequest, NodeProbeResult> MirrorProbe { get; } =
        new(HttpMethod.Post, "/mirror/probe", Caller.Control, RouteTag.BetweenNodes);

    /// <summary>The leaders of partitions by topic.</summary>
    /// <response code="200">The route.</response>
    public static HttpRoute<MirrorRoute> MirrorRoute { get; } = new(
        HttpMethod.Get, "/mirror/route", Caller.Replication, RouteTag.Replication)
    {
        Parameters = [InQuery.Look with { Description = "Reloads the cluster state." }],
    };

    /// <summary>Whether this cluster was promoted.</summary>
    /// <response code="200">The role as this node knows it.</response>
    public static HttpRoute<MirrorRoleView> MirrorRole { get; } =
        new(HttpMethod.Get, "/mirror/role", Caller.Replication, RouteTag.Replication);

    /// <summary>A promoted cluster sends its role to a former primary that has not heard of the promotion.</summary>
    /// <response code="200">The role as this node knows it, before it has acted on the request.</response>
    public static HttpRoute<MirrorRoleView, MirrorRoleView> TellMirrorRole { get; } =
        new(HttpMethod.Post, "/mirror/role", Caller.Replication, RouteTag.Replication);

    /// <summary>The metadata leader collects the status of all nodes.</summary>
    /// <response code="200">The status.</response>
    public static HttpRoute<MirrorStatus> MirrorStatus { get; } = new(
        HttpMethod.Get, "/mirror/status", Caller.Replication, RouteTag.Replication)
    {
        Parameters = [InQuery.Version with { Description = "The configuration version to wait for.", Default = null }, InQuery.Partitions],
    };

    /// <summary>Waits up to a second until a secondary has channels that this node leads.</summary>
    /// <response code="200">The result for each of them.</response>
    public static HttpRoute<BarrierRequest, BarrierResponse> MirrorBarrier { get; } =
        new(HttpMethod.Post, "/mirror/barrier", Caller.Control, RouteTag.BetweenNodes);

    /// <summary>Has the metadata leader change which topics have RPO 0.</summary>
    /// <response code="200">The change is stored.</response>
    public static HttpRoute<SyncTopicsChange, SyncTopicsChanged> MirrorSyncTopics { get; } =
        new(HttpMethod.Post, "/mirror/sync-topics", Caller.Control, RouteTag.BetweenNodes);

    /// <summary>Tells this node that no secondary was promoted.</summary>
    /// <response code="200">Its role afterwards.</response>
    public static HttpRoute<MirrorRoleView> MirrorConfirmPrimary { get; } =
        new(HttpMethod.Post, "/mirror/confirm-primary", Caller.Control, RouteTag.BetweenNodes);

    /// <summary>Tells a replica which records of a partition that this node leads are void.</summary>
    /// <response code="200">The void ranges, which hold throughout the epoch.</response>
    public static HttpRoute<VoidsRequest, VoidsResponse> MirrorVoids { get; } =
        new(HttpMethod.Post, "/mirror/voids", Caller.Control, RouteTag.BetweenNodes);

    /// <summary>Returns the mirroring progress of the channels that this node leads.</summary>
    /// <response code="200">The status.</response>
    public static HttpRoute<NodeMirrorStatus> MirrorNodeStatus { get; } = new(
        HttpMethod.Get, "/mirror/node", Caller.Control, RouteTag.BetweenNodes)
    {
        Parameters = [InQuery.Version with { Description = "The configuration version to wait for.", Default = null }],
    };

    /// <summary>Returns whether this node has lost the other cluster of a pair with a witness.</summary>
    /// <response code="200">The result.</response>
    public static HttpRoute<PeerReport> MirrorPeer { get; } = new(
        HttpMethod.Get, "/mirror/peer", Caller.Control, RouteTag.BetweenNodes)
    {
        Parameters = [InQuery.Version with { Description = "The configuration version to wait for.", Default = null }],
    };

    /// <summary>Checks whether the secondary may be listed in the witness. For the metadata leader.</summary>
    /// <response code="200">The result.</response>
    public static HttpRoute<SyncProof> MirrorInSync { get; } = new(
        HttpMethod.Get, "/mirror/in-sync", Caller.Control, RouteTag.BetweenNodes)
    {
        Parameters = [InQuery.Version with { Description = "The configuration version to wait for.", Default = null }],
    };

    /// <summary>Tells a gateway whether this node serves, and what lags on a secondary.</summary>
    /// <response code="200">The health of this node.</response>
    public static HttpRoute<MirrorHealth> MirrorHealth { get; } =
        new(HttpMethod.Get, "/mirror/health", Caller.Client, RouteTag.BetweenNodes);

    /// <summary>Lists the records that only this cluster has, in the partitions that this node leads.</summary>
    /// <response code="200">The records, by channel.</response>
    public static HttpRoute<NodeSalvage> MirrorSalvage { get; } =
        new(HttpMethod.Get, "/mirror/salvage", Caller.Control, RouteTag.BetweenNodes);
}
