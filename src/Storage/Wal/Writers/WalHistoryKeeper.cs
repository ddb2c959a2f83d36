using Baton.Core.Log.Wal;
using Baton.Storage.Wal.Calls;
using Baton.Storage.Wal.Manifests;
using Baton.Storage.Wal.Pages;
using Baton.Storage.Wal.Reads;
using Baton.Storage.Wal.Segments;

namespace Baton.Storage.Wal.Writers;

/// <summary>
/// A holder's changes to its channel's retained history: snapshots that come in, and what goes when it is not needed any more.
/// </summary>
internal sealed class WalHistoryKeeper(
    IWalStorage storage,
    WalRetry retry,
    WalFence fence,
    WalLogReader reader,
    WalSnapshots snapshots,
    WalSweep sweep,
    PageWriter pages,
    RemovalsClient removals,
    WalOptions options,
    TimeProvider time)
{
    /// <summary>Begins a pass of compaction over the manifest as it is now.</summary>
    public async Task<WalCompaction> BeginCompactionAsync(
        WalManifest held, long pass, Action<VersionedManifest> hold, CancellationToken cancellationToken)
    {
        // An earlier pass may have been listed although its writer was never told so.
        var now = await fence.ReadHeldAsync(held, cancellationToken).ConfigureAwait(false);
        hold(now);
        var unfolded = await reader.Pages.UnfoldAsync(now.Manifest, new(List: SegmentList.Compacted), cancellationToken)
            .ConfigureAwait(false);
        var from = now.Manifest with { Compacted = unfolded.Compacted };
        return new WalCompaction(storage, retry, fence, now, pass, hold, time) { From = from, Pages = pages };
    }

    /// <summary>Writes a snapshot, lists it, and deletes those that it puts out.</summary>
    /// <param name="held">The manifest as its holder last knew it.</param>
    /// <param name="profile">The kind of log.</param>
    /// <param name="lsn">The last LSN that it covers.</param>
    /// <param name="next">A batch at or before the next LSN, from which recovery reads on.</param>
    /// <param name="content">The state.</param>
    /// <param name="cancellationToken">Gives up, as a crash would: what was written is litter unless it is listed already.</param>
    /// <exception cref="WalFencedException">Another opener has the channel.</exception>
    /// <exception cref="WalFaultedException">The storage did not answer.</exception>
    public async Task<VersionedManifest> SnapshotAsync(
        VersionedManifest held,
        LogProfile profile,
        long lsn,
        WalSegmentPlace next,
        ReadOnlyMemory<byte> content,
        CancellationToken cancellationToken)
    {
        var (channel, term) = (held.Manifest.Channel, held.Manifest.Term);
        var lengthBytes = await snapshots.WriteAsync(channel, term, lsn, content, cancellationToken).ConfigureAwait(false);
        var entry = new WalSnapshotEntry(lsn, term, lengthBytes, next.Lsn, next.Offset);
        await CopyOnlySnapshotAsync(List(held.Manifest, entry), cancellationToken).ConfigureAwait(false);
        var change = await fence.ChangeAsync(held, manifest => List(manifest, entry), cancellationToken).ConfigureAwait(false);
        await sweep.DeleteDroppedAsync(change, profile, cancellationToken).ConfigureAwait(false);
        return change.Now;
    }

    /// <summary>Drops the segments that may go from the manifest, up to the end of a page, and then deletes them.</summary>
    /// <exception cref="WalFencedException">Another opener has the channel.</exception>
    /// <exception cref="WalFaultedException">
    /// The storage did not answer; what the manifest has dropped and is not deleted is litter.
    /// </exception>
    public async Task<(WalTrim Trim, VersionedManifest Now)> TrimAsync(
        VersionedManifest held,
        LogProfile profile,
        long neededFromLsn,
        long heldFromLsn,
        bool byAgeAndSize,
        CancellationToken cancellationToken)
    {
        var (now, limits) = (time.GetUtcNow(), byAgeAndSize ? options : null);

        // Others release pins, which the holder's own copy does not show: by that alone it would see no reason to write.
        var there = await fence.ReadHeldAsync(held.Manifest, cancellationToken).ConfigureAwait(false);
        var paged = await OldestPages.ReadAsync(reader.Pages, there.Manifest, cancellationToken).ConfigureAwait(false);
        var trimmed = Trim(there.Manifest);
        if (trimmed.FirstLsn > there.Manifest.FirstLsn)
        {
            await CopyOnlySnapshotAsync(trimmed, cancellationToken).ConfigureAwait(false);
        }

        var lastGone = await LastGoneAsync(there.Manifest, trimmed, cancellationToken).ConfigureAwait(false);
        var from = there.Manifest;
        var change = await fence.ChangeAsync(there, Change, cancellationToken, byAgeAndSize ? null : KeepAsync).ConfigureAwait(false);
        await sweep.DeleteDroppedAsync(change, profile, cancellationToken, paged).ConfigureAwait(false);
        var gone = Dropped(change.From, change.Now.Manifest);
        return (new WalTrim(gone.Count, gone.Sum(s => s.Bytes), change.Now.Manifest.FirstLsn), change.Now);

        WalManifest Change(WalManifest manifest)
        {
            from = manifest;
            return WithLastGone(Trim(manifest), lastGone);
        }

        async Task<WalManifest> KeepAsync(WalManifest next)
        {
            await removals.ChangeAsync(next.Channel, row => row.WithSegments(from, Dropped(from, next)), cancellationToken)
                .ConfigureAwait(false);
            return next;
        }

        List<KeptSegment> Dropped(WalManifest before, WalManifest after) =>
        [
            .. before.Segments.Concat(paged.DroppedBy(after, SegmentList.Written))
                .OfType<WalSegment>().Where(s => s.FirstLsn < after.FirstLsn).Select(KeptSegment.Of),
        ];

        WalManifest Trim(WalManifest manifest) => paged.Trim(manifest, m => WalRetention.Trim(m, neededFromLsn, limits, now, heldFromLsn));
    }

    /// <summary>Drops the snapshots below <paramref name="lsn"/>, once the newest, which is not below it, has been read back.</summary>
    /// <exception cref="WalFencedException">Another opener has the channel.</exception>
    /// <exception cref="WalFaultedException">The storage did not answer, or the newest cannot be read.</exception>
    public async Task<VersionedManifest> DropSnapshotsAsync(
        VersionedManifest held, LogProfile profile, long lsn, CancellationToken cancellationToken)
    {
        if (held.Manifest.Snapshots is not [var oldest, .., var newest] || oldest.Lsn >= lsn || newest.Lsn < lsn)
        {
            return held;
        }

        try
        {
            await snapshots.ReadAsync(held.Manifest.Channel, newest, cancellationToken).ConfigureAwait(false);
        }
        catch (Exception e) when (e is WalFormatException or WalBlobMissingException)
        {
            throw new WalFaultedException(
                $"Snapshot '{newest.BlobName(held.Manifest.Channel)}' cannot be read, so older snapshots are kept.", e);
        }

        var change = await fence.ChangeAsync(
            held,
            m => m.Snapshots[0].Lsn >= lsn ? m : m with { Snapshots = [.. m.Snapshots.SkipWhile(s => s.Lsn < lsn)] },
            cancellationToken).ConfigureAwait(false);
        await sweep.DeleteDroppedAsync(change, profile, cancellationToken).ConfigureAwait(false);
        return change.Now;
    }

    private Task CopyOnlySnapshotAsync(WalManifest next, CancellationToken ct) =>
        next is { FirstLsn: > 1, Snapshots: [var only] } ? snapshots.CopyAsync(next.Channel, only, ct) : Task.CompletedTask;

    // While it can still be read.
    private async Task<LogPosition?> LastGoneAsync(WalManifest before, WalManifest after, CancellationToken cancellationToken)
    {
        try
        {
            return after.FirstLsn == before.FirstLsn
                ? before.LastGone
                : await reader.PositionAsync(before.Channel, after.FirstLsn - 1, cancellationToken).ConfigureAwait(false);
        }
        catch (WalDamagedException)
        {
            // It is about to be deleted: that it is damaged costs nobody more than a new copy, if his ends with it.
            return null;
        }
    }

    // What was worked out for another beginning says nothing of this one.
    private static WalManifest WithLastGone(WalManifest manifest, LogPosition? lastGone) =>
        lastGone?.Lsn == manifest.FirstLsn - 1 && manifest.LastGone != lastGone ? manifest with { LastGone = lastGone } : manifest;

    private WalManifest List(WalManifest manifest, WalSnapshotEntry entry) =>
        manifest.SnapshotLsn >= entry.Lsn
            ? manifest
            : manifest with { Snapshots = [.. manifest.Snapshots.Append(entry).TakeLast(options.SnapshotsKept)] };
}
