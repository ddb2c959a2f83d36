using Baton.Core.Log.Fairness;
using Baton.Core.Log.Journals;
using Baton.Storage.Wal.Calls;
using Baton.Storage.Wal.JournalFormats;
using Baton.Storage.Wal.JournalWrites;
using Baton.Storage.Wal.Unflushed;
using Baton.Storage.Wal.Writers;
using Microsoft.Extensions.Logging;

namespace Baton.Storage.Wal.Journals;

/// <summary>
/// One journal as its node writes it: group commit across channels, with one call in flight. A block has at most one batch of each
/// channel, in the <see cref="BlockOrder"/>. Writes are paced and not delayed: after a quiet interval a block goes at once, as does a
/// full one.
/// </summary>
internal sealed partial class Journal : IAsyncDisposable
{
    /// <summary>Below this, requests that have arrived run before the next block is composed, so that more of them share it.</summary>
    private const int WorthACallBytes = 512 * 1024;

    private readonly WalDependencies _wal;
    private readonly DirectoryClient _directory;
    private readonly WriteBudget _writes;
    private readonly ClientWaits _waits;
    private readonly JournalPace _pace;
    private readonly BlockSize _size = new();
    private readonly CancellationTokenSource _stop = new();
    private readonly Lock _gate = new();
    private readonly List<JournalledWriter> _ready = [];
    private readonly Queue<(JournalEntry Entry, TaskCompletionSource Settled)> _states = new();

    // Writers with a batch that must wait until a flush frees memory.
    private readonly List<JournalledWriter> _parked = [];

    // The writer that had waited longest for the last block, if that had no room for it.
    private JournalledWriter? _overdue;
    private Task _writing = Task.CompletedTask;
    private TaskCompletionSource? _full;
    private volatile WalFaultedException? _fault;
    private bool _isWriting;
    private long _queuedBytes;
    private long _queuedStateBytes;
    private long _unflushedBytes;
    private int _holds;
    private volatile int _shortBlockBytes = int.MaxValue;

    public Journal(long id, JournalDependencies shared)
    {
        Id = id;
        Stop = _stop.Token;
        _wal = shared.Wal;
        _directory = shared.Directory;
        _writes = shared.Budget;
        _waits = shared.Waits;
        _pace = new JournalPace(_writes, _wal.Options, _wal.Time);
        Budget = _wal.Options.JournalBudget;
        Appender = new JournalAppender(id, _wal, _directory, _writes);
        Checkpoints = new IncrementalCheckpoints(id, Appender, () => Writers.Where(w => w.Outline is not null), _directory, _wal, Stop);
        Growth = new JournalGrowth(_wal.Time);
        Trims = new JournalTrims(id, _directory, Stop);
        Spill = new JournalSpill(shared.Spill, () => Writers, Budget);
        Backlog = new JournalBacklog(id, () => Writers, shared.Journals, shared.Segments, _directory, NeedsPlan.Set, Stop);
        WindowReads = new JournalWindowReads(id, () => Writers, _wal);
    }

    public long Id { get; }

    public JournalAppender Appender { get; }

    public IncrementalCheckpoints Checkpoints { get; }

    public JournalBudget Budget { get; }

    public JournalGrowth Growth { get; }

    public JournalTrims Trims { get; }

    public JournalSpill Spill { get; }

    public JournalBacklog Backlog { get; }

    public JournalWindowReads WindowReads { get; }

    /// <summary>Is set when background work may have become required.</summary>
    public Wakeup NeedsPlan { get; } = new();

    /// <summary>Is cancelled when the journal has ended.</summary>
    public CancellationToken Stop { get; }

    public long UnflushedBytes => Volatile.Read(ref _unflushedBytes);

    /// <summary>Where blocks and batches are closed while the <see cref="BlockSize"/> is short; else <see cref="int.MaxValue"/>.</summary>
    public int ShortBlockBytes => _shortBlockBytes;

