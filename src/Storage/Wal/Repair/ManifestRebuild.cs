using Baton.Core.Log.Retention;
using Baton.Core.Log.Wal;
using Baton.Storage.Wal.Calls;
using Baton.Storage.Wal.JournalFormats;
using Baton.Storage.Wal.Pages;
using Baton.Storage.Wal.Segments;

namespace Baton.Storage.Wal.Repair;

/// <summary>Rebuilds a lost manifest from the names and the content of the channel's blobs. One use only.</summary>
/// <remarks>
/// Orphaned blobs and those of the restore window may begin at the same LSNs as the log's. The newest that has records is taken. LSNs that
/// no blob has get a segment without a blob, so that the repair reports them. Only the manifest knew its pins, when tombstones were
/// compacted, and for which term records were flushed.
/// </remarks>
/// <param name="wal">The storage.</param>
/// <param name="channel">The channel.</param>
/// <param name="rangeOf">Indexes a record by its LSN.</param>
/// <param name="seals">For a manifest that will be written: no replaced leader may append to what was read.</param>
internal sealed class ManifestRebuild(WalDependencies wal, string channel, Func<long, WalRecord, TimeRange>? rangeOf, bool seals)
{
    private readonly Dictionary<WalSegment, Found?> _read = [];
    private List<WalSegment> _named = [];

    /// <summary>The manifest, unfolded, and held by nobody.</summary>
    /// <param name="directory">Has the channel's tenures.</param>
    /// <param name="startLsn">Where the log is known to begin for clients.</param>
    /// <param name="ct">Gives up.</param>
    /// <exception cref="WalFaultedException">The storage did not respond.</exception>
    public async Task<WalManifest> RunAsync(JournalDirectory directory, long startLsn, CancellationToken ct)
    {
        var blobs = await ListAsync(wal.Storage.Segments, ct).ConfigureAwait(false);
        _named = [.. blobs.Select(b => PageRebuild.SegmentNamed(channel, b, SegmentList.Written)).OfType<WalSegment>()];
        var snapshot = await FindSnapshotAsync(ct).ConfigureAwait(false);
        var chain = await ChainAsync(ct).ConfigureAwait(false);
        var nextLsn = Math.Max(chain.Count > 0 ? chain[^1].Segment.LastLsn!.Value : 0, snapshot?.Lsn ?? 0) + 1;

        // The restore window keeps blobs that had left the log.
        chain.RemoveAll(found => found.Segment.LastLsn < startLsn && found.Segment.LastLsn <= snapshot?.Lsn);
        var compacted = chain.Take(CompactedCount(chain)).Select(found => found.Segment).ToList();
        var written = WithRisingTerms([.. chain.Skip(compacted.Count).Select(found => found.Segment)]);
        if (written is [.., { Pass: 0 } last])
        {
            written[^1] = new WalSegment(last.Term, last.FirstLsn) { FormatVersion = last.FormatVersion };
        }

        var term = _named.Select(segment => segment.Term).Append(snapshot?.Term ?? 0).Max();
        var nowMs = wal.Time.GetUtcNow().ToUnixTimeMilliseconds();
        return new WalManifest(channel, term, Owner: "repair", OpenId: "rebuilt", written)
        {
            Version = WalManifest.PresentVersion,

            // Processes keep the highest revision that they have seen, and no count of changes reaches the time.
            Revision = nowMs,
            JournalTerm = directory.TenuresOf(channel) is [var first, ..] ? first.Term : 0,
            FirstLsn = written.Count > 0 ? written[0].FirstLsn : compacted.LastOrDefault()?.LastLsn + 1 ?? nextLsn,
            WantedFromLsn = startLsn > 1 ? startLsn : 0,
            Compacted = compacted.Count > 0 ? new WalCompacted(compacted, [new TombstoneMark(compacted[0].FirstLsn, nowMs)]) : null,
            RemovedTombstoneLsn = compacted.LastOrDefault()?.LastLsn ?? 0,
            Snapshots = snapshot is null ? [] : [snapshot],
        };
    }

    // A repair names its segments as compaction does. Only a hole, or an end inside a written segment, shows that one is compacted.
    private static int CompactedCount(List<Found> chain)
    {
        var count = 0;
        for (var i = 0; i < chain.Count && chain[i].Segment.Pass > 0; i++)
        {
            var overlaps = i + 1 < chain.Count && chain[i + 1].Segment.FirstLsn <= chain[i].Segment.LastLsn;
            count = chain[i].HasHole || overlaps ? i + 1 : count;
        }

        return count;
    }

    // Terms never fall along a log, although a repair writes older segments at a later term.
    private static List<WalSegment> WithRisingTerms(List<WalSegment> segments)
    {
        for (var i = segments.Count - 2; i >= 0; i--)
        {
            if (segments[i].Term > segments[i + 1].RecordTerm)
            {
                segments[i] = segments[i] with { InheritedTerm = segments[i + 1].RecordTerm };
            }
        }

        return segments;
    }

    private Task<IReadOnlyList<string>> ListAsync(IAppendBlobs blobs, CancellationToken ct) =>
        wal.Retry.RunAsync("list blobs", token => blobs.ListAsync(channel + "/", token), ct);

