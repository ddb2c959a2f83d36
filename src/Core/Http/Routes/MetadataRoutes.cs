using Baton.Core.Access;
using Baton.Core.Coordination.OffsetResets;
using Baton.Core.Coordination.Transactions;
using Baton.Core.Log.Retention;
using Baton.Core.Metadata;
using Baton.Core.Monitoring.Lag;
using Baton.Core.Pairs.Mirroring;

namespace Baton.Core.Http.Routes;

/// <summary>The routes that read and change the metadata.</summary>
public static class MetadataRoutes
{
    /// <summary>A gateway forwards every path below this, also those of other releases.</summary>
    public const string AnyPath = "/metadata/{**rest}";

    /// <summary>Changes the metadata with 1 to 1,000 commands, atomically.</summary>
    /// <remarks>
    /// 404 or 409 if a command is rejected, 400 if one is malformed. Internal commands require the control secret. The end of an import
    /// gets 409 <c>SecondaryBehind</c> until every secondary has the topic whole: repeat the request. Without a metadata leader, a request
    /// waits up to <c>Metadata:ForwardTimeoutMs</c>, and then gets 503. A retry with the same <c>X-Baton-Producer</c> gets the original
    /// response. The gateway sets that header; a client that calls nodes must set it itself.
    /// </remarks>
    /// <request>Up to 8 MiB.</request>
    /// <response code="200">The messages are durable.</response>
    public static HttpRoute<MetadataCommandsRequest, MetadataCommandsResponse> WriteCatalogue { get; } = new(
        HttpMethod.Post, "/metadata/commands", Caller.Client, RouteTag.Catalogue)
    {
        Servers = RouteServers.Gateway | RouteServers.Node,
        Right = new(RightScope.InHandler),
        Parameters = [InHeader.Producer],
    };

    /// <summary>Sets the offsets of a group that has no members.</summary>
    /// <remarks>
    /// 409 if it has members, or if an <c>ifOffset</c> does not hold. A user needs Read on the topics and the group, and Delete on the
    /// group to delete an offset.
    /// </remarks>
    /// <response code="200">The offsets are durable, unless it was a dry run.</response>
    public static HttpRoute<OffsetResetRequest, OffsetResetResponse> ResetOffsets { get; } = new(
        HttpMethod.Post, "/metadata/reset-offsets", Caller.Client, RouteTag.Catalogue)
    {
        Servers = RouteServers.Gateway | RouteServers.Node,
        Right = new(RightScope.InHandler),
        Parameters = [InHeader.Producer],
    };

    /// <summary>Reads what a group had committed at a time.</summary>
    /// <remarks>400 for a future time. 409 if the group had no offsets then, or if the history does not reach back that far.</remarks>
    /// <response code="200">The offsets, or an empty object while the history is being read.</response>
    public static HttpRoute<PastOffsetsRequest, PastOffsetsResponse> ReadPastOffsets { get; } = new(
        HttpMethod.Post, "/metadata/past-offsets", Caller.Client, RouteTag.Catalogue)
    {
        Servers = RouteServers.Gateway | RouteServers.Node,
        Right = new(RightScope.InHandler),
    };

    /// <summary>Tells whether past Kafka transactions committed consumed offsets here, for <c>baton salvage</c>.</summary>
    /// <remarks>409 if the metadata's history is damaged.</remarks>
    /// <response code="200">The transactions, or an empty object while the history is being read.</response>
    public static HttpRoute<PastTransactionsRequest, PastTransactionsResponse> ReadPastTransactions { get; } = new(
        HttpMethod.Post, "/metadata/past-transactions", Caller.Client, RouteTag.Catalogue)
    {
        Servers = RouteServers.Gateway | RouteServers.Node,
    };

    /// <summary>Erases the deleted topics of a name and the unfinished copies of its restores, for <c>baton topics erase</c>.</summary>
    /// <remarks>
    /// Only on this cluster, which may be a secondary. It needs Delete on the name. Repeat the request until the response has a result.
    /// </remarks>
    /// <response code="200">What was erased, and what is left.</response>
    public static HttpRoute<EraseRemnantsRequest, EraseRemnantsResponse> EraseRemnants { get; } = new(
        HttpMethod.Post, "/metadata/erase-remnants", Caller.Client, RouteTag.Catalogue)
    {
        Servers = RouteServers.Gateway | RouteServers.Node,
        Right = new(RightScope.InHandler),
    };

