using System.Globalization;
using System.Text.Json.Serialization;
using Baton.Core.Replication;
using Baton.Core.Topics;

namespace Baton.Storage.Wal;

/// <summary>What counts as a channel's log: the one entity that every change of writer goes through.</summary>
/// <param name="Channel">The channel.</param>
/// <param name="Term">Term of the last opener; only a higher one may open.</param>
/// <param name="Owner">
/// Who that was, for people to read; empty where the channel was deleted and its log is gone (<c>WalDiscard</c>).
/// </param>
/// <param name="OpenId">Which opening that was: tells an opener whose answer was lost that the entity is its own.</param>
/// <param name="Segments">The segments in order of their LSNs. All but the last are sealed. The first may be a page.</param>
public sealed record WalManifest(string Channel, long Term, string Owner, string OpenId, IReadOnlyList<WalSegment> Segments)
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

    /// <summary>The highest <see cref="Core.Mirror.LogEnd.BaseLsnFor"/> that a primary has reported. Earlier versions drop it.</summary>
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
    public IEnumerable<WalSegment> AllSegments => (Compacted?.Segments ?? []).Concat(Segments);

    /// <summary>The bytes of all sealed segments, compacted or not.</summary>
    [JsonIgnore]
    public long SealedBytes => AllSegments.Sum(s => s.LengthBytes ?? 0);

    /// <summary>How many segments it lists, itself or in pages.</summary>
    [JsonIgnore]
    public long SegmentCount => AllSegments.Sum(s => s.Count);

    /// <summary>One of its lists begins with a page.</summary>
    [JsonIgnore]
    public bool HasPages => Segments is [{ Page: not null }, ..] || Compacted?.Segments[0].Page is not null;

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

    /// <summary>Which messages were deleted below <see cref="WantedFromLsn"/>. Earlier versions write none, and drop it.</summary>
    public LogStart? WantedStart { get; init; }

    /// <summary><see cref="FirstWantedLsn"/>, with what is known of the messages below it.</summary>
    [JsonIgnore]
    public LogStart Start => WantedStart is { } start && start.Lsn == FirstWantedLsn ? start : LogStart.At(FirstWantedLsn);

    /// <summary>The largest gaps that repairs have written, for consumer lag to leave out. Null if the log was never repaired.</summary>
    public IReadOnlyList<LsnRange>? RepairGaps { get; init; }

    /// <summary>The snapshots kept, oldest first; the last is the current one.</summary>
    public IReadOnlyList<WalSnapshotEntry> Snapshots { get; init; } = [];

    /// <summary>Of the metadata log: the places of recent blocks. Versions before 0.4.0 write none, and drop them.</summary>
    public string? RecentPlaces { get; init; }

    /// <summary>What readers have asked to be kept for them.</summary>
    public IReadOnlyList<WalPin> Pins { get; init; } = [];

    /// <summary>Since when the channel has been known to be deleted; null while it is not, and once it is opened again.</summary>
    public DateTimeOffset? DeletedAt { get; init; }

    /// <summary>The segment that is not sealed yet, if there is one.</summary>
    [JsonIgnore]
    public WalSegment? Tail => Segments is [.., { Sealed: false } last] ? last : null;

    /// <summary>The last LSN that the current snapshot covers; 0 when there is none.</summary>
    [JsonIgnore]
    public long SnapshotLsn => Snapshots is [.., var newest] ? newest.Lsn : 0;

    /// <summary>LSN after the last sealed segment: where the tail begins.</summary>
    [JsonIgnore]
    public long FirstLsnAfterSealed => Segments.LastOrDefault(s => s.Sealed)?.LastLsn + 1 ?? FirstLsn;

    /// <summary>Bytes of the sealed segments that hold <paramref name="lsn"/> or anything above it: what keeping the log from there on keeps.</summary>
    public long SealedBytesFrom(long lsn) =>
        Segments.Where(s => s.LastLsn >= lsn).Sum(s => s.LengthBytes - s.BytesBelow(lsn) ?? 0);
}

/// <summary>One blob of a channel's log; or a <see cref="Page"/>, which stands for many with their sums and their newest term.</summary>
/// <param name="Term">Term of its writer.</param>
/// <param name="FirstLsn">LSN of its first record.</param>
/// <param name="LastLsn">LSN of its last record, once sealed.</param>
/// <param name="LengthBytes">Its length, once sealed.</param>
public sealed record WalSegment(long Term, long FirstLsn, long? LastLsn = null, long? LengthBytes = null)
{
    /// <summary>When it was sealed; retention by age counts from here.</summary>
    public DateTimeOffset? SealedAt { get; init; }

