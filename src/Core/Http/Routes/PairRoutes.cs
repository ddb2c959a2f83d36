using Baton.Core.Http.Messages;
using Baton.Core.Monitoring.Drill;
using Baton.Core.Pairs.Cdc;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Mirroring;
using Baton.Core.Pairs.Protection;
using Baton.Core.Pairs.Status;
using Baton.Core.Promotion.Witness;

namespace Baton.Core.Http.Routes;

/// <summary>The control plane's routes for replication to other clusters, and for promotions.</summary>
public static class PairRoutes
{
    // A trigger's attribute needs its route as a constant.
    public const string ReadReplicateConfigurationPath = "replicate-configuration";
    public const string UpdateReplicateConfigurationPath = "replicate-configuration";
    public const string ReadRouteOfTargetPath = "replication/route";
    public const string ReadSwitchoverPath = "switchover";
    public const string ScheduleSwitchoverPath = "switchover";
    public const string CancelSwitchoverPath = "switchover";
    public const string ReadCdcTasksPath = "cdc-tasks";
    public const string ReportCdcTaskPath = "cdc-tasks/{channel}/{targetCluster}/report";
    public const string ReportSupersessionPath = "supersession";
    public const string ReportToWitnessPath = "witness/reports";
    public const string GiveUpTargetPath = "cdc-tasks/{targetCluster}";
    public const string ReadMirrorPath = "mirror";
    public const string ChangeSyncTopicsPath = "mirror/sync-topics";
    public const string ReplaceSuspendedProtectionPath = "mirror/suspended";
    public const string ConfirmPrimaryPath = "mirror/confirm-primary";
    public const string ProbeMirrorPath = "mirror/probe";
    public const string ReadSalvagePath = "salvage";

    /// <summary>Returns the replicate configuration. Tokens are never shown.</summary>
    /// <response code="200">The current configuration.</response>
    public static HttpRoute<ReplicateConfigurationView> ReadReplicateConfiguration { get; } =
        new(HttpMethod.Get, HttpRoute.Api(ReadReplicateConfigurationPath, TokenRight.Read), Caller.FunctionKey, RouteTag.Clusters);

    /// <summary>Changes the replicate configuration, or promotes this secondary.</summary>
    /// <remarks>
    /// With <c>forceUpdate</c>, and only this cluster's own entry as the configuration, a secondary is promoted at once without waiting for
    /// its primary. The change continues if the caller disconnects.
    /// </remarks>
    /// <request>Up to 1 MiB.</request>
    /// <response code="200">The configuration is in effect, or the dry run passed.</response>
    public static HttpRoute<UpdateReplicateConfigurationRequest, UpdateReplicateConfigurationResponse> UpdateReplicateConfiguration
    { get; } = new(HttpMethod.Put, HttpRoute.Api(UpdateReplicateConfigurationPath, TokenRight.Operate), Caller.AdminKey, RouteTag.Clusters)
    {
        Parameters = [InQuery.DryRun],
        Responses = [RouteResponse.Json<UpdateReplicateConfigurationResponse>(200), RouteResponse.Accepted],
    };

    /// <summary>Returns the route to a cluster that replicates to this one.</summary>
    /// <response code="200">The route.</response>
    /// <response code="304">No version above <c>since</c> came in that time.</response>
    public static HttpRoute<RouteView> ReadRouteOfTarget { get; } = new(
        HttpMethod.Get, HttpRoute.Api(ReadRouteOfTargetPath, TokenRight.None), Caller.Replication, RouteTag.Replication)
    {
        Parameters = [InQuery.Since, InQuery.WaitMs],
        Responses = [RouteResponse.Json<RouteView>(200), new(304)],
    };

    /// <summary>Returns the scheduled switchover, and whether a secondary could become the primary now.</summary>
    /// <response code="200">With <c>to</c>, each precondition.</response>
    public static HttpRoute<SwitchoverView> ReadSwitchover { get; } = new(
        HttpMethod.Get, HttpRoute.Api(ReadSwitchoverPath, TokenRight.Read), Caller.FunctionKey, RouteTag.Clusters)
    {
        Parameters = [InQuery.To, InQuery.IgnoreVeto],
    };

    /// <summary>Schedules a switchover to a secondary.</summary>
    /// <remarks>409 if another switchover is scheduled.</remarks>
    /// <request>Up to 16 KiB.</request>
    /// <response code="200">The switchover is scheduled.</response>
    public static HttpRoute<ScheduleSwitchoverRequest, ScheduledSwitchover> ScheduleSwitchover { get; } =
        new(HttpMethod.Put, HttpRoute.Api(ScheduleSwitchoverPath, TokenRight.Operate), Caller.AdminKey, RouteTag.Clusters);

    /// <summary>Cancels the scheduled switchover.</summary>
    /// <remarks>404 if none is scheduled.</remarks>
    /// <response code="200">The cancelled switchover.</response>
    public static HttpRoute<ScheduledSwitchover> CancelSwitchover { get; } =
        new(HttpMethod.Delete, HttpRoute.Api(CancelSwitchoverPath, TokenRight.Operate), Caller.AdminKey, RouteTag.Clusters);

    /// <summary>Lists the tasks that replicate channels to other clusters.</summary>
    /// <remarks>Tokens are included only if the caller's bearer token is the cluster's control secret.</remarks>
    /// <response code="200">The tasks.</response>
    public static HttpRoute<CdcTasksView> ReadCdcTasks { get; } = new(
        HttpMethod.Get, HttpRoute.Api(ReadCdcTasksPath, TokenRight.Read), Caller.FunctionKey, RouteTag.Replication)
    {
        Parameters = [InQuery.State],
    };

