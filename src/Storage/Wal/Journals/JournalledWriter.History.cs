using Baton.Core.Log.Retention;
using Baton.Storage.Wal.Manifests;

namespace Baton.Storage.Wal.Journals;

/// <content>
/// Snapshots, retention and compaction.
/// Each throws <see cref="WalFencedException"/> if another opener has the channel, and <see cref="ObjectDisposedException"/> if the writer
/// was closed. After a <see cref="WalFaultedException"/> or a cancellation the change is made or not, and it is safe to repeat.
/// </content>
public sealed partial class JournalledWriter
{
    /// <summary>Makes <paramref name="content"/> the channel's current snapshot, unless that is at this LSN or a later one.</summary>
    /// <exception cref="ArgumentException">The LSN is not durable, or the content is too long.</exception>
    public async Task WriteSnapshotAsync(long lsn, ReadOnlyMemory<byte> content, CancellationToken ct)
    {
        var segments = await SegmentsAsync(isWhole: true, ct).ConfigureAwait(false);
        await segments.WriteSnapshotAsync(lsn, content, ct).ConfigureAwait(false);
    }

    /// <summary>Deletes segments that are too old or too many, below every snapshot, pin and <paramref name="neededFromLsn"/>.</summary>
    public async Task<WalTrim> TrimAsync(long neededFromLsn, CancellationToken ct)
    {
        var segments = await SegmentsAsync(isWhole: true, ct).ConfigureAwait(false);
        return await segments.TrimAsync(neededFromLsn, long.MaxValue, byAgeAndSize: true, ct).ConfigureAwait(false);
    }

    /// <summary>Deletes the segments that are given up or compacted, and older snapshots that would keep them.</summary>
    /// <param name="neededFromLsn">The lowest LSN that a consumer still needs.</param>
    /// <param name="heldFromLsn">Records from here on stay although they were given up. Their compacted form is enough.</param>
    /// <param name="ct">Gives up.</param>
    public async Task<WalTrim> EraseAsync(long neededFromLsn, long heldFromLsn, CancellationToken ct)
    {
        var segments = await SegmentsAsync(isWhole: false, ct).ConfigureAwait(false);
        return await segments.TrimAsync(neededFromLsn, heldFromLsn, byAgeAndSize: false, ct).ConfigureAwait(false);
    }

    /// <summary>Brings all durable records into the log's own segments, so that other processes need not scan a journal.</summary>
    public Task FlushToSegmentsAsync(CancellationToken ct) => SegmentsAsync(isWhole: true, ct);

    /// <summary>Begins a pass of compaction. One at a time.</summary>
    public async Task<WalCompaction> BeginCompactionAsync(CancellationToken ct)
    {
        var segments = await SegmentsAsync(isWhole: false, ct).ConfigureAwait(false);
        return await segments.BeginCompactionAsync(ct).ConfigureAwait(false);
    }

    /// <summary>Raises <see cref="WalManifest.RemovedTombstoneLsn"/>, before the log is filled from a compacted one.</summary>
    public Task NoteRemovedTombstoneAsync(long lsn, CancellationToken ct) =>
        ChangeAsync(m => m.RemovedTombstoneLsn >= lsn ? m : m with { RemovedTombstoneLsn = lsn }, ct);

    /// <summary>Raises <see cref="WalManifest.PrimaryBaseLsn"/>.</summary>
    public Task NotePrimaryBaseAsync(long lsn, CancellationToken ct) =>
        ChangeAsync(m => m.PrimaryBaseLsn >= lsn ? m : m with { PrimaryBaseLsn = lsn }, ct);

    /// <summary>Gives up the records below <paramref name="start"/>. They stay stored until a trim finds that nobody needs them.</summary>
    public Task GiveUpBelowAsync(LogStart start, CancellationToken ct) => MoveStartAsync(start, mayGoBack: false, ct);

    /// <summary>As <see cref="GiveUpBelowAsync"/>, but also backwards: a mirrored log begins where its source does.</summary>
    public Task BeginAtAsync(LogStart start, CancellationToken ct) => MoveStartAsync(start, mayGoBack: true, ct);

    private Task MoveStartAsync(LogStart start, bool mayGoBack, CancellationToken ct)
    {
        var lsn = start.Lsn;
        ArgumentOutOfRangeException.ThrowIfGreaterThan(lsn, LastDurableLsn + 1, nameof(start));
        return ChangeAsync(m => Stays(m) ? m : m with { WantedFromLsn = lsn, WantedStart = start }, ct);

        // The log has never had the records below a partial start.
        bool Stays(WalManifest m) => m.WantedFromLsn == lsn
            ? start.IsPartial || !m.Start.IsPartial
            : m.WantedFromLsn > lsn && (!mayGoBack || m.Start.IsPartial);
    }
}
