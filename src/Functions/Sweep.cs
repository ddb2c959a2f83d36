using Baton.Functions.Broadcasts;
using Baton.Functions.Failover;
using Baton.Functions.Messaging;
using Baton.Functions.Moves;
using Baton.Functions.Operations;
using Baton.Functions.Recovery;
using Baton.Functions.Replication;

namespace Baton.Functions;

/// <summary>
/// Goes through what is under way, and helps on what has lost its worker: operations, broadcasts, recoveries, and a rebalance or a
/// switchover that is to begin; and takes up what a pause has held back. When that is: <see cref="SweepSchedule"/>. Done twice, or twice at
/// once, it does no harm.
/// </summary>
internal sealed class Sweep(
    SweepSchedule chain,
    OperationSweep operations,
    OrphanSweep orphans,
    RecoverySweep recoveries,
    PauseEnd pause,
    RebalanceSweep rebalance,
    SwitchoverSchedule switchovers,
    ILogger<Sweep> logger)
{
    /// <summary>Carries out the look that a message asks for, and sends the next one while there is anything to look after.</summary>
    public async Task RunAsync(DurableTaskClient client, SweepTicket look, CancellationToken cancellationToken)
    {
        try
        {
            if (await chain.IsNextAsync(look, cancellationToken))
            {
                await chain.GoOnAsync(look, await GoThroughAsync(client, cancellationToken), cancellationToken);
            }
        }
        catch (Exception e) when (!cancellationToken.IsCancellationRequested)
        {
            logger.LogWarning("The operation sweep failed and will be rescheduled: {Reason}", e.Message);
            await chain.PutOffAsync(look, cancellationToken);
        }
    }

    /// <summary>Carries out a look that no message has asked for.</summary>
    public async Task RunAsync(DurableTaskClient client, CancellationToken cancellationToken)
    {
        if (await GoThroughAsync(client, cancellationToken) is { } wait)
        {
            await chain.RequestAsync(wait, cancellationToken);
        }
    }

    // Operations first: what one of them changes is written before it ends, and is seen by those who look afterwards.
    private async Task<TimeSpan?> GoThroughAsync(DurableTaskClient client, CancellationToken cancellationToken)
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

        // What cannot be looked at must not keep the others from being looked after.
        async Task<TimeSpan?> TryAsync(string what, Func<Task<TimeSpan?>> look)
        {
            try
            {
                return await look();
            }
            catch (Exception e) when (!cancellationToken.IsCancellationRequested)
            {
                logger.LogError(e, "The sweep of {What} failed; the next sweep retries it", what);
                return SweepSchedule.Interval;
            }
        }
    }
}
