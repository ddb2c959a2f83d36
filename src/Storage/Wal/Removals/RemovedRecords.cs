using System.Runtime.CompilerServices;
using Baton.Core.Log.Wal;
using Baton.Core.Restore;
using Baton.Storage.Wal.Cache;
using Baton.Storage.Wal.Calls;
using Baton.Storage.Wal.Manifests;
using Baton.Storage.Wal.Pages;
using Baton.Storage.Wal.Reads;

namespace Baton.Storage.Wal.Removals;

/// <summary>Keeps, reads and erases the records that partitions have removed. See <see cref="WalRemovals"/>.</summary>
/// <remarks>Each method may throw <see cref="WalFaultedException"/>, and a change also <see cref="WalFencedException"/>.</remarks>
public sealed class RemovedRecords
{
    private readonly WalDependencies _wal;
    private readonly RemovalsClient _rows;
    private readonly WalLogReader _reader;
    private readonly WalSweep _sweep;

    internal RemovedRecords(WalDependencies wal, RemovalsClient rows, WalLogReader reader, WalSweep sweep) =>
        (_wal, _rows, _reader, _sweep) = (wal, rows, reader, sweep);

    private long NowMs => _wal.Time.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>Call it before the log's start moves forward to <paramref name="lsn"/>.</summary>
    public async Task<WalRemovals> RecordStartAsync(ILedLog log, long lsn, Removal removal, long windowMs, CancellationToken ct)
    {
        var manifest = await UnfoldAsync(log.Manifest, ct).ConfigureAwait(false);
        return await ChangeAsync(log, manifest, Record, ct).ConfigureAwait(false);

        WalRemovals Record(WalRemovals row)
        {
            row = row.WithStart(manifest.Start, lsn, removal);
            return CompactedOf(manifest) is [var first, ..] compacted && first.LastLsn < lsn
                ? row.WithGeneration(manifest, compacted, manifest.CompactedLsn, removal, windowMs)
                : row;
        }
    }

    /// <summary>Call it before a pass of compaction through <paramref name="lsn"/> is listed.</summary>
    public async Task<WalRemovals> RecordPassAsync(ILedLog log, long lsn, Removal removal, long windowMs, CancellationToken ct)
    {
        var manifest = await UnfoldAsync(log.Manifest, ct).ConfigureAwait(false);
        return await ChangeAsync(log, manifest, row => row.WithGeneration(manifest, CompactedOf(manifest), lsn, removal, windowMs), ct)
            .ConfigureAwait(false);
    }

    /// <summary>Erases the records of the last removal that <paramref name="isOver"/> picks, and of all before it.</summary>
    public Task<WalRemovals> EraseAsync(ILedLog log, Func<Removal, bool> isOver, CancellationToken ct)
    {
        var manifest = log.Manifest;
        return ChangeAsync(
            log, manifest, row => row.All.Where(isOver).Max(r => (long?)r.AtMs) is { } ms ? row.Without(ms, manifest) : row, ct);
    }

    /// <summary>Makes now the earliest time that can be restored.</summary>
    public Task<WalRemovals> RestartAsync(ILedLog log, CancellationToken ct)
    {
        var manifest = log.Manifest;
        return ChangeAsync(log, manifest, row => row.Restarted(manifest, NowMs), ct);
    }

    /// <summary>Those of <paramref name="segments"/> that <paramref name="manifest"/> does not list.</summary>
    public async Task<IReadOnlyList<KeptSegment>> UnlistedAsync(
        WalManifest manifest, IReadOnlyList<KeptSegment> segments, CancellationToken ct)
    {
        var listed = segments.Any(s => s.Pass > 0) ? CompactedOf(await UnfoldAsync(manifest, ct).ConfigureAwait(false)) : [];
        return [.. segments.Except(listed).Where(s => s.Pass > 0 || s.LastLsn < manifest.FirstLsn)];
    }

