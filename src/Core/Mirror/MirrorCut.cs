namespace Baton.Core.Mirror;

/// <summary>What a forced promotion is to applications. Each mode guarantees less than the one before.</summary>
public enum PromotionMode
{
    /// <summary>Under RPO 0: as a leader failover. Transactions and groups continue.</summary>
    Lossless,

    /// <summary>The cluster returns to its consistent cut. Open transactions are aborted, and groups rewind.</summary>
    Cut,

    /// <summary>Every record that arrived is kept. Transactions may be torn.</summary>
    KeepAll,
}

/// <summary>
/// A secondary's groups and transactions are those of one state of the primary's metadata, and it has every record that clients had
/// written or read by then.
/// </summary>
/// <param name="At">The state was the primary's latest at this time or later, by the secondary's clock.</param>
/// <param name="IsSynchronous">The primary has promised to acknowledge nothing that this secondary lacks.</param>
/// <param name="IsOnlySecondary">No other cluster can be promoted from the same logs.</param>
public sealed record MirrorCut(DateTimeOffset At, bool IsSynchronous, bool IsOnlySecondary);

/// <summary>How a cluster's epoch began.</summary>
/// <param name="Mode">The promotion's mode.</param>
/// <param name="CutAt">The time of its cut; null if it returned to the cluster's own state.</param>
/// <param name="SmallGapAfter">Logs in this cluster epoch get a <see cref="SmallGap"/>; null if none does.</param>
public sealed record EpochPromotion(PromotionMode Mode, DateTimeOffset? CutAt = null, long? SmallGapAfter = null);

/// <summary>How far a secondary's partition is sure to survive a promotion, while it has commits that the cut may lack.</summary>
/// <param name="KeptLsn">No record through here is voided.</param>
/// <param name="StableLsn">No transaction with a record through here changes its outcome.</param>
public sealed record CutBounds(long KeptLsn, long StableLsn);

/// <summary>On a secondary, what a promotion would be now. On a promoted cluster, what it was.</summary>
/// <param name="Mode">The mode. A secondary has <see cref="PromotionMode.KeepAll"/> only while it has no cut.</param>
/// <param name="At">When the cut last had all of the primary's commits; null without a cut.</param>
/// <param name="AgeMs">On a secondary, how long ago that was. An idle cut is confirmed once a second.</param>
public sealed record CutStatus(PromotionMode Mode, DateTimeOffset? At = null, long? AgeMs = null);
