using System.Diagnostics.CodeAnalysis;
using Baton.Core.Log.Retention;
using Baton.Core.Log.Wal;
using Baton.Storage.Wal;

namespace Baton.Node.Log.Partitions;

/// <summary>
/// Erases a led partition's removed records at an operator's request. It takes only the steps of <see cref="PartitionCleanup"/> and of
/// the restore window, so a crash leaves what it leaves there, and a repeated request continues.
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "A semaphore whose wait handle is never asked for holds nothing to dispose.")]
internal sealed class PartitionErasure(ChannelLog log, PartitionCleanup cleanup, SalvageHold salvage, CleanupDependencies shared)
{
    private readonly SemaphoreSlim _lock = new(1, 1);

    /// <summary>Runs the partition's routine cleanup, or a requested erasure, while no other runs.</summary>
    public async Task LockedAsync(Func<Task> workAsync, CancellationToken ct)
    {
        await _lock.WaitAsync(ct);
        try
        {
            await workAsync();
        }
        finally
        {
            _lock.Release();
        }
    }

    /// <summary>What is kept now, and why. Call it under the lock.</summary>
    public async Task<ErasureResult> DescribeAsync(CancellationToken ct)
    {
        await salvage.RefreshAsync(ct);
        await log.Removals.RefreshAsync(ct);
        var holds = await log.LockedAsync(log.Holds, ct: ct);
        var (open, manifest) = (log.Storage.OpenSegment, log.Storage.Manifest);
        var rule = manifest.ErasureRuleAt(shared.Time.GetUtcNow(), holds.Concat(salvage.Holds));
        if (await HasOnlyGapsBelowAsync(rule.StartLsn, ct))
        {
            rule = rule with { StartLsn = manifest.FirstStoredLsn };
        }

        var unfolded = await shared.Store.Pages.UnfoldAtAsync(manifest, [open.FirstLsn, .. rule.Boundaries], ct);
        var listed = (unfolded.Compacted?.Segments ?? []).Select(s => BlobsOf(s, isCompacted: true))
            .Concat(unfolded.Segments.Where(s => s.LastLsn < open.FirstLsn).Append(open).Select(s => BlobsOf(s, isCompacted: false)));
        var kept = rule.Explain(listed, log.Removals.Kept is { } window ? (window.Bytes, window.Until) : null);

        // A replaced leader knows nothing of later removals.
        await log.ConfirmTermAsync(ct);
        return new ErasureResult(0, kept, manifest.FirstWantedLsn, manifest.Start.IsPartial, manifest.CompactedLsn)
        {
            CanUndo = log.Removals.CanUndo && kept.Count > 0,
        };
    }

    /// <summary>Erases all that no hold keeps, without the node's budget. Call it under the lock.</summary>
    public async Task<ErasureResult> EraseAsync(CancellationToken ct)
    {
        var before = await DescribeAsync(ct);

        // First, so that the trims delete their blobs instead of handing them to the window.
        await log.Removals.EraseAllAsync(ct);
        for (var isTrimming = true; isTrimming;)
        {
            var firstLsns = (log.FirstLsn, log.Storage.Manifest.FirstLsn);
            await cleanup.EraseNowAsync(ct);
            isTrimming = firstLsns != (log.FirstLsn, log.Storage.Manifest.FirstLsn)
                && (log.FirstLsn < before.StartLsn || log.Storage.Manifest.FirstLsn <= before.CompactedLsn);
        }

        // An earlier leader may have died before it deleted what it had dropped.
        await shared.Store.SweepAsync(log.Name, LogProfile.Default, ct);
        var after = await DescribeAsync(ct);
        return after with { ErasedBytes = Math.Max(0, before.ErasableBytes() - after.ErasableBytes()) };
    }

    /// <summary>An imported, restored or partly copied log begins with offsets whose records it never had.</summary>
    private async Task<bool> HasOnlyGapsBelowAsync(long startLsn, CancellationToken ct)
    {
        try
        {
            return log.FirstLsn < startLsn && await log.AllRecordsAsync(log.FirstLsn, log.LastDurableLsn, ct)
                .TakeWhile(e => e.FirstLsn < startLsn)
                .AllAsync(e => e.Record.Type is WalRecordType.Gap or WalRecordType.Hole or WalRecordType.TxnRollback, ct);
        }
        catch (WalDamagedException e)
        {
            // A damaged blob may have records, and can still be erased.
            log.ReportReadFailure(e, log.FirstLsn);
            return false;
        }
    }

    private static StoredBlobs BlobsOf(WalExtent extent, bool isCompacted) =>
        new(extent.FirstLsn, extent.LastLsn!.Value, extent.LengthBytes ?? 0, isCompacted);
}
