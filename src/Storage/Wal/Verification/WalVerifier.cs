using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using Baton.Core.Log.Wal;
using Baton.Storage.Wal.Calls;
using Baton.Storage.Wal.JournalReads;
using Baton.Storage.Wal.Pages;
using Baton.Storage.Wal.Reads;
using Baton.Storage.Wal.Segments;
using Microsoft.Extensions.Logging.Abstractions;

namespace Baton.Storage.Wal.Verification;

/// <summary>Looks at whole logs and reports everything that is wrong with them. Only reads.</summary>
[SuppressMessage("Design", "CA1001", Justification = "A semaphore whose wait handle is never asked for holds nothing to dispose.")]
public sealed class WalVerifier
{
    private readonly IWalStorage _storage;
    private readonly WalRetry _retry;
    private readonly WalSnapshots _snapshots;
    private readonly DirectoryClient _directory;
    private readonly WalLogReader _logs;
    private readonly SemaphoreSlim _verifying = new(1);
    private JournalSurvey? _survey;
    private WalDamagedException? _lostDirectory;

    /// <summary>The logs in <paramref name="storage"/>.</summary>
    /// <exception cref="InvalidOperationException">An option makes no sense.</exception>
    public WalVerifier(BatonStorage storage, WalOptions options, TimeProvider time)
        : this(new AzureWalStorage(storage), options, time)
    {
    }

    internal WalVerifier(IWalStorage storage, WalOptions options, TimeProvider time)
    {
        ArgumentNullException.ThrowIfNull(options);
        options.Validate();
        _storage = storage;
        _retry = new WalRetry(options, time);
        _snapshots = new WalSnapshots(storage, _retry);
        _directory = new DirectoryClient(storage, _retry) { IsLowLatency = true };
        var journals = new JournalReader(SegmentRouter.ByDirectory(storage, _directory), _retry, _directory);
        var wal = new WalDependencies(storage, _retry, options, time, NullLogger.Instance);
        _logs = new WalLogReader(storage, _retry, journals, new PageReader(wal, new PageRebuild(wal, writes: false)), options, time);
    }

    /// <summary>The channels that have a log, in order.</summary>
    /// <exception cref="WalFaultedException">The storage did not answer.</exception>
    public Task<IReadOnlyList<string>> ListChannelsAsync(CancellationToken cancellationToken) =>
        _retry.RunAsync("list the channels", _storage.ListChannelsAsync, cancellationToken);

    /// <summary>The channel's manifest, or null when it has no log.</summary>
    /// <exception cref="WalFaultedException">The storage did not answer.</exception>
    public async Task<WalManifest?> ReadManifestAsync(string channel, CancellationToken cancellationToken) =>
        (await _retry.RunAsync(
            "read the manifest", token => _storage.ReadManifestAsync(channel, token), cancellationToken).ConfigureAwait(false))?.Manifest;

    /// <summary>
    /// Reads the journalled ends of these logs in one pass, for the scans that follow. Those must use the manifests that this returns,
    /// which list what was flushed meanwhile, and name the present term and owner.
    /// </summary>
    /// <exception cref="WalFaultedException">The storage did not respond.</exception>
    public async Task<IReadOnlyList<WalManifest>> ReadJournalsAsync(
        IReadOnlyList<WalManifest> manifests, CancellationToken cancellationToken)
    {
        if (!manifests.Any(m => m.IsJournalled))
        {
            return manifests;
        }

        _lostDirectory = await _directory.FindDamageAsync(cancellationToken).ConfigureAwait(false);
        if (_lostDirectory is not null)
        {
            return manifests;
        }

        var journalled = manifests.Where(m => m.IsJournalled).ToList();
        _survey = await _logs.SurveyAsync(journalled, afterLsn: 0, cancellationToken).ConfigureAwait(false);
        var channels = journalled.ConvertAll(m => m.Channel);
        var newer = await _retry.RunAsync("read manifests", ct => _storage.ReadManifestsAsync(channels, ct), cancellationToken)
            .ConfigureAwait(false);
        var byChannel = newer.ToDictionary(m => m.Channel, StringComparer.Ordinal);
        return [.. manifests.Select(m => WithPresentLeader(byChannel.GetValueOrDefault(m.Channel, m)))];

        WalManifest WithPresentLeader(WalManifest manifest) =>
            _directory.Known.Channels.GetValueOrDefault(manifest.Channel) is [.., var present] && present.Term > manifest.Term
                ? manifest with { Term = present.Term, Owner = _directory.Known.Find(present.Journal)!.Owner }
                : manifest;
    }

    /// <summary>The newest snapshot that <paramref name="manifest"/> lists and that verifies; null if there is none.</summary>
    /// <exception cref="WalFaultedException">The storage did not respond.</exception>
    public async Task<WalSnapshot?> ReadSnapshotAsync(WalManifest manifest, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(manifest);
        foreach (var entry in manifest.Snapshots.OrderByDescending(s => s.Lsn))
        {
            try
            {
                return await _snapshots.ReadAsync(manifest.Channel, entry, cancellationToken).ConfigureAwait(false);
            }
            catch (Exception e) when (e is WalFormatException or WalBlobMissingException)
            {
                if (await _snapshots.TryReadCopyAsync(manifest.Channel, entry, cancellationToken).ConfigureAwait(false) is { } copy)
                {
                    return copy;
                }
            }
        }

        return null;
    }

