using Microsoft.Extensions.Logging;

namespace Baton.Storage.Wal.Journals;

/// <summary>Decides when a journal's channels are flushed to their own logs, and keeps their batches within the node's memory.</summary>
/// <remarks>
/// <code>
/// memory in use    what frees it                                                     and costs
/// 1/2              a spill; without room on the disk, flushes of the largest         nothing; smaller appends
/// 3/4              those flushes in any case, since the disk is too slow             smaller appends
/// 7/8              a drop of the batches whose flush waits for the disk or a load    reading the journal
/// all              nothing more: writes wait
/// </code>
/// </remarks>
internal sealed class JournalFlushes
{
    private const int FlushesAtOnce = 4;
    private const int UrgentFlushesAtOnce = 16;
    private const int RescuesAtOnce = 32;

    /// <summary>About so many windows cover the unflushed part of a busy journal. Each channel's state may list them all.</summary>
    private const int WindowsPerSpan = 256;
    private const long MaxWindowBytes = 16 * 1024 * 1024;

    /// <summary>The backoff after a failure.</summary>
    private static readonly TimeSpan Rest = TimeSpan.FromSeconds(5);

    /// <summary>A channel that was taken over or closed is flushed after this, when the failover is long over.</summary>
    private static readonly TimeSpan SettleTime = TimeSpan.FromSeconds(30);

    private readonly Journal _journal;
    private readonly WalStore _store;
    private readonly Action _wake;
    private readonly Dictionary<JournalledWriter, Task> _flushes = [];
    private Task _loading = Task.CompletedTask;

    /// <summary>Makes the schedule. <paramref name="wake"/> has <see cref="Start"/> called soon.</summary>
    public JournalFlushes(Journal journal, WalStore store, Action wake)
    {
        (_journal, _store, _wake) = (journal, store, wake);
        Spill = new JournalSpill(journal, store);
        Backlog = new JournalBacklog(journal, store, this);
        WindowReads = new JournalWindowReads(journal, store);
    }

    public JournalSpill Spill { get; }

    public JournalBacklog Backlog { get; }

    public JournalWindowReads WindowReads { get; }

    /// <summary>Completes when what has been started is over. Never fails.</summary>
    public Task InFlight => Task.WhenAll([.. _flushes.Values, _loading, Spill.InFlight]);

    /// <summary>A channel with so much has a full block.</summary>
    public long FlushBytes => Math.Min(Options.FlushBlockBytes, (Options.MaxUnflushedBytes + 3) / 4);

    private WalOptions Options => _store.Options;

    private double MemoryInUse => (double)_journal.UnflushedBytes / Options.MaxUnflushedBytes;

    private bool IsHalfFull => MemoryInUse >= 0.5;

    /// <summary>Whether a block with batches of these channels has made work due.</summary>
    public bool IsDueAfter(IEnumerable<JournalledWriter> written) => IsHalfFull || written.Any(w => w.Unflushed.Bytes >= FlushBytes);

    /// <summary>Flushes these channels. A failure is logged.</summary>
    public Task FlushAllAsync(IEnumerable<JournalledWriter> writers, CancellationToken ct) => Parallel.ForEachAsync(
        writers.Where(w => w.Unflushed.FlushedLsn < w.LastDurableLsn),
        new ParallelOptions { MaxDegreeOfParallelism = RescuesAtOnce, CancellationToken = ct },
        (writer, _) => new ValueTask(WatchAsync(writer, writer.FlushAsync(CancellationToken.None))));

    /// <summary>Frees the memory that a load of the backlog has filled. Never fails.</summary>
    public async Task MakeRoomAsync()
    {
        _wake();

        // Only while it gains: the journal may fill the memory as fast as a slow disk frees it.
        for (var before = double.MaxValue; IsHalfFull && Spill.HasRoom && MemoryInUse < before;)
        {
            before = MemoryInUse;
            await Spill.SpillAsync().ConfigureAwait(false);
        }

        var largest = _journal.Writers.Where(w => w is { CanFlush: true, Unflushed.MemoryBytes: > 0 })
            .OrderByDescending(w => w.Unflushed.MemoryBytes);
        foreach (var some in largest.Chunk(UrgentFlushesAtOnce).TakeWhile(_ => IsHalfFull))
        {
            await Task.WhenAll(some.Select(w => WatchAsync(w, w.FlushLoadedAsync(keepBytes: 0)))).ConfigureAwait(false);
        }
    }

