using Baton.Core.Http.Routes;
using Baton.Core.Runtime.Json;
using Baton.Functions.Cluster;
using Baton.Functions.Cluster.Operations;
using Baton.Functions.Runtime;

namespace Baton.Functions.Recovery;

/// <summary>
/// <c>POST /api/recovery/assignments</c>: requests sessions for replicas of a channel. It is idempotent. <see cref="RecoverySweep"/>
/// requests them for replicas that have fallen behind. <see cref="RecoveryPairOrchestration"/> then runs their <see cref="SessionSteps"/>.
/// <para>A request must have the channel's term as <c>epoch</c>, and list all of its replicas, or the others lose their sessions.</para>
/// </summary>
internal sealed class RecoveryAssign(
    RecoveryAssignments assignments, ClusterStateStore states, CommandLog commands, RecoveryOptions options)
{
    private const int MaxBodyBytes = 64 * 1024;

    [Function("RecoveryAssign")]
    public async Task<IResult> RunAsync(
        [HttpTrigger(AuthorizationLevel.Function, "post", Route = RecoveryRoutes.AssignRecoveryPath)] HttpRequest request,
        [DurableClient] DurableTaskClient client,
        CancellationToken cancellationToken)
    {
        var body = await RequestBody.ReadAsync<AssignmentsRequest>(request, MaxBodyBytes, cancellationToken);
        var state = (await states.ReadAsync(cancellationToken)).State;
        var intent = AssignmentCheck.IntentOf(body, state) with { Budget = options.Budget };

        // From here on the caller's disconnect changes nothing.
        var results = await assignments.ApplyAsync(client, state, [intent], CancellationToken.None);
        var targets = intent.RecoveryTargets.Count > 0 ? StepText.List([.. intent.RecoveryTargets.Keys]) : "no node";
        await commands.NoteAsync($"Recovery of channel {intent.Channel} was requested for: {targets}.");
        return Results.Json(results[0], BatonJson.Options);
    }
}
