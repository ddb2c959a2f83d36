using Baton.Core.Http.Routes;
using Baton.Core.Pairs.Cdc;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Json;
using Baton.Functions.Cluster;
using Baton.Functions.Runtime;

namespace Baton.Functions.Pairs;

/// <summary>
/// <c>POST /api/cdc-tasks/{channel}/{targetCluster}/report</c>: a source channel's leader reports that the target has left, or was
/// promoted in this cluster's place. It retries until it gets a response.
/// <code>
/// writes, in this order                       a crash leaves
/// the task's row                              a superseded task in a cluster that is not: the retry continues from here
/// the configuration's row, first report only  no timeline entry: the next report of any channel writes it
/// the timeline                                one entry, since it always has the time of the supersession
/// </code>
/// The configuration is read before the task, and written only if unchanged. An attach or detach replaces or ends the task, then writes
/// the configuration. So a late report finds another task or an ended one, and an overtaken report loses its write and starts again.
/// </summary>
internal sealed class CdcReportReceive(
    ClusterAccess access,
    CdcTaskStore tasks,
    ReplicateConfigurationStore configurations,
    Supersessions supersessions,
    ClusterOptions cluster,
    ConditionalWrite conditional,
    ILogger<CdcReportReceive> logger)
{
    private const int MaxBodyBytes = 512 * 1024;

    [Function("CdcReport")]
    public async Task<IResult> RunAsync(
        [HttpTrigger(AuthorizationLevel.Function, "post", Route = PairRoutes.ReportCdcTaskPath)] HttpRequest request,
        CancellationToken cancellationToken)
    {
        access.RequireNode(request);
        var (channel, target) = (request.RouteId("channel"), request.RouteId("targetCluster"));
        var report = await RequestBody.ReadAsync<CdcReport>(request, MaxBodyBytes, cancellationToken);
        var task = await conditional.RunAsync(
            $"the CDC task for channel {channel} and cluster {target}", ct => ApplyAsync(channel, target, report, ct), cancellationToken);
        return Results.Json(task.ToView(), BatonJson.Options);
    }

    private async Task<CdcTask> ApplyAsync(string channel, string target, CdcReport report, CancellationToken cancellationToken)
    {
        var configuration = await configurations.ReadAsync(cancellationToken);
        var stored = await tasks.ReadAsync(channel, target, cancellationToken)
            ?? throw new ApiException(ApiErrorCode.NotFound, $"There is no CDC task for channel {channel} and cluster {target}.");
        if (CdcTaskRules.Check(stored.Task, cluster.Id, report) is { } invalid)
        {
            throw invalid.ToException();
        }

        var task = CdcTaskRules.Report(stored.Task, report, configuration.Meta);
        if (!ReferenceEquals(task, stored.Task))
        {
            await tasks.ReplaceAsync(stored, task, cancellationToken);
        }

        // Nodes read their tasks when the version rises. A retry raises it too, since a crash may have come between the two writes.
        if (task.State == CdcTaskState.Ended && CdcTaskRules.IsOvertaken(task, report, configuration.Meta))
        {
            await configurations.RaiseVersionAsync(configuration, cancellationToken);
        }

        if (task.State != stored.Task.State)
        {
            logger.LogInformation(
                "The CDC task of channel {Channel} to cluster {Target} (broadcast {BroadcastId}) is now {State}",
                channel,
                target,
                task.BroadcastId,
                task.State);
        }

        // A cluster that is no longer a target supersedes nothing: its tasks are about to end.
        if (task.State == CdcTaskState.Superseded && report.Departure is { } departure
            && (configuration.Superseded is not null || CdcTaskRules.HasEdge(configuration.Meta.Configuration, cluster.Id, departure.By)))
        {
            await supersessions.RecordAsync(configuration, departure.By, departure.BroadcastId, epoch: 0, author: null, cancellationToken);
        }

        return task;
    }
}
