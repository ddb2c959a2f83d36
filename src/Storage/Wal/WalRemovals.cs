using System.Runtime.InteropServices;
using System.Text.Json.Serialization;
using Baton.Core.Log.Retention;
using Baton.Core.Restore;

namespace Baton.Storage.Wal;

/// <summary>
/// What a partition has removed within its restore window, and the blobs that still have those records. It is a row beside the manifest,
/// which no takeover reads. Every method is pure. docs/design/restore.md has the rules and the crash table.
/// <para>
/// The end of a removal also ends those before it, and raises the earliest time.
/// </para>
/// </summary>
public sealed record WalRemovals
{
    /// <summary>Above this, the two closest moves of the start count as one.</summary>
    internal const int MaxStarts = 128;

    /// <summary>Above this, further segments wait in the manifest, whose pages have room for any number.</summary>
    internal const int MaxSegments = 2_048;

    /// <summary>Above this, the oldest generation is given up, so that the row stays below its size limit.</summary>
    internal const int MaxCompactedSegments = 16_384;

    /// <summary>The row of a log that has removed nothing.</summary>
    public static WalRemovals None { get; } = new();

    /// <summary>The highest term of a leader that has recorded a removal.</summary>
    public long Term { get; init; }

    /// <summary>The earliest time that can be restored, in Unix milliseconds.</summary>
    public long SinceMs { get; init; }

    /// <summary>The highest start that a leader has announced here.</summary>
    public long StartLsn { get; init; } = 1;

    /// <summary>The highest compacted LSN that a leader has announced here.</summary>
    public long CompactedLsn { get; init; }

    /// <summary>The earlier starts, oldest first.</summary>
    public IReadOnlyList<EarlierStart> Starts { get; init; } = [];

    /// <summary>Some earlier results of compaction, oldest first.</summary>
    public IReadOnlyList<Generation> Generations { get; init; } = [];

    /// <summary>The uncompacted segments that have left the manifest, in order.</summary>
    public IReadOnlyList<KeptSegment> Segments { get; init; } = [];

    /// <summary>All removals that can be undone.</summary>
    [JsonIgnore]
    public IEnumerable<Removal> All => Starts.Select(s => s.Until).Concat(Generations.Select(g => g.Until));

    /// <summary>The segments whose blobs must stay. The manifest may list some of them too.</summary>
    [JsonIgnore]
    public IEnumerable<KeptSegment> Blobs => Generations.SelectMany(g => g.Segments).Concat(Segments).Distinct();

    /// <summary>No further segment should leave the manifest.</summary>
    [JsonIgnore]
    public bool IsFull => Segments.Count >= MaxSegments;

    /// <summary>
    /// This row, or one that begins now if the manifest shows a removal that is not recorded: a version before 0.8.0 has led the log.
    /// </summary>
    /// <param name="manifest">It must be no newer than the row.</param>
    /// <param name="nowMs">The time.</param>
    internal WalRemovals Checked(WalManifest manifest, long nowMs)
    {
        var nextLsn = Segments.Aggregate(NeededFromLsn(manifest), (lsn, s) => s.FirstLsn <= lsn ? Math.Max(lsn, s.LastLsn + 1) : lsn);
        return manifest.FirstWantedLsn <= StartLsn && manifest.CompactedLsn <= CompactedLsn && nextLsn >= manifest.FirstLsn
            ? this
            : Restarted(manifest, nowMs);
    }

    /// <summary>A row by which no earlier time can be restored.</summary>
    internal WalRemovals Restarted(WalManifest manifest, long nowMs) => new()
    {
        Term = Term,
        SinceMs = All.Select(r => r.AtMs + 1).Append(SinceMs).Append(nowMs).Max(),
        StartLsn = Math.Max(StartLsn, manifest.FirstWantedLsn),
        CompactedLsn = Math.Max(CompactedLsn, manifest.CompactedLsn),
    };

    /// <summary>Records that the start is about to move from <paramref name="old"/> to <paramref name="lsn"/>.</summary>
    internal WalRemovals WithStart(LogStart old, long lsn, Removal removal)
    {
        List<EarlierStart> starts = [.. Starts, new(old, InOrder(removal))];
        if (starts is [.., var repeated, _] && repeated.Start == old)
        {
            Merge(starts.Count - 2);
        }
        else if (starts.Count > MaxStarts)
        {
            // Never the oldest, or it would not expire.
            Merge(Enumerable.Range(1, starts.Count - 2).MinBy(i => starts[i + 1].Until.AtMs - starts[i - 1].Until.AtMs));
        }

        return this with { Starts = starts, StartLsn = Math.Max(StartLsn, lsn) };

        // The earlier start stays, so a restore gives more records, and never fewer.
        void Merge(int at)
        {
            starts[at] = starts[at] with { Until = starts[at].Until.And(starts[at + 1].Until) };
            starts.RemoveAt(at + 1);
        }
    }

