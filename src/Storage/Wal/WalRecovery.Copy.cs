using Baton.Core.Wal;

namespace Baton.Storage.Wal;

/// <content>With a copy at hand, of which only the last batch and what is behind it are fetched.</content>
internal sealed partial class WalRecovery
{
    /// <summary>
    /// Hands on what <paramref name="replay"/> wants, and finds where the tail ends now. It goes on behind <paramref name="before"/>,
    /// unless a snapshot is further.
    /// </summary>
    /// <remarks>
    /// The copy is believed because its last batch stands in the log, byte for byte: whoever wrote it had all that is before it, and so
    /// has who copied it. Where it stands follows from the lengths of the batches before it. A place that is wrong, since a batch was
    /// copied in parts, is no batch's beginning, or not that one's.
    /// </remarks>
    /// <exception cref="InvalidDataException">The copy is not the log's. The state is of no use.</exception>
    /// <exception cref="WalDamagedException">The state cannot be rebuilt, or the end not found, or the copy is not the log's.</exception>
    public async Task<WalRecovered> ReplayAsync(
        WalManifest manifest, WalReplay replay, WalCopy copy, WalRecovered? before, CancellationToken cancellationToken)
    {
        ThrowIfGap(manifest);
        var damaged = new List<WalSnapshotEntry>(before?.DamagedSnapshots.Intersect(manifest.Snapshots) ?? []);
        var next = before?.NextLsn ?? 0;
        if (next < manifest.FirstLsn || (manifest.Snapshots is [.., var newest] && newest.Lsn >= next))
        {
            var restored = await RestoreAsync(manifest, replay, damaged, cancellationToken).ConfigureAwait(false);
            next = restored?.Lsn + 1 ?? Math.Max(next, manifest.FirstLsn);
        }

        if (await TakeAsync(manifest, copy, next, replay, cancellationToken).ConfigureAwait(false) is not { } last)
        {
            return await ReplayAsync(manifest, replay, new WalRecovered(next, null, damaged), cancellationToken).ConfigureAwait(false);
        }

        var reader = new WalSegmentReader(storage, retry, manifest.Channel, last.Segment, last.Place, rangeBytes);
        await using var closing = reader.ConfigureAwait(false);
        WalRawBatch? there;
        do
        {
            there = await reader.NextAsync(WalBatchForm.Raw, cancellationToken).ConfigureAwait(false);
        }
        while (there?.LastLsn < last.Batch.LastLsn);

        if (there is null || !there.Bytes.Span.SequenceEqual(last.Batch.Bytes.Span))
        {
            throw NotInLog(last.Batch);
        }

        // Whoever reads on begins here: the opening, when it has sealed the tail.
        index.Note(last.Segment.BlobName(manifest.Channel), reader.Place);
        next = there.LastLsn + 1;
        var read = await ReadAsync(manifest, last.Segment, reader, next, replay.OnRecord, cancellationToken).ConfigureAwait(false);
        var recovered = new WalRecovered(read.LastLsn + 1 ?? next, read, damaged);
        return last.Segment == manifest.Tail
            ? recovered
            : await ReplayAsync(manifest, replay, recovered, cancellationToken).ConfigureAwait(false);
    }

    // The last batch, and where it stands; null when the copy has nothing from that LSN on.
    private async Task<CopiedBatch?> TakeAsync(
        WalManifest manifest, WalCopy copy, long fromLsn, WalReplay replay, CancellationToken cancellationToken)
    {
        // From where a batch is known to begin, so that the lengths lead from there to the last.
        var begin = manifest.Segments.LastOrDefault(s => s.FirstLsn <= fromLsn) is { } segment
            ? StartOf(manifest, segment, fromLsn).Lsn
            : fromLsn;
        CopiedBatch? last = null;
        await foreach (var batch in copy(begin, cancellationToken).ConfigureAwait(false))
        {
            last = Locate(manifest, batch, last);
            if (batch.LastLsn < fromLsn)
            {
                continue;
            }

            foreach (var entry in WalBatchCodec.Decode(batch.Bytes).Between(fromLsn, long.MaxValue, batch.Term))
            {
                await replay.OnRecord(entry).ConfigureAwait(false);
            }
        }

        return last?.Batch.LastLsn >= fromLsn ? last : null;
    }

    private CopiedBatch Locate(WalManifest manifest, WalRawBatch batch, CopiedBatch? before)
    {
        if (before is not null && !(before.Segment.LastLsn < batch.FirstLsn))
        {
            var behind = new WalSegmentPlace(batch.FirstLsn, before.Place.Offset + before.Batch.Bytes.Length);
            return new CopiedBatch(batch, before.Segment, before.Place.Lsn == before.Batch.FirstLsn ? behind : before.Place);
        }

        var segment = manifest.Segments.LastOrDefault(s => s.FirstLsn <= batch.FirstLsn && s.Term == batch.Term) ?? throw NotInLog(batch);
        var start = StartOf(manifest, segment, batch.FirstLsn);
        return new CopiedBatch(
            batch, segment, start.Offset == 0 ? start with { Offset = segment.HeaderSizeBytes(manifest.Channel) } : start);
    }

    private static InvalidDataException NotInLog(WalRawBatch batch) =>
        new($"the replica's batch of LSN {batch.FirstLsn} to {batch.LastLsn} and term {batch.Term} is not in the log");

    /// <summary>A batch of a copy.</summary>
    /// <param name="Batch">The batch.</param>
    /// <param name="Segment">The segment that has it.</param>
    /// <param name="Place">Where it begins there, or a batch before it where that is not known.</param>
    private sealed record CopiedBatch(WalRawBatch Batch, WalSegment Segment, WalSegmentPlace Place);
}
