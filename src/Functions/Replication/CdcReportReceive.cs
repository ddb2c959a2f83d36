using Baton.Core.Api;
using Baton.Core.Replication;
using Baton.Functions.Hosting;
using Baton.Functions.Topology;

namespace Baton.Functions.Replication;

/// <summary>
/// <c>POST /api/cdc-tasks/{channel}/{targetCluster}/report</c>: the leader of a source channel says that the target is none any more, or that it was promoted in this cluster's place. A report without answer is sent again.
/// <code>
/// step        writes                                        a crash leaves
/// Row         the task's row                                a superseded task in a cluster that does not know it yet: the report comes again, changes
///                                                           nothing in the row, and goes on here
/// Supersede   the configuration's row, first report only    a superseded cluster without timeline entry: written by the next report of any channel. Its time is that
/// Tell        the timeline, always the same entry           of the supersession, so it is one entry
/// </code>
/// The configuration is read before the row and written under the condition that it is the same. An operator who attaches this cluster again, or keeps it, replaces or ends the task, and then
/// writes the configuration: a report that comes late meets another task or an ended one, and one that is overtaken loses its write and begins again.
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

    /// <summary>Takes the report.</summary>
    [Function("CdcReport")]
    public async Task<IResult> RunAsync(
        [HttpTrigger(AuthorizationLevel.Function, "post", Route = "cdc-tasks/{channel}/{targetCluster}/report")] HttpRequest request,
        CancellationToken cancellationToken)
    {
        access.RequireNode(request);
        var (channel, target) = (request.RouteId("channel"), request.RouteId("targetCluster"));
        var report = await RequestBody.ReadAsync<CdcReport>(request, MaxBodyBytes, cancellationToken);
        var task = await conditional.RunAsync(
            $"the CDC task for channel {channel} and cluster {target}", ct => TakeAsync(channel, target, report, ct), cancellationToken);
        return Results.Json(task.ToView(), BatonJson.Options);
    }

    private async Task<CdcTask> TakeAsync(string channel, string target, CdcReport report, CancellationToken cancellationToken)
    {
        var configuration = await configurations.ReadAsync(cancellationToken);
        var stored = await tasks.ReadAsync(channel, target, cancellationToken)
            ?? throw new ApiException(ApiErrorCode.NotFound, $"There is no CDC task for channel {channel} and cluster {target}.");
        if (CdcTaskRules.Check(stored.Task, cluster.Id, report) is { } wrong)
        {
            throw wrong.ToException();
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

        // A cluster that is no target by the configuration in force supersedes nothing: its tasks are about to be ended.
        if (task.State == CdcTaskState.Superseded && report.Departure is { } departure
            && (configuration.Superseded is not null || CdcTaskRules.HasEdge(configuration.Meta.Configuration, cluster.Id, departure.By)))
        {
            await supersessions.RecordAsync(configuration, departure.By, departure.BroadcastId, epoch: 0, cancellationToken);
        }

        return task;
    }
}
