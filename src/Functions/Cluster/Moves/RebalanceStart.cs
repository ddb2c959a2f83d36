using Baton.Core.Cluster;
using Baton.Core.Cluster.Balancing;
using Baton.Core.Http.Messages;
using Baton.Core.Http.Routes;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Json;
using Baton.Functions.Cluster.Operations;
using Baton.Functions.Runtime;

namespace Baton.Functions.Cluster.Moves;

/// <summary><c>POST /api/rebalance</c>: starts or joins the <see cref="RebalanceOrchestration"/>. A dry run returns the plan.</summary>
internal sealed class RebalanceStart(ClusterStateStore states, OperationStarter starter, PlacementOptions placement)
{
    private const int MaxBodyBytes = 16 * 1024;

    [Function("RebalanceStart")]
    public async Task<IResult> RunAsync(
        [HttpTrigger(AuthorizationLevel.Function, "post", Route = TopologyRoutes.RebalancePath)] HttpRequest request,
        [DurableClient] DurableTaskClient client,
        CancellationToken cancellationToken)
    {
        var body = await RequestBody.ReadAsync(request, new RebalanceRequest(), MaxBodyBytes, cancellationToken);
        if (request.IsDryRun(body.DryRun))
        {
            return Results.Json(View((await states.ReadAsync(cancellationToken)).State), BatonJson.Options);
        }

        // From here on the caller's disconnect changes nothing.
        return Accepted.Of(request, await RequestAsync(client, starter, CancellationToken.None));
    }

    public static Task<OperationHead> RequestAsync(DurableTaskClient client, OperationStarter starter, CancellationToken ct)
    {
        var input = new RebalanceInput(RebalanceRun.OperationId);
        return starter.RequestAsync(client, input.OperationId, RebalanceOrchestration.Name, input, OperationStarter.Always, ct);
    }

    private RebalanceView View(ClusterState state)
    {
        var plan = RebalancePlanner.Plan(state, placement.LeaderPolicy);
        var (leads, leadsAfter) = (RebalancePlanner.Leads(state), RebalancePlanner.Leads(plan.After));
        var (replicas, replicasAfter) = (RebalancePlanner.Copies(state), RebalancePlanner.Copies(plan.After));
        return new RebalanceView(
            new RebalanceMoves(plan.Leaders, plan.Replicas),
            [.. leads.Keys.Select(
                n => new NodeBalance(n, new BeforeAndAfter(leads[n], leadsAfter[n]), new BeforeAndAfter(replicas[n], replicasAfter[n])))]);
    }
}

/// <summary><c>DELETE /api/rebalance</c>: cancels the running rebalance, which ends as failed. Completed moves are kept.</summary>
internal sealed class RebalanceCancel(RebalanceRun run, CommandLog commands)
{
    [Function("RebalanceCancel")]
    public async Task<IResult> RunAsync(
        [HttpTrigger(AuthorizationLevel.Function, "delete", Route = TopologyRoutes.CancelRebalancePath)] HttpRequest request,
        CancellationToken cancellationToken)
    {
        var head = await run.CancelAsync(cancellationToken) ?? throw new ApiException(ApiErrorCode.NotFound, "No rebalance is running.");
        await commands.NoteAsync("The rebalance was cancelled.", head.Id);
        return Accepted.Of(request, head);
    }
}
