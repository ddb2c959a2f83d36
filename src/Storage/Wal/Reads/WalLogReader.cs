using System.Runtime.CompilerServices;
using Baton.Core.Log.Wal;
using Baton.Storage.Wal.Calls;
using Baton.Storage.Wal.JournalReads;
using Baton.Storage.Wal.Pages;
using Baton.Storage.Wal.Segments;
using BitFaster.Caching.Lru;

namespace Baton.Storage.Wal.Reads;

/// <summary>Reads a channel's log across its segments.</summary>
internal sealed partial class WalLogReader(
    IWalStorage storage, WalRetry retry, JournalReader journals, PageReader pages, WalOptions options, TimeProvider time)
{
    private const int MaxManifests = 4_096;
    private const int ReplayRangesAhead = 16;

    private readonly ClassicLru<string, WalManifest> _manifests = new(MaxManifests);
    private readonly Lock _noting = new();

    /// <summary>Where batches begin, as far as reads and appends have shown.</summary>
    public WalSegmentIndex Index { get; } = new();

    public PageReader Pages => pages;

    /// <summary>Notes a manifest that was just read or written.</summary>
    public void Note(WalManifest manifest)
    {
        // The cache has no conditional update, and an older manifest must not overwrite a newer one.
        lock (_noting)
        {
            if (!_manifests.TryGet(manifest.Channel, out var known) || IsNewer(manifest, known))
            {
                _manifests.AddOrUpdate(manifest.Channel, manifest);
            }
        }

        var held = _held.GetValueOrDefault(manifest.Channel);
        held?.Journalled.Note(manifest);
        held?.FollowManifest();
    }

    /// <summary>A batch at or before <paramref name="lsn"/>, in the last segment that begins at or before it.</summary>
    public WalSegmentPlace PlaceOf(WalManifest manifest, long lsn) => manifest.Segments.Last(s => s.FirstLsn <= lsn) switch
    {
        WalSegment segment => Index.Of(manifest.Channel, segment).Before(lsn),
        WalPage page => new WalSegmentPlace(page.FirstLsn, 0),
    };

    /// <summary>A batch at or before an LSN and its offset, as far as this process knows; zeros below the segments.</summary>
    public (long Lsn, long Offset) PlaceBefore(WalManifest manifest, long lsn) =>
        manifest.Segments is [var first, ..] && lsn >= first.FirstLsn && PlaceOf(manifest, lsn) is var place
            ? (place.Lsn, place.Offset)
            : default;

    /// <summary>Lets reads start at what <see cref="PlaceBefore"/> gave an earlier leader.</summary>
    public void NotePlace(WalManifest manifest, long lsn, long offset)
    {
        // A place with a segment's first LSN may be the end of the segment before it.
        if (manifest.Segments.LastOrDefault(s => s.FirstLsn <= lsn) is WalSegment segment && segment.FirstLsn < lsn)
        {
            Index.Of(manifest.Channel, segment).Note(new WalSegmentPlace(lsn, offset), always: true);
        }
    }

    /// <summary>
    /// Records from the one that holds <paramref name="fromLsn"/> to the last that ends at <paramref name="throughLsn"/> or before, as far
    /// as the log goes now.
    /// </summary>
    /// <exception cref="WalTrimmedException">The next record is below the retained history.</exception>
    /// <exception cref="WalDamagedException">The next record cannot be read.</exception>
    public async IAsyncEnumerable<WalEntry> ReadAsync(
        WalReadKind kind, string channel, long fromLsn, long throughLsn, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        await foreach (var batch in BatchesAsync(kind, channel, fromLsn, throughLsn, cancellationToken).ConfigureAwait(false))
        {
            foreach (var (lsn, record) in WalBatchCodec.RecordsFrom(batch.Bytes, fromLsn))
            {
                if (lsn > throughLsn)
                {
                    yield break;
                }

                // A pass that was listed meanwhile may have one hole for records that were given already and some that were not.
                var isCut = record.Type == WalRecordType.Hole && record.Positions > lsn - fromLsn + 1;
                yield return new WalEntry(lsn, batch.Term, isCut ? record with { Positions = lsn - fromLsn + 1 } : record);
                fromLsn = lsn + 1;
            }
        }
    }

    /// <summary>What a record is known by; null where the log does not have it yet.</summary>
    /// <exception cref="WalTrimmedException">It is below the retained history, and not the last record there.</exception>
    /// <exception cref="WalDamagedException">It cannot be read.</exception>
    public async Task<LogPosition?> PositionAsync(string channel, long lsn, CancellationToken cancellationToken)
    {
        try
        {
            await foreach (var entry in ReadAsync(WalReadKind.Position, channel, lsn, lsn, cancellationToken).ConfigureAwait(false))
            {
                return new LogPosition(entry.Lsn, entry.Term, WalRecordChecksum.Of(entry.Record));
            }

            return null;
        }
        catch (WalTrimmedException gone) when (gone.FirstLsn == lsn + 1)
        {
            var manifest = await RefreshAsync(channel, cancellationToken).ConfigureAwait(false);
            return manifest?.LastGone is { } last && last.Lsn == lsn ? last : throw new WalTrimmedException(channel, lsn, gone.FirstLsn);
        }
    }

    /// <summary>The batches of the channel's own segments that hold these LSNs, as far as they go now.</summary>
    /// <remarks>
    /// A manifest in memory may be old. What it lists is the log all the same, or was: later segments are missing, and the blobs of the
    /// oldest may have been deleted since. So it is read again at its end, and where a blob is missing, not before every read.
    /// </remarks>
    /// <exception cref="WalTrimmedException">The next record is below the retained history.</exception>
    /// <exception cref="WalDamagedException">The next record cannot be read.</exception>
    public async IAsyncEnumerable<WalRawBatch> StoredBatchesAsync(
        WalReadKind kind, string channel, long fromLsn, long throughLsn, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var next = fromLsn;
        var fresh = false;
        if (!_manifests.TryGet(channel, out var manifest))
        {
            (manifest, fresh) = (await RefreshAsync(channel, cancellationToken).ConfigureAwait(false), true);
        }

        while (next <= throughLsn)
        {
            var segment = manifest is null ? null : await SegmentOfAsync(kind, manifest, next, cancellationToken).ConfigureAwait(false);
            if (segment is null && fresh)
            {
                yield break;
            }

            WalDamagedException? missing = null;
            if (segment is not null)
            {
                var batches = SegmentAsync(kind, channel, segment, next, cancellationToken).GetAsyncEnumerator(cancellationToken);
                await using var closing = batches.ConfigureAwait(false);
                (var batch, missing) = await NextAsync(batches).ConfigureAwait(false);
                for (; batch is not null; (batch, missing) = await NextAsync(batches).ConfigureAwait(false))
                {
                    fresh = false;
                    next = batch.LastLsn + 1;
                    yield return batch;
                    if (next > throughLsn)
                    {
                        yield break;
                    }
                }

                if (segment.Sealed && missing is null)
                {
                    continue;
                }
            }

            (manifest, fresh) = (await RefreshAsync(channel, cancellationToken).ConfigureAwait(false), true);
            if (missing is not null)
            {
                // A segment leaves the manifest before its blob is deleted.
                if (manifest is null || await pages.ListsAsync(manifest, segment!, cancellationToken).ConfigureAwait(false))
                {
                    throw missing;
                }
            }
            else if (segment is not null && segment == manifest?.Tail)
            {
                // It is the tail still, so it was when its end was read: that was the log's end.
                yield break;
            }
        }
    }

    /// <summary>A segment's batches from the one that holds <paramref name="fromLsn"/>; for a sealed segment, through its end.</summary>
    /// <exception cref="WalDamagedException">One cannot be read, or a sealed segment ends too early.</exception>
    public async IAsyncEnumerable<WalRawBatch> SegmentAsync(
        WalReadKind kind, string channel, WalSegment segment, long fromLsn, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var (blob, places) = (segment.BlobName(channel), Index.Of(channel, segment));
        var form = kind == WalReadKind.Batches ? WalBatchForm.Raw : WalBatchForm.Checked;
        var reader = new WalSegmentReader(storage, retry, channel, segment, places.Before(fromLsn), options.ReadRangeBytes)
        {
            MaxRangesAhead = kind == WalReadKind.Replay ? ReplayRangesAhead : 1,
            NextRangeBytes = kind == WalReadKind.Replay ? () => WalRangeReader.FirstRangeBytes : null,
        };
        await using var closing = reader.ConfigureAwait(false);
        while (await reader.NextAsync(form, cancellationToken).ConfigureAwait(false) is { } batch)
        {
            places.Note(reader.Place);
            cancellationToken.ThrowIfCancellationRequested();
            if (batch.LastLsn >= fromLsn)
            {
                yield return batch;
            }
        }

        if (segment.LastLsn is { } last && reader.Place.Lsn != last + 1)
        {
            throw new WalDamagedException(
                channel, blob, reader.Place.Offset, reader.Place.Lsn, last,
                $"the sealed segment ends at LSN {reader.Place.Lsn - 1}, not {last}");
        }
    }

    // A missing blob is a result here: whether it is damage, the manifest must say.
    private static async ValueTask<(WalRawBatch? Batch, WalDamagedException? Missing)> NextAsync(IAsyncEnumerator<WalRawBatch> batches)
    {
        try
        {
            return (await batches.MoveNextAsync().ConfigureAwait(false) ? batches.Current : null, null);
        }
        catch (WalDamagedException damage) when (damage.InnerException is WalBlobMissingException)
        {
            return (null, damage);
        }
    }

    private static bool IsNewer(WalManifest given, WalManifest known) =>
        given.Revision > known.Revision || (given.Revision == known.Revision && given.Term >= known.Term);

    private async Task<WalSegment?> SegmentOfAsync(WalReadKind kind, WalManifest manifest, long lsn, CancellationToken ct)
    {
        var list = kind == WalReadKind.Compacted && lsn <= manifest.CompactedLsn ? SegmentList.Compacted : SegmentList.Written;
        var unfolded = await pages.UnfoldAsync(manifest, new(lsn, lsn, list), ct).ConfigureAwait(false);
        if (unfolded.Revision != manifest.Revision && await RefreshAsync(manifest.Channel, ct).ConfigureAwait(false) is { } newer)
        {
            // The LSN may have been compacted since.
            return await SegmentOfAsync(kind, newer, lsn, ct).ConfigureAwait(false);
        }

        return list == SegmentList.Written
            ? SegmentOf(unfolded, manifest.Channel, lsn)
            : (WalSegment?)list.Of(unfolded).LastOrDefault(s => s.FirstLsn <= lsn)
                ?? throw new WalTrimmedException(manifest.Channel, lsn, manifest.FirstStoredLsn);
    }

    private static WalSegment? SegmentOf(WalManifest manifest, string channel, long lsn)
    {
        if (lsn < manifest.FirstLsn)
        {
            throw new WalTrimmedException(channel, lsn, manifest.FirstLsn);
        }

        // The last that begins at or before it; only of the log's end is there none.
        var at = manifest.Segments.Count - 1;
        while (at >= 0 && manifest.Segments[at].FirstLsn > lsn)
        {
            at--;
        }

        var found = at >= 0 && (manifest.Segments[at].LastLsn is not { } last || last >= lsn) ? manifest.Segments[at] : null;
        return found is null && at + 1 < manifest.Segments.Count
            ? throw new WalDamagedException(
                channel, manifest.Segments[at + 1].BlobName(channel), 0, lsn, manifest.Segments[at + 1].FirstLsn - 1,
                "the manifest has a gap before this segment")
            : (WalSegment?)found;
    }

    private async Task<WalManifest?> RefreshAsync(string channel, CancellationToken cancellationToken)
    {
        var read = await retry.RunAsync("read the manifest", token => storage.ReadManifestAsync(channel, token), cancellationToken)
            .ConfigureAwait(false);
        if (read is not null)
        {
            Note(read.Manifest);
        }

        return read?.Manifest;
    }
}
