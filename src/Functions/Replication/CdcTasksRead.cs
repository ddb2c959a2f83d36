using Baton.Core.Api;
using Baton.Core.Cluster;
using Baton.Core.Mirror;
using Baton.Core.Replication;
using Baton.Functions.Hosting;
using Baton.Functions.Topology;

namespace Baton.Functions.Replication;

/// <summary>
/// <c>GET /api/cdc-tasks?state=…</c>: the tasks of the configuration in force, for operators and for nodes. A node shows the cluster's secret and gets the targets' tokens; nobody else sees them.
/// </summary>
internal sealed class CdcTasksRead(
    ClusterAccess access,
    CdcTaskStore tasks,
    ReplicateConfigurationStore configurations,
    ClusterStateStore states,
    HeartbeatStore heartbeats)
{
    /// <summary>Answers the tasks.</summary>
    [Function("CdcTasksRead")]
    [KnowsQuery("state")]
    public async Task<IResult> RunAsync(
        [HttpTrigger(AuthorizationLevel.Function, "get", Route = "cdc-tasks")] HttpRequest request,
        CancellationToken cancellationToken)
    {
        var state = StateOf(request);
        var others = (Beats: heartbeats.ReadBeatsAsync(cancellationToken), State: states.ReadAsync(cancellationToken));

        // The configuration first: what is written behind this read has a higher version, and whoever waits for that asks again.
        var version = (await configurations.ReadStandingAsync(cancellationToken)).Version;
        var rows = await tasks.ListAsync(cancellationToken);
        var (beats, present) = (await others.Beats, (await others.State).State);
        var withTokens = access.IsNode(request);
        var shown = rows.Select(r => r.Task).Where(t => t.Version <= version && (state is null || t.State == state));
        return Results.Json(
            new CdcTasksView(version, [.. shown.Select(t => t.ToView(withTokens, t.ProgressIn(present, beats)))]),
            BatonJson.Options);
    }

    private static CdcTaskState? StateOf(HttpRequest request)
    {
        var text = request.Query["state"].ToString();
        return text.Length == 0 ? null
            : Enum.TryParse<CdcTaskState>(text, ignoreCase: true, out var state) && Enum.IsDefined(state) && !char.IsAsciiDigit(text[0]) ? state
            : throw new ApiException(ApiErrorCode.InvalidArgument, "'state' must be running, superseded or ended.");
    }
}

/// <summary><c>GET /api/salvage</c>: the records that only this cluster has since another was promoted in its place.</summary>
internal sealed class SalvageRead(CdcTaskStore tasks, ReplicateConfigurationStore configurations, MirrorNodes mirror)
{
    /// <summary>Answers them. While this cluster is superseded, channels that nobody has looked at yet are listed too, as such.</summary>
    [Function("SalvageRead")]
    public async Task<IResult> RunAsync(
        [HttpTrigger(AuthorizationLevel.Function, "get", Route = "salvage")] HttpRequest request,
        CancellationToken cancellationToken)
    {
        var standing = await configurations.ReadStandingAsync(cancellationToken);
        var rows = await tasks.ListAsync(cancellationToken);
        var listed = rows.Select(r => r.Task).Where(t => t.Version <= standing.Version && (t.Departure is not null || (t.State == CdcTaskState.Running && t.TargetCluster == standing.Superseded?.By)));
        var channels = listed.Select(t => new ChannelSalvage(t.Channel, t.TargetCluster, t.Departure?.From.Lsn, t.Salvage));
        var partitions = standing.Role is { Topics: not null } role
            ? await mirror.SalvageAsync(standing.Superseded?.By ?? (role as PairRole.Secondary)?.Source.ClusterId ?? "", cancellationToken)
            : [];
        return Results.Json(new SalvageView(standing.Superseded, [.. channels, .. partitions]), BatonJson.Options);
    }
}

/// <summary>Tasks as the API shows them.</summary>
internal static class CdcTaskViews
{
    /// <summary>
    /// How far a task is by its channel's leader; null where that has not spoken of this one yet, but perhaps of an earlier one of the
    /// same pair.
    /// </summary>
    public static CdcProgress? ProgressIn(this CdcTask task, ClusterState state, IReadOnlyDictionary<string, NodeBeat> beats) =>
        NodeBeat.OfLeader(beats, task.Channel, state.Channels.GetValueOrDefault(task.Channel))?.Cdc?
            .FirstOrDefault(p => string.Equals(p?.TargetCluster, task.TargetCluster, StringComparison.Ordinal)
                && (p!.BroadcastId ?? task.BroadcastId) == task.BroadcastId);

    /// <summary>The view of a task.</summary>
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