    /// <summary>Reads the whole log that <paramref name="manifest"/> lists, as far as it goes now.</summary>
    /// <remarks>Calls run one at a time, in order. Begin all at once: those that must read a long journal again then share that.</remarks>
    /// <param name="manifest">The channel's manifest.</param>
    /// <param name="progress">Is told after each batch; null to tell nobody.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <exception cref="WalFaultedException">The storage did not answer.</exception>
    public async Task<WalVerification> VerifyAsync(
        WalManifest manifest, Action<WalVerifyProgress>? progress, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(manifest);
        var tally = new WalTally(manifest);
        await _verifying.WaitAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            await foreach (var scanned in ScanAsync(manifest, 1, long.MaxValue, _verifying, cancellationToken).ConfigureAwait(false))
            {
                tally.Add(scanned);
                progress?.Invoke(tally.Progress);
            }

            await foreach (var damage in VerifySnapshotsAsync(manifest, cancellationToken).ConfigureAwait(false))
            {
                tally.Add(damage);
            }
        }
        finally
        {
            _verifying.Release();
        }

        return tally.Result;
    }

    /// <summary>
    /// Batches and damages that have to do with LSNs from <paramref name="fromLsn"/> to <paramref name="throughLsn"/>, in the order of the
    /// log. Batches are whole: the first and the last may reach outside.
    /// </summary>
    /// <exception cref="WalFaultedException">The storage did not answer.</exception>
    public IAsyncEnumerable<WalScanned> ScanAsync(WalManifest manifest, long fromLsn, long throughLsn, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(manifest);
        return ScanAsync(manifest, fromLsn, throughLsn, slots: null, cancellationToken);
    }

    private async IAsyncEnumerable<WalScanned> ScanAsync(
        WalManifest manifest, long fromLsn, long throughLsn, SemaphoreSlim? slots, [EnumeratorCancellation] CancellationToken ct)
    {
        var unfolded = await _logs.Pages.UnfoldAsync(manifest, new(fromLsn, throughLsn) { NeedsIndexes = false }, ct).ConfigureAwait(false);
        var nextLsn = manifest.FirstLsnAfterSealed;
        await foreach (var scanned in ScanUnfoldedAsync(unfolded, fromLsn, throughLsn, slots, ct).ConfigureAwait(false))
        {
            nextLsn = Math.Max(nextLsn, scanned.Batch?.LastLsn + 1 ?? 0);
            yield return scanned;
        }

        if (manifest.IsJournalled && nextLsn <= throughLsn && _lostDirectory is { } lost)
        {
            var damage = new WalDamage(WalDamageKind.Unreadable, manifest.Channel, lost.Segment, 0, nextLsn, null, lost.Problem);
            yield return new WalScanned(new WalSegment(0, nextLsn), nextLsn, 0, 0, null, damage);
        }
    }

    private IAsyncEnumerable<WalScanned> ScanUnfoldedAsync(
        WalManifest manifest, long fromLsn, long throughLsn, SemaphoreSlim? slots, CancellationToken cancellationToken)
    {
        var uncompacted = ScanSegmentsAsync(manifest, fromLsn, throughLsn, cancellationToken);
        if (_survey is { } survey)
        {
            uncompacted = ThenJournalledAsync(
                uncompacted,
                survey.TailOf(manifest.Channel),
                lsn => survey.RetainedBatchesAsync(manifest.Channel, lsn, slots, cancellationToken),
                Math.Max(fromLsn, manifest.FirstLsnAfterSealed),
                throughLsn);
        }

        if (manifest.Compacted is not { } compacted)
        {
            return uncompacted;
        }

        // Until the next trim both have some LSNs, and both are shown: each is stored.
        var beginning = manifest with { Segments = compacted.Segments, FirstLsn = manifest.FirstStoredLsn };
        return ScanSegmentsAsync(beginning, fromLsn, throughLsn, cancellationToken).Concat(uncompacted);
    }

    // Journalled batches are in no segment: they are shown at offset 0 of one that stands for their term.
    private static async IAsyncEnumerable<WalScanned> ThenJournalledAsync(
        IAsyncEnumerable<WalScanned> stored, JournalTail tail, Func<long, IAsyncEnumerable<WalRawBatch>> from, long next, long throughLsn)
    {
        await foreach (var scanned in stored.ConfigureAwait(false))
        {
            next = Math.Max(next, (scanned.Batch?.LastLsn ?? scanned.Damage?.LastMissingLsn) + 1 ?? 0);
            yield return scanned;
        }

        var segment = new WalSegment(0, next);
        await foreach (var batch in from(next).TakeWhile(b => b.FirstLsn <= throughLsn).ConfigureAwait(false))
        {
            segment = segment.Term == batch.Term ? segment : new WalSegment(batch.Term, batch.FirstLsn);
            if (batch.FirstLsn > next)
            {
                yield return Damaged(tail.Missing(next, batch.FirstLsn - 1), next, batch.FirstLsn - 1);
            }

            yield return new WalScanned(segment, batch.FirstLsn, 0, batch.Bytes.Length, WalBatchCodec.Decode(batch.Bytes), null);
            next = batch.LastLsn + 1;
        }

        if (next <= throughLsn && tail.DamageAfter(next - 1) is { } damage)
        {
            yield return Damaged(damage, damage.FirstMissingLsn, damage.LastMissingLsn);
        }

        WalScanned Damaged(WalDamagedException e, long? firstLsn, long? lastLsn) =>
            new(segment, next, 0, 0, null, new(WalDamageKind.Unreadable, tail.Channel, e.Segment, e.Offset, firstLsn, lastLsn, e.Problem));
    }

    private async IAsyncEnumerable<WalScanned> ScanSegmentsAsync(
        WalManifest manifest, long fromLsn, long throughLsn, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var order = new WalOrder(manifest);
        foreach (var extent in manifest.Segments)
        {
            foreach (var wrong in order.Next(extent))
            {
                if (Concerns(wrong, fromLsn, throughLsn))
                {
                    yield return wrong;
                }
            }

            if (extent.FirstLsn > throughLsn || extent.LastLsn < fromLsn)
            {
                continue;
            }

            var segment = (WalSegment)extent;
            var scan = new WalSegmentScan(_storage, _retry, manifest.Channel, segment);
            await foreach (var scanned in scan.RunAsync(cancellationToken).ConfigureAwait(false))
            {
                if (scan.BlobMissing && await IsDroppedAsync(manifest.Channel, segment, cancellationToken).ConfigureAwait(false))
                {
                    break;
                }

                if (scanned.Lsn > throughLsn)
                {
                    break;
                }

                if (order.Next(scanned) is { } tick && Concerns(tick, fromLsn, throughLsn))
                {
                    yield return tick;
                }

                if (Concerns(scanned, fromLsn, throughLsn))
                {
                    yield return scanned;
                }
            }
        }
    }

    private static bool Concerns(WalScanned scanned, long fromLsn, long throughLsn)
    {
        var last = scanned.Batch?.LastLsn ?? (scanned.Damage is { FirstMissingLsn: not null } missing
            ? missing.LastMissingLsn ?? long.MaxValue
            : scanned.Lsn);
        return scanned.Lsn <= throughLsn && last >= fromLsn;
    }

    // Retention may delete a segment while this reads, and a takeover drops an open one without records: then the manifest no longer has
    // it, and nothing is wrong.
    private async Task<bool> IsDroppedAsync(string channel, WalSegment segment, CancellationToken cancellationToken)
    {
        var now = await ReadManifestAsync(channel, cancellationToken).ConfigureAwait(false);
        if (now is null || await _logs.Pages.ListsAsync(now, segment, cancellationToken).ConfigureAwait(false))
        {
            return false;
        }

        return segment.Pass > 0 || now.FirstLsn > segment.FirstLsn
            || (!segment.Sealed && now.Segments.Any(s => s.FirstLsn == segment.FirstLsn && s.Term > segment.Term));
    }

    private async IAsyncEnumerable<WalDamage> VerifySnapshotsAsync(
        WalManifest manifest, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        foreach (var snapshot in manifest.Snapshots)
        {
            if (await ProblemAsync(manifest.Channel, snapshot, cancellationToken).ConfigureAwait(false) is not { } problem)
            {
                continue;
            }

            // A newer snapshot may have replaced it while this read.
            var now = await ReadManifestAsync(manifest.Channel, cancellationToken).ConfigureAwait(false);
            if (now is not null && now.Snapshots.Contains(snapshot))
            {
                var blob = snapshot.BlobName(manifest.Channel);
                yield return new WalDamage(WalDamageKind.Snapshot, manifest.Channel, blob, problem.Offset, null, null, problem.Text);
            }
        }
    }

    private async Task<(long Offset, string Text)?> ProblemAsync(
        string channel, WalSnapshotEntry snapshot, CancellationToken cancellationToken)
    {
        try
        {
            await _snapshots.ReadAsync(channel, snapshot, cancellationToken).ConfigureAwait(false);
            return await GoesOnAsync(snapshot.BlobName(channel), snapshot.LengthBytes, cancellationToken).ConfigureAwait(false)
                ? (snapshot.LengthBytes, $"the snapshot is longer than the {snapshot.LengthBytes} bytes of the manifest")
                : null;
        }
        catch (WalFormatException failure)
        {
            return (failure.Offset, failure.Problem);
        }
        catch (WalBlobMissingException)
        {
            return (0, "the blob is missing");
        }
    }

    private async Task<bool> GoesOnAsync(string blob, long offset, CancellationToken cancellationToken) => await _retry.RunAsync(
        "look behind a snapshot",
        token => _storage.Snapshots.ReadAsync(blob, offset, new byte[1], token),
        cancellationToken).ConfigureAwait(false) > 0;
}
