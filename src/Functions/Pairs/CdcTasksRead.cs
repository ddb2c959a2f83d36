using Baton.Core.Cluster;
using Baton.Core.Cluster.Balancing;
using Baton.Core.Http.Routes;
using Baton.Core.Pairs.Cdc;
using Baton.Core.Pairs.Roles;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Json;
using Baton.Functions.Cluster;
using Baton.Functions.Runtime;

namespace Baton.Functions.Pairs;

/// <summary><c>GET /api/cdc-tasks?state=…</c>: the current configuration's tasks. Only nodes get the targets' tokens.</summary>
internal sealed class CdcTasksRead(
    ClusterAccess access,
    CdcTaskStore tasks,
    ReplicateConfigurationStore configurations,
    ClusterStateStore states,
    HeartbeatStore heartbeats)
{
    [Function("CdcTasksRead")]
    public async Task<IResult> RunAsync(
        [HttpTrigger(AuthorizationLevel.Function, "get", Route = PairRoutes.ReadCdcTasksPath)] HttpRequest request,
        CancellationToken cancellationToken)
    {
        var state = StateOf(request);
        var others = (Reports: heartbeats.ReadBeatsAsync(cancellationToken), State: states.ReadAsync(cancellationToken));

        // The configuration first: any later write has a higher version, at which nodes read again.
        var version = (await configurations.ReadStandingAsync(cancellationToken)).Version;
        var rows = await tasks.ListAsync(cancellationToken);
        var (reports, cluster) = (await others.Reports, (await others.State).State);
        var withTokens = access.IsNode(request);
        var shown = rows.Select(r => r.Task).Where(t => t.Version <= version && (state is null || t.State == state));
        return Results.Json(
            new CdcTasksView(version, [.. shown.Select(t => t.ToView(withTokens, t.ProgressIn(cluster, reports)))]),
            BatonJson.Options);
    }

    private static CdcTaskState? StateOf(HttpRequest request)
    {
        var text = request.Query["state"].ToString();
        return text.Length == 0 ? null
            : Enum.TryParse<CdcTaskState>(text, ignoreCase: true, out var state) && Enum.IsDefined(state) && !char.IsAsciiDigit(text[0])
                ? state
            : throw new ApiException(ApiErrorCode.InvalidArgument, "'state' must be running, superseded or ended.");
    }
}

/// <summary><c>GET /api/salvage</c>: the records that only this cluster has since another was promoted in its place.</summary>
internal sealed class SalvageRead(CdcTaskStore tasks, ReplicateConfigurationStore configurations, MirrorNodes mirror)
{
    /// <summary>While this cluster is superseded, channels that no leader has checked yet are listed as unknown.</summary>
    [Function("SalvageRead")]
    public async Task<IResult> RunAsync(
        [HttpTrigger(AuthorizationLevel.Function, "get", Route = PairRoutes.ReadSalvagePath)] HttpRequest request,
        CancellationToken cancellationToken)
    {
        var current = await configurations.ReadStandingAsync(cancellationToken);
        var rows = await tasks.ListAsync(cancellationToken);
        var listed = rows.Select(r => r.Task).Where(t => t.Version <= current.Version
            && (t.Departure is not null || (t.State == CdcTaskState.Running && t.TargetCluster == current.Superseded?.By)));
        var channels = listed.Select(t => new ChannelSalvage(t.Channel, t.TargetCluster, t.Departure?.From.Lsn, t.Salvage));
        var partitions = current.Role is { Topics: not null } role
            ? await mirror.SalvageAsync(current.Superseded?.By ?? (role as PairRole.Secondary)?.Source.ClusterId ?? "", cancellationToken)
            : [];
        return Results.Json(new SalvageView(current.Superseded, [.. channels, .. partitions]), BatonJson.Options);
    }
}

/// <summary>Tasks as the API shows them.</summary>
internal static class CdcTaskViews
{
    /// <summary>The progress that the channel's leader has reported; null if none, or only for an earlier task of the pair.</summary>
    public static CdcProgress? ProgressIn(this CdcTask task, ClusterState state, IReadOnlyDictionary<string, NodeBeat> reports) =>
        NodeBeat.OfLeader(reports, task.Channel, state.Channels.GetValueOrDefault(task.Channel))?.Cdc?
            .FirstOrDefault(p => string.Equals(p?.TargetCluster, task.TargetCluster, StringComparison.Ordinal)
                && (p!.BroadcastId ?? task.BroadcastId) == task.BroadcastId);

    public static CdcTaskView ToView(this CdcTask task, bool withToken = false, CdcProgress? progress = null) => new(
        task.Channel,
        task.TargetCluster,
        task.TargetChannel,
        task.Uri,
        withToken ? task.Token : null,
        task.BroadcastId,
        task.StartLsn,
        task.ConfigLsn,
        task.State,
        task.CreatedAt,
        task.Departure,
        task.Salvage,
        progress);
}
