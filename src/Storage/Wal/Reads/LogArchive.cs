using System.Runtime.CompilerServices;
using Baton.Core.Log.Wal;
using Baton.Core.Metadata;
using Baton.Storage.Wal.Calls;
using Baton.Storage.Wal.JournalReads;
using Baton.Storage.Wal.Segments;

namespace Baton.Storage.Wal.Reads;

/// <summary>A log's snapshots, whether its manifest lists them or not, and the records after them.</summary>
/// <remarks>Every method throws <see cref="WalFaultedException"/> if the storage does not respond.</remarks>
public sealed class LogArchive
{
    private readonly string _channel;
    private readonly WalDependencies _wal;
    private readonly WalSnapshots _snapshots;
    private readonly WalLogReader _reader;
    private readonly UnflushedTailReader _tails;

    internal LogArchive(string channel, WalDependencies wal, WalSnapshots snapshots, WalLogReader reader, UnflushedTailReader tails)
    {
        _channel = channel;
        _wal = wal;
        _snapshots = snapshots;
        _reader = reader;
        _tails = tails;
    }

    /// <summary>All snapshots, including any that a crash has left incomplete. Azure bills a listing as a write.</summary>
    public async Task<IReadOnlyList<SnapshotId>> ListAsync(CancellationToken ct)
    {
        var names = await _wal.Retry.RunAsync("list blobs", token => _wal.Storage.Snapshots.ListAsync(_channel + "/", token), ct)
            .ConfigureAwait(false);
        return [.. names.Select(IdOf).OfType<SnapshotId>().Distinct()];
    }

    /// <summary>Null if it is missing, incomplete or damaged.</summary>
    public Task<WalSnapshot?> TryReadAsync(SnapshotId id, CancellationToken ct) =>
        _snapshots.TryReadUnlistedAsync(_channel, EntryOf(id), ct);

    /// <summary>Deletes a snapshot with its copy.</summary>
    public async Task DeleteAsync(SnapshotId id, CancellationToken ct)
    {
        var name = EntryOf(id).BlobName(_channel);
        foreach (var blob in (string[])[name + WalSnapshots.CopySuffix, name])
        {
            await _wal.Retry.RunAsync("delete a blob", token => _wal.Storage.Snapshots.DeleteAsync(blob, token), ct).ConfigureAwait(false);
        }
    }

    /// <summary>What can be replayed of the log that has <paramref name="manifest"/>.</summary>
    /// <exception cref="WalDamagedException">The removals row cannot be decoded.</exception>
    public async Task<ArchivedLog> OpenAsync(WalManifest manifest, CancellationToken ct)
    {
        var removals = manifest.RepairGaps is null
            ? WalRemovals.None
            : await new RemovalsClient(_wal.Storage.Removals, _wal.Retry).ReadAsync(_channel, ct).ConfigureAwait(false);
        return new ArchivedLog(manifest, removals);
    }

    /// <summary>
    /// The records from <paramref name="fromLsn"/> to the log's end, or to the first one that a repair has found lost. They bypass the
    /// leader's cache.
    /// </summary>
    /// <param name="log">The log, recently opened.</param>
    /// <param name="fromLsn">The first LSN.</param>
    /// <param name="place">A batch at or before it, as a snapshot has noted it; zeros for none.</param>
    /// <param name="ct">Gives up.</param>
    /// <exception cref="WalTrimmedException">The next record is deleted.</exception>
    /// <exception cref="WalDamagedException">The next record cannot be read.</exception>
    public async IAsyncEnumerable<(long Lsn, WalRecord Record)> ReadAsync(
        ArchivedLog log, long fromLsn, (long Lsn, long Offset) place, [EnumeratorCancellation] CancellationToken ct)
    {
        var manifest = log.Manifest;
        _reader.Note(manifest);

        // A repair moves batches.
        if (manifest.RepairGaps is null)
        {
            _reader.NotePlace(manifest, place.Lsn, place.Offset);
        }

        var batches = log.IsBeforeLoss(fromLsn) ? ReadKeptAsync(log, fromLsn, ct)
            : manifest.IsJournalled ? ReadJournalledAsync(manifest, fromLsn, ct)
            : _reader.StoredBatchesAsync(WalReadKind.Replay, _channel, fromLsn, long.MaxValue, ct);
        await foreach (var batch in batches.ConfigureAwait(false))
        {
            foreach (var (lsn, record) in WalBatchCodec.RecordsFrom(batch.Bytes, fromLsn))
            {
                yield return (lsn, record);
            }
        }
    }

    /// <summary>The batches from the one that holds <paramref name="fromLsn"/>, of a log whose tail is in a journal.</summary>
    internal async IAsyncEnumerable<WalRawBatch> ReadJournalledAsync(
        WalManifest manifest, long fromLsn, [EnumeratorCancellation] CancellationToken ct)
    {
        // The tail is read first, so the own log has at least what precedes it.
        var tail = await _tails.ReadAsync(manifest, ct).ConfigureAwait(false);
        var before = tail is null
            ? _reader.BatchesAsync(WalReadKind.Batches, _channel, fromLsn, long.MaxValue, ct)
            : _reader.StoredBatchesAsync(WalReadKind.Replay, _channel, fromLsn, tail.FlushedLsn, ct);
        await foreach (var batch in before.ConfigureAwait(false))
        {
            fromLsn = batch.LastLsn + 1;
            yield return batch;
        }

        if (fromLsn <= tail?.FlushedLsn)
        {
            var blob = manifest.Tail?.BlobName(_channel) ?? "none";
            throw new WalDamagedException(_channel, blob, 0, fromLsn, tail.FlushedLsn, "flushed records are missing");
        }

        foreach (var batch in tail?.Batches.Where(batch => batch.LastLsn >= fromLsn) ?? [])
        {
            yield return batch;
        }
    }

    private IAsyncEnumerable<WalRawBatch> ReadKeptAsync(ArchivedLog log, long fromLsn, CancellationToken ct) =>
        log.KeptFrom(fromLsn).ToAsyncEnumerable()
            .SelectMany(kept => _reader.SegmentAsync(WalReadKind.Replay, _channel, kept.ToSegment(), Math.Max(fromLsn, kept.FirstLsn), ct));

    private static WalSnapshotEntry EntryOf(SnapshotId id) => new(id.Lsn, id.Term, LengthBytes: 0, NextBatchLsn: 0, NextBatchOffset: 0);

    private SnapshotId? IdOf(string name)
    {
        var numbers = BlobNames.Numbers(_channel, name, BlobNames.SnapshotSuffix)
            ?? BlobNames.Numbers(_channel, name, BlobNames.SnapshotSuffix + WalSnapshots.CopySuffix);
        return numbers is [var lsn, var term] ? new SnapshotId(lsn, term) : null;
    }
}
