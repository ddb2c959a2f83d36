using System.Globalization;
using Baton.Core.Failover;
using Baton.Core.Http.Messages;
using Baton.Core.Http.Routes;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Text;
using Baton.Functions.Cluster.Operations;
using Baton.Functions.Runtime;
using Rules = Baton.Core.Cluster.Balancing.Switchover;

namespace Baton.Functions.Cluster.Moves;

/// <summary>
/// <c>POST /api/channels/{name}/move</c>: starts or joins a <see cref="ChannelMoveOrchestration"/>. An invalid move is refused before
/// anything is written. A move to the current leader is an operation that changes nothing.
/// </summary>
internal sealed class ChannelMove(ClusterStateStore states, MoveTarget target, OperationStarter starter)
{
    private const int MaxBodyBytes = 16 * 1024;

    [Function("ChannelMove")]
    public async Task<IResult> RunAsync(
        [HttpTrigger(AuthorizationLevel.Function, "post", Route = TopologyRoutes.MoveChannelPath)] HttpRequest request,
        [DurableClient] DurableTaskClient client,
        CancellationToken cancellationToken)
    {
        var name = request.RouteChannel("name");
        var body = await RequestBody.ReadAsync<MoveChannelRequest>(request, MaxBodyBytes, cancellationToken);
        if (!Names.IsValidId(body.To))
        {
            throw new ApiException(ApiErrorCode.InvalidArgument, "'to' must name a node of the cluster.");
        }

        var planned = Rules.Move((await states.ReadAsync(cancellationToken)).State, name, body.To!);
        if ((planned.Error ?? (planned.Changed ? await target.CheckAsync(body.To!, cancellationToken) : null)) is { } refused)
        {
            throw refused.ToException();
        }

        // From here on the caller's disconnect changes nothing.
        var id = MoveOperationId.OfMove(name, body.To!);
        var head = await starter.RequestAsync(
            client, id, ChannelMoveOrchestration.Name, new MoveInput(id, name, body.To!), OperationStarter.Always, CancellationToken.None);
        return Accepted.Of(request, head);
    }
}

internal sealed record MoveInput(string OperationId, string Channel, string To);

/// <summary>
/// Moves a channel's leadership between live nodes. The old leader serves until the new one fences it in the log, so the channel is
/// unavailable only while it opens.
/// <code>
/// step     writes, in order                       after a crash
/// Plan     PlanMove: step, state, note "plan"     no state: the checks run again. State without note: the move is found done, and
///          (if refused: step, timeline)           noted. Note: it is followed, whatever has happened to the channel since
/// Open     OpenMoved: step, hint to the leader    a leader without its hint gets the assignment with its next heartbeat
/// Confirm  ConfirmMoved: step                     the next attempt polls again, for at most 60 s
/// Report   ReportMove: step, timeline,            at most one extra reconciliation
///          the reconciliation's head
/// (end)    FinishOperation: head                  the next attempt repeats the steps and changes nothing
/// </code>
/// A concurrent failover wins, and the operation fails with that reason. <see cref="OperationSweep"/> restarts a lost instance.
/// </summary>
internal static class ChannelMoveOrchestration
{
    /// <summary>The orchestration's name, and its operations' kind.</summary>
    public const string Name = "move";

    [Function(Name)]
    public static async Task RunAsync([OrchestrationTrigger] TaskOrchestrationContext context)
    {
        var input = context.GetInput<MoveInput>()!;
        var planned = await context.CallActivityAsync<Planned>(nameof(PlanMove), input, Backoff.Storage);
        var error = planned.Refused ?? await HandOverAsync(context, input);
        await context.CallActivityAsync<bool>(
            nameof(FinishOperation), new OperationEnd(input.OperationId, context.InstanceId, error), Backoff.Storage);
    }

