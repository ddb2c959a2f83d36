using System.Text.Json.Serialization;
using Baton.Core.Http.Messages;
using Baton.Functions.Cluster.Operations;
using Baton.Functions.Log.Broadcasts;

namespace Baton.Functions.Pairs;

/// <summary>A normal update to a <see cref="WantedConfiguration"/>.</summary>
/// <param name="OperationId">Its operation.</param>
/// <param name="OfSecondary">A secondary got it, and only waits for it. If promoted meanwhile, the cluster must not apply it.</param>
/// <param name="RotateTokens">Tokens may change. Without it, an update that waited behind a rotation cannot restore the old ones.</param>
internal sealed record AlterInput(
    string OperationId,
    bool OfSecondary = false,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] bool RotateTokens = false)
{
    /// <summary>See <see cref="UpdateReplicateConfigurationRequest.IgnoreWitness"/>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IgnoreWitness { get; init; }

    /// <summary>An automatic update applies only to this version of the configuration, so that it never undoes an operator's.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public long? IfVersion { get; init; }
}

/// <summary>
/// A normal update of the replicate configuration. A primary broadcasts it, and a secondary waits for it. The role is read under the lock.
/// <code>
/// step            writes                                        a crash leaves
/// Begin           BeginAlter: lock row, note, task row          the lock, perhaps the note: the next attempt creates the same task
/// Broadcast       DeliverBroadcast: nodes' logs, acks, then     some appends: the next attempt appends the rest, and the callback
/// (primary)       the callback's configuration row, tombstone   finds its own write
/// WaitForArrival  nothing: the replicated broadcast's callback  nothing. No lock is held, so a promotion can overtake the update,
/// (secondary)     stores the configuration                      which then fails with Conflict
/// Finish          KeepAlterResult: result row; FinishOperation: a result: the next attempt only finishes. An attempt that finds no
///                 lock row, head row                            result still holds the lock
/// </code>
/// </summary>
internal static class AlterReplicateConfigurationOrchestration
{
    public const string Name = "AlterReplicateConfiguration";

    [Function(Name)]
    public static async Task RunAsync([OrchestrationTrigger] TaskOrchestrationContext context)
    {
        var input = context.GetInput<AlterInput>()!;
        var begun = await context.CallActivityAsync<AlterBegun>(nameof(BeginAlter), input, Backoff.Storage);
        for (var round = 0; begun.HeldBy is not null; round++)
        {
            if (round == Backoff.RoundsPerExecution)
            {
                context.ContinueAsNew(input);
                return;
            }

            await Backoff.HeldLock.WaitAsync(context, round);
            begun = await context.CallActivityAsync<AlterBegun>(nameof(BeginAlter), input, Backoff.Storage);
        }

        if (begun.Refused is not null || begun.Ended)
        {
            await context.CallActivityAsync<bool>(
                nameof(FinishOperation), new OperationEnd(input.OperationId, context.InstanceId, begun.Refused), Backoff.Storage);
            return;
        }

        var end = begun.BroadcastId is { } broadcastId
            ? await BroadcastAsync(context, input, broadcastId)
            : await WaitForArrivalAsync(context, input);
        if (end is null)
        {
            context.ContinueAsNew(input);
            return;
        }

        if (end.Error is null)
        {
            await context.CallActivityAsync(nameof(KeepAlterResult), input, Backoff.Storage);
        }

        await context.CallActivityAsync<bool>(nameof(FinishOperation), end, Backoff.Storage);
    }

    private static async Task<OperationEnd?> BroadcastAsync(TaskOrchestrationContext context, AlterInput input, long broadcastId)
    {
        // Beside the delivery, since each activity takes two queue hops, and a switchover's writers wait.
        var recording = context.CallActivityAsync(nameof(RecordStep), new StepToRecord(input.OperationId, 2, "Broadcast"), Backoff.Storage);
        var delivered = await BroadcastOrchestration.DeliverAsync(context, new BroadcastInput(input.OperationId, broadcastId), "Broadcast");
        await recording;
        return delivered ? new OperationEnd(input.OperationId, context.InstanceId) : null;
    }

    private static async Task<OperationEnd?> WaitForArrivalAsync(TaskOrchestrationContext context, AlterInput input)
    {
        for (var round = 0; round < Backoff.RoundsPerExecution; round++)
        {
            var arrival = await context.CallActivityAsync<ArrivalState>(nameof(CheckArrival), input, Backoff.Storage);
            if (arrival.Arrived || arrival.Overtaken is not null)
            {
                return new OperationEnd(input.OperationId, context.InstanceId, arrival.Overtaken);
            }

            await Backoff.Arrival.WaitAsync(context, round);
        }

        return null;
    }
}
