using System.Text.Json;
using Baton.Core.Cluster.Operations;
using Baton.Core.Monitoring.Drill;
using Baton.Core.Monitoring.Lag;
using Baton.Core.Monitoring.Overview;
using Baton.Core.Monitoring.Status;

namespace Baton.Core.Http.Routes;

/// <summary>The control plane's routes for status, health, operations and drills.</summary>
public static class MonitoringRoutes
{
    // A trigger's attribute needs its route as a constant.
    public const string ReadOperationPath = "operations/{id}";
    public const string ReadOperationsPath = "operations";
    public const string ReadTimelinePath = "timeline";
    public const string StartProbePath = "probes";
    public const string ReadProbePath = "probes/{id}";
    public const string ReadQueuesPath = "queues";
    public const string ForgetDeadLettersPath = "queues/{name}/dead-letters";
    public const string OpenStatusPageOfControlPlanePath = "status";
    public const string ReadStatusFileOfControlPlanePath = "status/files/{name}";
    public const string ReadStatusAtControlPlanePath = "status/cluster";
    public const string CheckServiceAtControlPlanePath = "status/service";
    public const string ReadLagAtControlPlanePath = "status/lag";
    public const string ReadTopicsReportAtControlPlanePath = "status/topics";
    public const string ReadTopicReportAtControlPlanePath = "status/topic";
    public const string ReadGroupsReportAtControlPlanePath = "status/groups";
    public const string ReadGroupReportAtControlPlanePath = "status/group";
    public const string ReadHealthPath = "health";
    public const string ProbeHealthPath = "health";
    public const string ReadPrimaryHealthPath = "health/primary";
    public const string ProbePrimaryHealthPath = "health/primary";
    public const string DrillNodePath = "nodes/{nodeId}/drill";
    public const string ReportDrillPath = "drills/{drillId}";

    /// <summary>Returns the status of an operation.</summary>
    /// <response code="200">The operation and its steps.</response>
    public static HttpRoute<Operation> ReadOperation { get; } = new(
        HttpMethod.Get, HttpRoute.Api(ReadOperationPath, TokenRight.Read), Caller.FunctionKey, RouteTag.Clusters)
    {
        Parameters = [InPath.Id],
    };

    /// <summary>Lists the newest operations.</summary>
    /// <response code="200">The operations with their steps, newest first.</response>
    public static HttpRoute<IReadOnlyList<Operation>> ReadOperations { get; } = new(
        HttpMethod.Get, HttpRoute.Api(ReadOperationsPath, TokenRight.Read), Caller.FunctionKey, RouteTag.Clusters)
    {
        Parameters = [InQuery.Status, InQuery.Last with { Maximum = 100, Default = 20 }],
    };

    /// <summary>Lists the cluster's events, newest first.</summary>
    /// <response code="200">The newest entries.</response>
    public static HttpRoute<JsonElement> ReadTimeline { get; } = new(
        HttpMethod.Get, HttpRoute.Api(ReadTimelinePath, TokenRight.Read), Caller.FunctionKey, RouteTag.Clusters)
    {
        Parameters = [InQuery.Last],
        Responses = [new(200, RouteContent.Json("type: array, items: {$ref: TimelineEntry}"))],
    };

    /// <summary>Sends a probe through both queues and starts an orchestration.</summary>
    /// <remarks>
    /// It also works on a secondary and during a pause. While a part is down, each probe leaves one message in its queue.
    /// </remarks>
    /// <response code="202">The probe was sent. If a send fails, a 503 names the part.</response>
    public static HttpRoute<TriggerProbeView> StartProbe { get; } = new(
        HttpMethod.Post, HttpRoute.Api(StartProbePath, TokenRight.Operate), Caller.FunctionKey, RouteTag.Status)
    {
        Responses = [RouteResponse.Json<TriggerProbeView>(202)],
    };

    /// <summary>Returns which parts have handled a probe.</summary>
    /// <response code="200">The state of the probe. Poll until every part has passed.</response>
    public static HttpRoute<TriggerProbeView> ReadProbe { get; } = new(
        HttpMethod.Get, HttpRoute.Api(ReadProbePath, TokenRight.Read), Caller.FunctionKey, RouteTag.Status)
    {
        Parameters = [InPath.IdNumber with { Minimum = null }],
    };