    /// <summary>Reports the outcome of a task at its target. For nodes.</summary>
    /// <remarks>409 for another task's <c>broadcastId</c>.</remarks>
    /// <request>Up to 512 KiB.</request>
    /// <response code="200">The task.</response>
    public static HttpRoute<CdcReport, CdcTaskView> ReportCdcTask { get; } = new(
        HttpMethod.Post, HttpRoute.Api(ReportCdcTaskPath, TokenRight.None), Caller.FunctionKey, RouteTag.Replication)
    {
        Parameters = [InPath.Channel, InPath.TargetCluster],
    };

    /// <summary>Reports that another cluster was promoted in this one's place. For nodes.</summary>
    /// <remarks>A report under another configuration version changes nothing.</remarks>
    /// <request>Up to 1 KiB.</request>
    /// <response code="200">The report was read.</response>
    public static HttpRoute<SupersessionReport, SupersessionReport> ReportSupersession { get; } =
        new(HttpMethod.Post, HttpRoute.Api(ReportSupersessionPath, TokenRight.None), Caller.FunctionKey, RouteTag.Replication);

    /// <summary>Has the control plane reconcile with the witness. For nodes.</summary>
    /// <request>Up to 1 KiB.</request>
    /// <response code="202">The report is queued, or with <c>direct</c> handled.</response>
    public static HttpRoute<WitnessReport, WitnessReport> ReportToWitness { get; } = new(
        HttpMethod.Post, HttpRoute.Api(ReportToWitnessPath, TokenRight.None), Caller.FunctionKey, RouteTag.Replication)
    {
        Parameters = [InQuery.Direct],
        Responses = [RouteResponse.Json<WitnessReport>(202)],
    };

    /// <summary>Stops retaining the log for a cluster that will never respond.</summary>
    /// <remarks>409 while the current configuration names the target.</remarks>
    /// <response code="200">How many tasks ended.</response>
    public static HttpRoute<CdcTasksGivenUp> GiveUpTarget { get; } = new(
        HttpMethod.Delete, HttpRoute.Api(GiveUpTargetPath, TokenRight.Operate), Caller.AdminKey, RouteTag.Replication)
    {
        Parameters = [InPath.TargetCluster],
    };

    /// <summary>Returns the progress of topic mirroring.</summary>
    /// <response code="200">The status. Mirroring is healthy only if <c>problems</c> is empty.</response>
    public static HttpRoute<MirrorStatus> ReadMirror { get; } = new(
        HttpMethod.Get, HttpRoute.Api(ReadMirrorPath, TokenRight.Read), Caller.FunctionKey, RouteTag.Replication)
    {
        Parameters = [InQuery.Partitions],
    };

    /// <summary>Chooses topics for RPO 0, or ends that.</summary>
    /// <remarks>
    /// <c>syncTopics</c> in <c>GET /api/mirror</c> tells when they are safe. Before the first attach, first store a configuration with only
    /// this cluster, and <c>"topics": "all"</c>.
    /// </remarks>
    /// <response code="200">The change is stored.</response>
    public static HttpRoute<SyncTopicsChange, SyncTopicsChanged> ChangeSyncTopics { get; } =
        new(HttpMethod.Post, HttpRoute.Api(ChangeSyncTopicsPath, TokenRight.Operate), Caller.AdminKey, RouteTag.Replication);

    /// <summary>Restores or drops the RPO and the witness that a promotion has suspended.</summary>
    /// <remarks>
    /// Send <c>suspended</c> of the configuration with <c>isRestoring</c>, or without the parts to drop. Send it to both clusters.
    /// </remarks>
    /// <response code="200">The change is stored.</response>
    public static HttpRoute<SuspendedProtection, ReplicateConfigurationView> ReplaceSuspendedProtection { get; } =
        new(HttpMethod.Put, HttpRoute.Api(ReplaceSuspendedProtectionPath, TokenRight.Operate), Caller.AdminKey, RouteTag.Replication);

    /// <summary>Tells a primary that was down that no secondary was promoted, so that it accepts writes.</summary>
    /// <response code="200">The status afterwards.</response>
    public static HttpRoute<MirrorStatus> ConfirmPrimary { get; } =
        new(HttpMethod.Post, HttpRoute.Api(ConfirmPrimaryPath, TokenRight.Operate), Caller.AdminKey, RouteTag.Replication);

    /// <summary>
    /// Has every live node try what a promotion and the failback need, for the region drill. Changes nothing.
    /// </summary>
    /// <response code="200">The results, also of checks that have failed.</response>
    public static HttpRoute<PairProbeView> ProbeMirror { get; } = new(
        HttpMethod.Post, HttpRoute.Api(ProbeMirrorPath, TokenRight.Operate), Caller.FunctionKey, RouteTag.Replication)
    {
        Parameters = [InQuery.Peer],
    };

    /// <summary>On a former primary: the records that the promoted cluster lacks.</summary>
    /// <response code="200">The records, by channel.</response>
    public static HttpRoute<SalvageView> ReadSalvage { get; } =
        new(HttpMethod.Get, HttpRoute.Api(ReadSalvagePath, TokenRight.Read), Caller.FunctionKey, RouteTag.Replication);
}
