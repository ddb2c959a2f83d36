using Baton.Functions.Operations;

namespace Baton.Functions.Moves;

/// <summary>The part of an orchestrator that moves and removals share.</summary>
internal static class ConfirmOrchestration
{
    /// <summary>Looks until nothing is pending, for <see cref="ConfirmMoved.Limit"/> at most.</summary>
    public static async Task<Confirmation> WaitAsync(TaskOrchestrationContext context, SwitchoverRound switchover)
    {
        var waiting = new WaitingTime(context);
        for (var round = 0; ; round++)
        {
            var confirmation = await context.CallActivityAsync<Confirmation>(nameof(ConfirmMoved), switchover, Backoff.Storage);
            if (confirmation.Pending == 0 || waiting.Look() >= ConfirmMoved.Limit)
            {
                return confirmation;
            }

            await Backoff.Confirmation.WaitAsync(context, round);
        }
    }
}
