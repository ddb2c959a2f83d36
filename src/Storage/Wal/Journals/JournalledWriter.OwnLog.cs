using Baton.Core.Topics;
using Baton.Storage.Cache;

namespace Baton.Storage.Wal.Journals;

/// <content>
/// The channel's own log, which is a prefix of the truth. It is opened at the first flush, and a roll or a snapshot flushes first.
/// </content>
public sealed partial class JournalledWriter
{
    /// <summary>A channel that changes hands this often without a flush is flushed within seconds, which bounds the directory.</summary>
    private const int ManyTenures = 4;

    private readonly RecoveredLog _log;
    private readonly SemaphoreSlim _flushing = new(1, 1);
    private volatile WalManifest _manifest;
    private volatile WalWriter? _own;

    /// <inheritdoc/>
    public WalManifest Manifest => _manifest;

    /// <inheritdoc/>
    public WalHistory History
    {
        get
        {
            var (manifest, durable) = (_manifest, LastDurableLsn);
            return new WalHistory(manifest.FirstLsn, Math.Max(durable, _queue.LastLsn), durable, manifest.SnapshotLsn);
        }
    }

    /// <summary>The segment that takes flushes, as it will be when everything is flushed.</summary>
    public WalSegment OpenSegment
    {
        get
        {
            var open = _own?.OpenSegment ?? new WalSegment(Term, _manifest.FirstLsnAfterSealed) { LengthBytes = 0 };
            return open with { LastLsn = LastDurableLsn, LengthBytes = open.LengthBytes + Unflushed.Bytes };
        }
    }

    /// <inheritdoc/>
    public long SizeBytes => (_own?.SizeBytes ?? _manifest.AllSegments.Sum(s => s.LengthBytes ?? 0)) + Unflushed.Bytes;

    /// <inheritdoc/>
    public bool IsListed => true;

    /// <inheritdoc/>
    public long FirstWantedLsn => _manifest.FirstWantedLsn;

    /// <inheritdoc/>
    public long WantedFromLsn => Math.Max(1, _manifest.WantedFromLsn);

    internal UnflushedBatches Unflushed { get; }

    internal CachedLog Cached { get; }

    internal IReadOnlyList<Tenure> EarlierTenures => _log.EarlierTenures;

    internal bool HasManyTenures => _log.EarlierTenures.Count >= ManyTenures;

    internal long? FlushFailedAt { get; set; }

    internal FlushProgress Progress
    {
        get
        {
            lock (_gate)
            {
                // Read in this order, since an end clears the batches without a flush.
                var (oldest, flushedLsn) = (Unflushed.Oldest?.Segment ?? _inFlight?.LeastSegment ?? long.MaxValue, Unflushed.FlushedLsn);
                var isReleased = ClosedAt is not null && _own is { IsListed: true } && flushedLsn == LastDurableLsn;
                return new FlushProgress(Channel, Term, _failure is null ? oldest : 0, flushedLsn < _log.LastLsn, isReleased);
            }
        }
    }

    /// <summary>None: a successor begins with the state in the journal.</summary>
    public int SegmentsBehind(long lsn) => 0;

    /// <inheritdoc/>
    public WalSeekIndex? CaptureSeekIndex() => _store.Reader.Index.Capture(
        _manifest, Unflushed.FlushedLsn is var flushedLsn && flushedLsn < LastDurableLsn ? _log.Windows.Encode(flushedLsn) : null);

    /// <inheritdoc/>
    public (long Lsn, long Offset) PlaceBefore(long lsn) =>
        lsn > Unflushed.FlushedLsn ? default : _store.Reader.PlaceBefore(_manifest, lsn);

    /// <inheritdoc/>
    public void NotePlace(long lsn, long offset) => _store.Reader.NotePlace(_manifest, lsn, offset);