    private bool HasFullBlock => _queuedBytes >= _wal.Options.MaxBatchBytes && ShortBlockBytes == int.MaxValue;

    /// <summary>A writer has queued bytes, or dropped them. <paramref name="ready"/> names one that is to be asked for a batch.</summary>
    public void Queued(long bytes, JournalledWriter? ready)
    {
        lock (_gate)
        {
            _queuedBytes += bytes;
            if ((bytes > 0 && _pace.Appended()) || HasFullBlock)
            {
                _full?.TrySetResult();
            }

            if (ready is not null)
            {
                _ready.Add(ready);
                StartWriting();
            }
        }
    }

    /// <summary>The next block waits for <see cref="WritePace.HurriedInterval"/> only.</summary>
    public void Hurry()
    {
        lock (_gate)
        {
            _pace.IsHurried = true;
            _full?.TrySetResult();
        }
    }

    /// <summary>See <see cref="JournalPace.IsFollowing"/>.</summary>
    public void FollowPace()
    {
        lock (_gate)
        {
            _pace.IsFollowing = true;
            _full?.TrySetResult();
        }
    }

    /// <summary>See <see cref="JournalPace.Defer"/>. It delays nothing that is queued already.</summary>
    public void Defer()
    {
        lock (_gate)
        {
            if (_queuedBytes == 0)
            {
                _pace.Defer();
            }
        }
    }

    /// <summary>Queues a state. Completes when it is durable, or never will be.</summary>
    public Task WriteStateAsync(JournalEntry state)
    {
        var settled = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (_gate)
        {
            if (_fault is not null)
            {
                return Task.CompletedTask;
            }

            _states.Enqueue((state, settled));
            _queuedStateBytes += state.Body.Length;
            StartWriting();
        }

        return settled.Task;
    }

    /// <summary>Keeps an idle journal from writing until <paramref name="append"/> returns.</summary>
    public T Together<T>(Func<T> append)
    {
        lock (_gate)
        {
            _holds++;
        }

        try
        {
            return append();
        }
        finally
        {
            lock (_gate)
            {
                // Other holds are ignored, so that overlapping ones cannot starve the journal.
                _holds--;
                StartWriting(ignoresHolds: true);
            }
        }
    }

    /// <summary>A writer keeps more batches in memory, or fewer.</summary>
    public void UnflushedChanged(long bytes) => Interlocked.Add(ref _unflushedBytes, bytes);

    /// <summary>Memory was freed: parked writers get another turn.</summary>
    public void Unpark()
    {
        lock (_gate)
        {
            _parked.ForEach(writer => Queued(0, writer));
            _parked.Clear();
        }
    }

    /// <summary>Stops without a flush: the next leaders take its channels over from the journal.</summary>
    public async ValueTask DisposeAsync()
    {
        End(new WalFaultedException($"Journal {Id} was closed."));
        await _writing.ConfigureAwait(false);
        await Appender.FirstSegmentCreated.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await Checkpoints.Published.ConfigureAwait(false);
        _stop.Dispose();
    }

    private void StartWriting(bool ignoresHolds = false)
    {
        if (!_isWriting && _fault is null && (_holds == 0 || ignoresHolds))
        {
            _isWriting = true;
            using (ExecutionContext.SuppressFlow())
            {
                _writing = Task.Run(WriteQueuedAsync, CancellationToken.None);
            }
        }
    }

