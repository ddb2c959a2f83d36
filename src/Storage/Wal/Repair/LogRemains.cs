using System.Runtime.CompilerServices;
using Baton.Core.Log.Wal;
using Baton.Storage.Wal.Calls;
using Baton.Storage.Wal.JournalFormats;
using Baton.Storage.Wal.JournalReads;
using Baton.Storage.Wal.Pages;
using Baton.Storage.Wal.Reads;
using Baton.Storage.Wal.Segments;

namespace Baton.Storage.Wal.Repair;

/// <summary>What can still be read of a log. It only reads, and the log's leader may go on meanwhile. One caller at a time.</summary>
public sealed class LogRemains
{
    private const int DamagesListed = 10;

    private readonly WalDependencies _wal;
    private readonly PageReader _pages;
    private readonly JournalSurvey _survey;
    private readonly JournalTail _journalled;
    private readonly SemaphoreSlim? _slots;
    private readonly List<string> _damage = [];
    private JournalSurvey? _withSealed;

    internal LogRemains(WalDependencies wal, PageReader pages, WalManifest manifest, JournalSurvey survey, SemaphoreSlim? slots)
    {
        (_wal, Manifest, _survey, _journalled, _slots) = (wal, manifest, survey, survey.TailOf(manifest.Channel), slots);
        _pages = pages;
        var term = Math.Max(manifest.JournalTerm, manifest.Segments is [.., var last] ? last.RecordTerm : 1);
        Parts =
        [
            .. (manifest.Compacted?.Segments ?? []).Cast<WalSegment>().Select(s => new LogPart(s, isCompacted: true)),
            .. manifest.Segments.Cast<WalSegment>().Where(s => s.Sealed).Select(s => new LogPart(s, isCompacted: false)),
            new LogPart(manifest.Tail ?? new WalSegment(term, manifest.FirstLsnAfterSealed), isCompacted: false),
        ];
    }

    /// <summary>The manifest by which it is read, unfolded.</summary>
    public WalManifest Manifest { get; }

    /// <summary>The compacted parts, the sealed ones, and the log's end.</summary>
    public IReadOnlyList<LogPart> Parts { get; }

    /// <summary>The first damaged places that were met.</summary>
    public IReadOnlyList<string> Damage => _damage;

    /// <summary>A journal that may have held some of its batches is damaged.</summary>
    public bool HasJournalDamage => _journalled.HasDamage;

    /// <summary>Checks every snapshot, and returns the newest state from which the log can be replayed; null if there is none.</summary>
    /// <exception cref="WalFaultedException">The storage did not respond.</exception>
    public async Task<WalSnapshot?> ReadStateAsync(CancellationToken ct)
    {
        var snapshots = new WalSnapshots(_wal.Storage, _wal.Retry);
        var newest = _journalled.State is { } state && state.LastLsn >= Manifest.FirstLsn - 1 && UnflushedTail.TryDecode(state) is null
            ? new WalSnapshot(state.LastLsn, state.Body)
            : null;
        foreach (var entry in Manifest.Snapshots)
        {
            WalSnapshot? snapshot;
            try
            {
                snapshot = await snapshots.ReadAsync(Manifest.Channel, entry, ct).ConfigureAwait(false);
            }
            catch (Exception e) when (e is WalFormatException or WalBlobMissingException)
            {
                snapshot = await snapshots.TryReadCopyAsync(Manifest.Channel, entry, ct).ConfigureAwait(false);
                if ((await _wal.ReadManifestAsync(Manifest.Channel, ct).ConfigureAwait(false))!.Snapshots.Contains(entry))
                {
                    Note(entry.BlobName(Manifest.Channel), (e as WalFormatException)?.Problem ?? "the blob is missing");
                }
            }

            newest = snapshot?.Lsn > (newest?.Lsn ?? 0) ? snapshot : newest;
        }

        return newest;
    }

    /// <summary>The readable batches of a part, in order, with their terms.</summary>
    /// <exception cref="WalDamagedException">A journal was damaged during the read.</exception>
    /// <exception cref="WalFaultedException">The storage did not respond.</exception>
    public async IAsyncEnumerable<(long Term, WalBatch Batch)> ReadAsync(LogPart part, [EnumeratorCancellation] CancellationToken ct)
    {
        var (segment, lastLsn, isCut) = (part.Segment, part.Segment.FirstLsn - 1, false);
        var scan = new WalSegmentScan(_wal.Storage, _wal.Retry, Manifest.Channel, segment);
        var stored = segment.Sealed || Manifest.Tail is not null ? scan.RunAsync(ct) : AsyncEnumerable.Empty<WalScanned>();
        await foreach (var (_, _, _, _, batch, damage) in stored.ConfigureAwait(false))
        {
            if (batch is not null)
            {
                await foreach (var flushed in InHoleOfOpenSegmentAsync(part, lastLsn + 1, batch.FirstLsn - 1, ct).ConfigureAwait(false))
                {
                    yield return flushed;
                }

                lastLsn = batch.LastLsn;
                yield return (segment.RecordTerm, batch);
            }
            else if (scan.BlobMissing && !await IsListedAsync(segment, ct).ConfigureAwait(false))
            {
                // The leader has deleted it since, so nothing of it is missing.
                part.LastLsn = lastLsn;
                yield break;
            }
            else
            {
                Note(part, damage!.Segment, damage.Offset, damage.Problem);
                part.IsSegmentDamaged = true;
                isCut = damage is { FirstMissingLsn: not null, LastMissingLsn: null };
                part.LastLsn = Math.Max(part.LastLsn, damage.LastMissingLsn ?? 0);
            }
        }

        if (segment.Sealed)
        {
            yield break;
        }

        FindEnd(part, lastLsn, isCut);
        await foreach (var batch in _survey.RetainedBatchesAsync(Manifest.Channel, lastLsn + 1, _slots, ct).ConfigureAwait(false))
        {
            if (batch.FirstLsn > lastLsn)
            {
                lastLsn = batch.LastLsn;
                yield return (batch.Term, WalBatchCodec.Decode(batch.Bytes));
            }
        }

        if (lastLsn < _journalled.LastBatchLsn)
        {
            // The leader has deleted the rest since, so nothing of it is missing.
            (part.LastLsn, part.HasUnknownEnd) = (lastLsn, false);
        }
    }

