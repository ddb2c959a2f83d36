using System.Buffers;
using Baton.Core.Log.Wal;
using Baton.Core.Pairs.Cdc;
using Baton.Core.Restore;
using Baton.Storage.Wal.Calls;
using Baton.Storage.Wal.JournalFormats;
using Baton.Storage.Wal.Manifests;
using Baton.Storage.Wal.Pages;
using Baton.Storage.Wal.Reads;
using Baton.Storage.Wal.Segments;

namespace Baton.Storage.Wal.Repair;

/// <summary>Replaces parts of a log, at a term at which nobody leads it. One caller at a time.</summary>
/// <remarks>
/// (1) Claim the manifest, end the channel's tenure, and seal the open segment and the journals. Logs take this step together, and
/// the others each by itself. (2) Write new segments and a snapshot. (3) One conditional update lists them, and raises
/// <see cref="WalManifest.JournalTerm"/>, which voids every tenure. (4) Sweep.
/// <code>
/// stopped, or fenced …   leaves
/// in 1                   the damaged log, as after an opening that failed
/// in 2                   the same, and orphaned blobs for the next sweep
/// at 3                   the damaged log or the repaired one
/// in 4                   the repaired log, and the damaged blobs for the next sweep
/// </code>
/// New segments are named like the output of compaction, since a sweep spares those of the manifest's term wherever they begin.
/// </remarks>
public sealed class LogRewrite
{
    private const int MaxBlockBytes = 2 * 1024 * 1024;
    private const int GapsListed = 16;

    private readonly VersionedManifest _held;
    private readonly WalDependencies _wal;
    private readonly WalFence _fence;
    private readonly WalLogReader _reader;
    private readonly DirectoryClient _directory;
    private readonly WalSweep _sweep;
    private readonly PageWriter _pages;
    private readonly long _blockBytes;
    private readonly List<(LogPart Part, WalSegment Segment, SegmentPlaces Places)> _written = [];
    private readonly List<LsnRange> _gaps = [];
    private ArrayBufferWriter<byte> _block = new();
    private WalSegmentAppender? _appender;

    internal LogRewrite(
        VersionedManifest held,
        LogRemains remains,
        WalDependencies wal,
        WalFence fence,
        WalLogReader reader,
        DirectoryClient directory,
        WalSweep sweep,
        PageWriter pages,
        int rewritesAtOnce)
    {
        _held = held;
        Remains = remains;
        _wal = wal;
        _fence = fence;
        _reader = reader;
        _directory = directory;
        _sweep = sweep;
        _pages = pages;

        // The rewrites that share a pass over the journals all fill a block at the same time.
        _blockBytes = Math.Min(MaxBlockBytes, wal.Options.MaxScannedBytes / rewritesAtOnce);
    }

    /// <summary>The log, which no longer changes.</summary>
    public LogRemains Remains { get; }

    /// <summary>Raises <see cref="WalManifest.RemovedTombstoneLsn"/>, for records from a log that was compacted further.</summary>
    public long RemovedTombstoneLsn { get; set; }

    private WalManifest Manifest => _held.Manifest;

    /// <summary>Step 2: the next batch of a part's replacement. The log's end must be replaced, damaged or not.</summary>
    /// <exception cref="WalFaultedException">The storage did not respond.</exception>
    public async Task AddAsync(LogPart part, long recordTerm, WalBatch batch, CancellationToken ct)
    {
        if (_written is not [.., var last] || last.Part != part || last.Segment.RecordTerm != recordTerm
            || last.Segment.LastLsn + 1 != batch.FirstLsn || _appender!.Blocks >= _wal.Options.MaxSegmentBlocks)
        {
            await FlushAsync(ct).ConfigureAwait(false);
            await BeginSegmentAsync(part, recordTerm, batch.FirstLsn, ct).ConfigureAwait(false);
        }

        if (batch.Records is [{ Type: WalRecordType.Gap }])
        {
            _gaps.Add(new LsnRange(batch.FirstLsn, batch.LastLsn));
        }

        _block.Write(WalBatchCodec.Encode(batch.FirstLsn, batch.Records));
        var ((_, segment, places), lengthBytes) = (_written[^1], _appender!.Length + _block.WrittenCount);
        places.Note(new WalSegmentPlace(batch.LastLsn + 1, lengthBytes));
        _written[^1] = (part, segment with { LastLsn = batch.LastLsn, LengthBytes = lengthBytes }, places);
        await (_block.WrittenCount >= _blockBytes ? FlushAsync(ct) : Task.CompletedTask).ConfigureAwait(false);
    }