    private async Task<WalSnapshotEntry?> FindSnapshotAsync(CancellationToken ct)
    {
        var named = (await ListAsync(wal.Storage.Snapshots, ct).ConfigureAwait(false))
            .Select(name => BlobNames.Numbers(channel, name, BlobNames.SnapshotSuffix)
                ?? BlobNames.Numbers(channel, name, BlobNames.SnapshotSuffix + WalSnapshots.CopySuffix))
            .Select(numbers => numbers is [var lsn, var term] ? new WalSnapshotEntry(lsn, term, 0, 0, 0) : null)
            .OfType<WalSnapshotEntry>();
        foreach (var entry in named.Distinct().OrderByDescending(entry => (entry.Term, entry.Lsn)))
        {
            if (await new WalSnapshots(wal.Storage, wal.Retry).TryReadUnlistedAsync(channel, entry, ct).ConfigureAwait(false) is { } read)
            {
                var parts = WalSnapshotCodec.Encode(channel, entry.Term, entry.Lsn, read.Content);
                return entry with { LengthBytes = parts.Sum(part => (long)part.Length) };
            }
        }

        return null;
    }

    /// <summary>Segments without a gap. Only the first written one may begin before the end of the one before it.</summary>
    private async Task<List<Found>> ChainAsync(CancellationToken ct)
    {
        List<Found> chain = [];
        var nextLsn = 0L;
        foreach (var candidates in _named.GroupBy(segment => segment.FirstLsn).OrderBy(group => group.Key))
        {
            if (candidates.Key < nextLsn || await ChooseAsync(candidates, chain, ct).ConfigureAwait(false) is not { } found)
            {
                continue;
            }

            if (chain.Count > 0 && candidates.Key > nextLsn)
            {
                chain.Add(new Found(new WalSegment(chain[^1].Segment.Term, nextLsn, candidates.Key - 1, LengthBytes: 0), HasHole: false));
            }

            chain.Add(found);
            if (chain.TrueForAll(link => link.Segment.Pass > 0) && await FindOverlapAsync(found, ct).ConfigureAwait(false) is { } written)
            {
                chain.Add(written);
            }

            nextLsn = chain[^1].Segment.LastLsn!.Value + 1;
        }

        return chain;
    }

    private async Task<Found?> ChooseAsync(IEnumerable<WalSegment> candidates, List<Found> chain, CancellationToken ct)
    {
        var prefersWritten = chain.Exists(link => link.Segment.Pass == 0);
        Found? newest = null;
        foreach (var segment in candidates.OrderByDescending(s => (prefersWritten && s.Pass == 0, s.Term, s.Pass)))
        {
            if (await ReadAsync(segment, ct).ConfigureAwait(false) is not { } found)
            {
                continue;
            }

            // The output of a pass that was cut short ends where nothing goes on.
            if (segment.Pass == 0 || IsFollowed(found) || await FindOverlapAsync(found, ct).ConfigureAwait(false) is not null)
            {
                return found;
            }

            newest = newest?.Segment.LastLsn >= found.Segment.LastLsn ? newest : found;
        }

        return newest;
    }

    private bool IsFollowed(Found found) => _named.Exists(segment => segment.FirstLsn == found.Segment.LastLsn + 1);

    /// <summary>The written segment inside which a compacted one ends.</summary>
    private async Task<Found?> FindOverlapAsync(Found compacted, CancellationToken ct)
    {
        var lastLsn = compacted.Segment.LastLsn;
        var earlier = _named.Where(segment => segment.Pass == 0 && segment.FirstLsn <= lastLsn && !IsFollowed(compacted));
        foreach (var segment in earlier.OrderByDescending(segment => (segment.FirstLsn, segment.Term)))
        {
            if (await ReadAsync(segment, ct).ConfigureAwait(false) is { } found)
            {
                return found.Segment.LastLsn > lastLsn ? found : null;
            }
        }

        return null;
    }

    private async Task<Found?> ReadAsync(WalSegment segment, CancellationToken ct)
    {
        if (!_read.TryGetValue(segment, out var found))
        {
            found = await ScanAsync(segment, ct).ConfigureAwait(false);
            _read[segment] = found;
        }

        return found;
    }

    /// <summary>Null if it has no record. It ends at its last readable one, and the repair's scan reports its damage.</summary>
    private async Task<Found?> ScanAsync(WalSegment segment, CancellationToken ct)
    {
        var blob = segment.BlobName(channel);
        if (seals && segment.Pass == 0)
        {
            await wal.Retry.RunAsync("seal a segment", token => wal.Storage.Segments.SealAsync(blob, token), ct).ConfigureAwait(false);
        }

        var places = new SegmentPlaces(segment.FirstLsn);
        var index = new TimeIndex();
        var end = default(WalSegmentPlace);
        var hasHole = false;
        var isIndexed = rangeOf is not null && segment.Pass > 0;
        await foreach (var scanned in new WalSegmentScan(wal.Storage, wal.Retry, channel, segment).RunAsync(ct).ConfigureAwait(false))
        {
            if (scanned.Batch is not { } batch)
            {
                // Damage after the header shows that it had a record.
                end = end == default && scanned.Offset > 0 ? new WalSegmentPlace(segment.FirstLsn + 1, scanned.Offset) : end;
                isIndexed = false;
                continue;
            }

            end = new WalSegmentPlace(batch.LastLsn + 1, scanned.Offset + scanned.SizeBytes);
            places.Note(end);
            hasHole |= batch.Records.Any(record => record.Type == WalRecordType.Hole);
            foreach (var (lsn, record) in batch.Entries.Where(_ => isIndexed))
            {
                index.Add(rangeOf!(lsn, record));
            }
        }

        var sealedSegment = segment with
        {
            LastLsn = end.Lsn - 1,
            LengthBytes = end.Offset,
            SealedAt = wal.Time.GetUtcNow(),
            FormatVersion = WalSegmentHeader.CurrentVersion,
            Places = places.Encode(end.Offset),
            Times = isIndexed && index.Ranges.Count > 0 ? SegmentTimes.Of(index.Ranges) : null,
        };
        return end == default ? null : new Found(sealedSegment, hasHole);
    }

    private sealed record Found(WalSegment Segment, bool HasHole);
}