    /// <summary>Records that the compacted segments are about to be replaced or dropped, and will then end at an LSN.</summary>
    internal WalRemovals WithGeneration(WalManifest manifest, KeptSegment[] compacted, long lsn, Removal removal, long windowMs)
    {
        removal = InOrder(removal);
        var next = this with
        {
            CompactedLsn = Math.Max(CompactedLsn, lsn),
            Generations = Generations is [.., var last] && !IsWorthKeeping(last, compacted, removal.AtMs, windowMs)
                ? [.. Generations.SkipLast(1), last with { Until = last.Until.And(removal) }]
                : [.. Generations, new(manifest.CompactedLsn, compacted, removal.AtMs, removal)],
        };
        while (next.Generations.Sum(g => g.Segments.Count) > MaxCompactedSegments)
        {
            next = next.Without(next.Generations[0].Until.AtMs, manifest);
        }

        return next;
    }

    /// <summary>Takes over those segments that a restore needs, before they leave <paramref name="manifest"/>.</summary>
    internal WalRemovals WithSegments(WalManifest manifest, IEnumerable<KeptSegment> leaving)
    {
        var fromLsn = NeededFromLsn(manifest);
        if (!All.Any() || leaving.Where(s => s.LastLsn >= fromLsn).OrderBy(s => s.FirstLsn).ToArray() is not [_, ..] needed)
        {
            return this;
        }

        // An earlier attempt may have recorded them, and a replaced leader's attempt may come after later ones.
        var others = Segments.Where(s => s.LastLsn < needed[0].FirstLsn || s.FirstLsn > needed[^1].LastLsn);
        return this with { Segments = [.. others.Concat(needed).OrderBy(s => s.FirstLsn)] };
    }

    /// <summary>Forgets the removals up to a time, and the segments that only they need.</summary>
    internal WalRemovals Without(long throughMs, WalManifest manifest)
    {
        var left = this with
        {
            SinceMs = Math.Max(SinceMs, throughMs + 1),
            Starts = [.. Starts.Where(s => s.Until.AtMs > throughMs)],
            Generations = [.. Generations.Where(g => g.Until.AtMs > throughMs)],
        };
        var (startLsn, fromLsn) = (left.LowestStartLsn(manifest), left.NeededFromLsn(manifest));
        return left with
        {
            Generations = [.. left.Generations.Select(g => g with { Segments = [.. g.Segments.Where(s => s.LastLsn >= startLsn)] })],
            Segments = [.. Segments.Where(s => s.LastLsn >= fromLsn)],
        };
    }

    private long LowestStartLsn(WalManifest manifest) => Starts.Select(s => s.Start.Lsn).Append(manifest.FirstWantedLsn).Min();

    /// <summary>From where a restore reads uncompacted records.</summary>
    private long NeededFromLsn(WalManifest manifest) =>
        Math.Max(LowestStartLsn(manifest), (Generations is [var oldest, ..] ? oldest.LastLsn : manifest.CompactedLsn) + 1);

    // The clock of a new leader may be behind.
    private Removal InOrder(Removal removal) => removal with { AtMs = All.Select(r => r.AtMs).Append(removal.AtMs).Max() };

    /// <summary>
    /// Each generation costs a copy of the table, and the segments between two wait for the later one. Their sum is least where the two
    /// are equal. That gives 2 to 32 generations in a window.
    /// </summary>
    private bool IsWorthKeeping(Generation last, KeptSegment[] compacted, long nowMs, long windowMs)
    {
        var (ageMs, writtenBytes) = (nowMs - last.KeptAtMs, Segments.Where(s => s.LastLsn > last.LastLsn).Sum(s => s.Bytes));
        return ageMs >= windowMs / 2 || (ageMs >= windowMs / 32 && (double)writtenBytes * ageMs / windowMs >= compacted.Sum(s => s.Bytes));
    }
}

/// <summary>Where a partition started until a removal.</summary>
public sealed record EarlierStart(LogStart Start, Removal Until);

/// <summary>An earlier result of compaction. With the records after it, it gives the partition at any time up to a removal.</summary>
/// <param name="LastLsn">The last compacted LSN; 0 before the first pass.</param>
/// <param name="Segments">Its segments.</param>
/// <param name="KeptAtMs">When it was recorded.</param>
/// <param name="Until">The last removal that it undoes.</param>
public sealed record Generation(long LastLsn, IReadOnlyList<KeptSegment> Segments, long KeptAtMs, Removal Until);

/// <summary>A sealed <see cref="WalSegment"/> without its indexes.</summary>
[StructLayout(LayoutKind.Auto)]
public readonly record struct KeptSegment(long Term, long Pass, long FirstLsn, long LastLsn, long Bytes)
{
    internal static KeptSegment Of(WalSegment segment) =>
        new(segment.Term, segment.Pass, segment.FirstLsn, segment.LastLsn!.Value, segment.LengthBytes ?? 0);

    internal WalSegment ToSegment() => new(Term, FirstLsn, LastLsn, Bytes) { Pass = Pass };

    internal string BlobName(string channel) => ToSegment().BlobName(channel);
}
