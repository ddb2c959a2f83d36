using System.Globalization;
using System.Text.Json.Serialization;
using Baton.Core.Log.Retention;
using Baton.Core.Pairs.Cdc;

namespace Baton.Storage.Wal;

/// <summary>What counts as a channel's log: the one entity that every change of writer goes through.</summary>
/// <param name="Channel">The channel.</param>
/// <param name="Term">Term of the last opener; only a higher one may open.</param>
/// <param name="Owner">
/// Who that was, for people to read; empty where the channel was deleted and its log is gone (<c>WalDiscard</c>).
/// </param>
/// <param name="OpenId">Which opening that was: tells an opener whose answer was lost that the entity is its own.</param>
/// <param name="Segments">The segments in order of their LSNs. All but the last are sealed. The first may be a page.</param>
public sealed record WalManifest(string Channel, long Term, string Owner, string OpenId, IReadOnlyList<WalExtent> Segments)
{
    /// <summary>The <see cref="Version"/> that an opening writes.</summary>
    public const int PresentVersion = 2;

    /// <summary>
    /// Absent where the manifest was last written by a version that did not apply topic configs: those drop fields that they do not know.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public int Version { get; init; }

    /// <summary>When the log was first opened after such a version had written it. Null where none has.</summary>
    public DateTimeOffset? UpgradedAt { get; init; }

    /// <summary>That upgrade began a <see cref="Core.Metadata.CleanupHold"/>. Releases 0.3.0 to 0.10.0 applied the configs instead.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool HoldsCleanup { get; init; }

    /// <summary>
    /// The term at which the log entered the journals; 0 if it has not. From then on it may continue there, and <see cref="Term"/> is that
    /// of the last leader that flushed.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public long JournalTerm { get; init; }

    /// <summary>The segments may lack the log's end.</summary>
    [JsonIgnore]
    public bool IsJournalled => JournalTerm > 0;

    /// <summary>The first LSN that is stored and was not given up: where the channel begins for its clients.</summary>
    [JsonIgnore]
    public long FirstWantedLsn => Math.Max(FirstStoredLsn, WantedFromLsn);

    /// <summary>What compaction has left of the log's beginning. It reaches at least to the LSN before <see cref="FirstLsn"/>.</summary>
    public WalCompacted? Compacted { get; init; }

    /// <summary>
    /// The last tombstone that the log lacks, removed here or in the log that it was filled from. A copy that ends before it may have a
    /// value that nothing would delete any more.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public long RemovedTombstoneLsn { get; init; }

    /// <summary>The highest <see cref="Core.Pairs.Mirroring.LogEnd.BaseLsnFor"/> that a primary has reported.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public long PrimaryBaseLsn { get; init; }

    /// <summary>The last LSN that is compacted; 0 where none is.</summary>
    [JsonIgnore]
    public long CompactedLsn => Compacted?.Segments[^1].LastLsn ?? 0;

    /// <summary>The first LSN that can be read, compacted or not.</summary>
    [JsonIgnore]
    public long FirstStoredLsn => Compacted?.Segments[0].FirstLsn ?? FirstLsn;

    /// <summary>The compacted segments, then the others.</summary>
    [JsonIgnore]
    public IEnumerable<WalExtent> AllSegments => (Compacted?.Segments ?? []).Concat(Segments);

    /// <summary>The bytes of all sealed segments, compacted or not.</summary>
    [JsonIgnore]
    public long SealedBytes => AllSegments.Sum(s => s.LengthBytes ?? 0);

    /// <summary>How many segments it lists, itself or in pages.</summary>
    [JsonIgnore]
    public long SegmentCount => AllSegments.Sum(s => s.Count);

    /// <summary>One of its lists begins with a page.</summary>
    [JsonIgnore]
    public bool HasPages => Segments is [WalPage, ..] || Compacted?.Segments[0] is WalPage;

    /// <summary>Rises with every change: of two copies, the one with the higher revision is the newer.</summary>
    public long Revision { get; init; }

    /// <summary>The first LSN of <see cref="Segments"/>. Those below it are compacted, or gone for good.</summary>
    public long FirstLsn { get; init; } = 1;

    /// <summary>
    /// The last record of those that are gone: a copy that ends with it lacks nothing that is gone. Null where there is none, or an
    /// earlier version has deleted it and did not note it.
    /// </summary>
    public LogPosition? LastGone { get; init; }

    /// <summary>
    /// Records below it were given up: clients are not shown them, and neither age nor size keeps their segments. 0 where none were.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public long WantedFromLsn { get; init; }

