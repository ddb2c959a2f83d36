using Baton.Core.Cluster;
using Baton.Core.Wal;
using Baton.Storage.Cache;
using Microsoft.Extensions.Logging;

namespace Baton.Storage.Wal;

/// <summary>An append that has its place in the log's order and waits to become durable.</summary>
/// <param name="FirstLsn">LSN of its first record.</param>
/// <param name="LastLsn">LSN of its last record.</param>
/// <param name="Durable">Completes when the storage has it. Fails with <see cref="WalFencedException"/>: it is not in the log; or <see cref="WalFaultedException"/>: unknown.</param>
public readonly record struct WalAppend(long FirstLsn, long LastLsn, Task Durable)
{
    internal WalBatchBuffer Batch { get; init; } = null!;

    /// <summary>
    /// Has the writer's loop run <paramref name="publish"/> just before <see cref="Durable"/> completes, or runs it now if that has passed.
    /// It must not block. So readers find a whole block when the first of them wakes up.
    /// </summary>
    public void OnDurable(Action publish) => Batch.OnDurable(publish);
}

/// <summary>Why a writer ended.</summary>
public enum WalEndReason
{
    /// <summary>Its owner closed it.</summary>
    Closed,

    /// <summary>Another opener has the channel.</summary>
    Fenced,

    /// <summary>The storage failed for too long.</summary>
    Faulted,
}

/// <summary>The end of a writer.</summary>
/// <param name="Reason">Why.</param>
/// <param name="Cause">What it failed with; null when it was closed.</param>
public sealed record WalEnd(WalEndReason Reason, Exception? Cause);

/// <summary>The one writer of a channel at its term. Safe for use by many threads.</summary>
/// <remarks>
/// Group commit: one call is in flight, what comes meanwhile goes with the next one. A lone append pays one round trip, a thousand at once share one.
/// </remarks>
public sealed partial class WalWriter : IWalWriter
{
    /// <summary>So much gains nothing by company: the storage would only stand idle meanwhile.</summary>
    private const int WorthACallBytes = 512 * 1024;

    private readonly TaskCompletionSource<WalEnd> _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly CancellationTokenSource _stop = new();
    private readonly WalFence _fence;
    private readonly WalLogReader _reader;
    private readonly WalOptions _options;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly WalHistoryKeeper _history;
    private readonly WalAppendQueue _queue;
    private readonly CachedLog? _cached;

    // For the metadata log. Journals do the same for all others.
    private readonly WritePacer? _pacer;
    private readonly RecentPlaces? _recentPlaces;

    // The first segment comes into the manifest beside its first appends. Nothing in it counts before.
    private readonly TaskCompletionSource _listed = new(TaskCreationOptions.RunContinuationsAsynchronously);

    // Held for a batch or a roll.
    private readonly SemaphoreSlim _segmentTurn = new(1, 1);
    private volatile VersionedManifest _held;
    private volatile WalSegmentAppender _appender;
    private long _lastDurableLsn;
    private IWalBatchObserver? _observer;

    internal WalWriter(
        WalStore store,
        VersionedManifest held,
        WalSegmentAppender appender,
        Func<CancellationToken, Task<VersionedManifest>> listAsync,
        WalHistoryKeeper history)
    {
        var nextLsn = appender.Segment.FirstLsn;
        (_fence, _reader, _options) = (store.Fence, store.Reader, store.Options);
        (_time, _logger, _history) = (store.Time, store.Logger, history);
        (_held, _appender, _lastDurableLsn) = (held, appender, nextLsn - 1);
        (Channel, Term) = (held.Manifest.Channel, held.Manifest.Term);
        _queue = new WalAppendQueue(Channel, _options, _time, nextLsn);
        if (!held.Manifest.IsJournalled && store.Cache.MaxBytes > 0)
        {
            _reader.Hold(_cached = new CachedLog(store, Channel, this));
        }

        if (MetadataChannel.Is(Channel))
        {
            _pacer = store.Pace > TimeSpan.Zero ? new WritePacer(store.Pace, _time) : null;
            _recentPlaces = new RecentPlaces(held.Manifest.RecentPlaces, StorePlacesAsync, _time);
        }

        _ = ListAsync(listAsync);
    }

    /// <summary>The channel.</summary>
    public string Channel { get; }

