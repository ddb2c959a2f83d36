using Baton.Core.Metadata;
using Baton.Core.Wal;
using Baton.Storage.Cache;
using Microsoft.Extensions.Logging;

namespace Baton.Storage.Wal.Journals;

/// <summary>The one writer of a channel at its term, whose appends are durable when they are in the node's journal.</summary>
public sealed partial class JournalledWriter : IWalWriter
{
    /// <summary>A larger state is left out of checkpoints. A successor then reads the channel's own snapshot.</summary>
    private const int MaxStateBytes = 8 * 1024 * 1024;

    private readonly TaskCompletionSource<WalEnd> _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Lock _gate = new();
    private readonly WalStore _store;
    private readonly Journal _journal;
    private readonly WalAppendQueue _queue;
    private InFlight? _inFlight;
    private long _lastDurableLsn;
    private long _closedAt;
    private volatile Exception? _failure;
    private volatile bool _isKeptForRescue;
    private volatile IWalBatchObserver? _observer;
    private volatile Func<CancellationToken, Task<WalSnapshot?>>? _captureState;

    internal JournalledWriter(WalStore store, Journal journal, RecoveredLog log)
    {
        (_store, _journal, _log, _manifest, _lastDurableLsn) = (store, journal, log, log.Manifest, log.LastLsn);
        (Channel, Term, OpenedAt) = (log.Manifest.Channel, log.Term, store.Time.GetTimestamp());
        _queue = new WalAppendQueue(Channel, store.Options, store.Time, log.LastLsn + 1) { EnoughBytes = () => journal.ShortBlockBytes };

        // Sealed segments may be compacted or deleted since the state was written, and memory must not bring their records back.
        var flushedLsn = Math.Max(log.FlushedLsn, log.Manifest.FirstLsnAfterSealed - 1);
        Cached = new CachedLog(store, Channel, this);
        Unflushed = new UnflushedBatches(flushedLsn, log.LastLsn, journal.UnflushedChanged, Cached.Batches);
    }

    /// <summary>The channel.</summary>
    public string Channel { get; }

    /// <inheritdoc/>
    public long Term { get; }

    /// <inheritdoc/>
    public long LastDurableLsn => Volatile.Read(ref _lastDurableLsn);

    /// <inheritdoc/>
    public long QueuedBytes => _queue.WaitingBytes;

    /// <inheritdoc/>
    public Task<WalEnd> Ended => _ended.Task;

    /// <summary>Its journal has written a block. An opening appends nothing, so it does not show that this node can write.</summary>
    public bool HasJournalWritten => _journal.Appender.HasWritten;

    /// <summary>The <see cref="WalReplay.Target"/> that has the log's state: the opener's own, or that of the standby.</summary>
    public object? Restored { get; internal init; }

    internal long OpenedAt { get; }

    /// <summary>When its owner closed it, with every append settled.</summary>
    internal long? ClosedAt => _ended.Task is { IsCompleted: true, Result.Reason: WalEndReason.Closed } ? _closedAt : null;

    /// <inheritdoc cref="WalReplay.Outline"/>
    internal Func<ReadOnlyMemory<byte>, byte[]>? Outline { get; init; }

    /// <summary>The channels of a topic have one share of a block. Any other channel has its own.</summary>
    internal string Topic => field ??= PartitionChannels.OwnerOf(Channel)?.Topic ?? Channel;

    internal long NextBatchBytes => _queue.NextBatchBytes;

    /// <inheritdoc/>
    public void Observe(IWalBatchObserver? observer) => _observer = observer;

    /// <summary>Has the channel's state written to the journal, now and whenever a checkpoint needs it.</summary>
    /// <param name="capture">The state as of a durable LSN that covers every append before the call; null if there is none.</param>
    /// <param name="after">Delays the first state. Until it is written, a successor reads the previous leader's journal too.</param>
    /// <returns>Completes when the first state is settled. Never fails.</returns>
    public async Task ProvideState(Func<CancellationToken, Task<WalSnapshot?>> capture, Task? after = null)
    {
        _captureState = capture;
        await (after ?? Task.CompletedTask).ConfigureAwait(false);
        await WriteStateAsync().ConfigureAwait(false);
    }

    /// <summary>Halves the wait of the journal's next block, for a producer that can send no more until that is written.</summary>
    public void Hurry() => _journal.Hurry();

    /// <inheritdoc/>
    public WalAppend Append(IReadOnlyList<WalRecord> records)
    {
        var append = _queue.Append(records, JournalFormat.MaxBodyBytes, out var sizeBytes, out var start);
        _journal.Queued(sizeBytes, start ? this : null);
        return append;
    }

    /// <inheritdoc/>
    public ValueTask WaitForRoomAsync(CancellationToken cancellationToken) => _queue.WaitForRoomAsync(cancellationToken);

    /// <summary>Takes no more appends, and writes what is queued. The journal holds the channel until it is flushed.</summary>
    public async ValueTask DisposeAsync()
    {
        if (_ended.Task.IsCompleted)
        {
            return;
        }

        _queue.Close(() => new ObjectDisposedException(nameof(JournalledWriter)), out var start);
        if (start)
        {
            EndClosed();
        }

        try
        {
            await _ended.Task.WaitAsync(TimeSpan.FromMilliseconds(_store.Options.CloseTimeoutMs), _store.Time).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            FailBatch(new WalFaultedException($"The writer of channel '{Channel}' was closed before storage responded."));
        }
    }

