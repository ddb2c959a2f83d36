namespace Baton.Core.Pairs.Mirroring;

/// <summary>What the primary does for a secondary's partition.</summary>
public enum ShipmentStep
{
    /// <summary>Sends records from <see cref="ShipmentPlan.FromLsn"/> on, if there are any.</summary>
    Send,

    /// <summary>The secondary has a tail, and the primary has not written the gap that voids it yet. It writes the gap first.</summary>
    BeginEpoch,

    /// <summary>
    /// No append can make the secondary's log equal to the primary's. The secondary retires the topic and copies it anew.
    /// </summary>
    Diverged,
}

/// <summary>How a secondary's log continues towards the primary's.</summary>
/// <param name="Step">What to do.</param>
/// <param name="KeptLsn">The last LSN through which both logs are the same.</param>
/// <param name="FromLsn">The LSN to read the primary's log from.</param>
public sealed record ShipmentPlan(ShipmentStep Step, long KeptLsn, long FromLsn)
{
    /// <summary>The plan for one partition.</summary>
    /// <param name="source">The primary's log.</param>
    /// <param name="epoch">The epoch that the primary's next record would have.</param>
    /// <param name="target">The secondary's log.</param>
    public static ShipmentPlan Of(LogEnd source, long epoch, LogEnd target)
    {
        ArgumentNullException.ThrowIfNull(source);
        ArgumentNullException.ThrowIfNull(target);
        var kept = source.CommonLsn(target);
        if (kept == target.Lsn)
        {
            return new ShipmentPlan(ShipmentStep.Send, kept, kept + 1);
        }

        // LSNs only rise, so a tail can be voided only where the primary has a gap that begins with it and reaches beyond it.
        if (source.Epochs.ElementAtOrDefault(source.SharedEpochs(target)) is { } next)
        {
            return new ShipmentPlan(
                next.PreviousLsn == kept && next.Lsn > target.Lsn ? ShipmentStep.Send : ShipmentStep.Diverged, kept, next.Lsn);
        }

        return new ShipmentPlan(
            source.Lsn == kept && epoch > source.Epoch ? ShipmentStep.BeginEpoch : ShipmentStep.Diverged, kept, kept + 1);
    }
}
