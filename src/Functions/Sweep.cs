using Baton.Functions.Cluster.Moves;
using Baton.Functions.Cluster.Operations;
using Baton.Functions.Failover;
using Baton.Functions.Log.Broadcasts;
using Baton.Functions.Pairs;
using Baton.Functions.Recovery;
using Baton.Functions.Runtime.Messaging;

namespace Baton.Functions;

/// <summary>
/// Resumes work that has lost its worker, and starts work that is due. <see cref="SweepSchedule"/> decides when. Repeated and concurrent
/// sweeps are harmless.
/// </summary>
internal sealed class Sweep(
    SweepSchedule schedule,
    OperationSweep operations,
    OrphanSweep orphans,
    RecoverySweep recoveries,
    PauseEnd pause,
    RebalanceSweep rebalance,
    SwitchoverSchedule switchovers,
    ILogger<Sweep> logger)
{
    /// <summary>Runs a scheduled sweep, and schedules the next one while there is work.</summary>
    public async Task RunAsync(DurableTaskClient client, SweepTicket ticket, CancellationToken cancellationToken)
    {
        try
        {
            if (await schedule.IsNextAsync(ticket, cancellationToken))
            {
                await schedule.ScheduleNextAsync(ticket, await RunPartsAsync(client, cancellationToken), cancellationToken);
            }
        }
        catch (Exception e) when (!cancellationToken.IsCancellationRequested)
        {
            logger.LogWarning("The operation sweep failed and will be rescheduled: {Reason}", e.Message);
            await schedule.PostponeAsync(ticket, cancellationToken);
        }
    }

    /// <summary>Runs a sweep for the timer.</summary>
    public async Task RunAsync(DurableTaskClient client, CancellationToken cancellationToken)
    {
        if (await RunPartsAsync(client, cancellationToken) is { } wait)
        {
            await schedule.RequestAsync(wait, cancellationToken);
        }
    }

    // Operations come first. An operation writes its changes before it ends, so the later parts see those of one that has ended.
    private async Task<TimeSpan?> RunPartsAsync(DurableTaskClient client, CancellationToken cancellationToken)
    {
        TimeSpan?[] waits =
        [
            await TryAsync("operations", async () => await operations.RunAsync(client, cancellationToken) ? SweepSchedule.Interval : null),
            await TryAsync("broadcasts", async () => await orphans.RunAsync(client, cancellationToken) ? SweepSchedule.Interval : null),
            await TryAsync("recoveries", () => recoveries.RunAsync(client, cancellationToken)),
            await TryAsync("the failover pause", () => pause.RunAsync(cancellationToken)),
            await TryAsync("cluster membership", () => rebalance.RunAsync(client, cancellationToken)),
            await TryAsync("the scheduled switchover", () => switchovers.RunAsync(client, cancellationToken)),
        ];
        return waits.Min();

        // A part that fails must not block the others.
        async Task<TimeSpan?> TryAsync(string what, Func<Task<TimeSpan?>> part)
        {
            try
            {
                return await part();
            }
            catch (Exception e) when (!cancellationToken.IsCancellationRequested)
            {
                logger.LogError(e, "The sweep of {What} failed; the next sweep retries it", what);
                return SweepSchedule.Interval;
            }
        }
    }
}
