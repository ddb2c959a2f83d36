using Baton.Core.Status;
using Microsoft.Extensions.Logging;

namespace Baton.Storage.Wal.Journals;

/// <summary>
/// The work behind a journal's acknowledgements: flushes to the channels' own logs, full checkpoints, and the trims that these
/// allow. None of it is needed for durability, and an idle journal whose channels are flushed costs no call.
/// </summary>
internal sealed class JournalUpkeep
{
    private const int CheckpointBlocks = 2_000;
    private const long CheckpointBytes = 64 * 1024 * 1024;
    private const string Fix = "Check that the node may write and delete in the container wal. The journal grows meanwhile.";

    private static readonly TimeSpan Tick = TimeSpan.FromSeconds(1);

    /// <summary>The least time between two trims without a checkpoint, and the backoff after a failure.</summary>
    private static readonly TimeSpan Rest = TimeSpan.FromSeconds(5);

    private readonly Journal _journal;
    private readonly WalStore _store;
    private readonly Lock _gate = new();
    private readonly HashSet<(string Channel, long Term)> _abandoned = [];
    private readonly HashSet<(string Channel, long Term)> _unused = [];
    private volatile TaskCompletionSource _woken = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private Task _tidying = Task.CompletedTask;
    private volatile bool _isTrimUrgent;
    private long _trimmedAt;
    private long _position;
    private long _blocksSinceCheckpoint;
    private long _bytesSinceCheckpoint;
    private long _lastCheckpointBytes;
    private JournalMark? _firstInSegment;
    private string? _sweptAt;

    public JournalUpkeep(Journal journal, WalStore store)
    {
        (_journal, _store, _trimmedAt) = (journal, store, store.Time.GetTimestamp());
        Health = new JobHealth("journal-trim", Fix, store.Time) { HungAfter = TimeSpan.FromMinutes(10) };
        Flushes = new JournalFlushes(journal, store, Wake);
        using (ExecutionContext.SuppressFlow())
        {
            Stopped = Task.Run(RunAsync);
        }
    }

    /// <summary>Completes when the journal has ended and nothing is in flight. Never fails.</summary>
    public Task Stopped { get; }

    public JournalFlushes Flushes { get; }

    /// <summary>Of the checkpoints and trims.</summary>
    public JobHealth Health { get; }

    private WalOptions Options => _store.Options;

    // A full checkpoint writes unchanged states too, so they are kept to a small part of the journal.
    private bool IsCheckpointDue
    {
        get
        {
            lock (_gate)
            {
                return (_blocksSinceCheckpoint >= CheckpointBlocks || _bytesSinceCheckpoint >= CheckpointBytes)
                    && _bytesSinceCheckpoint >= 16 * _lastCheckpointBytes;
            }
        }
    }

    public void Wake() => _woken.TrySetResult();

    public void WakeIfDue(IEnumerable<JournalledWriter> written)
    {
        if ((IsCheckpointDue && _tidying.IsCompleted) || Flushes.IsDueAfter(written))
        {
            Wake();
        }
    }

    /// <summary>Nothing more is written at this term. If the journal still holds the channel, the next trim ends its tenure.</summary>
    public void Abandon(string channel, long term)
    {
        lock (_gate)
        {
            _abandoned.Add((channel, term));
        }
    }

    /// <summary>These openings have failed. Their tenures are emptied at once, since the next takeover would keep them.</summary>
    public void AbandonUnused(IEnumerable<(string Channel, long Term)> channels)
    {
        lock (_gate)
        {
            _unused.UnionWith(channels);
        }

        _isTrimUrgent = true;
        Wake();
    }

    /// <summary>Counts a block that is durable.</summary>
    public JournalMark Written(long segment, List<JournalEntry> entries)
    {
        var batchBytes = entries.Where(e => e.Kind == JournalEntryKind.Batch).Sum(JournalFormat.SizeOf);
        lock (_gate)
        {
            var mark = new JournalMark(segment, _position, _store.Time.GetTimestamp(), _journal.Appender.Window);
            _position += batchBytes;
            if (batchBytes > 0)
            {
                (_blocksSinceCheckpoint, _bytesSinceCheckpoint) = (_blocksSinceCheckpoint + 1, _bytesSinceCheckpoint + batchBytes);
                _firstInSegment = _firstInSegment?.Segment == segment ? _firstInSegment : mark;
            }

            return mark;
        }
    }

