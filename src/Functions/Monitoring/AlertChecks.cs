namespace Baton.Functions.Monitoring;

/// <summary>
/// The timer's checks of the triggers and of the pair. They cost calls and wake instances, so they run only if metrics are exported.
/// </summary>
internal sealed class AlertChecks(
    ProbeStore probes, ProbeStart starter, PairProtection pair, AlertMetrics metrics, TimeProvider time, ILogger<AlertChecks> logger)
{
    public async Task RunAsync(DurableTaskClient client, CancellationToken cancellationToken)
    {
        if (!metrics.AreExported)
        {
            return;
        }

        try
        {
            await Task.WhenAll(CheckTriggersAsync(client, cancellationToken), CheckPairAsync(cancellationToken));
        }
        finally
        {
            metrics.Flush();
        }
    }

    // A trigger's cold start can take minutes, so each run reads the result of the previous probe. If `baton doctor` has just started a
    // newer one, one sample may be a false failure. The alert needs only one pass in its window.
    private async Task CheckTriggersAsync(DurableTaskClient client, CancellationToken cancellationToken)
    {
        var previous = await probes.ReadLatestAsync(cancellationToken);
        foreach (var part in previous?.Parts ?? [])
        {
            metrics.RecordProbe(part.Name, part.Passed ? time.GetUtcNow() : null);
            if (!part.Passed)
            {
                logger.LogWarning("Trigger {Trigger} has not handled the last probe. {Advice}", part.Name, part.Advice);
            }
        }

        await starter.StartAsync(client, cancellationToken);
    }

    private async Task CheckPairAsync(CancellationToken cancellationToken)
    {
        var problem = await pair.FindProblemAsync(cancellationToken);
        metrics.RecordPair(isUnprotected: problem is not null);
        if (problem is not null)
        {
            logger.LogWarning("The check of the pair's protection failed, and runs again in 5 minutes: {Problem}", problem);
        }
    }
}
