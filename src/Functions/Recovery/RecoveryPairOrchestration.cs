using Baton.Functions.Cluster.Operations;

namespace Baton.Functions.Recovery;

/// <summary>The recoveries of one pair of nodes.</summary>
/// <param name="Pair">The nodes.</param>
/// <param name="LoggedUntil">When the previous slice ended (UTC): all its events are in the log. Null in an attempt's first slice.</param>
internal sealed record RecoveryPairInput(RecoveryPair Pair, DateTimeOffset? LoggedUntil = null);

/// <summary>Some seconds of work on the sessions of a pair, by one attempt.</summary>
internal sealed record RecoverySlice(RecoveryPairInput Input, string InstanceId);

/// <summary>How a slice ended.</summary>
/// <param name="Requests">How often the operation had been requested when the sessions were read; null if another attempt runs it.</param>
/// <param name="Wait">When the next slice is due; null if the pair has no session left.</param>
/// <param name="LoggedUntil">For the next slice's input.</param>
internal sealed record RecoverySliceEnd(long? Requests, TimeSpan? Wait = null, DateTimeOffset? LoggedUntil = null);

/// <summary>
/// Runs the recovery sessions between two nodes, in slices of a few seconds, until none is left. Each session connects, shakes hands, pins
/// the log, truncates, catches up or rebuilds, verifies, unpins and releases the replica: <see cref="SessionSteps"/>.
/// <para>
/// The sessions' progress is in table <c>Recovery</c> (<see cref="SessionRunner"/>), so the orchestration's input and history do not grow
/// with their number.
/// </para>
/// </summary>
internal static class RecoveryPairOrchestration
{
    public const string Name = "RecoveryPair";

    /// <summary>One slice per execution.</summary>
    [Function(Name)]
    public static async Task RunAsync([OrchestrationTrigger] TaskOrchestrationContext context)
    {
        var input = context.GetInput<RecoveryPairInput>()!;
        var end = await context.CallActivityAsync<RecoverySliceEnd>(
            nameof(RunRecoveries), new RecoverySlice(input, context.InstanceId), Backoff.Storage);
        if (end.Requests is null)
        {
            return;
        }

        var finish = new OperationEnd(input.Pair.OperationId, context.InstanceId, RequestsServed: end.Requests);
        if (end.Wait is null && await context.CallActivityAsync<bool>(nameof(FinishOperation), finish, Backoff.Storage))
        {
            return;
        }

        if (end.Wait > TimeSpan.Zero)
        {
            await context.CreateTimer(end.Wait.Value, CancellationToken.None);
        }

        context.ContinueAsNew(input with { LoggedUntil = end.LoggedUntil });
    }
}

/// <summary>The slices that run in this process.</summary>
internal sealed class RecoverySlots
{
    /// <summary>Half of <c>maxConcurrentActivityFunctions</c> in host.json: a promotion or a move never waits for recoveries.</summary>
    public const int Count = 8;

    private int _taken;

    public bool TryTake()
    {
        if (Interlocked.Increment(ref _taken) <= Count)
        {
            return true;
        }

        Release();
        return false;
    }

    public void Release() => Interlocked.Decrement(ref _taken);
}