    // Never fails: what it meets ends the journal.
    private async Task WriteQueuedAsync()
    {
        var block = new Block();
        try
        {
            while (NextPause() is var (pause, full))
            {
                if (pause > TimeSpan.Zero)
                {
                    await full.WaitAsync(pause, _wal.Time, Stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                    if (full.IsCompleted)
                    {
                        continue;
                    }
                }

                Compose(block);
                await (block.Entries.Count > 0 ? WriteAsync(block) : Task.CompletedTask).ConfigureAwait(false);
                block = new Block();
                if (Volatile.Read(ref _queuedBytes) < WorthACallBytes)
                {
                    await Task.Yield();
                }
            }
        }
        catch (Exception failure)
        {
            if (_fault is null)
            {
                _wal.Logger.LogWarning(failure, "Journal {Journal} has failed, and with it {Channels} channels", Id, _writers.Count);
            }

            End(failure as WalFaultedException ?? new WalFaultedException($"Journal {Id} failed: {failure.Message}", failure));
            block.Writers.ForEach(writer => writer.FailBatch(_fault!));
            block.Settle();
        }
    }

    /// <summary>How long the next block waits, and what ends the wait early. Null if nothing is queued: writing has then stopped.</summary>
    private (TimeSpan Pause, Task Full)? NextPause()
    {
        lock (_gate)
        {
            _isWriting = _fault is null && _ready.Count + _states.Count > 0;
            var pause = HasFullBlock ? TimeSpan.Zero : _pace.Remaining(Appender.PrefersTable);
            _full = pause > TimeSpan.Zero ? new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously) : null;
            return _isWriting ? (pause, _full?.Task ?? Task.CompletedTask) : null;
        }
    }

    private void Compose(Block block)
    {
        var states = TakeStates(block);
        block.ReservedBytes = states.Sum(JournalFormat.SizeOf);
        var isBatchLeft = TakeBatches(block);
        if (isBatchLeft)
        {
            _waits.Note();
        }

        // A checkpoint is written alone only if it leaves no room for the next batch.
        if (block.Entries.Count + block.States.Count > 0 || isBatchLeft)
        {
            states.ForEach(block.Add);
        }
    }

    /// <summary>Returns whether a batch found no room. Its writer keeps its place in the queue.</summary>
    private bool TakeBatches(Block block)
    {
        List<JournalledWriter> waiting;
        lock (_gate)
        {
            waiting = [.. _ready];
            _ready.Clear();
        }

        var fullBytes = Math.Min(_wal.Options.MaxBatchBytes, Appender.MaxBodyBytes);
        _shortBlockBytes = _size.Next(waiting.Select(w => (w.Topic, w.QueuedBytes)), _writes.JournalPace.Interval, fullBytes);
        var (maxBytes, oldest) = (Math.Min(fullBytes, ShortBlockBytes), waiting.FirstOrDefault());
        var isLeft = new bool[waiting.Count];
        foreach (var index in BlockOrder.Of(waiting.ConvertAll(w => (w.Topic, w.NextBatchBytes)), maxBytes, oldest == _overdue))
        {
            var writer = waiting[index];
            isLeft[index] = block.Bytes >= maxBytes || writer.NextBatchBytes > RoomIn(block);
            if (!isLeft[index] && AdmitOrPark(writer) && writer.TakeBatch(Appender.End.Segment, RoomIn(block)) is { } batch)
            {
                block.Writers.Add(writer);
                block.Add(batch);
            }
        }

        _overdue = isLeft is [true, ..] ? oldest : null;
        lock (_gate)
        {
            _ready.InsertRange(0, waiting.Where((_, index) => isLeft[index]));
        }

        return isLeft.Contains(true);
    }

    // Before the batches, so that a busy journal does not starve its checkpoints.
    private List<JournalEntry> TakeStates(Block block)
    {
        List<JournalEntry> states = Checkpoints.Due() is { } checkpoint ? [checkpoint] : [];
        lock (_gate)
        {
            var room = _states.Count == 0 ? 0 : Checkpoints.BudgetBytes(_queuedStateBytes) - states.Sum(JournalFormat.SizeOf);
            while (_states.TryPeek(out var next) && ((room -= JournalFormat.SizeOf(next.Entry)) >= 0 || block.States.Count == 0))
            {
                _states.Dequeue();
                _queuedStateBytes -= next.Entry.Body.Length;
                block.States.Add(next.Settled);
                states.Add(next.Entry);
            }
        }

        return states;
    }