    /// <summary>As <see cref="ReadAsync"/>, with what a journal still has of a damaged sealed segment. That takes another pass.</summary>
    public async IAsyncEnumerable<(long Term, WalBatch Batch)> ReadWithFlushedAsync(
        LogPart part, [EnumeratorCancellation] CancellationToken ct)
    {
        var nextLsn = part.Segment.FirstLsn;
        await foreach (var (term, batch) in ReadAsync(part, ct).ConfigureAwait(false))
        {
            await foreach (var flushed in JournalledAsync(part, nextLsn, batch.FirstLsn - 1, ct).ConfigureAwait(false))
            {
                yield return flushed;
            }

            nextLsn = batch.LastLsn + 1;
            yield return (term, batch);
        }

        await foreach (var flushed in JournalledAsync(part, nextLsn, part.LastLsn, ct).ConfigureAwait(false))
        {
            yield return flushed;
        }
    }

    private IAsyncEnumerable<(long Term, WalBatch Batch)> InHoleOfOpenSegmentAsync(
        LogPart part, long fromLsn, long throughLsn, CancellationToken ct)
    {
        if (fromLsn > throughLsn || part.Segment.Sealed || !_journalled.FoundIn(fromLsn, throughLsn).Any())
        {
            return AsyncEnumerable.Empty<(long, WalBatch)>();
        }

        var batches = _survey.RetainedBatchesAsync(Manifest.Channel, fromLsn, _slots, ct).TakeWhile(batch => batch.LastLsn <= throughLsn);
        return batches.Select(batch => (batch.Term, WalBatchCodec.Decode(batch.Bytes)));
    }

    private async IAsyncEnumerable<(long Term, WalBatch Batch)> JournalledAsync(
        LogPart part, long fromLsn, long throughLsn, [EnumeratorCancellation] CancellationToken ct)
    {
        if (!part.Segment.Sealed || !part.IsSegmentDamaged || fromLsn > throughLsn)
        {
            yield break;
        }

        _withSealed ??= await _survey.WithSealedAsync(Manifest, ct).ConfigureAwait(false);
        var batches = _withSealed.RetainedBatchesAsync(Manifest.Channel, fromLsn, slots: null, ct);
        await foreach (var batch in batches.TakeWhile(batch => batch.LastLsn <= throughLsn).ConfigureAwait(false))
        {
            yield return (batch.Term, WalBatchCodec.Decode(batch.Bytes));
        }
    }

    private void FindEnd(LogPart part, long storedLsn, bool isCut)
    {
        if (!isCut && Manifest.SnapshotLsn > storedLsn)
        {
            Note(part, part.Segment.BlobName(Manifest.Channel), 0, "the segment ends before the newest snapshot");
            part.IsSegmentDamaged = true;
            isCut = true;
        }

        if (_journalled.DamageAfter(storedLsn) is { } damage && !(isCut && damage.Segment == JournalFormat.Folder))
        {
            Note(part, damage.Segment, damage.Offset, damage.Problem);
        }

        part.LastLsn = Math.Max(Math.Max(part.LastLsn, storedLsn), Math.Max(Manifest.SnapshotLsn, _journalled.LastLsn ?? 0));
        part.HasUnknownEnd = _journalled.UnknownEnd is not null || (isCut && _journalled.LastLsn is null);
    }

    private async Task<bool> IsListedAsync(WalSegment segment, CancellationToken ct) =>
        await _pages.ListsAsync((await _wal.ReadManifestAsync(Manifest.Channel, ct).ConfigureAwait(false))!, segment, ct)
            .ConfigureAwait(false);

    private void Note(LogPart part, string blob, long offset, string problem)
    {
        part.IsDamaged = true;
        Note(offset == 0 ? blob : FormattableString.Invariant($"{blob}, byte {offset}"), problem);
    }

    internal void Note(string place, string problem)
    {
        if (_damage.Count < DamagesListed)
        {
            _damage.Add($"{place}: {problem}");
        }
    }
}
