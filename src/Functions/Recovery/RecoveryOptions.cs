using Baton.Core.Recovery;

namespace Baton.Functions.Recovery;

/// <summary>The limits of recovery sessions.</summary>
/// <param name="Budget">For one session, in milliseconds, records and bytes. 0 means no limit.</param>
/// <param name="SessionsAtOnce">Concurrent sessions in the whole cluster.</param>
/// <param name="StepWait">How long a node may wait before it reports a transfer's progress. It is capped at 4 s.</param>
/// <param name="Pin">How long a pin lasts without renewal.</param>
/// <param name="MaxRetainedBytes">The most log that a catch-up may pin; beyond it the replica is rebuilt. 0 means no limit.</param>
/// <param name="ReadyLag">How many records an in-sync replica may lag.</param>
internal sealed record RecoveryOptions(
    RecoveryBudget Budget, int SessionsAtOnce, TimeSpan StepWait, TimeSpan Pin, long MaxRetainedBytes, long ReadyLag)
{
    public static RecoveryOptions From(IConfiguration configuration) => new(
        new RecoveryBudget(
            (long)configuration.Milliseconds("Recovery:MaxDurationMs", byDefault: 600_000, min: 1_000, max: 86_400_000).TotalMilliseconds,
            configuration.Whole("Recovery:MaxEntries", byDefault: 0L, min: 0L, max: long.MaxValue),
            configuration.Whole("Recovery:MaxBytes", byDefault: 0L, min: 0L, max: long.MaxValue),
            (long)configuration.Milliseconds("Recovery:MaxStallMs", byDefault: 30_000, min: 1_000, max: 3_600_000).TotalMilliseconds),
        configuration.Whole("Recovery:SessionsAtOnce", byDefault: 100, min: 1, max: 10_000),
        configuration.Milliseconds("Recovery:StepWaitMs", byDefault: 200, min: 0, max: 30_000),
        configuration.Milliseconds("Recovery:PinMs", byDefault: 120_000, min: 10_000, max: 3_600_000),
        configuration.Whole("Recovery:MaxRetainedBytes", byDefault: 0L, min: 0L, max: long.MaxValue),
        configuration.Whole("Recovery:ReadyLag", byDefault: 10_000L, min: 0L, max: long.MaxValue));
}
