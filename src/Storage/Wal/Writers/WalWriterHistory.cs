using Baton.Core.Topics;
using Baton.Storage.Wal.Manifests;

namespace Baton.Storage.Wal.Writers;

/// <summary>Snapshots, retention and compaction, which are the same for every writer.</summary>
/// <remarks>
/// Each throws <see cref="WalFencedException"/> if another opener has the channel, and <see cref="ObjectDisposedException"/> if the writer
/// was closed. After a <see cref="WalFaultedException"/> or a cancellation the change is made or not, and it is safe to repeat.
/// </remarks>
public static class WalWriterHistory
{
    /// <summary>Makes <paramref name="content"/> the channel's current snapshot, unless that is at this LSN or a later one.</summary>
    /// <exception cref="ArgumentException">The LSN is not durable, or the content is too long.</exception>
    public static async Task WriteSnapshotAsync(this IWalWriter writer, long lsn, ReadOnlyMemory<byte> content, CancellationToken ct)
    {
        var segments = await writer.SegmentsAsync(isWhole: true, ct).ConfigureAwait(false);
        await segments.WriteSnapshotAsync(lsn, content, ct).ConfigureAwait(false);
    }

    /// <summary>Deletes segments that are too old or too many, below every snapshot, pin and <paramref name="neededFromLsn"/>.</summary>
    public static async Task<WalTrim> TrimAsync(this IWalWriter writer, long neededFromLsn, CancellationToken ct)
    {
        var segments = await writer.SegmentsAsync(isWhole: true, ct).ConfigureAwait(false);
        return await segments.TrimAsync(neededFromLsn, long.MaxValue, byAgeAndSize: true, ct).ConfigureAwait(false);
    }

    /// <summary>Deletes the segments that are given up or compacted, and older snapshots that would keep them.</summary>
    /// <param name="writer">The writer.</param>
    /// <param name="neededFromLsn">The lowest LSN that a consumer still needs.</param>
    /// <param name="heldFromLsn">Records from here on stay although they were given up. Their compacted form is enough.</param>
    /// <param name="ct">Gives up.</param>
    public static async Task<WalTrim> EraseAsync(this IWalWriter writer, long neededFromLsn, long heldFromLsn, CancellationToken ct)
    {
        var segments = await writer.SegmentsAsync(isWhole: false, ct).ConfigureAwait(false);
        return await segments.TrimAsync(neededFromLsn, heldFromLsn, byAgeAndSize: false, ct).ConfigureAwait(false);
    }

    /// <summary>Brings all durable records into the log's own segments, so that other processes need not scan a journal.</summary>
    public static Task FlushToSegmentsAsync(this IWalWriter writer, CancellationToken ct) => writer.SegmentsAsync(isWhole: true, ct);

    /// <summary>Begins a pass of compaction. One at a time.</summary>
    public static async Task<WalCompaction> BeginCompactionAsync(this IWalWriter writer, CancellationToken ct)
    {
        var segments = await writer.SegmentsAsync(isWhole: false, ct).ConfigureAwait(false);
        return await segments.BeginCompactionAsync(ct).ConfigureAwait(false);
    }

    /// <summary>Raises <see cref="WalManifest.RemovedTombstoneLsn"/>, before the log is filled from a compacted one.</summary>
    public static Task NoteRemovedTombstoneAsync(this IWalWriter writer, long lsn, CancellationToken ct) =>
        writer.ChangeAsync(m => m.RemovedTombstoneLsn >= lsn ? m : m with { RemovedTombstoneLsn = lsn }, ct);

    /// <summary>Raises <see cref="WalManifest.PrimaryBaseLsn"/>.</summary>
    public static Task NotePrimaryBaseAsync(this IWalWriter writer, long lsn, CancellationToken ct) =>
        writer.ChangeAsync(m => m.PrimaryBaseLsn >= lsn ? m : m with { PrimaryBaseLsn = lsn }, ct);

    /// <summary>Gives up the records below <paramref name="start"/>. They stay stored until a trim finds that nobody needs them.</summary>
    public static Task GiveUpBelowAsync(this IWalWriter writer, LogStart start, CancellationToken ct) =>
        MoveStartAsync(writer, start, mayGoBack: false, ct);

    /// <summary>As <see cref="GiveUpBelowAsync"/>, but also backwards: a mirrored log begins where its source does.</summary>
    public static Task BeginAtAsync(this IWalWriter writer, LogStart start, CancellationToken ct) =>
        MoveStartAsync(writer, start, mayGoBack: true, ct);

    private static Task MoveStartAsync(IWalWriter writer, LogStart start, bool mayGoBack, CancellationToken ct)
    {
        var lsn = start.Lsn;
        ArgumentOutOfRangeException.ThrowIfGreaterThan(lsn, writer.LastDurableLsn + 1, nameof(start));
        return writer.ChangeAsync(m => Stays(m) ? m : m with { WantedFromLsn = lsn, WantedStart = start }, ct);

        // The log has never had the records below a partial start.
        bool Stays(WalManifest m) => m.WantedFromLsn == lsn
            ? start.IsPartial || !m.Start.IsPartial
            : m.WantedFromLsn > lsn && (!mayGoBack || m.Start.IsPartial);
    }
}
