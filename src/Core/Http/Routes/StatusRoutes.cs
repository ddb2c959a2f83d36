using System.Text.Json;
using Baton.Core.Access;
using Baton.Core.Coordination.Transactions;
using Baton.Core.Http.Messages;
using Baton.Core.Monitoring.Lag;
using Baton.Core.Monitoring.Overview;
using Baton.Core.Monitoring.Status;
using Baton.Core.Runtime.Text;

namespace Baton.Core.Http.Routes;

/// <summary>The status, health and metrics of nodes and gateways.</summary>
public static class StatusRoutes
{
    /// <summary>The status page.</summary>
    /// <response code="200">The page.</response>
    public static HttpRoute<RawBody> OpenStatusPage { get; } = new(
        HttpMethod.Get, "/status", Caller.Anyone, RouteTag.Status)
    {
        Servers = RouteServers.Gateway,
        Responses = [new(200, new RouteContent("text/html"))],
    };

    /// <summary>A static file of the status page.</summary>
    /// <response code="200">The file.</response>
    public static HttpRoute<RawBody> ReadStatusFile { get; } = new(
        HttpMethod.Get, "/status/files/{name}", Caller.Anyone, RouteTag.Status)
    {
        Servers = RouteServers.Gateway,
        Parameters = [InPath.Name],
        Responses = [new(200, new RouteContent("text/css"), new RouteContent("text/javascript"), new RouteContent("image/svg+xml"))],
    };

    /// <summary>Returns the cluster overview that the status page shows.</summary>
    /// <remarks>503 while the cluster's tables cannot be read.</remarks>
    /// <response code="200">The cluster.</response>
    public static HttpRoute<StatusView> ReadStatus { get; } = new(
        HttpMethod.Get, "/status/cluster", Caller.Client, RouteTag.Status)
    {
        Servers = RouteServers.Gateway | RouteServers.Node,
        Right = new(RightScope.Everything),
    };

    /// <summary>Lists what this node or gateway knows that it cannot serve.</summary>
    /// <response code="200">The result.</response>
    public static HttpRoute<IReadOnlyList<ServiceProblem>> ReadProblems { get; } = new(
        HttpMethod.Get, "/status/problems", Caller.Client, RouteTag.Status)
    {
        Servers = RouteServers.Gateway | RouteServers.Node,
    };

    /// <summary>Reports what the cluster cannot serve, also while the storage fails.</summary>
    /// <response code="200">The result.</response>
    public static HttpRoute<ServiceReport> CheckService { get; } = new(
        HttpMethod.Get, "/status/service", Caller.Client, RouteTag.Status)
    {
        Servers = RouteServers.Gateway | RouteServers.Node,
        Right = new(RightScope.Everything),
    };

    /// <summary>Returns the lag of consumer groups.</summary>
    /// <remarks>A user needs Describe on the cluster.</remarks>
    /// <response code="200">The result.</response>
    public static HttpRoute<LagReport> ReadLag { get; } = new(
        HttpMethod.Get, "/status/lag", Caller.Client, RouteTag.Status)
    {
        Servers = RouteServers.Gateway | RouteServers.Node,
        Right = UserRight.ToMonitor,
        Parameters = [InQuery.Group],
    };

    /// <summary>Returns a page of the topics that the caller may describe, with sizes and write rates.</summary>
    /// <remarks>
    /// For this route and the next three, the metadata leader asks the partitions' leaders. Callers share the result for 2 s. Names and
    /// offsets are Kafka's. An absent figure is unknown.
    /// </remarks>
    /// <response code="200">The result.</response>
    public static HttpRoute<TopicsReport> ReadTopicsReport { get; } = new(
        HttpMethod.Get, "/status/topics", Caller.Client, RouteTag.Status)
    {
        Servers = RouteServers.Gateway | RouteServers.Node,
        Right = new(RightScope.InHandler),
        Parameters = [InQuery.Search, InQuery.Sort, InQuery.Skip, InQuery.Max],
    };

    /// <summary>Returns a topic with a page of its partitions, its configs and the groups that read it.</summary>
    /// <response code="200">The result.</response>
    public static HttpRoute<TopicReport> ReadTopicReport { get; } = new(
        HttpMethod.Get, "/status/topic", Caller.Client, RouteTag.Status)
    {
        Servers = RouteServers.Gateway | RouteServers.Node,
        Right = new(RightScope.InHandler),
        Parameters = [InQuery.Name, InQuery.Skip, InQuery.Max],
    };