    /// <summary>Steps 3 and 4.</summary>
    /// <param name="state">Replaces all snapshots, which name byte offsets in the old segments. Null to replay the whole log.</param>
    /// <param name="firstLsn">Segments before it leave the manifest. The state covers them.</param>
    /// <param name="profile">The kind of log.</param>
    /// <param name="ct">Gives up, as a crash would.</param>
    /// <exception cref="WalFencedException">A later term came in between.</exception>
    /// <exception cref="WalFaultedException">The storage did not respond: the log is repaired or not.</exception>
    public async Task CommitAsync(WalSnapshot? state, long firstLsn, LogProfile profile, CancellationToken ct)
    {
        await FlushAsync(ct).ConfigureAwait(false);
        firstLsn = Math.Max(firstLsn, Manifest.FirstLsn);
        WalSnapshotEntry[] snapshots = state is { Lsn: > 0 } ? [await WriteAsync(state, firstLsn > 1, ct).ConfigureAwait(false)] : [];
        WalSegment[] segments = [.. Segments(isCompacted: false).Where(s => s.FirstLsn >= firstLsn)];
        if (profile.KeepsSnapshots && firstLsn > Manifest.FirstLsn)
        {
            await KeepHistoryAsync(firstLsn, ct).ConfigureAwait(false);
        }

        // A successor does not claim the manifest before its first flush.
        ThrowIfOvertaken(await _directory.RefreshAsync(ct).ConfigureAwait(false), Manifest);
        var change = await _fence.ChangeAsync(_held, List, ct, FoldAsync).ConfigureAwait(false);
        _reader.Note(change.Now.Manifest);
        await _sweep.SweepAsync(Manifest.Channel, profile, ct).ConfigureAwait(false);

        async Task<WalManifest> FoldAsync(WalManifest next)
        {
            next = await _pages.FoldAsync(next, SegmentList.Written, ct).ConfigureAwait(false);
            return await _pages.FoldAsync(next, SegmentList.Compacted, ct).ConfigureAwait(false);
        }

        WalManifest List(WalManifest there) => there with
        {
            FirstLsn = firstLsn,
            Segments = segments,
            Snapshots = snapshots,
            RemovedTombstoneLsn = Math.Max(there.RemovedTombstoneLsn, RemovedTombstoneLsn),
            RepairGaps = [.. _gaps.Union(there.RepairGaps ?? []).OrderByDescending(g => g.LastLsn - g.FirstLsn).Take(GapsListed)],
            Compacted = there.Compacted is { } compacted ? compacted with { Segments = [.. Segments(isCompacted: true)] } : null,
            JournalTerm = there.IsJournalled ? there.Term : 0,
        };
    }

    internal static bool IsOvertaken(JournalDirectory directory, WalManifest held) => directory.TermOf(held.Channel) >= held.Term;

    internal static void ThrowIfOvertaken(JournalDirectory directory, WalManifest held)
    {
        if (IsOvertaken(directory, held))
        {
            throw new WalFencedException(held.Channel, held.Term, "it was handed over to a later term");
        }
    }

    /// <summary>Lists the readable segments before the new beginning in the removals row, for <see cref="ArchivedLog"/>.</summary>
    private async Task KeepHistoryAsync(long firstLsn, CancellationToken ct)
    {
        var damaged = Remains.Parts.Where(part => part.IsDamaged).Select(part => part.Segment);
        KeptSegment[] kept = [.. Segments(isCompacted: false).Where(s => s.FirstLsn < firstLsn).Except(damaged).Select(KeptSegment.Of)];
        var nowMs = _wal.Time.GetUtcNow().ToUnixTimeMilliseconds();
        await new RemovalsClient(_wal.Storage.Removals, _wal.Retry).ChangeAsync(Manifest.Channel, Keep, ct).ConfigureAwait(false);

        WalRemovals Keep(WalRemovals row) =>
            row.WithStart(Manifest.Start, firstLsn, new Removal(nowMs, nowMs)).WithSegments(Manifest, kept);
    }

    private IEnumerable<WalSegment> Segments(bool isCompacted) => Remains.Parts.Where(part => part.IsCompacted == isCompacted)
        .SelectMany(part => _written.Where(w => w.Part == part)
            .Select(w => w.Segment with { Places = w.Places.Encode(w.Segment.LengthBytes) })
            .DefaultIfEmpty(part.Segment))
        .Where(segment => segment.Sealed);

    private async Task<WalSnapshotEntry> WriteAsync(WalSnapshot state, bool needsCopy, CancellationToken ct)
    {
        var snapshots = new WalSnapshots(_wal.Storage, _wal.Retry);
        var lengthBytes = await snapshots.WriteAsync(Manifest.Channel, Manifest.Term, state.Lsn, state.Content, ct).ConfigureAwait(false);
        var entry = new WalSnapshotEntry(state.Lsn, Manifest.Term, lengthBytes, NextBatchLsn: 0, NextBatchOffset: 0);
        await (needsCopy ? snapshots.CopyAsync(Manifest.Channel, entry, ct) : Task.CompletedTask).ConfigureAwait(false);
        return entry;
    }

    private async Task BeginSegmentAsync(LogPart part, long recordTerm, long firstLsn, CancellationToken ct)
    {
        var segment = part.Segment with
        {
            Term = Manifest.Term,
            InheritedTerm = recordTerm,
            FirstLsn = firstLsn,
            Ranges = null,
            Times = part.Segment.Times is { } times ? times with { RecordBytes = null } : null,
            Pass = part.IsCompacted ? 1 : 2,
            FormatVersion = WalSegmentHeader.CurrentVersion,
            SealedAt = part.Segment.SealedAt ?? _wal.Time.GetUtcNow(),
        };
        var blob = segment.BlobName(Manifest.Channel);
        await _wal.Retry.RunAsync("create a segment", token => _wal.Storage.Segments.CreateAsync(blob, token), ct)
            .ConfigureAwait(false);
        _appender = new WalSegmentAppender(_wal.Storage, _wal.Retry, Manifest.Channel, segment);
        await _fence.WriteHeaderAsync(Manifest, _appender, ct).ConfigureAwait(false);
        _written.Add((part, segment, new SegmentPlaces(firstLsn)));
    }

    private async Task FlushAsync(CancellationToken ct)
    {
        // A call that was given up may still be reading from the old buffer.
        (var bytes, _block) = (_block.WrittenMemory, new ArrayBufferWriter<byte>());
        if (!bytes.IsEmpty)
        {
            await _appender!.AppendAsync(bytes, ct).ConfigureAwait(false);
        }
    }
}