    /// <summary>
    /// The version that its header says. Absent where it is the first: earlier programs know no other, and drop this when they rewrite the
    /// manifest.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public ushort FormatVersion { get; init; }

    /// <summary>The earlier term at which its records were journalled, where they were flushed by a later leader.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public long InheritedTerm { get; init; }

    /// <summary>The term at which its records were appended.</summary>
    [JsonIgnore]
    public long RecordTerm => InheritedTerm > 0 ? InheritedTerm : Term;

    /// <summary>In a compacted segment: the pass of its term that wrote it, from 1.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public long Pass { get; init; }

    /// <summary>The times of its records, if it is compacted or paged.</summary>
    public WalTimes? Times { get; init; }

    /// <summary>Its seek index: the LSN and offset of a batch in every 4 MiB. Versions before 0.4.0 write none, and drop it.</summary>
    public string? Places { get; init; }

    /// <summary>In a page: its time index, as base64. Null if its records were never indexed.</summary>
    public string? Ranges { get; init; }

    /// <summary>Set if this entry stands for the segments that a page lists.</summary>
    public WalPage? Page { get; init; }

    /// <summary>How many segments it stands for.</summary>
    [JsonIgnore]
    public long Count => Page?.Segments ?? 1;

    /// <summary>The last LSN of the first of them.</summary>
    [JsonIgnore]
    public long? FirstEndLsn => Page?.FirstEndLsn ?? LastLsn;

    /// <summary>It can grow no more, and its end is written here.</summary>
    [JsonIgnore]
    public bool Sealed => LastLsn is not null;

    /// <summary>Name of its blob: the term first, so that a list shows who wrote last.</summary>
    public string BlobName(string channel) => this switch
    {
        { Page: { } page } => $"{channel}/{page.Name}",
        { Pass: 0 } => string.Create(CultureInfo.InvariantCulture, $"{channel}/{Term:D10}-{FirstLsn:D20}.seg"),
        _ => string.Create(CultureInfo.InvariantCulture, $"{channel}/{Term:D10}-{Pass:D10}-{FirstLsn:D20}.cmp"),
    };

    /// <summary>How many of its segments end below <paramref name="lsn"/>. Inside a page that is an estimate.</summary>
    public long SegmentsBelow(long lsn)
    {
        if (!(FirstEndLsn < lsn) || LastLsn < lsn)
        {
            return LastLsn < lsn ? Count : 0;
        }

        return Math.Max(1, (long)(Count * (double)(lsn - FirstLsn) / (LastLsn!.Value + 1 - FirstLsn)));
    }

    /// <summary>Their bytes.</summary>
    public long BytesBelow(long lsn) => (long)((double)SegmentsBelow(lsn) / Count * (LengthBytes ?? 0));

    /// <summary>Bytes before its first batch.</summary>
    internal int HeaderSizeBytes(string channel) =>
        new Core.Wal.WalSegmentHeader(channel, Term, FirstLsn, DateTimeOffset.UnixEpoch).Encode().Length;
}

/// <summary>An immutable blob that lists sealed segments, or further pages. Those below its entry's first LSN are deleted.</summary>
/// <param name="Name">Its blob, in the channel's folder.</param>
/// <param name="Segments">How many segments are below it.</param>
/// <param name="FirstEndLsn">The last LSN of the first of them, so that retention need not read it to see that nothing is due.</param>
public sealed record WalPage(string Name, long Segments, long FirstEndLsn);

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
    public static IEnumerable<WalEntry> Between(this Core.Wal.WalBatch batch, long fromLsn, long throughLsn, long term) =>
        batch.Entries.Where(e => e.Lsn >= fromLsn && e.Lsn <= throughLsn).Select(e => new WalEntry(e.Lsn, term, e.Record));
}

/// <summary>A record read from the log.</summary>
/// <param name="Lsn">Its position; of several, the last.</param>
/// <param name="Term">Term of the writer that appended it.</param>
/// <param name="Record">The record.</param>
public readonly record struct WalEntry(long Lsn, long Term, Core.Wal.WalRecord Record)
{
    /// <summary>The first of its positions.</summary>
    public long FirstLsn => Lsn - Record.Positions + 1;
}
