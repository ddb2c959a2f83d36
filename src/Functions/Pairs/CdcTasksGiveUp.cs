using Baton.Core.Http.Routes;
using Baton.Core.Pairs.Cdc;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Json;
using Baton.Functions.Cluster;
using Baton.Functions.Runtime;

namespace Baton.Functions.Pairs;

/// <summary>
/// <c>DELETE /api/cdc-tasks/{targetCluster}</c>: ends the tasks of a lost target, which will never confirm its removal. Writes the rows,
/// then raises the configuration's version so that nodes read them. After a crash in between, nodes keep trying until a retry.
/// </summary>
internal sealed class CdcTasksGiveUp(
    CdcTaskStore tasks,
    ReplicateConfigurationStore configurations,
    CommandLog commands,
    ClusterOptions cluster,
    ConditionalWrite conditional,
    ILogger<CdcTasksGiveUp> logger)
{
    [Function("CdcTasksGiveUp")]
    public async Task<IResult> RunAsync(
        [HttpTrigger(AuthorizationLevel.Admin, "delete", Route = PairRoutes.GiveUpTargetPath)] HttpRequest request,
        CancellationToken cancellationToken)
    {
        var target = request.RouteId("targetCluster");
        var ended = 0;
        await conditional.RunAsync(
            $"the CDC tasks for cluster {target}",
            async ct =>
            {
                // Rows first: an attach writes them before the configuration, so one of the reads, or the write, notices it.
                var rows = await tasks.ListAsync(ct);
                var configuration = await configurations.ReadAsync(ct);
                if (CdcTaskRules.HasEdge(configuration.Meta.Configuration, cluster.Id, target))
                {
                    throw new ApiException(
                        ApiErrorCode.Conflict,
                        $"The current configuration still replicates to cluster {target}. Apply a configuration without it first.");
                }

                var known = rows.Where(r => r.Task.TargetCluster == target && r.Task.Version <= configuration.Meta.Version).ToList();
                var open = known.Select(r => r.Task).Where(t => t.State != CdcTaskState.Ended).ToList();
                await tasks.WriteAsync(rows, [.. open.Select(t => t with { State = CdcTaskState.Ended })], ct);
                ended += open.Count;
                if (known.Count > 0)
                {
                    await configurations.RaiseVersionAsync(configuration, ct);
                }

                return true;
            },
            cancellationToken);

        logger.LogWarning("An operator abandoned {Tasks} CDC tasks to cluster {Target}", ended, target);
        await commands.NoteAsync($"Replication to cluster {target} was abandoned: the cluster is permanently lost.");
        return Results.Json(new CdcTasksGivenUp(ended), BatonJson.Options);
    }
}