    /// <summary>The term under which it writes.</summary>
    public long Term { get; }

    /// <summary>The last LSN that the storage has; 0 when the log is empty.</summary>
    public long LastDurableLsn => Volatile.Read(ref _lastDurableLsn);

    /// <summary>
    /// How many segments an opening has to read behind a snapshot at <paramref name="lsn"/> before the one that is written to: each is a
    /// call, however few its records.
    /// </summary>
    public int SegmentsBehind(long lsn) => _held.Manifest.Segments.Count(s => s != _appender.Segment && (!s.Sealed || s.LastLsn > lsn));

    /// <summary>Bytes of records that wait for the storage, those on their way among them.</summary>
    public long QueuedBytes => _queue.WaitingBytes;

    /// <summary>Completes, never fails, when the writer has ended: its owner must stop serving the channel.</summary>
    public Task<WalEnd> Ended => _ended.Task;

    /// <summary>Has <paramref name="observer"/> see every batch from the next one on; null ends it.</summary>
    public void Observe(IWalBatchObserver? observer) => Volatile.Write(ref _observer, observer);

    /// <summary>Gives records the next LSNs, in the order of the calls, and queues them. They become durable together or not at all.</summary>
    /// <remarks>Encodes at once: the records and their payloads may be changed or reused when this returns. Allocates nothing.</remarks>
    /// <exception cref="ArgumentException">No records, too many bytes for one batch, or a text that is no valid Unicode.</exception>
    /// <exception cref="WalOverloadedException">Too much is waiting; nothing was queued. <see cref="WaitForRoomAsync"/> first.</exception>
    /// <exception cref="WalFencedException">The writer has ended: another has the channel.</exception>
    /// <exception cref="WalFaultedException">The writer has ended: the storage failed.</exception>
    /// <exception cref="ObjectDisposedException">The writer was closed.</exception>
    public WalAppend Append(IReadOnlyList<WalRecord> records)
    {
        var append = _queue.Append(records, WalBatchCodec.MaxSizeBytes, out _, out var start);
        if (start)
        {
            StartWriting();
        }

        return append;
    }

    /// <summary>Waits while too many bytes wait for the storage, at most <see cref="WalOptions.QueueWaitMs"/>. Of many that wait, the next <see cref="Append"/> may still come too late.</summary>
    /// <exception cref="WalOverloadedException">There was no room in that time.</exception>
    public ValueTask WaitForRoomAsync(CancellationToken cancellationToken) => _queue.WaitForRoomAsync(cancellationToken);

    /// <summary>Takes no more appends, writes what is queued within <see cref="WalOptions.CloseTimeoutMs"/>, and ends. The channel stays claimed until another opens it.</summary>
    public async ValueTask DisposeAsync()
    {
        Close(() => new ObjectDisposedException(nameof(WalWriter)));
        try
        {
            await _ended.Task.WaitAsync(TimeSpan.FromMilliseconds(_options.CloseTimeoutMs), _time).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            await _stop.CancelAsync().ConfigureAwait(false);
            await _ended.Task.ConfigureAwait(false);
        }
    }

    // Whoever writes next meets its failure. Closing has somebody write.
    private async Task ListAsync(Func<CancellationToken, Task<VersionedManifest>> listAsync)
    {
        try
        {
            Hold(await listAsync(_stop.Token).ConfigureAwait(false));
            _listed.SetResult();
        }
        catch (Exception failure)
        {
            _listed.SetException(failure);
            Close(Refusal(Channel, Term, failure is WalFencedException ? WalEndReason.Fenced : WalEndReason.Faulted, failure));
        }
    }

    private void Close(Func<Exception> refusal)
    {
        _queue.Close(refusal, out var start);
        if (start)
        {
            StartWriting();
        }
    }

    // Owned by the writer: it never fails, and what it meets ends the writer.
    private void StartWriting() => ThreadPool.UnsafeQueueUserWorkItem(static writer => _ = writer.WriteQueuedAsync(), this, preferLocal: false);