    /// <summary>Aborts a Kafka transaction, and fences its producer.</summary>
    /// <remarks>409 if it has committed, or is not the latest of its transactional id. A repeated request changes nothing.</remarks>
    /// <response code="200">The abort is durable.</response>
    public static HttpRoute<AbortTransactionRequest, AbortTransactionResponse> AbortTransaction { get; } = new(
        HttpMethod.Post, "/metadata/abort-transaction", Caller.Client, RouteTag.Catalogue)
    {
        Servers = RouteServers.Gateway | RouteServers.Node,
    };

    /// <summary>The topics that can be restored, in the order of their deletion.</summary>
    /// <response code="200">The requested metadata, and the node whose replica served it.</response>
    public static HttpRoute<MetadataAnswer> ListDeletedTopics { get; } = new(
        HttpMethod.Get, "/metadata/deleted-topics", Caller.Client, RouteTag.Catalogue)
    {
        Servers = RouteServers.Gateway | RouteServers.Node,
        Right = new(RightScope.InHandler),
        Parameters = [InQuery.Local, InQuery.MinLsn],
    };

    /// <summary>Topics by name.</summary>
    /// <response code="200">The requested metadata, and the node whose replica served it.</response>
    public static HttpRoute<MetadataAnswer> ListTopics { get; } = new(
        HttpMethod.Get, "/metadata/topics", Caller.Client, RouteTag.Catalogue)
    {
        Servers = RouteServers.Gateway | RouteServers.Node,
        Right = new(RightScope.InHandler),
        Parameters =
        [
            InQuery.After,
            InQuery.Max with { Default = 1000 },
            InQuery.Names with { Description = "Only these topics, separated by commas." },
            InQuery.Local,
            InQuery.MinLsn,
        ],
    };

    /// <summary>One topic.</summary>
    /// <response code="200">The requested metadata, and the node whose replica served it.</response>
    public static HttpRoute<MetadataAnswer> ReadTopic { get; } = new(
        HttpMethod.Get, "/metadata/topics/{id}", Caller.Client, RouteTag.Catalogue)
    {
        Servers = RouteServers.Gateway | RouteServers.Node,
        Right = new(RightScope.Topic, AclOperation.Describe),
        Parameters = [InPath.Id with { Schema = null }, InQuery.Local, InQuery.MinLsn],
    };

    /// <summary>The groups that have configs, by id.</summary>
    /// <response code="200">The requested metadata, and the node whose replica served it.</response>
    public static HttpRoute<MetadataAnswer> ListGroupConfigs { get; } = new(
        HttpMethod.Get, "/metadata/group-configs", Caller.Client, RouteTag.Catalogue)
    {
        Servers = RouteServers.Gateway | RouteServers.Node,
        Right = new(RightScope.Cluster, AclOperation.DescribeConfigs),
        Parameters = [InQuery.After, InQuery.Max with { Default = 1000 }, InQuery.Local, InQuery.MinLsn],
    };

    /// <summary>The configs of one group, which need not exist. The list is empty if it has none.</summary>
    /// <response code="200">The requested metadata, and the node whose replica served it.</response>
    public static HttpRoute<MetadataAnswer> ReadGroupConfigs { get; } = new(
        HttpMethod.Get, "/metadata/group-configs/{id}", Caller.Client, RouteTag.Catalogue)
    {
        Servers = RouteServers.Gateway | RouteServers.Node,
        Right = new(RightScope.Group, AclOperation.DescribeConfigs),
        Parameters = [InPath.Id with { Schema = null }, InQuery.Local, InQuery.MinLsn],
    };

