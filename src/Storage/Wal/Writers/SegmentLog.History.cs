using Baton.Storage.Wal.Calls;
using Baton.Storage.Wal.Manifests;

namespace Baton.Storage.Wal.Writers;

/// <content>Changes of the retained history.</content>
internal sealed partial class SegmentLog
{
    // One change at a time: snapshots are then listed in the order of their LSNs, which the sweep relies on.
    private readonly SemaphoreSlim _changing = new(1, 1);
    private readonly Lock _holding = new();
    private volatile VersionedManifest _held;
    private long _passes;

    /// <summary>The manifest as this holder last knew it.</summary>
    public WalManifest Manifest => _held.Manifest;

    /// <summary>Changes the manifest. <paramref name="change"/> is pure, and returns its argument if that has the change.</summary>
    public async Task ChangeAsync(Func<WalManifest, WalManifest> change, CancellationToken ct) =>
        Hold((await _fence.ChangeAsync(_held, change, ct).ConfigureAwait(false)).Now);

    public Task<WalCompaction> BeginCompactionAsync(CancellationToken ct) => _history.BeginCompactionAsync(Manifest, ++_passes, Hold, ct);

    public async Task WriteSnapshotAsync(long lsn, ReadOnlyMemory<byte> content, CancellationToken ct)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(lsn, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(lsn, LastLsn);
        if (content.Length > _wal.Options.MaxSnapshotBytes)
        {
            throw new ArgumentException(
                $"A snapshot of {content.Length} bytes is above '{WalOptions.Section}:{nameof(WalOptions.MaxSnapshotBytes)}', "
                + $"{_wal.Options.MaxSnapshotBytes}.",
                nameof(content));
        }

        await _changing.WaitAsync(ct).ConfigureAwait(false);
        try
        {
            var held = _held;
            if (lsn > held.Manifest.SnapshotLsn)
            {
                var next = _reader.PlaceOf(held.Manifest, lsn + 1);
                Hold(await _history.SnapshotAsync(held, Profile, lsn, next, content, ct).ConfigureAwait(false));
            }
        }
        finally
        {
            _changing.Release();
        }
    }

    /// <summary>Deletes segments: by age and size, or else those that are obsolete, with the snapshots that would keep them.</summary>
    public async Task<WalTrim> TrimAsync(long neededFromLsn, long heldFromLsn, bool byAgeAndSize, CancellationToken ct)
    {
        await _changing.WaitAsync(ct).ConfigureAwait(false);
        try
        {
            if (!byAgeAndSize)
            {
                var obsoleteLsn = WalRetention.ObsoleteThroughLsn(Manifest, neededFromLsn, heldFromLsn, _wal.Time.GetUtcNow());
                Hold(await _history.DropSnapshotsAsync(_held, Profile, obsoleteLsn, ct).ConfigureAwait(false));
            }

            var (trim, now) = await _history.TrimAsync(_held, Profile, neededFromLsn, heldFromLsn, byAgeAndSize, ct).ConfigureAwait(false);
            Hold(now);
            return trim;
        }
        finally
        {
            _changing.Release();
        }
    }

    /// <summary>Takes a revision that paging has written, which saves the next change a conflict.</summary>
    public void Follow(VersionedManifest now)
    {
        if (now.Manifest.OpenId == Manifest.OpenId)
        {
            Hold(now);
        }
    }

    // A roll may have written a newer one meanwhile. Holding an older one would only cost a conflict,
    // since every change starts anew from what is there.
    private void Hold(VersionedManifest now)
    {
        lock (_holding)
        {
            if (now.Manifest.Revision > _held.Manifest.Revision)
            {
                _held = now;
            }
        }

        _reader.Note(now.Manifest);
    }
}
