namespace Baton.Storage.Wal.Journals;

/// <content>Reading and flushing the batches that the channel's own log lacks, wherever they are.</content>
public sealed partial class JournalledWriter
{
    internal JournalWindows Windows => _log.Windows;

    /// <summary>Why the journals cannot give the backlog at this term, once a load has found that out.</summary>
    internal Exception? BacklogLoss { get; set; }

    /// <summary>The next batch to flush is not backlog.</summary>
    internal bool CanFlush => !IsBacklog(Unflushed.FlushedLsn + 1);

    /// <summary>False once it has failed, unless a stopping node rescues its batches.</summary>
    internal bool MayFlush => _failure is null || (_isKeptForRescue && _journal.Rescue.HasFoundDamage);

    private JournalFlushes Flushes => _journal.Upkeep.Flushes;

    /// <summary>
    /// Where a read from <paramref name="lsn"/> should pause. The backlog lies between the batches of all other channels, so one fetch
    /// could otherwise read a whole journal before it responds.
    /// </summary>
    public long LastLsnNear(long lsn) => Unflushed.Backlog is var (afterLsn, beforeLsn) && lsn < beforeLsn
        && Windows.From(Math.Max(lsn, afterLsn + 1), long.MaxValue, isContinued: false).LastLsn is var lastLsn && lastLsn < beforeLsn - 1
            ? lastLsn
            : long.MaxValue;

    /// <summary>Appends everything that is durable now to the channel's own log. The flush goes on if the caller gives up.</summary>
    /// <exception cref="WalFencedException">A later term has the channel.</exception>
    /// <exception cref="WalFaultedException">The storage did not respond.</exception>
    /// <exception cref="WalDamagedException">The backlog, or the end of the channel's own log, cannot be read.</exception>
    internal Task<WalWriter> FlushAsync(CancellationToken ct) => FlushThroughAsync(LastDurableLsn).WaitAsync(ct);

    /// <summary>Flushes up to any backlog, or until less than <paramref name="keepBytes"/> is left.</summary>
    internal Task FlushLoadedAsync(long keepBytes) => FlushLoadedAsync(LastDurableLsn, keepBytes);

    /// <summary>See <see cref="JournalBacklog.LoadAsync"/>. Damage ends the writer.</summary>
    internal async Task LoadForFlushAsync()
    {
        try
        {
            await Flushes.Backlog.LoadAsync(this).ConfigureAwait(false);
        }
        catch (WalDamagedException damage)
        {
            // It can never flush, so its appends would fill the memory that all channels of the node share.
            End(new WalFaultedException($"Channel '{Channel}' could not be flushed: {damage.Message}", damage));
            throw;
        }
    }

    /// <summary>Unflushed batches from the disk or from windows of a journal. They lack the LSN if its window is unknown or bad.</summary>
    internal async Task<IReadOnlyList<WalRawBatch>> ReadUnflushedAsync(long lsn, long throughLsn, int bytes = 0, bool isContinued = false)
    {
        var kept = await Flushes.Spill.ReadAsync(Unflushed, lsn, bytes).ConfigureAwait(false);
        if (kept.Count > 0 || Unflushed.Backlog is not var (afterLsn, beforeLsn) || lsn <= afterLsn)
        {
            return kept;
        }

        var (windows, _) = Windows.From(lsn, Math.Min(throughLsn, beforeLsn - 1), isContinued);
        var read = await Task.WhenAll(windows.Select(window => Flushes.WindowReads.ReadAsync(this, window))).ConfigureAwait(false);
        return [.. read.SelectMany(batches => batches)];
    }

    /// <summary>The same without windows, by a load of the whole backlog. None if the caller must look again.</summary>
    internal async Task<IReadOnlyList<WalRawBatch>> LoadUnflushedAsync(long lsn)
    {
        await (IsBacklog(lsn) ? Flushes.Backlog.LoadAsync(this) : Task.CompletedTask).ConfigureAwait(false);
        return await Flushes.Spill.ReadAsync(Unflushed, lsn, maxBytes: 0).ConfigureAwait(false);
    }

    /// <summary>Whether the last leader flushed an LSN of the backlog and trimmed its journal, after it wrote its state.</summary>
    internal bool HasLeftJournal(long lsn) =>
        lsn <= _log.LastLsn && Windows.Find(lsn) is { } window && !EarlierTenures.Any(t => t.Covers(window.Journal, window.Start.Segment));

    private bool IsBacklog(long lsn) => Unflushed.Find(lsn) is { IsBacklog: true };

    // A round is repeated only if the disk or the memory has dropped batches during it.
    private async Task<WalWriter> FlushThroughAsync(long throughLsn)
    {
        while (true)
        {
            // Outside the flush's lock, since a load flushes to make room.
            await (Unflushed.Backlog?.AfterLsn < throughLsn ? LoadForFlushAsync() : Task.CompletedTask).ConfigureAwait(false);
            await FlushLoadedAsync(throughLsn, keepBytes: 0).ConfigureAwait(false);
            if (_own is { } own && own.LastDurableLsn >= throughLsn)
            {
                return own;
            }
        }
    }

    private async Task FlushLoadedAsync(long throughLsn, long keepBytes)
    {
        await _flushing.WaitAsync(CancellationToken.None).ConfigureAwait(false);
        try
        {
            ThrowIfFailed();
            await WriteOwnLogAsync(throughLsn, keepBytes).ConfigureAwait(false);
        }
        catch (TermUnknownException)
        {
            // The own log ends in the backlog. Nothing was listed, so the next flush opens it again, under the same claim.
        }
        catch (Exception failure)
        {
            // The end of the own log is now unknown, and only a new term may open it again.
            var cause = failure switch
            {
                WalFencedException or WalFaultedException => failure,
                WalTermRefusedException => HandedOver(),
                _ => new WalFaultedException($"Channel '{Channel}' could not be flushed: {failure.Message}", failure),
            };
            End(cause);
            if (cause is not WalFencedException)
            {
                _isKeptForRescue = false;
            }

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
        var own = _own ??= await _store.OpenForFlushesAsync(Channel, Term, _log.Owner, _log.OpenId, TermAt, _journal.Stop)
            .ConfigureAwait(false);
        await own.Listed.ConfigureAwait(false);
        Unflushed.Flushed(own.LastDurableLsn);
        while (own.LastDurableLsn < throughLsn && Unflushed.Bytes >= keepBytes)
        {
            var nextLsn = own.LastDurableLsn + 1;
            var batches = await Flushes.Spill.ReadAsync(Unflushed, nextLsn, _store.Options.FlushBlockBytes).ConfigureAwait(false);
            ThrowIfFailed();
            if (batches.Count == 0 && Unflushed.Find(nextLsn) is not null)
            {
                return;
            }

            await own.AppendFlushedAsync(batches, _journal.Stop).ConfigureAwait(false);
            Unflushed.Flushed(own.LastDurableLsn);
        }
    }

    /// <summary>The term of the records in a new segment, behind the end of the own log.</summary>
    private long TermAt(long nextLsn)
    {
        Unflushed.Flushed(nextLsn - 1);
        var part = Unflushed.Find(nextLsn);
        ThrowIfFailed();
        return part is { Mark: null } inherited ? inherited.Term ?? throw new TermUnknownException() : Term;
    }

    private sealed class TermUnknownException : Exception;
}
