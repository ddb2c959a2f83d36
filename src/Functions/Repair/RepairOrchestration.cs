using Baton.Functions.Cluster.Operations;

namespace Baton.Functions.Repair;

/// <summary>The operation of a scan or a repair.</summary>
/// <param name="OperationId">It tells which of the two: <see cref="Core.Repair.RepairIds"/>.</param>
/// <param name="Channel">The only channel to scan; null for all.</param>
/// <param name="WithoutSecondary">Of a scan. Its repair takes it from the scan's progress.</param>
internal sealed record RepairInput(string OperationId, string? Channel = null, bool WithoutSecondary = false)
{
    /// <summary>Since when this attempt has only waited.</summary>
    public DateTimeOffset? WaitingSince { get; init; }
}

/// <summary>Runs <see cref="AdvanceRepair"/> until it is over. The channels and their reports stay out of the history.</summary>
internal static class RepairOrchestration
{
    /// <summary>The orchestration's name, and its operations' kind.</summary>
    public const string Name = "RepairLogs";

    [Function(Name)]
    public static async Task RunAsync([OrchestrationTrigger] TaskOrchestrationContext context)
    {
        var input = context.GetInput<RepairInput>()!;
        for (var (round, waits) = (0, 0); round < Backoff.RoundsPerExecution; round++)
        {
            var attempt = new RepairAttempt(input, context.InstanceId);
            var outcome = await context.CallActivityAsync<RepairOutcome>(nameof(AdvanceRepair), attempt, Backoff.Storage);
            if (outcome.IsOver)
            {
                var end = new OperationEnd(input.OperationId, context.InstanceId, outcome.Error);
                await context.CallActivityAsync<bool>(nameof(FinishOperation), end, Backoff.Storage);
                return;
            }

            input = input with { WaitingSince = outcome.WaitingSince };
            waits = outcome.WaitingSince is null ? 0 : waits + 1;
            if (waits > 0)
            {
                await Backoff.Confirmation.WaitAsync(context, waits - 1);
            }
        }

        context.ContinueAsNew(input);
    }
}