    /// <summary>Lists the clients that this gateway has throttled in the last minute.</summary>
    /// <remarks>A user needs DescribeConfigs on the cluster. A client whose quota has changed since is left out.</remarks>
    /// <response code="200">The clients.</response>
    public static HttpRoute<ThrottledView> ReadThrottled { get; } = new(
        HttpMethod.Get, "/status/throttled", Caller.Client, RouteTag.Status)
    {
        Servers = RouteServers.Gateway,
        Right = new(RightScope.InHandler),
    };

    /// <summary>Parses a time as the CLI does, for the status page.</summary>
    /// <response code="200">The moment.</response>
    public static HttpRoute<ParsedTime> ParseTime { get; } = new(
        HttpMethod.Get, "/status/time", Caller.Client, RouteTag.Status)
    {
        Servers = RouteServers.Gateway,
        Right = new(RightScope.InHandler),
        Parameters =
        [
            InQuery.Text with { Description = "What was typed, such as `5m` or `yesterday 23:50`.", IsRequired = true, Schema = null },
            InQuery.UtcOffsetMinutes,
        ],
    };

    /// <summary>Returns a page of the groups that the caller may describe, with their lag.</summary>
    /// <response code="200">The result.</response>
    public static HttpRoute<GroupsReport> ReadGroupsReport { get; } = new(
        HttpMethod.Get, "/status/groups", Caller.Client, RouteTag.Status)
    {
        Servers = RouteServers.Gateway | RouteServers.Node,
        Right = new(RightScope.InHandler),
        Parameters = [InQuery.Search, InQuery.Sort with { Schema = "enum: [name, lag, members]" }, InQuery.Skip, InQuery.Max],
    };

    /// <summary>Returns a group with its members, and a page of its partitions with offsets and lag.</summary>
    /// <response code="200">The result.</response>
    public static HttpRoute<GroupReport> ReadGroupReport { get; } = new(
        HttpMethod.Get, "/status/group", Caller.Client, RouteTag.Status)
    {
        Servers = RouteServers.Gateway | RouteServers.Node,
        Right = new(RightScope.InHandler),
        Parameters = [InQuery.Name, InQuery.Skip, InQuery.Max],
    };

    /// <summary>Adds up the sizes and recent writes of the partitions that this node leads.</summary>
    /// <response code="200">The result.</response>
    public static HttpRoute<UsageRequest, UsageResponse> MeasureUsage { get; } =
        new(HttpMethod.Post, "/status/usage", Caller.Control, RouteTag.BetweenNodes);

    /// <summary>The lag of consumer groups in Prometheus' text format.</summary>
    /// <remarks>A user needs Describe on the cluster.</remarks>
    /// <response code="200">The result.</response>
    public static HttpRoute<RawBody> ReadLagMetrics { get; } = new(
        HttpMethod.Get, "/metrics/lag", Caller.Client, RouteTag.Status)
    {
        Servers = RouteServers.Gateway | RouteServers.Node,
        Right = UserRight.ToMonitor,
        Responses = [new(200, new RouteContent("text/plain"))],
    };

    /// <summary>Returns the open transactions of Kafka and HTTP clients, the oldest first.</summary>
    /// <response code="200">The result.</response>
    public static HttpRoute<TransactionList> ListOpenTransactions { get; } = new(
        HttpMethod.Get, "/status/transactions", Caller.Client, RouteTag.Status)
    {
        Servers = RouteServers.Gateway | RouteServers.Node,
        Right = new(RightScope.Everything),
        Parameters = [InQuery.Id],
    };

    /// <summary>Returns the open HTTP transactions in the channels that this node leads.</summary>
    /// <response code="200">The result.</response>
    public static HttpRoute<TransactionList> ListHttpTransactions { get; } = new(
        HttpMethod.Get, "/status/http-transactions", Caller.Control, RouteTag.BetweenNodes)
    {
        Parameters = [InQuery.Id with { Description = "Only those with this number." }],
    };

