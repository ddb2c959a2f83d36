using System.Runtime.InteropServices;

namespace Baton.Core.Log.Retention;

/// <summary>Why removed records are still stored.</summary>
public enum KeepReason
{
    /// <summary>A promotion has lost messages that only this log may have, or it is not known yet whether it has.</summary>
    Salvage,

    /// <summary>A promotion could still void the records after the consistent cut.</summary>
    Cut,

    /// <summary>A secondary lacks them, or the log's role in its pair is not known.</summary>
    Secondary,

    /// <summary>A transaction is open, or a write is in flight.</summary>
    Transaction,

    /// <summary>Another reader needs them, such as the control plane for a broadcast's ack.</summary>
    Reader,

    /// <summary>A replica is copying the log.</summary>
    Pin,

    /// <summary>Their blob also has records that are not removed.</summary>
    LiveRecords,

    /// <summary>They can be restored. The window delays only the deletion of blobs, not their leaving the manifest.</summary>
    RestoreWindow,

    /// <summary>Nothing holds them, and the next cleanup takes them out of the manifest.</summary>
    Cleanup,
}

/// <summary>Keeps a log from an LSN on.</summary>
/// <param name="Reason">Why.</param>
/// <param name="FromLsn">The first LSN that stays.</param>
/// <param name="Until">When it ends at the latest; null if that is not known.</param>
[StructLayout(LayoutKind.Auto)]
public readonly record struct ErasureHold(KeepReason Reason, long FromLsn, DateTimeOffset? Until = null)
{
    /// <summary>Stops all cleanup, because it is not known what is needed.</summary>
    public static ErasureHold Everything(KeepReason reason) => new(reason, 0);
}

/// <summary>One blob, or neighbours between which none of the rule's <see cref="ErasureRule.Boundaries"/> lies.</summary>
public sealed record StoredBlobs(long FirstLsn, long LastLsn, long Bytes, bool IsCompacted);

/// <summary>The size of the blobs that one reason keeps although they have removed records, and until when if that is known.</summary>
/// <schema name="bytes">description: The size of the blobs that have removed records.</schema>
public sealed record KeptBytes(KeepReason Reason, long Bytes, DateTimeOffset? Until = null);

/// <summary>
/// What may be erased of one log, and why not the rest. Blobs leave the manifest whole, from the oldest on.
/// <code>
/// reason                                 stops retention and compaction   keeps written blobs   keeps compacted blobs
/// cut, secondary, transaction, reader    yes                              yes                   yes
/// salvage                                no                               unless compacted      yes
/// pin                                    no                               yes                   no
/// live records                           no                               unless compacted      yes
/// restore window                         no                               only after they have left the manifest
/// </code>
/// </summary>
/// <param name="StartLsn">Retention or a client has removed the records below it.</param>
/// <param name="CompactedLsn">The last LSN that is compacted; 0 where none is.</param>
/// <param name="Holds">Those in force.</param>
public sealed record ErasureRule(long StartLsn, long CompactedLsn, IReadOnlyList<ErasureHold> Holds)
{
    /// <summary>The lowest LSN that is live or to be salvaged. Its compacted form is enough.</summary>
    public long RetainedFromLsn => Holds.Where(h => h.Reason == KeepReason.Salvage).Select(h => h.FromLsn).Append(StartLsn).Min();

    /// <summary>The LSNs at which the reason for keeping a blob can change.</summary>
    public IReadOnlyList<long> Boundaries => [StartLsn, CompactedLsn + 1, .. Holds.Select(h => h.FromLsn)];

    /// <summary>The lowest LSN that retention and compaction must leave as it is; null if all cleanup is stopped.</summary>
    public static long? NeededFromLsn(IEnumerable<ErasureHold> holds)
    {
        var lsn = holds.Where(h => h.FromLsn == 0 || h.Reason is not (KeepReason.Salvage or KeepReason.Pin))
            .Select(h => h.FromLsn).Append(long.MaxValue).Min();
        return lsn == 0 ? null : lsn;
    }

    /// <summary>Blobs that end below it have nothing that clients can read.</summary>
    public long RemovedBelowLsn(bool isCompacted) => isCompacted ? StartLsn : Math.Max(StartLsn, CompactedLsn + 1);

    /// <summary>No hold keeps a blob that ends below it.</summary>
    public long HeldFromLsn(bool isCompacted) => Holds.Select(h => FromLsn(h, isCompacted)).Append(long.MaxValue).Min();

    /// <summary>Blobs that end below it may leave the manifest.</summary>
    public long ErasableBelowLsn(bool isCompacted) => Math.Min(RemovedBelowLsn(isCompacted), HeldFromLsn(isCompacted));

    /// <summary>The blobs with removed records, by reason. One that several holds keep counts for the hold that begins first.</summary>
    /// <param name="listed">The manifest's blobs.</param>
    /// <param name="window">What has left the manifest, and can be restored.</param>
    public IReadOnlyList<KeptBytes> Explain(IEnumerable<StoredBlobs> listed, (long Bytes, DateTimeOffset Until)? window) =>
    [
        .. listed.Where(b => b.FirstLsn <= b.LastLsn && b.FirstLsn < RemovedBelowLsn(b.IsCompacted)).Select(WhyKept)
            .Concat(window is var (bytes, until) ? [new KeptBytes(KeepReason.RestoreWindow, bytes, until)] : [])
            .GroupBy(k => k.Reason, (reason, all) => new KeptBytes(reason, all.Sum(k => k.Bytes), all.Max(k => k.Until)))
            .OrderBy(k => k.Reason),
    ];

    private KeptBytes WhyKept(StoredBlobs blobs)
    {
        if (blobs.LastLsn < ErasableBelowLsn(blobs.IsCompacted))
        {
            return new KeptBytes(KeepReason.Cleanup, blobs.Bytes);
        }

        if (blobs.LastLsn >= RemovedBelowLsn(blobs.IsCompacted))
        {
            return new KeptBytes(KeepReason.LiveRecords, blobs.Bytes);
        }

        var hold = Holds.MinBy(h => FromLsn(h, blobs.IsCompacted));
        return new KeptBytes(hold.Reason, blobs.Bytes, hold.Until);
    }

    private long FromLsn(ErasureHold hold, bool isCompacted) => hold switch
    {
        { Reason: KeepReason.Pin } when isCompacted => long.MaxValue,
        { Reason: KeepReason.Salvage, FromLsn: > 0 } when !isCompacted => Math.Max(hold.FromLsn, CompactedLsn + 1),
        _ => hold.FromLsn,
    };
}