    /// <summary>Which messages were deleted below <see cref="WantedFromLsn"/>. Older manifests lack it.</summary>
    public LogStart? WantedStart { get; init; }

    /// <summary><see cref="FirstWantedLsn"/>, with what is known of the messages below it.</summary>
    [JsonIgnore]
    public LogStart Start => WantedStart is { } start && start.Lsn == FirstWantedLsn ? start : LogStart.At(FirstWantedLsn);

    /// <summary>The largest gaps that repairs have written, for consumer lag to leave out. Null if the log was never repaired.</summary>
    public IReadOnlyList<LsnRange>? RepairGaps { get; init; }

    /// <summary>The snapshots kept, oldest first; the last is the current one.</summary>
    public IReadOnlyList<WalSnapshotEntry> Snapshots { get; init; } = [];

    /// <summary>Term, LSN and offset of recent blocks. Only read: up to 0.10.0 a metadata log outside the journal wrote them.</summary>
    public string? RecentPlaces { get; init; }

    /// <summary>What readers have asked to be kept for them.</summary>
    public IReadOnlyList<WalPin> Pins { get; init; } = [];

    /// <summary>Since when the channel has been known to be deleted; null while it is not, and once it is opened again.</summary>
    public DateTimeOffset? DeletedAt { get; init; }

    /// <summary>The segment that is not sealed yet, if there is one.</summary>
    [JsonIgnore]
    public WalSegment? Tail => Segments is [.., WalSegment { Sealed: false } last] ? last : null;

    /// <summary>The last LSN that the current snapshot covers; 0 when there is none.</summary>
    [JsonIgnore]
    public long SnapshotLsn => Snapshots is [.., var newest] ? newest.Lsn : 0;

    /// <summary>LSN after the last sealed segment: where the tail begins.</summary>
    [JsonIgnore]
    public long FirstLsnAfterSealed => Segments.LastOrDefault(s => s.Sealed)?.LastLsn + 1 ?? FirstLsn;

    /// <summary>What may be erased of the log, with these holds and its own pins.</summary>
    public ErasureRule ErasureRuleAt(DateTimeOffset now, IEnumerable<ErasureHold> holds) => new(
        WantedFromLsn,
        CompactedLsn,
        [.. holds, .. Pins.Where(p => p.ExpiresAt > now).Select(p => new ErasureHold(KeepReason.Pin, p.FromLsn))]);
}

/// <summary>A snapshot that the manifest lists.</summary>
/// <param name="Lsn">The last LSN that it covers.</param>
/// <param name="Term">Term of its writer.</param>
/// <param name="LengthBytes">Length of its blob.</param>
/// <param name="NextBatchLsn">LSN of a batch at or before <paramref name="Lsn"/> + 1, from which recovery reads on.</param>
/// <param name="NextBatchOffset">Where that batch begins in the segment that holds it; 0 for the segment's first.</param>
public sealed record WalSnapshotEntry(long Lsn, long Term, long LengthBytes, long NextBatchLsn, long NextBatchOffset)
{
    /// <summary>Name of its blob.</summary>
    public string BlobName(string channel) => string.Create(CultureInfo.InvariantCulture, $"{channel}/{Lsn:D20}-{Term:D10}.snap");
}

/// <summary>Keeps a part of the log from being deleted, until it is released or its time is over.</summary>
/// <param name="Id">Whose it is; the same id again replaces it.</param>
/// <param name="FromLsn">Everything from here on is kept.</param>
/// <param name="ExpiresAt">When it counts no longer.</param>
public sealed record WalPin(string Id, long FromLsn, DateTimeOffset ExpiresAt);

/// <summary>Batches as readers hand them on.</summary>
internal static class WalBatchEntries
{
    /// <summary>
    /// The records of <paramref name="batch"/> that end at <paramref name="fromLsn"/> or behind, and at <paramref name="throughLsn"/> or
    /// before.
    /// </summary>
    public static IEnumerable<WalEntry> Between(this Core.Log.Wal.WalBatch batch, long fromLsn, long throughLsn, long term) =>
        batch.Entries.Where(e => e.Lsn >= fromLsn && e.Lsn <= throughLsn).Select(e => new WalEntry(e.Lsn, term, e.Record));
}

/// <summary>A record read from the log.</summary>
/// <param name="Lsn">Its position; of several, the last.</param>
/// <param name="Term">Term of the writer that appended it.</param>
/// <param name="Record">The record.</param>
public readonly record struct WalEntry(long Lsn, long Term, Core.Log.Wal.WalRecord Record)
{
    /// <summary>The first of its positions.</summary>
    public long FirstLsn => Lsn - Record.Positions + 1;
}