    /// <summary>Nodes by id.</summary>
    /// <response code="200">The requested metadata, and the node whose replica served it.</response>
    public static HttpRoute<MetadataAnswer> ListNodes { get; } = new(
        HttpMethod.Get, "/metadata/nodes", Caller.Client, RouteTag.Catalogue)
    {
        Servers = RouteServers.Gateway | RouteServers.Node,
        Right = new(RightScope.Cluster, AclOperation.Describe),
        Parameters = [InQuery.After, InQuery.Max with { Default = 1000 }, InQuery.Local, InQuery.MinLsn],
    };

    /// <summary>One node.</summary>
    /// <response code="200">The requested metadata, and the node whose replica served it.</response>
    public static HttpRoute<MetadataAnswer> ReadNode { get; } = new(
        HttpMethod.Get, "/metadata/nodes/{id}", Caller.Client, RouteTag.Catalogue)
    {
        Servers = RouteServers.Gateway | RouteServers.Node,
        Right = new(RightScope.Cluster, AclOperation.Describe),
        Parameters = [InPath.Id with { Schema = null }, InQuery.Local, InQuery.MinLsn],
    };

    /// <summary>Consumer groups by id. Offsets are returned only for a single group.</summary>
    /// <response code="200">The requested metadata, and the node whose replica served it.</response>
    public static HttpRoute<MetadataAnswer> ListGroups { get; } = new(
        HttpMethod.Get, "/metadata/groups", Caller.Client, RouteTag.Catalogue)
    {
        Servers = RouteServers.Gateway | RouteServers.Node,
        Right = new(RightScope.InHandler),
        Parameters = [InQuery.After, InQuery.Max with { Default = 1000 }, InQuery.Local, InQuery.MinLsn, InQuery.Live],
    };

    /// <summary>One consumer group.</summary>
    /// <response code="200">The requested metadata, and the node whose replica served it.</response>
    public static HttpRoute<MetadataAnswer> ReadGroup { get; } = new(
        HttpMethod.Get, "/metadata/groups/{id}", Caller.Client, RouteTag.Catalogue)
    {
        Servers = RouteServers.Gateway | RouteServers.Node,
        Right = new(RightScope.Group, AclOperation.Describe),
        Parameters = [InPath.Id with { Schema = null }, InQuery.Local, InQuery.MinLsn, InQuery.Live],
    };

    /// <summary>Returns the status of a node's metadata replica.</summary>
    /// <response code="200">The replica's status.</response>
    public static HttpRoute<MetadataStatus> ReadCatalogueStatus { get; } = new(
        HttpMethod.Get, "/metadata/status", Caller.Client, RouteTag.Catalogue)
    {
        Servers = RouteServers.Gateway | RouteServers.Node,
        Right = new(RightScope.Cluster, AclOperation.Describe),
        Parameters = [InQuery.Hash],
    };

    /// <summary>All users with their verifiers, and all ACLs.</summary>
    /// <remarks>
    /// A user needs Describe on the cluster. Only a superuser gets salts and keys. Without <c>since</c> the metadata leader responds.
    /// </remarks>
    /// <response code="200">The users and ACLs.</response>
    /// <response code="304">They have not changed after <c>since</c>.</response>
    public static HttpRoute<UsersView> ReadUsers { get; } = new(
        HttpMethod.Get, "/metadata/users", Caller.Client, RouteTag.Catalogue)
    {
        Servers = RouteServers.Gateway | RouteServers.Node,
        Right = new(RightScope.Cluster, AclOperation.Describe),
        Parameters = [InQuery.Since with { Description = "Waits for an `lsn` above this one." }, InQuery.WaitMs],
        Responses = [RouteResponse.Json<UsersView>(200), new(304)],
    };

    /// <summary>All quotas.</summary>
    /// <remarks>A user needs DescribeConfigs on the cluster. Without <c>since</c> the metadata leader responds.</remarks>
    /// <response code="200">The quotas.</response>
    /// <response code="304">They have not changed after <c>since</c>.</response>
    public static HttpRoute<QuotasView> ReadQuotas { get; } = new(
        HttpMethod.Get, "/metadata/quotas", Caller.Client, RouteTag.Catalogue)
    {
        Servers = RouteServers.Gateway | RouteServers.Node,
        Right = new(RightScope.Cluster, AclOperation.DescribeConfigs),
        Parameters = [InQuery.Since with { Description = "Waits for an `lsn` above this one." }, InQuery.WaitMs],
        Responses = [RouteResponse.Json<QuotasView>(200), new(304)],
    };

