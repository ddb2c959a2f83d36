using Baton.Core.Recovery;
using Baton.Functions.Operations;
using Baton.Functions.Recovery;

namespace Baton.Functions.Compat;

/// <summary>
/// Activity: reads the session to run. One that has already begun belonged to a lost instance, so its progress is unknown. It is ended, and
/// a later sweep creates another.
/// </summary>
internal sealed class TakeRecovery(
    OperationStore operations,
    RecoveryStore recoveries,
    RecoveryLogStore log,
    SessionSteps steps,
    RecoveryOptions options,
    TimeProvider time)
{
    [Function(nameof(TakeRecovery))]
    public async Task<RecoveryProgress> RunAsync([ActivityTrigger] RecoverySessionInput input, CancellationToken cancellationToken)
    {
        // Before the session: this run does not serve a later request.
        var head = await operations.ReadHeadAsync(input.OperationId, cancellationToken)
            ?? throw new InvalidOperationException($"There is no operation {input.OperationId}.");

        // A lost run may have left its pin, and a session with nothing to fetch would never release it.
        await steps.UnpinAsync(input.Replica, cancellationToken);
        if (head.Attempt > head.FirstAttempt)
        {
            await LogUnpinAsync(input.Replica, cancellationToken);
        }

        var sender = (await recoveries.ReadAsync(input.Replica.Channel, cancellationToken)).Find(input.Replica.ReplicaId);
        if (sender is not { HasActiveSession: true, Session: { } session })
        {
            return new RecoveryProgress(head.Requests, options.Pin, null);
        }

        if (session.Phase == SessionPhase.Init)
        {
            return new RecoveryProgress(head.Requests, options.Pin, RecoveryRun.Start(sender, time.GetUtcNow().ToUnixTimeMilliseconds()));
        }

        await recoveries.ChangeAsync(
            input.Replica.Channel, 0, r => r.Invalidate(input.Replica, session.Id, RecoveryEvents.RunLost), cancellationToken);
        return new RecoveryProgress(head.Requests, options.Pin, null);
    }

    // Logs the release of the replica's last pin, unless the log has it.
    private async Task LogUnpinAsync(ReplicaKey replica, CancellationToken ct)
    {
        await recoveries.ChangeAsync([new RowChange(replica.Channel, edit => edit.RepeatsLog = true)], ct);
        var last = (await log.ReadAsync(replica.Channel, replica.ReplicaId, RecoveryLogStore.MaxEntries, ct))
            .FirstOrDefault(e => e.Event is RecoveryEvents.HistoryPinned or RecoveryEvents.PinsReleased);
        if (last is { Event: RecoveryEvents.HistoryPinned })
        {
            await recoveries.ChangeAsync([new RowChange(replica.Channel, edit => edit.Registry.Release(replica, last.SessionId))], ct);
        }
    }
}
