using Baton.Storage.Wal.JournalFormats;
using Baton.Storage.Wal.JournalReads;

namespace Baton.Storage.Wal.Takeover;

/// <content>
/// A log whose checkpoints carry an <see cref="UnflushedTail"/>. Its new leader continues from its replica, and has no backlog.
/// <code>
/// the successor finds                                 and reads
/// a tail, and its replica has all that is flushed     nothing more
/// a tail, and its replica is older                    the own log after the replica, or after the newest snapshot
/// no tail in the last tenure                          the tail of the tenure before, and what both wrote after it
/// no tail, or a gap after it                          the newest snapshot, the own log and all tenures, as for any channel
/// an own log that ends before the tail begins         nothing: the log is damaged
/// a replica that is ahead of the tail                 nothing: a later term has the log, or it is damaged
/// </code>
/// </content>
internal sealed partial class JournalTakeover
{
    // They run beside the other channels, since they may have to load large snapshots. They never fail.
    private readonly Dictionary<OpenRequest, Task> _tailOpenings = [];

    private bool TryOpenFromTail(OpenRequest request, WalManifest manifest, List<TenureEnd> ends)
    {
        if (UnflushedTailReader.TailOf(manifest, ends) is not { } tail)
        {
            return false;
        }

        _tailOpenings.Add(request, TryAsync(request, () => OpenFromTailAsync(request, manifest, tail)));
        return true;
    }

    private async Task<bool> OpenFromTailAsync(OpenRequest request, WalManifest manifest, UnflushedTail tail)
    {
        shared.Logs.Index.Restore(request.Channel, tail.SeekIndex);
        var resumeLsn = request.Replay.Resume?.Invoke(manifest);
        var lastLsn = (resumeLsn ?? 0) - 1;
        if (lastLsn < tail.FlushedLsn)
        {
            // The last leader may have flushed to a new segment after the manifest was read, and before it was fenced.
            manifest = await shared.Wal.ReadManifestAsync(request.Channel, node.Stop).ConfigureAwait(false) ?? manifest;
            (manifest, lastLsn) = await ReplayAsync(request, manifest, resumeLsn).ConfigureAwait(false);
        }

        if (lastLsn < tail.FlushedLsn)
        {
            var blob = manifest.Tail?.BlobName(request.Channel) ?? "none";
            var damage = new WalDamagedException(request.Channel, blob, 0, lastLsn + 1, tail.FlushedLsn, "flushed records are missing");
            throw await UnlessFencedAsync(request, damage).ConfigureAwait(false);
        }

        if (lastLsn > tail.LastLsn)
        {
            var damage = new WalDamagedException(
                request.Channel, JournalFormat.Folder, 0, tail.LastLsn + 1, lastLsn, "the log ends before this node's replica");
            throw await UnlessFencedAsync(request, damage).ConfigureAwait(false);
        }

        foreach (var batch in tail.Batches.Where(batch => batch.LastLsn > lastLsn))
        {
            await ReplayStep.ReplayAsync(request.Replay, batch, lastLsn).ConfigureAwait(false);
        }

        Open(new Replayed(request, manifest, tail.FlushedLsn, tail.LastLsn, new JournalWindows(null)), tail.Batches);
        return true;
    }
}