    private async Task WriteQueuedAsync()
    {
        var end = new WalEnd(WalEndReason.Closed, null);
        WalBatchBuffer? batch = null;
        try
        {
            var closed = false;
            await LingerAsync().ConfigureAwait(false);
            while (_queue.TryTake(out batch, out closed))
            {
                await _segmentTurn.WaitAsync(CancellationToken.None).ConfigureAwait(false);
                try
                {
                    // A roll that failed meanwhile may have sealed the segment.
                    if (_ended.Task.IsCompleted)
                    {
                        throw (await _ended.Task.ConfigureAwait(false)).Cause!;
                    }

                    await WriteAsync(batch).ConfigureAwait(false);
                }
                finally
                {
                    _segmentTurn.Release();
                }

                // What the processor has to do first: the answers to these appends, and requests that have arrived. Where it is what
                // everybody waits for, more of them share the next call.
                if (_queue.WaitingBytes < WorthACallBytes)
                {
                    await Task.Yield();
                }

                await LingerAsync().ConfigureAwait(false);
            }

            if (!closed || _ended.Task.IsCompleted)
            {
                return;
            }

            await _listed.Task.ConfigureAwait(false);
        }
        catch (Exception failure)
        {
            end = EndBy(failure);
        }

        End(end, batch);
    }

    private WalEnd EndBy(Exception failure) => failure switch
    {
        WalFencedException => new WalEnd(WalEndReason.Fenced, failure),
        WalFaultedException => new WalEnd(WalEndReason.Faulted, failure),
        OperationCanceledException when _stop.IsCancellationRequested => new WalEnd(
            WalEndReason.Faulted,
            new WalFaultedException($"The writer of channel '{Channel}' was closed before storage responded.", failure)),
        _ => new WalEnd(
            WalEndReason.Faulted, new WalFaultedException($"The writer of channel '{Channel}' failed: {failure.Message}", failure)),
    };

