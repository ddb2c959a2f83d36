using Baton.Core.Log.Journals;
using Baton.Core.Log.Wal;
using Baton.Core.Metadata;
using Baton.Storage.Wal.Cache;
using Baton.Storage.Wal.JournalFormats;
using Baton.Storage.Wal.JournalWrites;
using Baton.Storage.Wal.Unflushed;
using Baton.Storage.Wal.Writers;
using Microsoft.Extensions.Logging;

namespace Baton.Storage.Wal.Journals;

/// <summary>The one writer of a channel at its term, whose appends are durable when they are in the node's journal. Thread-safe.</summary>
/// <remarks>
/// <code>
/// from                      to          when
/// Open                      Closed      its owner has closed it, and every append is settled
/// Closed                    Released    its own log has everything, at this term
/// Open, Closed, Released    Kept        it is fenced while the node stops
/// Kept                      Rescuing    the journal is found damaged
/// any                       Ended       it is fenced otherwise, or a failure leaves the end of a blob unknown
/// </code>
/// </remarks>
public sealed partial class JournalledWriter : ILedLog, ICheckpointedLog, IAsyncDisposable
{
    /// <summary>A larger state is left out of checkpoints. A successor then reads the channel's own snapshot.</summary>
    private const int MaxStateBytes = 8 * 1024 * 1024;

    private readonly TaskCompletionSource<WalEnd> _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Lock _gate = new();
    private readonly JournalDependencies _shared;
    private readonly Journal _journal;
    private readonly WalAppendQueue _queue;
    private InFlight? _inFlight;
    private long _lastDurableLsn;
    private long _inStateSince;
    private Func<Exception>? _refusal;
    private volatile WriterState _state;
    private volatile bool _offersState;
    private volatile IWalBatchObserver? _observer;
    private volatile Func<CancellationToken, Task<WalSnapshot?>>? _captureState;

    internal JournalledWriter(JournalDependencies shared, Journal journal, RecoveredLog log)
    {
        _shared = shared;
        _journal = journal;
        _log = log;
        _manifest = log.Manifest;
        _lastDurableLsn = log.LastLsn;
        _inStateSince = Time.GetTimestamp();
        Channel = log.Manifest.Channel;
        Term = log.Term;
        _queue = new WalAppendQueue(Channel, shared.Wal.Options, Time, log.LastLsn + 1) { EnoughBytes = () => journal.ShortBlockBytes };

        // Sealed segments may be compacted or deleted since the state was written, and memory must not bring their records back.
        var flushedLsn = Math.Max(log.FlushedLsn, log.Manifest.FirstLsnAfterSealed - 1);
        Cached = shared.Logs.NewCachedLog(this, this);
        Unflushed = new UnflushedBatches(flushedLsn, log.LastLsn, journal.UnflushedChanged, Cached.Batches);
    }

    /// <summary>The channel.</summary>
    public string Channel { get; }

    /// <inheritdoc/>
    public long Term { get; }

    /// <inheritdoc/>
    public long LastDurableLsn => Volatile.Read(ref _lastDurableLsn);

    /// <summary>Bytes of records that wait for storage, including those in flight.</summary>
    public long QueuedBytes => _queue.WaitingBytes;

    /// <inheritdoc/>
    public Task<WalEnd> Ended => _ended.Task;

    /// <summary>Storage has accepted an append of this node. An opening appends nothing, so it does not show that.</summary>
    public bool HasWritten => _journal.Appender.HasWritten;

    /// <summary>
    /// The blob that every successor so far had to seal before its first write; null while the writer changes segments, or has ended.
    /// <c>WalStore.IsOpenAsync</c> therefore confirms the term without a table, as a successful append would.
    /// </summary>
    public string? AppendBlob => _journal.Appender.BlobFor(Channel, Term);

    /// <summary>The <see cref="WalReplay.Target"/> that has the log's state: the opener's own, or that of the standby.</summary>
    public object? Restored { get; internal init; }

    internal WriterState State => _state;

    internal LogProfile Profile { get; init; } = LogProfile.Default;

    /// <inheritdoc cref="WalReplay.Outline"/>
    internal Func<ReadOnlyMemory<byte>, byte[]>? Outline { get; init; }

    /// <summary>The channels of a topic have one share of a block. Any other channel has its own.</summary>
    internal string Topic => field ??= PartitionChannels.OwnerOf(Channel)?.Topic ?? Channel;

    internal long NextBatchBytes => _queue.NextBatchBytes;

    long ICheckpointedLog.FlushedLsn => Unflushed.FlushedLsn;

    private TimeProvider Time => _shared.Wal.Time;

    /// <summary>Has <paramref name="observer"/> see every batch from the next one on; null ends it.</summary>
    public void Observe(IWalBatchObserver? observer) => _observer = observer;

    /// <summary>Offers the channel's state to a journal, which writes it soon, and whenever a checkpoint needs it.</summary>
    /// <param name="capture">The state as of a durable LSN that covers every append before the call; null if there is none.</param>
    public void OfferState(Func<CancellationToken, Task<WalSnapshot?>> capture)
    {
        _captureState = capture;
        _offersState = true;
    }

    /// <summary>Has a journal write that state now. False where only a snapshot can hold it. Never fails.</summary>
    public async Task<bool> TrySaveStateAsync()
    {
        if (Profile.HasTail)
        {
            return false;
        }

        await WriteStateAsync().ConfigureAwait(false);
        return true;
    }

