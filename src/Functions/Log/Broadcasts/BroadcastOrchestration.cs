using Baton.Functions.Cluster.Operations;

namespace Baton.Functions.Log.Broadcasts;

internal sealed record BroadcastInput(string OperationId, long BroadcastId);

/// <summary>
/// Runs one broadcast: one created here, or a replicated one that every vchannel has acked.
/// <code>
/// step     writes                                    a crash leaves
/// Lock     TakeBroadcastLocks: lock row              locks of a running operation: its next attempt takes them again
/// Deliver  DeliverBroadcast: nodes' logs, then the   records without acks: the nodes recognise the retry. Acks without callback:
///          acks, the callback and the tombstone      it runs. Callback without tombstone: it finds its own write
/// Finish   FinishOperation: lock row, then head row  a running operation without locks: the next attempt finds the tombstone and ends
/// </code>
/// If the cluster becomes a secondary meanwhile, the broadcast releases its locks and waits. A promotion needs them, and completes it.
/// </summary>
internal static class BroadcastOrchestration
{
    private const string Name = "Broadcast";

    /// <summary>Starts the operation of a stored task, or joins it.</summary>
    public static Task StartAsync(OperationStarter starter, DurableTaskClient client, long broadcastId, CancellationToken ct)
    {
        var id = BroadcastViews.OperationId(broadcastId);
        return starter.RequestAsync(client, id, Name, new BroadcastInput(id, broadcastId), OperationStarter.UnlessSucceeded, ct);
    }

    [Function(Name)]
    public static async Task RunAsync([OrchestrationTrigger] TaskOrchestrationContext context)
    {
        var input = context.GetInput<BroadcastInput>()!;
        await context.CallActivityAsync(nameof(RecordStep), new StepToRecord(input.OperationId, 1, "Lock"), Backoff.Storage);
        string? recorded = null;
        for (var round = 0; ; round++)
        {
            var locks = await context.CallActivityAsync<BroadcastLocks>(nameof(TakeBroadcastLocks), input, Backoff.Storage);
            if (locks.Refused is { } refused)
            {
                await context.CallActivityAsync<bool>(
                    nameof(FinishOperation), new OperationEnd(input.OperationId, context.InstanceId, refused), Backoff.Storage);
                return;
            }

            if (locks.HeldBy is null)
            {
                break;
            }

            if (round == Backoff.RoundsPerExecution)
            {
                context.ContinueAsNew(input);
                return;
            }

            var waiting = $"waiting for {string.Join(", ", locks.HeldBy)}";
            if (waiting != recorded)
            {
                await context.CallActivityAsync(
                    nameof(RecordStep), new StepToRecord(input.OperationId, 1, "Lock", waiting), Backoff.Storage);
                recorded = waiting;
            }

            await Backoff.HeldLock.WaitAsync(context, round);
        }

        await context.CallActivityAsync(nameof(RecordStep), new StepToRecord(input.OperationId, 2, "Deliver"), Backoff.Storage);
        if (!await DeliverAsync(context, input, "Deliver"))
        {
            context.ContinueAsNew(input);
            return;
        }

        await context.CallActivityAsync<bool>(
            nameof(FinishOperation), new OperationEnd(input.OperationId, context.InstanceId), Backoff.Storage);
    }

    /// <summary>Delivers a broadcast as step 2 of an operation. False if the orchestration must continue as new; progress stays.</summary>
    public static async Task<bool> DeliverAsync(TaskOrchestrationContext context, BroadcastInput delivery, string stepName)
    {
        for (var round = 0; round < Backoff.RoundsPerExecution; round++)
        {
            var progress = await context.CallActivityAsync<DeliveryProgress>(nameof(DeliverBroadcast), delivery, Backoff.Storage);
            if (progress.Done)
            {
                return true;
            }

            var waiting = $"broadcast {delivery.BroadcastId} {progress.Describe()}";
            await context.CallActivityAsync(
                nameof(RecordStep), new StepToRecord(delivery.OperationId, 2, stepName, waiting), Backoff.Storage);
            if (progress.Overtaken)
            {
                return false;
            }

            await Backoff.Append.WaitAsync(context, round);
        }

        return false;
    }
}