    /// <summary>Starts the work that is due, when the journal has written so many bytes. One caller.</summary>
    public void Start(long position)
    {
        var writers = _journal.Writers;
        var spanBytes = position - (writers.Min(w => w.Unflushed.Oldest?.Position) ?? position);
        _journal.Appender.WindowBytes = Math.Clamp(spanBytes / WindowsPerSpan, JournalWindow.Bytes, MaxWindowBytes);
        if (IsHalfFull && Spill.HasRoom && Spill.InFlight.IsCompleted)
        {
            WakeAfter(Spill.SpillAsync());
        }

        // Not without end: if loads cannot keep up with the journal, writes must wait.
        if (MemoryInUse >= 0.875 && spanBytes < Options.MaxSpilledBytes + (4 * Options.MaxUnflushedBytes))
        {
            foreach (var writer in writers)
            {
                if (writer.Unflushed.DropBlocked())
                {
                    _journal.Unpark();
                }
            }
        }

        // A quiet channel keeps all that the others have written since, in the journal and on the disk. The other half of the disk is for
        // flushes that fall due together, and for a backlog.
        var diskBytes = _store.MayHaveOlderNodes ? 0 : Spill.BudgetBytes;
        var maxSpanBytes = Math.Max(2 * Options.MaxUnflushedBytes, Math.Min(writers.Count * FlushBytes, diskBytes / 2));
        StartFlushes(writers, position - maxSpanBytes);
    }

    private void StartFlushes(IEnumerable<JournalledWriter> writers, long duePosition)
    {
        foreach (var (writer, _) in _flushes.Where(f => f.Value.IsCompleted).ToList())
        {
            _flushes.Remove(writer);
        }

        var isShort = MemoryInUse >= 0.75 || (IsHalfFull && !Spill.HasRoom);
        var due = writers
            .Where(w => !_flushes.ContainsKey(w) && !(w.FlushFailedAt is { } at && Since(at) < Rest))
            .Select(w => (Writer: w, IsAll: (isShort && w.Unflushed.MemoryBytes > 0) || IsAllDue(w, duePosition)))
            .Where(d => d.IsAll || d.Writer.Unflushed.Bytes >= FlushBytes)
            .OrderByDescending(d => isShort ? d.Writer.Unflushed.MemoryBytes : d.Writer.Unflushed.Bytes)
            .ToList();

        // A load serves all channels and may take a minute, so it takes no flush's slot.
        if (_loading.IsCompleted && due.Find(d => d.Writer.Unflushed.Backlog is not null).Writer is { } lacking)
        {
            WakeAfter(_loading = LoadAsync(lacking));
        }

        var ready = due.Where(d => d.Writer.CanFlush && (isShort || !AwaitsLoad(d.Writer.Unflushed)));
        foreach (var (writer, isAll) in ready.Take((isShort ? UrgentFlushesAtOnce : FlushesAtOnce) - _flushes.Count))
        {
            WakeAfter(_flushes[writer] = WatchAsync(writer, writer.FlushLoadedAsync(keepBytes: isAll ? 0 : FlushBytes)));
        }
    }

    // Less than half a block is not worth a call. After a drop it is, or what is loaded behind it could be dropped again and again.
    private bool AwaitsLoad(UnflushedBatches unflushed) => unflushed is { Backlog: not null, Drops: 0 }
        && unflushed.Read(unflushed.FlushedLsn + 1, FlushBytes).Sum(part => part.Bytes) < FlushBytes / 2;

    private bool IsAllDue(JournalledWriter writer, long duePosition)
    {
        var (progress, maxAge) = (writer.Progress, TimeSpan.FromMilliseconds(Options.FlushAfterMs));
        var settleTime = maxAge < SettleTime ? maxAge : SettleTime;
        return (writer.Unflushed.Oldest is { } oldest && (Since(oldest.Timestamp) >= maxAge || oldest.Position <= duePosition))
            || writer.Unflushed is { Drops: > 0, Backlog: not null }
            || (progress.NeedsEarlierTenures && Since(writer.OpenedAt) >= (writer.HasManyTenures ? settleTime / 6 : settleTime))
            || (writer.ClosedAt is { } closedAt && !progress.IsReleased && Since(closedAt) >= settleTime);
    }

    private async Task LoadAsync(JournalledWriter writer)
    {
        // The next channel's load would meet the same failure.
        if (!await WatchAsync(writer, writer.LoadForFlushAsync()).ConfigureAwait(false) && writer.BacklogLoss is null)
        {
            await Task.Delay(Rest, _store.Time, _journal.Stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task<bool> WatchAsync(JournalledWriter writer, Task flush)
    {
        try
        {
            await flush.ConfigureAwait(false);
            return true;
        }
        catch (Exception failure)
        {
            writer.FlushFailedAt = _store.Time.GetTimestamp();
            var level = failure is WalFencedException || _journal.Stop.IsCancellationRequested ? LogLevel.Debug : LogLevel.Warning;
            _store.Logger.Log(level, failure, "Failed to flush channel {Channel}; its records stay in the journal", writer.Channel);
            return false;
        }
    }

    private void WakeAfter(Task work) =>
        _ = work.ContinueWith(_ => _wake(), CancellationToken.None, TaskContinuationOptions.None, TaskScheduler.Default);

    private TimeSpan Since(long timestamp) => _store.Time.GetElapsedTime(timestamp);
}