    /// <summary>A full checkpoint: writes the state of every open channel, and then notes the place before them.</summary>
    /// <param name="rolls">Begins a new segment, so that the present one can be deleted.</param>
    /// <exception cref="WalFaultedException">The storage did not respond.</exception>
    public async Task CheckpointAsync(bool rolls)
    {
        lock (_gate)
        {
            (_blocksSinceCheckpoint, _bytesSinceCheckpoint) = (0, 0);
            if (rolls)
            {
                _firstInSegment = null;
                _journal.Appender.RollBeforeNextBlock();
            }
        }

        var place = _journal.Appender.End;
        var bytes = (await Task.WhenAll(_journal.Writers.Select(w => w.WriteStateAsync())).ConfigureAwait(false)).Sum();
        lock (_gate)
        {
            _lastCheckpointBytes = bytes;
        }

        _journal.Checkpoints.FollowFull(place);
        await TrimAsync(place).ConfigureAwait(false);
    }

    /// <summary>Drops what is flushed from the directory, and deletes the segments that nobody needs any more.</summary>
    /// <exception cref="WalFaultedException">The storage did not respond.</exception>
    public async Task TrimAsync(JournalPlace? checkpoint)
    {
        _journal.Stop.ThrowIfCancellationRequested();
        _trimmedAt = _store.Time.GetTimestamp();
        var now = await _store.Directory.ChangeAsync(TrimOf(checkpoint), _journal.Stop).ConfigureAwait(false);
        _journal.DropHandedOver();

        // Listing blobs is billed like a write, so it is left out while the same segments are needed.
        var needed = string.Join(
            ' ', now.Channels.Values.SelectMany(t => t).Select(t => (t.Journal, t.FirstSegment, t.LastSegment)).Distinct().Order());
        if (needed != _sweptAt)
        {
            await _store.Directory.SweepAsync(_journal.Stop).ConfigureAwait(false);
            _sweptAt = needed;
        }
    }

    private Func<JournalDirectory, JournalDirectory> TrimOf(JournalPlace? checkpoint)
    {
        FlushProgress[] progress = [.. _journal.Writers.Select(w => w.Progress)];
        lock (_gate)
        {
            _abandoned.RemoveWhere(c => !_store.Directory.Known.Holds(_journal.Id, c.Channel, c.Term));
            _unused.RemoveWhere(c => !_store.Directory.Known.Holds(_journal.Id, c.Channel, c.Term));
            (string, long)[] abandoned = [.. _abandoned], unused = [.. _unused];
            return directory =>
                directory.Trim(_journal.Id, checkpoint, progress).AbandonUnused(_journal.Id, unused).Abandon(_journal.Id, abandoned);
        }
    }

    private async Task RunAsync()
    {
        while (true)
        {
            await _woken.Task.WaitAsync(Tick, _store.Time, _journal.Stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (_journal.Stop.IsCancellationRequested)
            {
                await Task.WhenAll(Flushes.InFlight, _tidying).ConfigureAwait(false);
                return;
            }

            _woken = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            _journal.DropHandedOver();
            Flushes.Start(Volatile.Read(ref _position));
            if (_tidying.IsCompleted && DueTidying() is { } tidy)
            {
                _tidying = TidyAsync(tidy);
            }
        }
    }

    private Func<Task>? DueTidying()
    {
        if (_journal.Rescue.IsDue)
        {
            return () => _journal.Rescue.RunAsync(_journal.Stop);
        }

        // Deleted records must not stay in a quiet journal for ever.
        var isOld = _firstInSegment is { } first && Since(first.Timestamp).TotalMilliseconds >= Options.FlushAfterMs;
        if (isOld || IsCheckpointDue)
        {
            return () => CheckpointAsync(rolls: isOld);
        }

        if (Since(_trimmedAt) < Rest && !_isTrimUrgent)
        {
            return null;
        }

        (_trimmedAt, _isTrimUrgent) = (_store.Time.GetTimestamp(), false);

        // A trim that has failed may have changed the directory, and left the segments.
        var known = _store.Directory.Known;
        return !Health.IsFailing && ReferenceEquals(TrimOf(checkpoint: null)(known), known) ? null : () => TrimAsync(null);
    }

    private async Task TidyAsync(Func<Task> tidy)
    {
        try
        {
            Health.Began();
            await tidy().ConfigureAwait(false);
            Health.Succeeded();
        }
        catch (Exception failure)
        {
            var level = _journal.Stop.IsCancellationRequested || Health.IsFailing ? LogLevel.Debug : LogLevel.Warning;
            Health.Failed(failure);
            _store.Logger.Log(
                level, failure, "Failed to checkpoint or trim journal {Journal}; the next failover may take longer", _journal.Id);
            await Task.Delay(Rest, _store.Time, _journal.Stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private TimeSpan Since(long timestamp) => _store.Time.GetElapsedTime(timestamp);
}
