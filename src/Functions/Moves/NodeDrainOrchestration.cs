using Baton.Core.Api;
using Baton.Functions.Hosting;
using Baton.Functions.Operations;

namespace Baton.Functions.Moves;

/// <summary>A node that is to lead nothing and stays.</summary>
/// <param name="OperationId">Its operation.</param>
/// <param name="NodeId">The node.</param>
internal sealed record DrainInput(string OperationId, string NodeId);

/// <summary>
/// Gives everything that a node leads to others, while it stays a member: the first half of a removal
/// (<see cref="NodeRemovalOrchestration"/>), whose steps these are. The node is given nothing until its draining is taken back
/// (<see cref="NodeDrain"/>), also where it starts anew. A failover in the middle wins.
/// </summary>
internal static class NodeDrainOrchestration
{
    /// <summary>The orchestration's name, and its operations' kind.</summary>
    public const string Name = "drain-node";

    /// <summary>The orchestrator.</summary>
    [Function(Name)]
    public static async Task RunAsync([OrchestrationTrigger] TaskOrchestrationContext context)
    {
        var input = context.GetInput<DrainInput>()!;
        var round = new SwitchoverRound(input.OperationId, 0);
        var drained = await context.CallActivityAsync<Planned>(
            nameof(DrainNode), new NodeToDrain(input.OperationId, round.Round, input.NodeId), Backoff.Storage);
        var error = drained switch
        {
            { Refused: { } refused } => refused,
            { AlreadyRemoved: true } => new ApiError(ApiErrorCode.NotFound, $"Node '{input.NodeId}' was removed during the drain."),
            _ => await HandOverAsync(context, input, round),
        };
        await context.CallActivityAsync<bool>(
            nameof(FinishOperation), new OperationEnd(input.OperationId, context.InstanceId, error), Backoff.Storage);
    }

    private static async Task<ApiError?> HandOverAsync(TaskOrchestrationContext context, DrainInput input, SwitchoverRound round)
    {
        await context.CallActivityAsync(nameof(OpenMoved), round, Backoff.Storage);
        var confirmation = await ConfirmOrchestration.WaitAsync(context, round);
        var error = confirmation.Pending > 0 ? ConfirmMoved.Unconfirmed(confirmation) : null;
        var end = error is null ? "." : $", but: {error.Detail}";
        var summary = $"Node {input.NodeId} is drained, and leads no channels until the drain is undone{end}";
        await context.CallActivityAsync(
            nameof(ReportSwitchover), new SwitchoverToReport(input.OperationId, TimelineKinds.NodeDrained, summary), Backoff.Storage);
        return error;
    }
}
