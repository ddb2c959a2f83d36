using Baton.Core.Cluster;
using Baton.Core.Metadata;
using Baton.Core.Runtime.Time;
using Baton.Storage.Wal;
using Baton.Storage.Wal.Reads;
using Baton.Storage.Wal.Store;
using BitFaster.Caching.Lru;

namespace Baton.Node.Metadata;

/// <summary>Decodes a snapshot of the metadata log; null if it cannot be used.</summary>
internal delegate ReplayStart? DecodeReplayStart(WalSnapshot snapshot);

/// <summary>A state from which the metadata log can be replayed.</summary>
/// <param name="State">The state.</param>
/// <param name="Tick">The time tick of its last record. It is 0 in an empty state, and in one that a repair took from memory.</param>
/// <param name="Place">A batch shortly before the next record; zeros if none is known.</param>
internal sealed record ReplayStart(MetadataState State, long Tick, (long Lsn, long Offset) Place);

/// <summary>Loads the metadata log's snapshots, and remembers their times, which only their content tells.</summary>
internal sealed class ReplayStarts(WalStore store, DecodeReplayStart decode)
{
    private readonly ClassicLru<SnapshotId, DateTimeOffset> _times = new(4 * HistorySnapshots.MaxCount);

    /// <summary>Stands for the empty state before the log's first record.</summary>
    public static SnapshotId Beginning { get; } = new(0, 0);

    /// <summary>Null if the snapshot cannot be read.</summary>
    public async Task<ReplayStart?> LoadAsync(SnapshotId id, CancellationToken ct)
    {
        if (id == Beginning)
        {
            return new ReplayStart(MetadataState.Empty, Tick: 0, Place: default);
        }

        if (await store.ArchiveOf(MetadataChannel.Name).TryReadAsync(id, ct) is { } snapshot && decode(snapshot) is { } start)
        {
            return start;
        }

        _times.TryRemove(id);
        return null;
    }

    /// <summary>The earliest time that a replay from the snapshot gives exactly; null if there is none.</summary>
    public async Task<DateTimeOffset?> TimeOfAsync(ArchivedLog log, SnapshotId id, CancellationToken ct)
    {
        if (_times.TryGet(id, out var known))
        {
            return known;
        }

        if (await LoadAsync(id, ct) is not { } start
            || (start.Tick > 0 ? start.Tick : await NextTickAsync(log, id, ct)) is not { } tick)
        {
            return null;
        }

        return _times.GetOrAdd(id, _ => TimeTicks.ToInstant(tick));
    }

    private async Task<long?> NextTickAsync(ArchivedLog log, SnapshotId id, CancellationToken ct)
    {
        try
        {
            return await store.ArchiveOf(MetadataChannel.Name).ReadAsync(log, id.Lsn + 1, place: default, ct)
                .Select(next => (long?)next.Record.TimeTick).FirstOrDefaultAsync(tick => tick > 0, ct);
        }
        catch (Exception e) when (e is WalDamagedException or WalTrimmedException)
        {
            // No replay can start here, but one from a later snapshot can.
            return null;
        }
    }
}
