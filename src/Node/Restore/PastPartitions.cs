using Baton.Core.Restore;
using Baton.Core.Runtime.Errors;
using Baton.Node.Metadata;
using Baton.Node.Restore.Copying;

namespace Baton.Node.Restore;

/// <summary>Plans a partition's restore with the metadata of its time. It works on every node.</summary>
internal sealed class PastPartitions(MetadataHistory history, PastLogs logs, TimeProvider time)
{
    /// <exception cref="ApiException">As <see cref="PastLogs"/> and <see cref="MetadataHistory"/>.</exception>
    public async Task<PastPartition> PlanAsync(RestorePlanStep step, CancellationToken ct)
    {
        // The metadata leader has accepted the time by its own clock.
        while (step.At - time.GetUtcNow() is { Ticks: > 0 } ahead && ahead <= TransactionPlan.ClockMargin)
        {
            await Task.Delay(ahead + TimeSpan.FromMilliseconds(1), time, ct);
        }

        return await logs.PlanAsync(step, await history.TopicsAtAsync(step.At, ct), ct);
    }
}
