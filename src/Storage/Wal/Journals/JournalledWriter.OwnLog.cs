using Baton.Core.Log.Journals;
using Baton.Storage.Wal.JournalFormats;
using Baton.Storage.Wal.Manifests;
using Baton.Storage.Wal.Writers;

namespace Baton.Storage.Wal.Journals;

/// <content>
/// The channel's own log, which is a prefix of the truth. It is opened at the first flush, and a roll or a snapshot flushes first.
/// <code>
/// a flush or roll fails at          which leaves                                      and then
/// the claim, without a response     the manifest at this term or the last             the next one claims it, or finds its own claim
/// a listing, without a response     an empty segment, listed or not, after a seal     the next one lists that segment
/// any other step, or by a refusal   a blob whose end is unknown, or a lasting fault   the writer ends, and a new term opens the log
/// </code>
/// No batch leaves the journal before its append has succeeded, so a successor has every record in each case.
/// </content>
public sealed partial class JournalledWriter
{
    private readonly RecoveredLog _log;
    private readonly SemaphoreSlim _flushing = new(1, 1);
    private volatile WalManifest _manifest;
    private FencedLog? _fenced;
    private volatile SegmentLog? _own;

    /// <inheritdoc/>
    public WalManifest Manifest => _manifest;

    /// <summary>The first LSN that is retained and was not given up: where the channel begins for its clients.</summary>
    public long FirstWantedLsn => _manifest.FirstWantedLsn;

    /// <summary>The first LSN that was not given up, retained or not.</summary>
    public long WantedFromLsn => Math.Max(1, _manifest.WantedFromLsn);

    /// <summary>What the channel holds now.</summary>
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

    /// <summary>The bytes of all segments, compacted or not, and of unflushed batches.</summary>
    public long SizeBytes => (_own?.SizeBytes ?? _manifest.SealedBytes) + Unflushed.Bytes;

    /// <summary>The channel's own segments, once they are open at this term.</summary>
    internal SegmentLog? Segments => _own;

    internal FlushProgress Progress
    {
        get
        {
            lock (_gate)
            {
                // Read in this order, since an end clears the batches without a flush.
                var (oldest, flushedLsn) = (Unflushed.Oldest?.Segment ?? _inFlight?.LeastSegment ?? long.MaxValue, Unflushed.FlushedLsn);

                // Until it has written a state, a successor takes the last leader's.
                var needsEarlier = flushedLsn < _log.LastLsn || (_offersState && _state == WriterState.Open && _own is null);
                var isReleased = _state == WriterState.Released;
                if (HeldSegment() is { } held)
                {
                    oldest = Math.Min(oldest, held);
                    needsEarlier |= held == InheritedSegment && _shared.Directory.Known.TenuresOf(Channel).Count <= MaxHeldTenures;
                    isReleased = false;
                }

                return new FlushProgress(Channel, Term, _state < WriterState.Kept ? oldest : 0, needsEarlier, isReleased);
            }
        }
    }

    /// <summary>What the channel's state must carry, so that the next leader finds any LSN with a short read.</summary>
    public WalSeekIndex? CaptureSeekIndex() => _shared.Logs.Index.Capture(
        _manifest, Unflushed.FlushedLsn is var flushedLsn && flushedLsn < LastDurableLsn ? _log.Windows.Encode(flushedLsn) : null);

    /// <summary>Where in its own log a read of <paramref name="lsn"/> can start; default if that is not known.</summary>
    public (long Lsn, long Offset) PlaceBefore(long lsn) =>
        lsn > Unflushed.FlushedLsn ? default : _shared.Logs.PlaceBefore(_manifest, lsn);

    /// <summary>Lets reads start at what <see cref="PlaceBefore"/> gave an earlier leader.</summary>
    public void NotePlace(long lsn, long offset) => _shared.Logs.NotePlace(_manifest, lsn, offset);

    /// <summary>The last LSN of the segments that an erasure deletes once a snapshot covers it; 0 where there are none.</summary>
    public long ObsoleteThroughLsn(long neededFromLsn, long heldFromLsn) =>
        WalRetention.ObsoleteThroughLsn(_manifest, neededFromLsn, heldFromLsn, Time.GetUtcNow());

    /// <summary>Seals the open segment, unless it is empty, so that it can be compacted or deleted.</summary>
    /// <exception cref="WalFencedException">Another opener has the channel.</exception>
    /// <exception cref="WalFaultedException">Storage did not respond. The writer may have ended.</exception>
    /// <exception cref="ObjectDisposedException">The writer was closed.</exception>
    public async Task RollAsync()
    {
        var own = await SegmentsAsync(isWhole: true, CancellationToken.None).ConfigureAwait(false);
        await WriteOrEndAsync(own.RollAsync).ConfigureAwait(false);
    }

    // A successor reads the manifest after its hand-over, and claims it later. So a change counts if the channel is held after it.
    internal async Task ChangeAsync(Func<WalManifest, WalManifest> change, CancellationToken ct)
    {
        await (await SegmentsAsync(isWhole: false, ct).ConfigureAwait(false)).ChangeAsync(change, ct).ConfigureAwait(false);
        if (!(await _shared.Directory.ReadAsync(ct).ConfigureAwait(false)).Holds(_journal.Id, Channel, Term))
        {
            End(HandedOver());
            throw HandedOver();
        }
    }

    /// <summary>Appends everything that is durable now to the channel's own log. The flush goes on if the caller gives up.</summary>
    /// <exception cref="WalFencedException">A later term has the channel.</exception>
    /// <exception cref="WalFaultedException">The storage did not respond.</exception>
    /// <exception cref="WalDamagedException">The backlog cannot be read.</exception>
    internal Task<SegmentLog> FlushAsync(CancellationToken ct) => FlushThroughAsync(LastDurableLsn).WaitAsync(ct);