    /// <summary>Measures the lag at positions in the partitions that this node leads.</summary>
    /// <response code="200">The result.</response>
    public static HttpRoute<LagRequest, LagResponse> MeasureLag { get; } =
        new(HttpMethod.Post, "/status/positions", Caller.Control, RouteTag.BetweenNodes);

    /// <summary>Checks the health of a gateway or a node.</summary>
    /// <remarks>A gateway returns 503 while it has no route.</remarks>
    /// <response code="200">The cluster accepts writes.</response>
    /// <response code="503">A gateway without a route.</response>
    public static HttpRoute<JsonElement> ReadHealthOfProcess { get; } = new(
        HttpMethod.Get, "/health", Caller.Anyone, RouteTag.Status)
    {
        Servers = RouteServers.Gateway | RouteServers.Node,
        Responses =
        [
            new(200, RouteContent.Json("oneOf: [{$ref: GatewayHealth}, {$ref: NodeHealth}]")),
            new(503, RouteContent.Json("$ref: GatewayHealth")),
        ],
    };

    /// <summary>As GET, without the body.</summary>
    /// <response code="200">The cluster accepts writes.</response>
    /// <response code="default">The cluster does not accept writes.</response>
    public static HttpRoute<NoBody> ProbeHealthOfProcess { get; } = new(
        HttpMethod.Head, "/health", Caller.Anyone, RouteTag.Status)
    {
        Servers = RouteServers.Gateway | RouteServers.Node,
        Responses = [new(200), new(RouteResponse.Otherwise)],
    };

    /// <summary>Checks whether the pair's name should lead to this gateway.</summary>
    /// <remarks>503 unless its cluster has the pair's name and serves, and it has a Kafka listener.</remarks>
    /// <response code="200">The cluster is the primary.</response>
    public static HttpRoute<NoBody> ReadPrimaryHealthOfGateway { get; } = new(
        HttpMethod.Get, "/health/primary", Caller.Anyone, RouteTag.Status)
    {
        Servers = RouteServers.Gateway,
    };

    /// <summary>As GET, without the body.</summary>
    /// <response code="200">The cluster is the primary.</response>
    /// <response code="default">The cluster is not the primary or does not serve.</response>
    public static HttpRoute<NoBody> ProbePrimaryHealthOfGateway { get; } = new(
        HttpMethod.Head, "/health/primary", Caller.Anyone, RouteTag.Status)
    {
        Servers = RouteServers.Gateway,
        Responses = [new(200), new(RouteResponse.Otherwise)],
    };

    /// <summary>Whether a node is an active member of its cluster.</summary>
    /// <remarks>503 while the node is joining or leaving.</remarks>
    /// <response code="200">It is.</response>
    public static HttpRoute<NoBody> ReadReadinessOfNode { get; } =
        new(HttpMethod.Get, "/ready", Caller.Anyone, RouteTag.Status);

    /// <summary>The same without the body.</summary>
    /// <response code="200">It is.</response>
    /// <response code="default">It is not.</response>
    public static HttpRoute<NoBody> ProbeReadinessOfNode { get; } = new(
        HttpMethod.Head, "/ready", Caller.Anyone, RouteTag.Status)
    {
        Responses = [new(200), new(RouteResponse.Otherwise)],
    };

    /// <summary>Metrics in Prometheus' text format.</summary>
    /// <remarks>A user needs Describe on the cluster. A gateway on loopback needs no login with <c>Gateway:AnonymousMetrics</c>.</remarks>
    /// <response code="200">The metrics.</response>
    public static HttpRoute<RawBody> ReadMetrics { get; } = new(
        HttpMethod.Get, "/metrics", Caller.Client, RouteTag.Status)
    {
        Servers = RouteServers.Gateway | RouteServers.Node,
        Right = UserRight.ToMonitor,
        MayBeAnonymous = true,
        Responses = [new(200, new RouteContent("text/plain"))],
    };

    /// <summary>Returns the status of a channel on a node.</summary>
    /// <response code="200">The channel.</response>
    public static HttpRoute<ChannelStatus> ReadChannelStatus { get; } = new(
        HttpMethod.Get, "/channels/{channel}/status", Caller.Client, RouteTag.Status)
    {
        Right = new(RightScope.Channel, AclOperation.Describe),
        Parameters = [InPath.Channel],
    };
}
