using System.Diagnostics.Metrics;
using Baton.Core.Log.Wal;
using Baton.Storage.Wal.Calls;
using Baton.Storage.Wal.Pages;
using Baton.Storage.Wal.Segments;
using Microsoft.Extensions.Logging;

namespace Baton.Storage.Wal.Manifests;

/// <summary>
/// Step 4 of <c>WalFence</c>: rebuilds the state that a log stands for, from its newest usable snapshot and the records behind that,
/// and finds the log's end.
/// </summary>
internal sealed class WalRecovery(
    IWalStorage storage, WalRetry retry, WalSegmentIndex index, WalSnapshots snapshots, PageReader pages, int rangeBytes, ILogger logger)
{
    private static readonly Meter Meter = new("Baton.Storage");
    private static readonly Counter<long> Refused = Meter.CreateCounter<long>(
        "baton_wal_snapshots_refused_total", description: "Snapshots that could not be used to open a log, by reason");

    // Besides the one that is being read. A leadership of no long life leaves a short segment: an opening would wait for many of them, one after the other.
    private const int SegmentsAhead = 8;

    /// <summary>In a log with <see cref="WalManifest.RecentPlaces"/>: enough for all blocks after its snapshot.</summary>
    private const int RangesAhead = 64;

    /// <summary>The first read behind the last place, where the end is not known.</summary>
    private const int LastRangeBytes = 1024 * 1024;

    /// <summary>Hands on what <paramref name="replay"/> wants, and finds where the tail ends now.</summary>
    /// <param name="manifest">The manifest.</param>
    /// <param name="replay">Is given the state; null to find the end only.</param>
    /// <param name="before">
    /// What an earlier call for the same <paramref name="replay"/> has come to: this one goes on behind it. What is in a log stays in it,
    /// so that it does not matter how the manifest has changed since.
    /// </param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <exception cref="WalDamagedException">The state cannot be rebuilt, or the end not found.</exception>
    public async Task<WalRecovered> ReplayAsync(
        WalManifest manifest, WalReplay? replay, WalRecovered? before, CancellationToken cancellationToken)
    {
        ThrowIfGap(manifest);
        var damaged = new List<WalSnapshotEntry>(before?.DamagedSnapshots ?? []);
        WalSnapshotEntry? restored = null;
        var next = before?.NextLsn ?? replay?.Resume?.Invoke(manifest) ?? 0;
        var tail = manifest.Tail;
        if (replay is not null)
        {
            // Most likely the newest snapshot is the one: what is behind it is asked for beside it.
            var restores = next < manifest.FirstLsn;
            var likely = !restores ? next
                : replay.OnSnapshot is not null && manifest.Snapshots is [.., var newest] ? newest.Lsn + 1
                : manifest.FirstLsn;
            var segments = await SegmentsFromAsync(manifest, likely, cancellationToken).ConfigureAwait(false);
            var ahead = new WalSegmentsAhead(
                manifest.RecentPlaces is null ? SegmentsAhead : RangesAhead,
                segments.SelectMany(s => ReadersOf(manifest, s, likely, replay.Profile)));
            await using var closing = ahead.ConfigureAwait(false);
            restored = restores ? await RestoreAsync(manifest, replay, damaged, cancellationToken).ConfigureAwait(false) : null;
            next = restores ? restored?.Lsn + 1 ?? manifest.FirstLsn : next;
            segments = next == likely ? segments : await SegmentsFromAsync(manifest, next, cancellationToken).ConfigureAwait(false);
            foreach (var segment in segments)
            {
                var readers = ReadersOf(manifest, segment, next, replay.Profile)
                    .Select(unstarted => next == likely ? ahead.Next() : unstarted);
                var read = await ReadAsync(manifest, segment, readers, next, replay.OnRecord, cancellationToken).ConfigureAwait(false);
                tail = segment.Sealed ? tail : read;
            }
        }
        else if (tail is not null)
        {
            var readers = ReadersOf(manifest, tail, long.MaxValue, LogProfile.Default);
            tail = await ReadAsync(manifest, tail, readers, long.MaxValue, null, cancellationToken).ConfigureAwait(false);
        }

        var end = tail?.LastLsn + 1 ?? manifest.FirstLsnAfterSealed;
        if (end >= next)
        {
            return new WalRecovered(end, tail, damaged);
        }

        var problem = restored is null
            ? "the log ends before the last LSN already read from it"
            : $"snapshot '{restored.BlobName(manifest.Channel)}' is ahead of the log";
        throw Damaged(manifest, tail, end, next - 1, problem);
    }

    /// <summary>The tail, and the sealed segments that have this LSN or a later one.</summary>
    private async Task<List<WalSegment>> SegmentsFromAsync(WalManifest manifest, long lsn, CancellationToken ct)
    {
        if (SegmentList.Written.RootOf(manifest) is { } root && root.LastLsn >= lsn)
        {
            // A later revision has the same segments in other pages, unless it has trimmed them.
            var unfolded = await pages.UnfoldAsync(manifest, new(lsn, List: SegmentList.Written), ct).ConfigureAwait(false);
            manifest = SegmentList.Written.Replace(manifest, 1, unfolded.Segments.TakeWhile(s => s.LastLsn <= root.LastLsn));
            ThrowIfGap(manifest);
        }

        return [.. manifest.Segments.Where(s => s == manifest.Tail || s.LastLsn >= lsn).Cast<WalSegment>()];
    }

    private async Task<WalSnapshotEntry?> RestoreAsync(WalManifest manifest, WalReplay replay, List<WalSnapshotEntry> damaged, CancellationToken cancellationToken)
    {
        foreach (var entry in manifest.Snapshots.Reverse().Where(_ => replay.OnSnapshot is not null))
        {
            if (await TryReadAsync(manifest.Channel, entry, cancellationToken).ConfigureAwait(false) is not { } snapshot)
            {
                damaged.Add(entry);
                continue;
            }

            if (await replay.OnSnapshot!(snapshot).ConfigureAwait(false))
            {
                return entry;
            }

            Refuse(entry.BlobName(manifest.Channel), "declined", "its content was rejected");
        }

        // The records below are gone: without a snapshot there is no state to begin with, and an invented one would be worse than none.
        return manifest.FirstLsn == 1
            ? null
            : throw Damaged(manifest, null, 1, manifest.FirstLsn - 1, $"none of {manifest.Snapshots.Count} snapshots could be used, and the log below LSN {manifest.FirstLsn} is deleted");
    }

    /// <summary>LSN of the newest snapshot that verifies, or null.</summary>
    /// <exception cref="WalFaultedException">The storage did not answer.</exception>
    public async Task<long?> FindSnapshotAsync(WalManifest manifest, CancellationToken cancellationToken)
    {
        foreach (var entry in manifest.Snapshots.Reverse())
        {
            if (await TryReadAsync(manifest.Channel, entry, cancellationToken).ConfigureAwait(false) is not null)
            {
                return entry.Lsn;
            }
        }

        return null;
    }

    private async Task<WalSnapshot?> TryReadAsync(string channel, WalSnapshotEntry entry, CancellationToken cancellationToken)
    {
        try
        {
            return await snapshots.ReadAsync(channel, entry, cancellationToken).ConfigureAwait(false);
        }
        catch (WalFormatException failure)
        {
            Refuse(entry.BlobName(channel), "damaged", failure.Message);
        }
        catch (WalBlobMissingException)
        {
            Refuse(entry.BlobName(channel), "missing", "it is missing");
        }

        return await snapshots.TryReadCopyAsync(channel, entry, cancellationToken).ConfigureAwait(false);
    }

    private void Refuse(string snapshot, string reason, string problem)
    {
        Refused.Add(1, new KeyValuePair<string, object?>("reason", reason));
        logger.LogWarning("Snapshot {Snapshot} cannot be used; trying its copy, an older one or the log: {Problem}", snapshot, problem);
    }

    /// <summary>From the best place known at or before the LSN: a reader up to each later recent place, and one for the rest.</summary>
    private IEnumerable<WalSegmentReader> ReadersOf(WalManifest manifest, WalSegment segment, long fromLsn, LogProfile profile)
    {
        var (start, places) = (StartOf(manifest, segment, fromLsn), index.Of(manifest.Channel, segment));
        foreach (var place in RecentPlacesIn(manifest, segment))
        {
            places.Note(place, always: true);
            if (place.Lsn > fromLsn)
            {
                yield return ReaderOf(segment with { LastLsn = place.Lsn - 1, LengthBytes = place.Offset }, rangeBytes);
            }

            start = place.Offset > start.Offset ? place : start;
        }

        // Other logs are opened by the thousand, and mostly have little to read.
        var isAwaited = manifest.RecentPlaces is not null || profile.HasPriority;
        yield return ReaderOf(segment, isAwaited ? LastRangeBytes : WalRangeReader.FirstRangeBytes);

        WalSegmentReader ReaderOf(WalSegment part, int firstBytes) =>
            new(storage, retry, manifest.Channel, part, start, rangeBytes) { FirstRangeBytes = firstBytes };
    }

    // A place names its segment's term, so a repair voids it.
    private static IEnumerable<WalSegmentPlace> RecentPlacesIn(WalManifest manifest, WalSegment segment) =>
        from row in WalSeekIndex.DecodeRows(manifest.RecentPlaces, width: 3)
        let place = new WalSegmentPlace(row[1], row[2])
        where row[0] == segment.Term && place.Lsn > segment.FirstLsn && !(place.Lsn > segment.LastLsn)
        select place;

    /// <summary>Reads <paramref name="segment"/> to its end, and hands on what is not below <paramref name="fromLsn"/>.</summary>
    private async Task<WalSegment> ReadAsync(
        WalManifest manifest,
        WalSegment segment,
        IEnumerable<WalSegmentReader> readers,
        long fromLsn,
        Func<WalEntry, ValueTask>? onRecord,
        CancellationToken cancellationToken)
    {
        var places = index.Of(manifest.Channel, segment);
        var end = default(WalSegmentPlace);
        foreach (var reader in readers)
        {
            await using var closing = reader.ConfigureAwait(false);
            if (end != default && end != reader.Place)
            {
                throw EndsEarly("range", reader.Place.Lsn - 1);
            }

            while (await reader.NextAsync(cancellationToken).ConfigureAwait(false) is { } batch)
            {
                places.Note(reader.Place);
                foreach (var entry in onRecord is null ? [] : batch.Between(fromLsn, long.MaxValue, segment.RecordTerm))
                {
                    await onRecord!(entry).ConfigureAwait(false);
                }
            }

            end = reader.Place;
        }

        return segment.LastLsn is not { } last || end.Lsn == last + 1
            ? segment with { LastLsn = end.Lsn - 1, LengthBytes = end.Offset }
            : throw EndsEarly("sealed segment", last);

        WalDamagedException EndsEarly(string what, long lsn) => new(
            manifest.Channel, segment.BlobName(manifest.Channel), end.Offset, end.Lsn, lsn,
            $"the {what} ends at LSN {end.Lsn - 1}, not {lsn}");
    }

    // What reads and appends of this process have shown, or what the writer of a snapshot noted beside it: the later of the two.
    // A noted place with the segment's very first LSN may be the end of the segment before it, which is elsewhere in bytes; with a later LSN it can only be of this one.
    private WalSegmentPlace StartOf(WalManifest manifest, WalSegment segment, long fromLsn) => manifest.Snapshots
        .Where(s => s.NextBatchOffset > 0 && s.NextBatchLsn > segment.FirstLsn && s.NextBatchLsn <= fromLsn && (segment.LastLsn is not { } last || s.NextBatchLsn <= last))
        .Select(s => new WalSegmentPlace(s.NextBatchLsn, s.NextBatchOffset))
        .Append(index.Of(manifest.Channel, segment).Before(fromLsn))
        .MaxBy(place => place.Offset);

    private static void ThrowIfGap(WalManifest manifest)
    {
        var expected = manifest.FirstLsn;
        foreach (var segment in manifest.Segments)
        {
            if (segment.FirstLsn != expected)
            {
                throw new WalDamagedException(manifest.Channel, segment.BlobName(manifest.Channel), 0, expected, segment.FirstLsn - 1, "the manifest has a gap before this segment");
            }

            expected = segment.LastLsn + 1 ?? expected;
        }
    }

    private static WalDamagedException Damaged(WalManifest manifest, WalSegment? segment, long firstMissingLsn, long lastMissingLsn, string problem) =>
        new(manifest.Channel, (segment ?? (manifest.Segments is [var first, ..] ? first : null))?.BlobName(manifest.Channel) ?? "none", segment?.LengthBytes ?? 0, firstMissingLsn, lastMissingLsn, problem);
}

/// <summary>What an opening found.</summary>
/// <param name="NextLsn">The LSN behind the last record.</param>
/// <param name="Tail">The tail with its end, or null when there is none.</param>
/// <param name="DamagedSnapshots">Snapshots that did not verify: they must not count among those that are kept.</param>
internal sealed record WalRecovered(long NextLsn, WalSegment? Tail, IReadOnlyList<WalSnapshotEntry> DamagedSnapshots);