    /// <summary>Halves the wait of a journal's next block, for a producer that can send no more until that is written.</summary>
    public void Hurry() => _journal.Hurry();

    /// <summary>Gives records the next LSNs, in the order of the calls, and queues them. All become durable, or none.</summary>
    /// <remarks>Encodes at once: the records and their payloads may be changed or reused when this returns. Allocates nothing.</remarks>
    /// <exception cref="ArgumentException">No records, too many bytes for one batch, or a text that is no valid Unicode.</exception>
    /// <exception cref="WalOverloadedException">Too much is waiting; nothing was queued. <see cref="WaitForRoomAsync"/> first.</exception>
    /// <exception cref="WalFencedException">The writer has ended: another has the channel.</exception>
    /// <exception cref="WalFaultedException">The writer has ended: the storage failed.</exception>
    /// <exception cref="ObjectDisposedException">The writer was closed.</exception>
    public WalAppend Append(IReadOnlyList<WalRecord> records)
    {
        var append = _queue.Append(records, JournalFormat.MaxBodyBytes, out var sizeBytes, out var start);
        _journal.Queued(sizeBytes, start ? this : null);
        return append;
    }

    /// <summary>Waits while too many bytes are queued. Of many that wait, the next <see cref="Append"/> may still come too late.</summary>
    /// <exception cref="WalOverloadedException">There was no room within <see cref="WalOptions.QueueWaitMs"/>.</exception>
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
            await _ended.Task.WaitAsync(TimeSpan.FromMilliseconds(_shared.Wal.Options.CloseTimeoutMs), Time).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            FailBatch(new WalFaultedException($"The writer of channel '{Channel}' was closed before storage responded."));
        }
    }

    /// <summary>Returns the state's size, or 0 if none was written. Never fails.</summary>
    internal async Task<long> WriteStateAsync()
    {
        _offersState = false;
        if (await CaptureStateAsync().ConfigureAwait(false) is not { } state)
        {
            return 0;
        }

        await _journal.WriteStateAsync(state).ConfigureAwait(false);
        return state.Body.Length;
    }

    Task<JournalEntry?> ICheckpointedLog.CaptureStateAsync() => CaptureStateAsync();

    private async Task<JournalEntry?> CaptureStateAsync()
    {
        try
        {
            if (Profile.HasTail)
            {
                return await CaptureTailAsync().ConfigureAwait(false);
            }

            return !_ended.Task.IsCompleted && _captureState is { } capture
                && await capture(_journal.Stop).ConfigureAwait(false) is { Content.Length: <= MaxStateBytes } state
                ? new JournalEntry(JournalEntryKind.State, Channel, Term, Unflushed.FlushedLsn + 1, state.Lsn, state.Content)
                : null;
        }
        catch (Exception failure)
        {
            var level = _ended.Task.IsCompleted || _journal.Stop.IsCancellationRequested ? LogLevel.Debug : LogLevel.Warning;
            _shared.Wal.Logger.Log(level, failure, "The checkpoint lacks channel {Channel}, whose next failover may take longer", Channel);
            return null;
        }
    }

    private async Task<JournalEntry?> CaptureTailAsync()
    {
        // A full checkpoint's place may already be behind the batch in flight.
        Task? inFlight;
        lock (_gate)
        {
            inFlight = _inFlight?.Buffer.Durable.Task;
        }

        await (inFlight ?? Task.CompletedTask).ConfigureAwait(false);
        if (_ended.Task.IsCompleted || Unflushed.Bytes > MaxStateBytes || Unflushed.AllInMemory() is not var (flushedLsn, batches))
        {
            return null;
        }

        var state = new UnflushedTail(flushedLsn, batches, _shared.Logs.Index.Capture(_manifest, windows: null)).ToState(Channel, Term);
        return state.Body.Length <= MaxStateBytes ? state : null;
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
        var end = WalEnd.By(cause);
        Interlocked.CompareExchange(ref _refusal, end.Refusal(Channel, Term), null);
        _queue.Close(_refusal, out _);
        if (!TryMoveTo(end.Reason == WalEndReason.Fenced && _journal.IsLeaving ? WriterState.Kept : WriterState.Ended))
        {
            return;
        }

        _ended.TrySetResult(end);
        foreach (var batch in _queue.Drain())
        {
            _journal.Queued(WalBatchCodec.HeaderSizeBytes - batch.LengthBytes, ready: null);
            batch.Durable.SetException(cause);
        }

        _journal.Detach(this);
        _shared.Logs.Forget(Cached);
        if (_state == WriterState.Ended)
        {
            Unflushed.Clear();
        }

        _journal.Unpark();
    }

    internal WalFencedException HandedOver() => new(Channel, Term, "it was handed over to a later term");

    private void EndClosed()
    {
        TryMoveTo(WriterState.Closed);
        ReleaseIfFlushed();
        Cached.Close();
        _ended.TrySetResult(new WalEnd(WalEndReason.Closed, null));
        _shared.Logs.Forget(Cached);
    }

    private bool TryMoveTo(WriterState next)
    {
        lock (_gate)
        {
            var isAllowed = next switch
            {
                WriterState.Released => _state == WriterState.Closed,
                WriterState.Rescuing => _state == WriterState.Kept,
                _ => _state < next,
            };
            if (isAllowed)
            {
                _state = next;
                Volatile.Write(ref _inStateSince, Time.GetTimestamp());
            }

            return isAllowed;
        }
    }

    private sealed record InFlight(WalBatchBuffer Buffer, WalRawBatch Batch, long LeastSegment);
}
