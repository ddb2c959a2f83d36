using Baton.Core.Cluster;
using Baton.Core.Metadata;
using Baton.Core.Metadata.Topics;
using Baton.Node.Cluster;
using Baton.Node.Runtime.Settings;
using Baton.Storage.Wal;
using Baton.Storage.Wal.Reads;
using Baton.Storage.Wal.Store;
using Microsoft.Extensions.Options;

namespace Baton.Node.Metadata;

/// <summary>
/// Deletes the metadata log's snapshots that neither its manifest nor <see cref="MetadataHistory"/> needs. Nothing else deletes them. The
/// blobs are the only durable state, so a crash at any step only leaves some for the next leader to delete.
/// </summary>
internal sealed class HistoryRetention(
    WalStore store,
    ReplayStarts starts,
    TopicPolicies policies,
    ControlPlaneClient controlPlane,
    IOptions<NodeSettings> node,
    TimeProvider time) : IDisposable
{
    private readonly SemaphoreSlim _pruning = new(1, 1);

    /// <summary>Listings are billed, so there is one a term. The manifest shows the snapshots that follow.</summary>
    private HashSet<SnapshotId> _stored = [];
    private long _listedTerm;

    /// <summary>The leader calls it after each snapshot. Returns the lowest LSN that the history needs of the log.</summary>
    /// <param name="metadata">The log.</param>
    /// <param name="mayHaveOrphans">A write may have failed since the last call.</param>
    /// <param name="ct">Gives up, as a crash would.</param>
    /// <exception cref="WalFaultedException">The storage did not respond.</exception>
    public async Task<long> PruneAsync(MetadataLog metadata, bool mayHaveOrphans, CancellationToken ct)
    {
        await _pruning.WaitAsync(ct);
        try
        {
            var manifest = metadata.Log.Storage.Manifest;
            var archive = store.ArchiveOf(MetadataChannel.Name);
            if (mayHaveOrphans || _listedTerm != manifest.Term)
            {
                _stored = [.. await archive.ListAsync(ct)];
                _listedTerm = manifest.Term;
            }

            var log = await archive.OpenAsync(manifest, ct);
            if (log.IsKeptOnlyBefore(NeededFromMs(metadata.Head)))
            {
                // All that is kept from before the repair has left the window.
                await store.Removed.RestartAsync(metadata.Log.Storage, ct);
                log = await archive.OpenAsync(manifest, ct);
            }

            var listed = manifest.Snapshots.Select(s => new SnapshotId(s.Lsn, s.Term)).ToList();
            _stored.UnionWith(listed);

            // The others may yet come into the manifest.
            var settled = _stored.Where(s => s.Term < manifest.Term || (s.Term == manifest.Term && s.Lsn <= manifest.SnapshotLsn)).ToList();
            var replayable = HistorySnapshots.Replayable(settled, log.FirstLsn);
            var oldest = await FindOldestNeededAsync(metadata, log, replayable, ct);
            var kept = HistorySnapshots.Thin(replayable.SkipWhile(s => oldest is not null && s != oldest), node.Value.SnapshotEveryRecords);
            foreach (var id in settled.Except(kept).Except(listed).OrderBy(s => s.Lsn))
            {
                await archive.DeleteAsync(id, ct);
                _stored.Remove(id);
            }

            return oldest?.Lsn + 1 ?? manifest.FirstLsn;
        }
        finally
        {
            _pruning.Release();
        }
    }

    public void Dispose() => _pruning.Dispose();

    /// <summary>The newest snapshot from before the window that has been read back; null if there is none.</summary>
    private async Task<SnapshotId?> FindOldestNeededAsync(
        MetadataLog metadata, ArchivedLog log, IReadOnlyList<SnapshotId> snapshots, CancellationToken ct)
    {
        var fromMs = NeededFromMs(metadata.Head);

        // The time index only saves reading those that are certainly too new.
        var newerLsn = metadata.Log.Index.Read(i => i.Ranges.Where(r => r.FirstAppendMs > fromMs).Min(r => (long?)r.FirstLsn));
        SnapshotId? oldest = null;
        foreach (var id in snapshots.TakeWhile(s => s.Lsn < (newerLsn ?? long.MaxValue)))
        {
            var takenAt = await starts.TimeOfAsync(log, id, ct);
            if (takenAt?.ToUnixTimeMilliseconds() > fromMs)
            {
                break;
            }

            oldest = takenAt is null ? oldest : id;
        }

        return oldest;
    }

    private long NeededFromMs(MetadataState state)
    {
        var windowMs = state.Restorable.All.Select(t => TopicPolicy.Of(t.Config, policies.Defaults).RestoreWindowMs)
            .Concat(state.Topics.Values.Select(t => TopicPolicy.Of(t.Config, policies.Defaults).RestoreWindowMs))
            .Append(policies.Defaults.RestoreWindowMs)
            .Max();
        var fromMs = time.GetUtcNow().ToUnixTimeMilliseconds() - Math.Min(windowMs, (long)controlPlane.RetainDeleted.TotalMilliseconds);

        // A running restore may still need the metadata of its time.
        var sources = state.Importing().Select(t => (t.Lifecycle as TopicLifecycle.Restoring)?.Source);
        return sources.Select(source => source?.At.ToUnixTimeMilliseconds() ?? fromMs).Append(fromMs).Min();
    }
}