    /// <summary>Flushes up to any backlog, or until less than <paramref name="keepBytes"/> is left.</summary>
    internal Task FlushLoadedAsync(long keepBytes) => FlushLoadedAsync(LastDurableLsn, keepBytes);

    /// <summary>As <see cref="FlushAsync"/>, also if the channel is handed over before or during it.</summary>
    internal async Task RescueAsync()
    {
        TryMoveTo(WriterState.Rescuing);
        try
        {
            await FlushAsync(CancellationToken.None).ConfigureAwait(false);
        }
        catch (Exception) when (_state == WriterState.Kept)
        {
            await RescueAsync().ConfigureAwait(false);
        }
    }

    // A flush is a billed write, and Kafka Streams moves each start twice a minute. So only changes that need it get one.
    private Task<SegmentLog> SegmentsAsync(bool isWhole, CancellationToken ct)
    {
        _queue.ThrowIfClosed();
        return !isWhole && _own is { } own ? Task.FromResult(own) : FlushAsync(ct);
    }

    // A round is repeated only if the disk or the memory has dropped batches during it.
    private async Task<SegmentLog> FlushThroughAsync(long throughLsn)
    {
        while (true)
        {
            // Outside the flush's lock, since other flushes make room for the load.
            if (Unflushed.Backlog?.AfterLsn < throughLsn)
            {
                await LoadForFlushAsync().ConfigureAwait(false);
            }

            await FlushLoadedAsync(throughLsn, keepBytes: 0).ConfigureAwait(false);
            if (_own is { } own && own.LastLsn >= throughLsn)
            {
                return own;
            }
        }
    }

    private async Task LoadForFlushAsync()
    {
        try
        {
            await _journal.Backlog.LoadAsync(this).ConfigureAwait(false);
        }
        catch (WalDamagedException damage)
        {
            // It can never flush, so its appends would fill the memory that all channels of the node share.
            End(new WalFaultedException($"Channel '{Channel}' could not be flushed: {damage.Message}", damage));
            throw;
        }
    }

    private Task FlushLoadedAsync(long throughLsn, long keepBytes) => WriteOrEndAsync(() => WriteOwnLogAsync(throughLsn, keepBytes));

    private async Task WriteOrEndAsync(Func<Task> write)
    {
        await _flushing.WaitAsync(CancellationToken.None).ConfigureAwait(false);
        try
        {
            ThrowIfEnded();
            await write().ConfigureAwait(false);
            ReleaseIfFlushed();
        }
        catch (TermUnknownException)
        {
            // The own log ends in the backlog. Nothing was listed, so the next flush opens it again, under the same claim.
        }
        catch (Exception failure) when (failure is not WalFaultedException { IsRepeatable: true })
        {
            // The end of the own log is now unknown, and only a new term may open it again.
            var cause = failure switch
            {
                WalFencedException or WalFaultedException => failure,
                WalTermRefusedException => HandedOver(),
                _ => new WalFaultedException($"Channel '{Channel}' could not be flushed: {failure.Message}", failure),
            };
            End(cause);
            throw cause;
        }
        finally
        {
            _flushing.Release();
            _journal.Unpark();
        }
    }

    private async Task WriteOwnLogAsync(long throughLsn, long keepBytes)
    {
        var own = _own ??= await OpenOwnLogAsync().ConfigureAwait(false);
        Unflushed.Flushed(own.LastLsn);
        while (own.LastLsn < throughLsn && Unflushed.Bytes >= keepBytes)
        {
            var nextLsn = own.LastLsn + 1;
            var batches = await _journal.Spill.ReadAsync(Unflushed, nextLsn, _journal.Budget.BlockBytes).ConfigureAwait(false);
            ThrowIfEnded();
            if (batches.Count == 0 && Unflushed.Find(nextLsn) is not null)
            {
                return;
            }

            await own.AppendFlushedAsync(batches).ConfigureAwait(false);
            Unflushed.Flushed(own.LastLsn);
        }
    }

    private async Task<SegmentLog> OpenOwnLogAsync()
    {
        _fenced ??= await _shared.Segments.FenceAsync(Channel, Term, _log.Owner, _log.OpenId, TermAt, _journal.Stop).ConfigureAwait(false);
        var own = await _shared.Segments.ListAsync(_fenced, Profile, _log.DamagedSnapshots, _journal.Stop).ConfigureAwait(false);
        _fenced = null;
        return own;
    }

    /// <summary>The term of the records in a new segment, behind the end of the own log.</summary>
    private long TermAt(long nextLsn)
    {
        Unflushed.Flushed(nextLsn - 1);
        var part = Unflushed.Find(nextLsn);
        ThrowIfEnded();
        return part is { Mark: null } inherited ? inherited.Term ?? throw new TermUnknownException() : Term;
    }

    // A new channel that stayed empty needs no segment: its takeover has claimed the manifest.
    private void ReleaseIfFlushed()
    {
        if (_state == WriterState.Closed && Unflushed.FlushedLsn == LastDurableLsn
            && (_own is not null || (LastDurableLsn == 0 && _manifest.OpenId == _log.OpenId)))
        {
            TryMoveTo(WriterState.Released);
        }
    }

    private void ThrowIfEnded()
    {
        if (_state is WriterState.Kept or WriterState.Ended)
        {
            throw _refusal!();
        }
    }

    private sealed class TermUnknownException : Exception;
}