    /// <inheritdoc/>
    public long ObsoleteThroughLsn(long neededFromLsn, long heldFromLsn) =>
        WalRetention.ObsoleteThroughLsn(_manifest, neededFromLsn, heldFromLsn, _store.Time.GetUtcNow());

    /// <inheritdoc/>
    public async Task RollAsync() =>
        await (await OwnLogAsync(CancellationToken.None).ConfigureAwait(false)).RollAsync().ConfigureAwait(false);

    /// <inheritdoc/>
    public async Task<WalCompaction> BeginCompactionAsync(CancellationToken cancellationToken) =>
        await (await OpenedAsync(cancellationToken).ConfigureAwait(false)).BeginCompactionAsync(cancellationToken).ConfigureAwait(false);

    /// <inheritdoc/>
    public Task NoteRemovedTombstoneAsync(long lsn, CancellationToken cancellationToken) =>
        ChangeAsync(own => own.NoteRemovedTombstoneAsync(lsn, cancellationToken), cancellationToken);

    /// <inheritdoc/>
    public Task GiveUpBelowAsync(LogStart start, CancellationToken cancellationToken) =>
        ChangeAsync(own => own.WantFromAsync(start, mayGoBack: false, LastDurableLsn, cancellationToken), cancellationToken);

    /// <inheritdoc/>
    public Task BeginAtAsync(LogStart start, CancellationToken cancellationToken) =>
        ChangeAsync(own => own.WantFromAsync(start, mayGoBack: true, LastDurableLsn, cancellationToken), cancellationToken);

    /// <inheritdoc/>
    public async Task WriteSnapshotAsync(long lsn, ReadOnlyMemory<byte> content, CancellationToken cancellationToken)
    {
        var own = await OwnLogAsync(cancellationToken).ConfigureAwait(false);
        await own.WriteSnapshotAsync(lsn, content, cancellationToken).ConfigureAwait(false);
    }

    /// <inheritdoc/>
    public async Task<WalTrim> TrimAsync(long neededFromLsn, CancellationToken cancellationToken) =>
        await (await OwnLogAsync(cancellationToken).ConfigureAwait(false))
            .TrimAsync(neededFromLsn, cancellationToken).ConfigureAwait(false);

    /// <inheritdoc/>
    public async Task<WalTrim> EraseAsync(long neededFromLsn, long heldFromLsn, CancellationToken cancellationToken) =>
        await (await OpenedAsync(cancellationToken).ConfigureAwait(false))
            .EraseAsync(neededFromLsn, heldFromLsn, cancellationToken).ConfigureAwait(false);

    /// <summary>A manifest of the channel was read or written in this process.</summary>
    internal void Note(WalManifest manifest)
    {
        lock (_gate)
        {
            _manifest = manifest.Revision > _manifest.Revision ? manifest : _manifest;
        }
    }

    private Task<WalWriter> OwnLogAsync(CancellationToken ct)
    {
        _queue.ThrowIfClosed();
        return FlushAsync(ct);
    }

    // For changes that need no unflushed record. A flush is a billed write, and Kafka Streams moves each start twice a minute.
    private Task<WalWriter> OpenedAsync(CancellationToken ct)
    {
        _queue.ThrowIfClosed();
        return _own is { IsListed: true } own ? Task.FromResult(own) : FlushAsync(ct);
    }

    // A successor reads the manifest after its hand-over, and claims it later. So a change counts if the channel is held after it.
    private async Task ChangeAsync(Func<WalWriter, Task> change, CancellationToken ct)
    {
        await change(await OpenedAsync(ct).ConfigureAwait(false)).ConfigureAwait(false);
        if (!(await _store.Directory.ReadAsync(ct).ConfigureAwait(false)).Holds(_journal.Id, Channel, Term))
        {
            End(HandedOver());
            throw HandedOver();
        }
    }

    private void ThrowIfFailed()
    {
        if (!MayFlush)
        {
            _queue.ThrowIfClosed();
        }
    }
}