    private async ValueTask LingerAsync()
    {
        if (_queue.Linger(_pacer?.Wait ?? TimeSpan.Zero) is { Left.Ticks: > 0 } linger)
        {
            await linger.Ripe.WaitAsync(linger.Left, _time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task WriteAsync(WalBatchBuffer batch)
    {
        _pacer?.Take();
        await RollIfDueAsync(batch.FirstLsn, batch.LengthBytes, batch.FormatVersion, Term).ConfigureAwait(false);
        var bytes = batch.Complete();
        var observer = Volatile.Read(ref _observer);
        var sentOnce = await AppendBlockAsync(batch.FirstLsn, bytes, _stop.Token).ConfigureAwait(false);
        var offset = _appender.Length - bytes.Length;
        await _listed.Task.ConfigureAwait(false);
        _reader.Index.Of(Channel, _appender.Segment).Note(new WalSegmentPlace(batch.FirstLsn, offset));
        _recentPlaces?.Appended(_appender, new WalSegmentPlace(batch.FirstLsn, offset));
        var copy = _cached is null && observer is null ? null : new WalRawBatch(Term, batch.FirstLsn, batch.LastLsn, bytes.ToArray());
        _cached?.Batches.Add([copy!], isWritten: true);
        Volatile.Write(ref _lastDurableLsn, batch.LastLsn);
        _queue.Settled(batch);

        // First: whoever waits for the batch may look at what the observer keeps of it.
        observer?.Durable(copy!);
        observer?.BlockDurable();
        batch.Publish();
        batch.Durable.TrySetResult();
        if (sentOnce)
        {
            batch.Release();
        }
    }

    private async Task StorePlacesAsync(string places)
    {
        try
        {
            var change = await _fence.ChangeAsync(_held, m => m.RecentPlaces == places ? m : m with { RecentPlaces = places }, _stop.Token)
                .ConfigureAwait(false);
            Hold(change.Now);
        }
        catch (Exception failure)
        {
            // A fence is for the next append to report.
            var level = failure is WalFencedException || Ended.IsCompleted ? LogLevel.Debug : LogLevel.Warning;
            _logger.Log(level, failure, "Failed to store the seek index of channel {Channel}; retrying after more appends", Channel);
        }
    }

    // Only this writer knows where a deleted segment ended. It lists that end and goes on, so the loss stays exact.
    private async Task<bool> AppendBlockAsync(long firstLsn, ReadOnlyMemory<byte> block, CancellationToken ct)
    {
        try
        {
            return await _appender.AppendAsync(block, ct).ConfigureAwait(false);
        }
        catch (WalFencedException refused) when (refused.IsBlobMissing)
        {
            await _listed.Task.ConfigureAwait(false);
            await RollAsync(firstLsn, _appender.Segment.FormatVersion, _appender.Segment.RecordTerm).ConfigureAwait(false);

            // An empty segment comes back under its name, without the change of the manifest that would meet a successor.
            await _fence.ReadHeldAsync(_held.Manifest, ct).ConfigureAwait(false);
            return await _appender.AppendAsync(block, ct).ConfigureAwait(false);
        }
    }

    // A segment without records cannot be followed by another: the first batch of a Kafka client may so be in one of the first version.
    private Task RollIfDueAsync(long nextLsn, long blockBytes, ushort formatVersion, long recordTerm) =>
        _appender.Blocks > 1
        && (formatVersion > _appender.Segment.FormatVersion || recordTerm != _appender.Segment.RecordTerm || _appender.IsFull
            || _appender.Blocks >= _options.MaxSegmentBlocks || _appender.Length + blockBytes > _options.MaxSegmentBytes)
            ? RollAsync(nextLsn, formatVersion, recordTerm)
            : Task.CompletedTask;

    // Nothing of the new segment is appended before the manifest has it.
    private async Task RollAsync(long nextLsn, ushort formatVersion, long recordTerm)
    {
        var ended = _reader.Index.WithPlaces(Channel, _appender.Segment with { LastLsn = nextLsn - 1, LengthBytes = _appender.Length });
        try
        {
            await _fence.SealAsync(Channel, ended, _stop.Token).ConfigureAwait(false);
        }
        catch (WalDamagedException damage)
        {
            // What a later holder has deleted is missed here, and is no damage: then this one is fenced.
            await _fence.ReadHeldAsync(_held.Manifest, _stop.Token).ConfigureAwait(false);
            _logger.LogError(damage, "The open segment of channel {Channel} is missing; writing goes on in a new one", Channel);
            if (nextLsn > ended.FirstLsn)
            {
                _reader.Failures.Add(Channel, nextLsn - 1, damage);
            }
        }

        var next = await _fence.CreateSegmentAsync(_held.Manifest, nextLsn, formatVersion, recordTerm, _stop.Token).ConfigureAwait(false);
        await _fence.WriteHeaderAsync(_held.Manifest, next, _stop.Token).ConfigureAwait(false);
        Hold(await _fence.ListSegmentAsync(_held, ended, next.Segment, [], _stop.Token).ConfigureAwait(false));
        _appender = next;
        _logger.LogInformation("Channel {Channel}, term {Term}: new segment at LSN {FirstLsn} after {LengthBytes} bytes", Channel, Term, nextLsn, ended.LengthBytes);
    }

    private void End(WalEnd end, WalBatchBuffer? inFlight)
    {
        if (_cached is not null)
        {
            _reader.Forget(_cached);
        }

        if (end.Cause is not { } cause)
        {
            _ended.TrySetResult(end);
            return;
        }

        // A fence or a fault met while closing is what the owner must know.
        _queue.Close(Refusal(Channel, Term, end.Reason, cause), out _);
        _logger.LogWarning(
            cause,
            "The writer of channel {Channel} at term {Term} has stopped: {Reason}, durable through LSN {LastDurableLsn}",
            Channel,
            Term,
            end.Reason,
            LastDurableLsn);
        _ended.TrySetResult(end);

        // The first append is in its blob before the listing is over. If the listing came in, the next leader has read it.
        var isUnknown = cause is WalFencedException { IsChangeUncertain: true } && _listed.Task.IsFaulted;
        inFlight?.Durable.SetException(
            isUnknown
                ? new WalFaultedException($"The first append of term {Term} may or may not be in the log of channel '{Channel}'.", cause)
                : cause);
        foreach (var batch in _queue.Drain())
        {
            batch.Durable.SetException(cause);
        }
    }

    /// <summary>What appends get after the end of a writer.</summary>
    internal static Func<Exception> Refusal(string channel, long term, WalEndReason reason, Exception cause) =>
        reason == WalEndReason.Fenced
            ? () => new WalFencedException(channel, term, "it has stopped")
            : () => new WalFaultedException($"The writer of channel '{channel}' at term {term} has stopped.", cause);
}