    private static async Task<ApiError?> HandOverAsync(TaskOrchestrationContext context, MoveInput input)
    {
        var round = new MoveRound(input.OperationId, 0);
        await context.CallActivityAsync(nameof(OpenMoved), round, Backoff.Storage);
        var confirmation = await ConfirmMoved.WaitAsync(context, round);
        var error = confirmation switch
        {
            { Superseded.Length: > 0 } => ApiError.Conflict(
                $"A failover interrupted the move: channel {confirmation.Superseded}. Repeat the request if you still want to move it."),
            { Pending: > 0 } => ConfirmMoved.Unconfirmed(confirmation),
            _ => null,
        };
        var summary = $"Channel {input.Channel} was moved to node {input.To}{(error is null ? "." : $", but: {error.Detail}")}";
        await context.CallActivityAsync(
            ReportMove.Name, new MoveToReport(input.OperationId, TimelineKinds.Moved, summary), Backoff.Storage);
        return error;
    }
}

/// <summary>
/// Activity: writes the new leader to the state, then stores the plan. If a crash and a failover both come in between, the next attempt
/// moves the channel again.
/// </summary>
internal sealed class PlanMove(
    OperationStore operations,
    ClusterStateStore states,
    MoveTarget target,
    TimelineStore timeline,
    TimeProvider time,
    ILogger<PlanMove> logger)
{
    [Function(nameof(PlanMove))]
    public async Task<Planned> RunAsync([ActivityTrigger] MoveInput move, CancellationToken cancellationToken)
    {
        await operations.RecordStepAsync(move.OperationId, MoveStep.Plan, null, cancellationToken);
        var round = new MoveRound(move.OperationId, 0);
        if (await operations.ReadPlanAsync(round, cancellationToken) is not null)
        {
            return new Planned();
        }

        if ((await states.ReadAsync(cancellationToken)).State.Channels.GetValueOrDefault(move.Channel)?.Leader != move.To
            && await target.CheckAsync(move.To, cancellationToken) is { } silent)
        {
            return await RefuseAsync(move, silent, cancellationToken);
        }

        var result = await states.ApplyAsync(s => Rules.Move(s, move.Channel, move.To), cancellationToken);
        if (result.Error is { } refused)
        {
            return await RefuseAsync(move, refused, cancellationToken);
        }

        IReadOnlyList<LeaderMove> moves = result.Changed
            ? result.Moves
            : [new LeaderMove(move.Channel, move.To, move.To, result.State.Channels[move.Channel].Term)];
        await operations.KeepPlanAsync(round, new MovePlan(time.GetUtcNow(), moves), cancellationToken);
        logger.LogInformation(
            "Moved channel {Channel} to node {NodeId} at term {Term} ({OperationId})",
            move.Channel,
            move.To,
            moves[0].Term,
            move.OperationId);
        return new Planned();
    }

    private async Task<Planned> RefuseAsync(MoveInput move, ApiError error, CancellationToken cancellationToken)
    {
        var head = await operations.RequireHeadAsync(move.OperationId, cancellationToken);
        var summary = $"Channel {move.Channel} was not moved to node {move.To}. {error.Detail}";
        var entry = new TimelineEntry(
            $"{head.Id}-{head.FirstAttempt}-refused", TimelineKinds.OperationFailed, head.StartedAt, summary, head.Id);
        await timeline.AddAsync(entry.RequestedBy(head.Order), cancellationToken);
        return new Planned(error);
    }
}

/// <summary>Checks a target's heartbeats, which the state lacks. A channel moved to a silent node would soon fail over again.</summary>
internal sealed class MoveTarget(HeartbeatStore heartbeats, FailoverOptions options, TimeProvider time)
{
    /// <summary>Why <paramref name="nodeId"/> cannot lead, or null if it can.</summary>
    public async Task<ApiError?> CheckAsync(string nodeId, CancellationToken cancellationToken)
    {
        // Taken before the read, so that a slow read does not count as the node's silence.
        var now = time.GetUtcNow();
        var lastHeartbeats = await heartbeats.ReadAllAsync(cancellationToken);
        var silence = now - lastHeartbeats.GetValueOrDefault(nodeId);
        return silence < options.HeartbeatTimeout
            ? null
            : ApiError.Conflict(lastHeartbeats.ContainsKey(nodeId)
                ? string.Create(
                    CultureInfo.InvariantCulture,
                    $"Node '{nodeId}' has sent no heartbeat for {(long)silence.TotalMilliseconds} ms: choose another node.")
                : $"Node '{nodeId}' has sent no heartbeat: choose another node.");
    }
}
