using Baton.Core.Log.Journals;
using Baton.Storage.Wal.Cache;
using Baton.Storage.Wal.JournalFormats;
using Baton.Storage.Wal.Unflushed;

namespace Baton.Storage.Wal.Journals;

/// <content>The batches that the channel's own log lacks, as readers and the planner see them.</content>
public sealed partial class JournalledWriter : IJournalledReads, IUnflushedLog
{
    internal UnflushedBatches Unflushed { get; }

    internal CachedLog Cached { get; }

    LogProfile IUnflushedLog.Profile => Profile;

    UnflushedBatches IUnflushedLog.Unflushed => Unflushed;

    IReadOnlyList<Tenure> IUnflushedLog.EarlierTenures => _log.EarlierTenures;

    JournalWindows IUnflushedLog.Windows => _log.Windows;

    bool IUnflushedLog.MayFlush => _state is not (WriterState.Kept or WriterState.Ended);

    long IJournalledReads.FlushedLsn => Unflushed.FlushedLsn;

    /// <summary>
    /// Where a read from <paramref name="lsn"/> should pause. A journal's backlog lies between the batches of all other channels, so one
    /// fetch could otherwise read a whole journal before it responds.
    /// </summary>
    public long LastLsnNear(long lsn)
    {
        if (Unflushed.Backlog is not var (afterLsn, beforeLsn) || lsn >= beforeLsn)
        {
            return long.MaxValue;
        }

        var lastLsn = _log.Windows.From(Math.Max(lsn, afterLsn + 1), long.MaxValue, isContinued: false).LastLsn;
        return lastLsn < beforeLsn - 1 ? lastLsn : long.MaxValue;
    }

    /// <summary>What the planner needs to know at a timestamp.</summary>
    internal WriterView View(WorkState flush, long now)
    {
        var oldest = Unflushed.Oldest;
        var flushedLsn = Unflushed.FlushedLsn;
        var backlog = _journal.Backlog.StateOf(this);
        var directory = _shared.Directory.Known;
        return new WriterView
        {
            State = _state,
            InState = Time.GetElapsedTime(Volatile.Read(ref _inStateSince), now),
            Flush = flush,
            Backlog = backlog,
            Bytes = Unflushed.Bytes,
            MemoryBytes = Unflushed.MemoryBytes,
            LoadedBytes = backlog == BacklogState.None ? 0 : Unflushed.LoadedBytes,
            Age = oldest is null ? TimeSpan.Zero : Time.GetElapsedTime(oldest.Timestamp, now),
            SpanBytes = _journal.Growth.Position - oldest?.Position ?? 0,
            EarlierTerms = flushedLsn < _log.LastLsn ? Math.Max(1, _log.EarlierTenures.Count) : 0,
            ListedTerms = directory.Holds(_journal.Id, Channel, Term) ? directory.Channels[Channel].Count : 0,
            IsFenced = _own is not null,
            OffersState = _offersState && (!Profile.HasTail || backlog == BacklogState.None),
            HasTail = Profile.HasTail,
            LacksTail = Profile.HasTail && _journal.Checkpoints.HasGap(Channel, Term),
        };
    }

    WalRawBatch? IJournalledReads.Find(long lsn) => Unflushed.Find(lsn)?.Batch;

    bool IJournalledReads.HasLeftJournal(long lsn) => lsn <= _log.LastLsn && _log.Windows.Find(lsn) is { } window
        && !_log.EarlierTenures.Any(t => t.Covers(window.Journal, window.Start.Segment));

    async Task<IReadOnlyList<WalRawBatch>> IJournalledReads.ReadAsync(long lsn, long throughLsn, int bytes, bool isContinued)
    {
        var kept = await _journal.Spill.ReadAsync(Unflushed, lsn, bytes).ConfigureAwait(false);
        if (kept.Count > 0 || Unflushed.Backlog is not var (afterLsn, beforeLsn) || lsn <= afterLsn)
        {
            return kept;
        }

        var (windows, _) = _log.Windows.From(lsn, Math.Min(throughLsn, beforeLsn - 1), isContinued);
        var read = await Task.WhenAll(windows.Select(window => _journal.WindowReads.ReadAsync(this, window))).ConfigureAwait(false);
        return [.. read.SelectMany(batches => batches)];
    }

    async Task<IReadOnlyList<WalRawBatch>> IJournalledReads.LoadAsync(long lsn)
    {
        try
        {
            if (Unflushed.Find(lsn) is { IsBacklog: true })
            {
                await _journal.Backlog.LoadAsync(this).ConfigureAwait(false);
            }
        }
        catch (WalFencedException fenced)
        {
            End(fenced);
            return [];
        }

        return await _journal.Spill.ReadAsync(Unflushed, lsn, maxBytes: 0).ConfigureAwait(false);
    }

    void IJournalledReads.Note(WalManifest manifest)
    {
        lock (_gate)
        {
            _manifest = manifest.Revision > _manifest.Revision ? manifest : _manifest;
        }
    }
}