    // An entry is never split, so an empty block takes any.
    private long RoomIn(Block block) =>
        block.Bytes + block.ReservedBytes is > 0 and var used ? Appender.MaxBodyBytes - used : long.MaxValue;

    private bool AdmitOrPark(JournalledWriter writer)
    {
        lock (_gate)
        {
            if (Budget.Admits(writer.Profile.HasPriority ? 0 : UnflushedBytes, writer.Unflushed.Bytes))
            {
                return true;
            }

            if (!writer.TryGoIdle())
            {
                _parked.Add(writer);
                NeedsPlan.Set();
            }

            return false;
        }
    }

    private async Task WriteAsync(Block block)
    {
        lock (_gate)
        {
            _pace.Begin(Appender.PrefersTable);
        }

        var beganAt = _wal.Time.GetTimestamp();
        var appending = Appender.AppendAsync(block.Entries, Stop);

        // Made while the call is in flight.
        var outlines = block.Writers.Zip(block.Entries)
            .ToDictionary(b => (b.First.Channel, b.First.Term), b => b.First.Outline?.Invoke(b.Second.Body));
        var (written, segment) = await appending.ConfigureAwait(false);
        var elapsed = _wal.Time.GetElapsedTime(beganAt);
        if (block.Writers.Count > 0)
        {
            _waits.Note(elapsed);
        }

        if (written.Count > 0)
        {
            _size.Appended(block.Bytes, elapsed);
            Checkpoints.Written(written, outlines);
        }

        var mark = Growth.Written(segment, Appender.Window, written);
        var durable = written.ToHashSet(ReferenceEqualityComparer.Instance);
        List<JournalledWriter> completed = [];
        for (var i = 0; i < block.Writers.Count; i++)
        {
            var writer = block.Writers[i];
            if (durable.Contains(block.Entries[i]))
            {
                block.Completed.Add(writer.CompleteBatch(mark));
                completed.Add(writer);
                Queued(0, writer);
            }
            else
            {
                writer.FailBatch(writer.HandedOver());
            }
        }

        completed.ForEach(writer => writer.CompleteBlock());
        block.Settle();
        DropHandedOver();
        if (UnflushedBytes >= Budget.SpillFromBytes || Growth.Debt.IsDue(ListedJournals)
            || block.Writers.Exists(w => w.Unflushed.Bytes >= Budget.FullBlockBytes))
        {
            NeedsPlan.Set();
        }
    }

    private void End(WalFaultedException fault)
    {
        lock (_gate)
        {
            if (_fault is not null)
            {
                return;
            }

            _fault = fault;
            while (_states.TryDequeue(out var state))
            {
                state.Settled.TrySetResult();
            }
        }

        _stop.Cancel();
        foreach (var writer in Writers)
        {
            writer.End(fault);
        }
    }

    /// <summary>A block being written. Its entries are the batches of <see cref="Writers"/>, then states.</summary>
    private sealed class Block
    {
        public List<JournalEntry> Entries { get; } = [];

        public List<JournalledWriter> Writers { get; } = [];

        public List<TaskCompletionSource> States { get; } = [];

        public List<WalBatchBuffer?> Completed { get; } = [];

        public long Bytes { get; private set; }

        /// <summary>Room that is kept for its states while batches are added.</summary>
        public long ReservedBytes { get; set; }

        /// <summary>Shows all completed batches to readers, and then acknowledges them.</summary>
        public void Settle()
        {
            Completed.ForEach(batch => batch?.Publish());
            Completed.ForEach(batch => batch?.Durable.TrySetResult());
            Completed.Clear();
            States.ForEach(settled => settled.TrySetResult());
        }

        public void Add(JournalEntry entry)
        {
            Entries.Add(entry);
            Bytes += JournalFormat.SizeOf(entry);
        }
    }
}
