using Baton.Core.Recovery;
using Baton.Functions.Recovery;
using Baton.Functions.Topology;

namespace Baton.Functions.Compat;

/// <summary>A run, and its last step's events. <paramref name="LookOnly"/> only checks whether the session is still active.</summary>
internal sealed record RecoveryStep(RecoveryRun Run, IReadOnlyList<RecoveryEntry> Entries, bool RenewPin = false, bool LookOnly = false);

/// <summary>
/// Activity: stores a run, logs its events and runs its next step. It may run twice or late: for a session that has ended it only releases
/// the pin and the replica.
/// </summary>
internal sealed class CarryOutRecovery(
    RecoveryStore recoveries, RecoveryLogStore log, SessionSteps steps, ClusterStateStore states, NodeClient nodes, TimeProvider time)
{
    [Function(nameof(CarryOutRecovery))]
    public async Task<StepOutcome> RunAsync([ActivityTrigger] RecoveryStep step, CancellationToken cancellationToken)
    {
        var run = step.Run;
        var settled = await SettleAsync(step, cancellationToken);
        if (settled is { Refused: null } && !run.Sender.HasActiveSession)
        {
            RecoveryMetrics.RecordRun(time.GetUtcNow().ToUnixTimeMilliseconds() - run.StartedTick);
        }

        var calls = new RecoveryCalls(nodes, () => TimeSpan.Zero, time, cancellationToken);
        switch (run.Next.Kind)
        {
            case RecoveryActionKind.None:
                await steps.ReleaseAsync(run, calls, cancellationToken);
                return StepOutcome.Done;
            case RecoveryActionKind.Unpin:
                return await DoAsync(renewPin: false);
            default:
                // Refused: the session was ended from outside since the last step.
                return settled is not { Refused: null } ? new StepOutcome(RecoveryResult.Ended, Outside: settled?.Sender)
                    : step.LookOnly ? StepOutcome.Done
                    : await DoAsync(step.RenewPin);
        }

        async Task<StepOutcome> DoAsync(bool renewPin) => await steps.RunAsync(
            run, renewPin, new StepContext(calls, (await states.ReadAsync(cancellationToken)).State), cancellationToken);
    }

    // A session that has already ended stores nothing more, and logs only the release of its pin.
    private async Task<SenderStep?> SettleAsync(RecoveryStep step, CancellationToken ct)
    {
        SenderStep? settled = null;
        await recoveries.ChangeAsync([new RowChange(step.Run.Sender.Replica.Channel, Settle)], ct);
        if (settled is not { Refused: null })
        {
            await log.WriteAsync([.. step.Entries.Where(e => e.Event == RecoveryEvents.PinsReleased)], ct);
        }

        return settled;

        void Settle(RecoveryEdit edit)
        {
            settled = edit.Registry.Settle(step.Run);
            edit.Entries.AddRange(settled is { Refused: null } ? step.Entries : []);
            edit.RepeatsLog = true;
        }
    }
}