    /// <summary>Sets or removes 1 to 1,000 quotas, atomically. Others stay as they are.</summary>
    /// <remarks>A user needs AlterConfigs on the cluster.</remarks>
    /// <response code="200">The changes are durable.</response>
    public static HttpRoute<AlterQuotasRequest, MetadataCommandsResponse> AlterQuotas { get; } = new(
        HttpMethod.Post, "/metadata/quotas", Caller.Client, RouteTag.Catalogue)
    {
        Servers = RouteServers.Gateway | RouteServers.Node,
        Right = new(RightScope.Cluster, AclOperation.AlterConfigs),
    };

    /// <summary>Returns the primary and the Kafka addresses of the other clusters.</summary>
    /// <response code="200">The role as one node knows it.</response>
    public static HttpRoute<MirrorRoleView> ReadRole { get; } = new(
        HttpMethod.Get, "/metadata/role", Caller.Client, RouteTag.Catalogue)
    {
        Servers = RouteServers.Gateway | RouteServers.Node,
        Right = new(RightScope.Cluster, AclOperation.Describe),
    };

    /// <summary>Returns who the caller is, and which cluster is the primary.</summary>
    /// <remarks>It needs no right. Kafka's Metadata tells every user as much.</remarks>
    /// <response code="200">The caller and the cluster.</response>
    public static HttpRoute<LoginView> ReadLogin { get; } = new(
        HttpMethod.Get, "/metadata/login", Caller.Client, RouteTag.Catalogue)
    {
        Servers = RouteServers.Gateway | RouteServers.Node,
        Right = new(RightScope.InHandler),
        Parameters = [InQuery.Names with { Description = "Kafka names of topics, separated by commas." }],
    };

    /// <summary>Checks the caller's own rights, and changes nothing.</summary>
    /// <remarks>The 403 names the missing rights, and the command that grants them.</remarks>
    /// <response code="200">The caller has all of them.</response>
    public static HttpRoute<CheckRightsRequest, CheckRightsResponse> CheckRights { get; } = new(
        HttpMethod.Post, "/metadata/check-rights", Caller.Client, RouteTag.Catalogue)
    {
        Servers = RouteServers.Gateway | RouteServers.Node,
        Right = new(RightScope.InHandler),
    };

    /// <summary>Returns the part of <c>/status/lag</c> whose groups and topics the caller may describe.</summary>
    /// <response code="200">The result.</response>
    public static HttpRoute<LagReport> ReadVisibleLag { get; } = new(
        HttpMethod.Get, "/metadata/lag", Caller.Client, RouteTag.Catalogue)
    {
        Servers = RouteServers.Gateway | RouteServers.Node,
        Right = new(RightScope.InHandler),
        Parameters = [InQuery.Group],
    };

    /// <summary>Has a cluster that is not the primary ask that for its topics.</summary>
    /// <remarks>404 on a primary, and while the primary is unreachable.</remarks>
    /// <response code="200">The topics as the primary has them now.</response>
    public static HttpRoute<PrimaryTopics> GetPrimaryTopics { get; } = new(
        HttpMethod.Get, "/metadata/primary-topics", Caller.Client, RouteTag.Catalogue)
    {
        Servers = RouteServers.Gateway | RouteServers.Node,
        Parameters = [InQuery.Names],
    };

    /// <summary>Asks a secondary to have its primary create a topic.</summary>
    /// <remarks>409 on a cluster that is not a secondary, and 503 while the primary is unreachable.</remarks>
    /// <response code="200">The primary has the topic. It is mirrored here soon.</response>
    public static HttpRoute<WantedTopicRequest, WantedTopicRequest> WantTopic { get; } = new(
        HttpMethod.Post, "/metadata/wanted-topics", Caller.Client, RouteTag.Catalogue)
    {
        Servers = RouteServers.Gateway | RouteServers.Node,
    };
}