    /// <summary>A log as it was at a time. Any process can read it, also if its topic is deleted.</summary>
    public async Task<PastLog> OpenAsync(string channel, DateTimeOffset at, CancellationToken ct)
    {
        ChannelName.Check(channel);
        var manifest = await _wal.ReadManifestAsync(channel, ct).ConfigureAwait(false) is { } stored
            ? await UnfoldAsync(stored, ct).ConfigureAwait(false)
            : new WalManifest(channel, Term: 0, Owner: "", OpenId: "", []);
        var row = await _rows.ReadAsync(channel, ct).ConfigureAwait(false);
        var isDiscarded = manifest is { DeletedAt: not null, OpenId: "" };
        row = isDiscarded ? row.Restarted(manifest, NowMs) : row.Checked(manifest, NowMs);
        return new PastLog(_reader, manifest, CompactedOf(manifest), row, at.ToUnixTimeMilliseconds());
    }

    /// <summary>
    /// Every record in a log's blobs, listed or kept: the oldest result of compaction, and then the written segments, which may overlap it.
    /// </summary>
    /// <exception cref="WalDamagedException">A blob cannot be read.</exception>
    /// <exception cref="WalTrimmedException">Cleanup has moved on.</exception>
    public async IAsyncEnumerable<(WalEntry Entry, bool IsCompacted)> ReadStoredAsync(
        string channel, long throughLsn, [EnumeratorCancellation] CancellationToken ct)
    {
        if (await _wal.ReadManifestAsync(channel, ct).ConfigureAwait(false) is not { OpenId: not "" } stored)
        {
            yield break;
        }

        var manifest = await UnfoldAsync(stored, ct).ConfigureAwait(false);
        var row = (await _rows.ReadAsync(channel, ct).ConfigureAwait(false)).Checked(manifest, NowMs);
        var compacted = row.Generations is [var oldest, ..] ? oldest.Segments : CompactedOf(manifest);
        foreach (var segment in compacted.Concat(row.Segments.Where(s => s.LastLsn < manifest.FirstLsn)))
        {
            var batches = _reader.SegmentAsync(WalReadKind.Records, channel, segment.ToSegment(), segment.FirstLsn, ct);
            await foreach (var batch in batches.ConfigureAwait(false))
            {
                foreach (var (lsn, record) in WalBatchCodec.RecordsFrom(batch.Bytes, segment.FirstLsn))
                {
                    yield return (new WalEntry(lsn, batch.Term, record), segment.Pass > 0);
                }
            }
        }

        var listed = _reader.ReadAsync(WalReadKind.Records, channel, manifest.FirstLsn, throughLsn, ct);
        await foreach (var entry in listed.ConfigureAwait(false))
        {
            yield return (entry, false);
        }
    }

    private static KeptSegment[] CompactedOf(WalManifest unfolded) =>
        [.. (unfolded.Compacted?.Segments ?? []).Cast<WalSegment>().Select(KeptSegment.Of)];

    private Task<WalManifest> UnfoldAsync(WalManifest manifest, CancellationToken ct) =>
        _reader.Pages.UnfoldAsync(manifest, new(List: SegmentList.Compacted) { NeedsIndexes = false }, ct);

    /// <summary>Changes the row, and then deletes the blobs that it has given up.</summary>
    private async Task<WalRemovals> ChangeAsync(
        ILedLog log, WalManifest manifest, Func<WalRemovals, WalRemovals> change, CancellationToken ct)
    {
        var (before, now) = await _rows.ChangeAsync(log.Channel, Change, ct).ConfigureAwait(false);
        if (before.Blobs.Except(now.Blobs).ToArray() is { Length: > 0 } released
            && await _wal.ReadManifestAsync(log.Channel, ct).ConfigureAwait(false) is { } current)
        {
            // A later leader may have recorded a segment again, and then dropped it from the manifest.
            var unlisted = await UnlistedAsync(current, released, ct).ConfigureAwait(false);
            await _sweep.DeleteUnlessKeptAsync(log.Channel, [.. unlisted.Select(s => s.BlobName(log.Channel))], ct).ConfigureAwait(false);
        }

        return now;

        WalRemovals Change(WalRemovals row)
        {
            // A replaced leader must not record a start that is out of date.
            if (row.Term > log.Term)
            {
                throw new WalFencedException(log.Channel, log.Term, $"a leader of term {row.Term} has removed records");
            }

            var next = change(row.Checked(manifest, NowMs));
            return ReferenceEquals(next, row) ? row : next with { Term = log.Term };
        }
    }
}