    /// <summary>Returns the backlog of the control plane's queues.</summary>
    /// <response code="200">Both queues. Counts are capped at 100.</response>
    public static HttpRoute<IReadOnlyList<QueueView>> ReadQueues { get; } =
        new(HttpMethod.Get, HttpRoute.Api(ReadQueuesPath, TokenRight.Read), Caller.FunctionKey, RouteTag.Status);

    /// <summary>Deletes dead-lettered messages.</summary>
    /// <response code="200">The number of deleted messages.</response>
    public static HttpRoute<DeadLettersDeleted> ForgetDeadLetters { get; } = new(
        HttpMethod.Delete, HttpRoute.Api(ForgetDeadLettersPath, TokenRight.Operate), Caller.FunctionKey, RouteTag.Status)
    {
        Parameters = [InPath.Name with { Schema = "enum: [urgent-failover, routine-reconcile]" }],
    };

    /// <summary>The status page.</summary>
    /// <response code="200">The page.</response>
    public static HttpRoute<RawBody> OpenStatusPageOfControlPlane { get; } = new(
        HttpMethod.Get, HttpRoute.Api(OpenStatusPageOfControlPlanePath, TokenRight.None), Caller.Anyone, RouteTag.Status)
    {
        Responses = [new(200, new RouteContent("text/html"))],
    };

    /// <summary>A static file of the status page.</summary>
    /// <response code="200">The file.</response>
    public static HttpRoute<RawBody> ReadStatusFileOfControlPlane { get; } = new(
        HttpMethod.Get, HttpRoute.Api(ReadStatusFileOfControlPlanePath, TokenRight.None), Caller.Anyone, RouteTag.Status)
    {
        Parameters = [InPath.Name],
        Responses = [new(200, new RouteContent("text/css"), new RouteContent("text/javascript"), new RouteContent("image/svg+xml"))],
    };

    /// <summary>Returns the status page's data. A gateway serves the same without waking the function app.</summary>
    /// <response code="200">The cluster overview.</response>
    public static HttpRoute<StatusView> ReadStatusAtControlPlane { get; } =
        new(HttpMethod.Get, HttpRoute.Api(ReadStatusAtControlPlanePath, TokenRight.Read), Caller.FunctionKey, RouteTag.Status);

    /// <summary>Reports what the cluster cannot serve, also while the storage fails.</summary>
    /// <response code="200">The result.</response>
    public static HttpRoute<ServiceReport> CheckServiceAtControlPlane { get; } =
        new(HttpMethod.Get, HttpRoute.Api(CheckServiceAtControlPlanePath, TokenRight.Read), Caller.FunctionKey, RouteTag.Status);

    /// <summary>Returns the lag of consumer groups.</summary>
    /// <response code="200">The result.</response>
    public static HttpRoute<LagReport> ReadLagAtControlPlane { get; } =
        new(HttpMethod.Get, HttpRoute.Api(ReadLagAtControlPlanePath, TokenRight.Read), Caller.FunctionKey, RouteTag.Status);

    /// <summary>Returns the same as <c>/status/topics</c> does to the superuser.</summary>
    /// <response code="200">The result.</response>
    public static HttpRoute<TopicsReport> ReadTopicsReportAtControlPlane { get; } = new(
        HttpMethod.Get, HttpRoute.Api(ReadTopicsReportAtControlPlanePath, TokenRight.Read), Caller.FunctionKey, RouteTag.Status)
    {
        Parameters = [InQuery.Search, InQuery.Sort, InQuery.Skip, InQuery.Max],
    };

    /// <summary>Returns the same as <c>/status/topic</c> does to the superuser.</summary>
    /// <response code="200">The result.</response>
    public static HttpRoute<TopicReport> ReadTopicReportAtControlPlane { get; } = new(
        HttpMethod.Get, HttpRoute.Api(ReadTopicReportAtControlPlanePath, TokenRight.Read), Caller.FunctionKey, RouteTag.Status)
    {
        Parameters = [InQuery.Name, InQuery.Skip, InQuery.Max],
    };

