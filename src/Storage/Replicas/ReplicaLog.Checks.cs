using Baton.Core.Wal;
using Baton.Storage.Wal;

namespace Baton.Storage.Replicas;

/// <content>
/// Whether the files are still what was written. Others can delete them, write to them and put others in their place, and none of that
/// fails a write: the bytes go into a file that nobody will open again. Disks forget, too.
/// </content>
public sealed partial class ReplicaLog
{
    // Who writes and who reads must not wait for a check.
    private const int CheckedBytesPerSecond = 32 * 1024 * 1024;

    // A file system that sets times as it likes must not have the last file read without end.
    private static readonly TimeSpan BetweenAlarms = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan WholeFor = TimeSpan.FromDays(7);

    private int _looked;
    private ReplicaDamagedException? _damage;

    private DateTime UtcNow => _time.GetUtcNow().UtcDateTime;

    /// <summary>
    /// Records that were found to be missing or damaged, and still are; null while none are known. The log can be used below them:
    /// truncated there, it is whole again.
    /// </summary>
    public ReplicaDamagedException? Damage
    {
        get
        {
            lock (_state)
            {
                return _damage;
            }
        }
    }

    /// <summary>
    /// Looks at the last file and at one of the others, in turn. One that somebody else has written to, or that was not read for a week,
    /// is read through.
    /// </summary>
    /// <param name="reading">Held while a file is read: of all logs that share it one is read at a time.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <exception cref="ReplicaDamagedException">A file is missing, or records in it cannot be read; whoever has found it.</exception>
    /// <exception cref="ReplicaFaultedException">The disk refused, now or before, or another file is in the last one's place: open the log
    /// again.</exception>
    public async Task CheckAsync(SemaphoreSlim reading, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(reading);
        if (Damage is { } known)
        {
            throw known;
        }

        foreach (var suspect in await BesideFlushesAsync(Suspects, cancellationToken).ConfigureAwait(false))
        {
            await reading.WaitAsync(cancellationToken).ConfigureAwait(false);
            try
            {
                await ReadThroughAsync(suspect, cancellationToken).ConfigureAwait(false);
            }
            finally
            {
                reading.Release();
            }
        }
    }

    // Nobody changes files or segments meanwhile.
    private async Task<T> BesideFlushesAsync<T>(Func<T> look, CancellationToken cancellationToken)
    {
        await _change.WaitAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            ThrowIfUnusable();
            return await OnDiskAsync(look).ConfigureAwait(false);
        }
        catch (Exception failure) when (IsRefusal(failure))
        {
            throw Fault("check its files", failure);
        }
        finally
        {
            _change.Release();
        }
    }

    private List<Part> Suspects()
    {
        if (_segments.Count == 0)
        {
            return _marker is null || IsThere(_marker) ? [] : throw Missing(_marker);
        }

        _looked = (_looked + 1) % _segments.Count;
        return [.. new[] { _segments[^1],
            _segments[_looked] }.Distinct().Where(IsSuspect).Select(s => new Part(s, new WalSegmentPlace(s.FirstLsn, 0), s.LengthBytes))];
    }

    private bool IsThere(ReplicaSegment segment)
    {
        using var file = _files.Open(segment.Name);
        return file is not null;
    }

    private bool IsSuspect(ReplicaSegment segment)
    {
        using var file = _files.Open(segment.Name) ?? throw Missing(segment);
        if (segment == _tail && (file.Length, file.WrittenAt) != (_tailFile!.Length, _tailFile.WrittenAt))
        {
            throw new IOException($"File '{segment.Name}' was replaced while it was open for writing.");
        }

        return file.Length < segment.LengthBytes
            || UtcNow - segment.WholeAt >= (file.WrittenAt == segment.WrittenAt ? WholeFor : BetweenAlarms);
    }

    private ReplicaDamagedException Missing(ReplicaSegment segment) =>
        Noted(new ReplicaDamagedException(Channel, segment.Name, 0, segment.FirstLsn, "the file is missing"));

    private ReplicaDamagedException Noted(ReplicaDamagedException damage)
    {
        lock (_state)
        {
            _damage = _damage?.FirstMissingLsn <= damage.FirstMissingLsn ? _damage : damage;
        }

        return damage;
    }

    // With _state held, when records have gone.
    private void ForgetDamage(long firstLsn, long lastLsn) =>
        _damage = _damage?.FirstMissingLsn >= firstLsn && _damage.FirstMissingLsn <= lastLsn ? _damage : null;

    private async Task ReadThroughAsync(Part part, CancellationToken cancellationToken)
    {
        var (cuts, since) = (Volatile.Read(ref _cuts), _time.GetTimestamp());
        using var file = OpenOrMiss(part);
        if (file is null)
        {
            // It was trimmed meanwhile.
            return;
        }

        using var scan = new ReplicaScan(file, part.Start, part.EndOffset);
        try
        {
            scan.ReadHeader(Channel, part.Segment);
        }
        catch (WalFormatException damage)
        {
            ThrowIfCut(cuts);
            throw Damaged(part, part.Start, damage);
        }

        while (NextHolding(scan, part, scan.Place.Lsn, cuts))
        {
            var early = TimeSpan.FromSeconds((double)scan.Place.Offset / CheckedBytesPerSecond) - _time.GetElapsedTime(since);
            if (early > TimeSpan.FromMilliseconds(100))
            {
                await Task.Delay(early, _time, cancellationToken).ConfigureAwait(false);
            }
        }

        await BesideFlushesAsync(() => NoteWhole(part, file), cancellationToken).ConfigureAwait(false);
    }

    private bool NoteWhole(Part part, IReplicaFile file)
    {
        var segment = part.Segment;
        if (segment == _tail)
        {
            // What came to it since was written by this log, as far as anybody can tell.
            (segment.WrittenAt, segment.WholeAt) = (_tailFile!.WrittenAt, UtcNow);
        }
        else if (_segments.Contains(segment) && segment.LengthBytes == part.EndOffset)
        {
            // The next opening goes by the index, which must not be older than what it tells of.
            (segment.WrittenAt, segment.WholeAt) = (file.WrittenAt, UtcNow);
            _recovery.WriteIndex(segment);
        }

        return true;
    }
}