    /// <summary>Returns the state's size, or 0 if none was written. Never fails.</summary>
    internal async Task<long> WriteStateAsync()
    {
        if (await CaptureStateAsync().ConfigureAwait(false) is not { } state)
        {
            return 0;
        }

        await _journal.WriteStateAsync(state).ConfigureAwait(false);
        return state.Body.Length;
    }

    /// <summary>Null if the channel has no state to give. Never fails.</summary>
    internal async Task<JournalEntry?> CaptureStateAsync()
    {
        try
        {
            return !_ended.Task.IsCompleted && _captureState is { } capture
                && await capture(_journal.Stop).ConfigureAwait(false) is { Content.Length: <= MaxStateBytes } state
                ? new JournalEntry(JournalEntryKind.State, Channel, Term, Unflushed.FlushedLsn + 1, state.Lsn, state.Content)
                : null;
        }
        catch (Exception failure)
        {
            var level = _ended.Task.IsCompleted || _journal.Stop.IsCancellationRequested ? LogLevel.Debug : LogLevel.Warning;
            _store.Logger.Log(level, failure, "The checkpoint lacks channel {Channel}, whose next failover may take longer", Channel);
            return null;
        }
    }

    /// <summary>The next batch, which the journal must complete or fail. After a null, the next append asks for a turn.</summary>
    /// <param name="leastSegment">It will be written to this segment or a later one.</param>
    /// <param name="maxBytes">A larger batch waits for the next block.</param>
    internal JournalEntry? TakeBatch(long leastSegment, long maxBytes)
    {
        if (!_queue.TryTakeUpTo(maxBytes, out var buffer, out var isClosed))
        {
            if (isClosed)
            {
                EndClosed();
            }

            return null;
        }

        if (buffer is null)
        {
            // It has outgrown the block since the journal chose this writer.
            _journal.Queued(0, this);
            return null;
        }

        var bytes = GC.AllocateUninitializedArray<byte>(buffer.LengthBytes);
        buffer.Complete().CopyTo(bytes);
        var batch = new WalRawBatch(Term, buffer.FirstLsn, buffer.LastLsn, bytes);
        buffer.Release();
        _journal.Queued(WalBatchCodec.HeaderSizeBytes - batch.Bytes.Length, ready: null);
        lock (_gate)
        {
            _inFlight = new InFlight(buffer, batch, leastSegment);
        }

        return new JournalEntry(JournalEntryKind.Batch, Channel, Term, batch.FirstLsn, batch.LastLsn, batch.Bytes);
    }

    /// <summary>Gives up a turn without taking a batch. False if one is queued; after a true, the next append asks for a turn.</summary>
    internal bool TryGoIdle()
    {
        var isIdle = _queue.TryStop(out var isClosed);
        if (isIdle && isClosed)
        {
            EndClosed();
        }

        return isIdle;
    }

    /// <summary>Adds the batch in flight to the log, and returns it for the journal to acknowledge. Null if it has failed.</summary>
    internal WalBatchBuffer? CompleteBatch(JournalMark mark)
    {
        InFlight? durable;
        lock (_gate)
        {
            (durable, _inFlight) = (_inFlight, null);
            if (durable is null)
            {
                return null;
            }

            Unflushed.Add(durable.Batch, mark);
            _log.Windows.Add(durable.Batch.FirstLsn, mark.Window!, Unflushed.FlushedLsn);
            Volatile.Write(ref _lastDurableLsn, durable.Batch.LastLsn);
        }

        _queue.Settled(durable.Buffer);

        // First: a caller that waits for the batch may look at what the observer keeps of it.
        _observer?.Durable(durable.Batch);
        return durable.Buffer;
    }

    internal void CompleteBlock() => _observer?.BlockDurable();

    /// <summary>Ends the writer, and fails the batch in flight with the same cause.</summary>
    internal void FailBatch(Exception cause)
    {
        End(cause);
        lock (_gate)
        {
            _inFlight?.Buffer.Durable.SetException(cause);
            _inFlight = null;
        }
    }

    /// <summary>Fails what is queued, and leaves the unflushed batches to the next leader. A batch in flight is not failed.</summary>
    internal void End(Exception cause)
    {
        if (Interlocked.CompareExchange(ref _failure, cause, null) is not null)
        {
            return;
        }

        var reason = cause is WalFencedException ? WalEndReason.Fenced : WalEndReason.Faulted;
        _queue.Close(WalWriter.Refusal(Channel, Term, reason, cause), out _);
        _ended.TrySetResult(new WalEnd(reason, cause));
        foreach (var batch in _queue.Drain())
        {
            _journal.Queued(WalBatchCodec.HeaderSizeBytes - batch.LengthBytes, ready: null);
            batch.Durable.SetException(cause);
        }

        _isKeptForRescue = reason == WalEndReason.Fenced && _journal.Rescue.TryKeep(this);
        _journal.Detach(this);
        _store.Reader.Forget(Cached);
        if (!_isKeptForRescue)
        {
            Unflushed.Clear();
        }

        _journal.Unpark();
    }

    internal WalFencedException HandedOver() => new(Channel, Term, "it was handed over to a later term");

    private void EndClosed()
    {
        _closedAt = _store.Time.GetTimestamp();
        Cached.Close();
        _ended.TrySetResult(new WalEnd(WalEndReason.Closed, null));
        _store.Reader.Forget(Cached);
    }

    private sealed record InFlight(WalBatchBuffer Buffer, WalRawBatch Batch, long LeastSegment);
}