    /// <summary>Returns the same as <c>/status/groups</c> does to the superuser.</summary>
    /// <response code="200">The result.</response>
    public static HttpRoute<GroupsReport> ReadGroupsReportAtControlPlane { get; } = new(
        HttpMethod.Get, HttpRoute.Api(ReadGroupsReportAtControlPlanePath, TokenRight.Read), Caller.FunctionKey, RouteTag.Status)
    {
        Parameters = [InQuery.Search, InQuery.Sort with { Schema = "enum: [name, lag, members]" }, InQuery.Skip, InQuery.Max],
    };

    /// <summary>Returns the same as <c>/status/group</c> does to the superuser.</summary>
    /// <response code="200">The result.</response>
    public static HttpRoute<GroupReport> ReadGroupReportAtControlPlane { get; } = new(
        HttpMethod.Get, HttpRoute.Api(ReadGroupReportAtControlPlanePath, TokenRight.Read), Caller.FunctionKey, RouteTag.Status)
    {
        Parameters = [InQuery.Name, InQuery.Skip, InQuery.Max],
    };

    /// <summary>Checks that the control plane and its storage respond.</summary>
    /// <remarks>503 if storage does not respond within 2 s.</remarks>
    /// <response code="200">Healthy.</response>
    public static HttpRoute<HealthView> ReadHealth { get; } =
        new(HttpMethod.Get, HttpRoute.Api(ReadHealthPath, TokenRight.Read), Caller.Anyone, RouteTag.Status);

    /// <summary>As GET, without the body.</summary>
    /// <response code="200">Healthy.</response>
    /// <response code="default">Unhealthy.</response>
    public static HttpRoute<NoBody> ProbeHealth { get; } = new(
        HttpMethod.Head, HttpRoute.Api(ProbeHealthPath, TokenRight.Read), Caller.Anyone, RouteTag.Status)
    {
        Responses = [new(200), new(RouteResponse.Otherwise)],
    };

    /// <summary>Checks whether this cluster accepts writes, for load balancers.</summary>
    /// <remarks>503 on a secondary, a read-only cluster, and a primary that was replaced or waits to hear whether it was.</remarks>
    /// <response code="200">The cluster accepts writes.</response>
    public static HttpRoute<HealthView> ReadPrimaryHealth { get; } =
        new(HttpMethod.Get, HttpRoute.Api(ReadPrimaryHealthPath, TokenRight.Read), Caller.Anyone, RouteTag.Status);

    /// <summary>As GET, without the body.</summary>
    /// <response code="200">The cluster accepts writes.</response>
    /// <response code="default">The cluster does not accept writes.</response>
    public static HttpRoute<NoBody> ProbePrimaryHealth { get; } = new(
        HttpMethod.Head, HttpRoute.Api(ProbePrimaryHealthPath, TokenRight.Read), Caller.Anyone, RouteTag.Status)
    {
        Responses = [new(200), new(RouteResponse.Otherwise)],
    };

    /// <summary>Starts a drill, in which a leader fails on purpose.</summary>
    /// <remarks>409 if the cluster could not tolerate the failure.</remarks>
    /// <request>Up to 16 KiB.</request>
    /// <response code="200">The drill's preconditions.</response>
    /// <response code="202">The drill has started.</response>
    public static HttpRoute<DrillRequest, DrillView> DrillNode { get; } = new(
        HttpMethod.Post, HttpRoute.Api(DrillNodePath, TokenRight.Operate), Caller.AdminKey, RouteTag.Clusters)
    {
        Parameters = [InPath.NodeId, InQuery.DryRun],
        IsBodyOptional = true,
        Responses = [RouteResponse.Json<DrillView>(200), RouteResponse.Json<DrillView>(202)],
    };

    /// <summary>Records what clients saw during a drill.</summary>
    /// <request>Up to 16 KiB.</request>
    /// <response code="200">The result is on the timeline.</response>
    public static HttpRoute<DrillReport, DrillReport> ReportDrill { get; } = new(
        HttpMethod.Put, HttpRoute.Api(ReportDrillPath, TokenRight.Operate), Caller.FunctionKey, RouteTag.Clusters)
    {
        Parameters = [InPath.DrillId],
    };
}
