using Baton.Core.Wal;
using Baton.Storage.Wal.Cache;
using Baton.Storage.Wal.Calls;
using Baton.Storage.Wal.Manifests;
using Baton.Storage.Wal.Reads;
using Baton.Storage.Wal.Segments;
using Microsoft.Extensions.Logging;

namespace Baton.Storage.Wal.Writers;

/// <summary>A writer whose appends are durable in the channel's own segments. It serves until all nodes can use the journal.</summary>
/// <remarks>
/// Group commit: one call is in flight, what comes meanwhile goes with the next one. A lone append pays one round trip, a thousand at once
/// share one.
/// </remarks>
public sealed class WalWriter : IWalWriter
{
    /// <summary>So much gains nothing by company: the storage would only stand idle meanwhile.</summary>
    private const int WorthACallBytes = 512 * 1024;

    private readonly TaskCompletionSource<WalEnd> _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly CancellationTokenSource _stop = new();
    private readonly SegmentLog _log;
    private readonly WalLogReader _reader;
    private readonly WalOptions _options;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly WalAppendQueue _queue;
    private readonly CachedLog? _cached;

    // For a paced log. A journal does the same for its channels.
    private readonly WritePacer? _pacer;
    private readonly RecentPlaces? _recentPlaces;
    private long _lastDurableLsn;
    private IWalBatchObserver? _observer;

    internal WalWriter(Func<CancellationToken, SegmentLog> beginLog, WalDependencies wal, WalLogReader reader)
    {
        _reader = reader;
        _options = wal.Options;
        _time = wal.Time;
        _logger = wal.Logger;
        _log = beginLog(_stop.Token);
        _lastDurableLsn = _log.LastLsn;
        _queue = new WalAppendQueue(Channel, _options, _time, _log.LastLsn + 1);
        if (reader.Cache.MaxBytes > 0)
        {
            reader.Hold(_cached = reader.NewCachedLog(this, journalled: null));
        }

        if (_log.Profile.IsPaced)
        {
            _pacer = WritePace.OfOwnLog(_options) is { Ticks: > 0 } pace ? new WritePacer(pace, _time) : null;
            _recentPlaces = new RecentPlaces(Manifest.RecentPlaces, StorePlacesAsync, _time);
        }

        _ = WatchListingAsync();
    }

    /// <inheritdoc/>
    public string Channel => _log.Channel;

    /// <inheritdoc/>
    public long Term => _log.Term;

    /// <inheritdoc/>
    public long LastDurableLsn => Volatile.Read(ref _lastDurableLsn);

    /// <inheritdoc/>
    public long QueuedBytes => _queue.WaitingBytes;

    /// <inheritdoc/>
    public Task<WalEnd> Ended => _ended.Task;

    /// <inheritdoc/>
    public WalManifest Manifest => _log.Manifest;

    /// <inheritdoc/>
    public WalHistory History
    {
        get
        {
            var manifest = Manifest;
            var durableLsn = LastDurableLsn;
            return new WalHistory(manifest.FirstLsn, Math.Max(durableLsn, _queue.LastLsn), durableLsn, manifest.SnapshotLsn);
        }
    }

    /// <inheritdoc/>
    public WalSegment OpenSegment => _log.OpenSegment;

    /// <inheritdoc/>
    public string? AppendBlob => _log.AppendBlob;

    /// <inheritdoc/>
    public long SizeBytes => _log.SizeBytes;

    /// <inheritdoc/>
    public bool IsListed => Listed.IsCompletedSuccessfully;

    /// <summary>The opening has appended a segment's header.</summary>
    public bool HasWritten => true;

    /// <inheritdoc cref="SegmentLog.Listed"/>
    internal Task Listed => _log.Listed;

    SegmentLog IWalWriter.Segments => _log;

    /// <summary>Does nothing: outside a journal, partitions are not paced.</summary>
    public void Hurry()
    {
    }

    /// <summary>Does nothing: a successor begins with a snapshot.</summary>
    public void OfferState(Func<CancellationToken, Task<WalSnapshot?>> capture)
    {
    }

    /// <inheritdoc/>
    public Task<bool> TrySaveStateAsync() => Task.FromResult(false);

    /// <inheritdoc/>
    public int SegmentsBehind(long lsn) => _log.SegmentsBehind(lsn);

    /// <inheritdoc/>
    public long LastLsnNear(long lsn) => long.MaxValue;

    /// <inheritdoc/>
    public WalSeekIndex? CaptureSeekIndex() => _reader.Index.Capture(Manifest, windows: null);

    /// <inheritdoc/>
    public (long Lsn, long Offset) PlaceBefore(long lsn) => _reader.PlaceBefore(Manifest, lsn);

    /// <inheritdoc/>
    public void NotePlace(long lsn, long offset) => _reader.NotePlace(Manifest, lsn, offset);

    /// <inheritdoc/>
    public long ObsoleteThroughLsn(long neededFromLsn, long heldFromLsn) =>
        WalRetention.ObsoleteThroughLsn(Manifest, neededFromLsn, heldFromLsn, _time.GetUtcNow());

    /// <inheritdoc/>
    public async Task RollAsync()
    {
        var segments = await SegmentsAsync(CancellationToken.None).ConfigureAwait(false);
        try
        {
            await segments.RollAsync().ConfigureAwait(false);
        }
        catch (Exception failure)
        {
            var end = EndBy(failure);
            End(end, inFlight: null);
            throw end.Cause!;
        }
    }

    /// <inheritdoc/>
    public void Observe(IWalBatchObserver? observer) => Volatile.Write(ref _observer, observer);

    /// <inheritdoc/>
    public WalAppend Append(IReadOnlyList<WalRecord> records)
    {
        var append = _queue.Append(records, WalBatchCodec.MaxSizeBytes, out _, out var start);
        if (start)
        {
            StartWriting();
        }

        return append;
    }

    /// <inheritdoc/>
    public ValueTask WaitForRoomAsync(CancellationToken cancellationToken) => _queue.WaitForRoomAsync(cancellationToken);

    /// <summary>
    /// Takes no more appends, writes what is queued within <see cref="WalOptions.CloseTimeoutMs"/>, and ends. The channel stays claimed
    /// until another opens it.
    /// </summary>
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

    Task<SegmentLog> IWalWriter.SegmentsAsync(bool isWhole, CancellationToken ct) => SegmentsAsync(ct);

    async Task IWalWriter.ChangeAsync(Func<WalManifest, WalManifest> change, CancellationToken ct) =>
        await (await SegmentsAsync(ct).ConfigureAwait(false)).ChangeAsync(change, ct).ConfigureAwait(false);

    private async Task<SegmentLog> SegmentsAsync(CancellationToken ct)
    {
        _queue.ThrowIfClosed();
        await Listed.WaitAsync(ct).ConfigureAwait(false);
        return _log;
    }

    // The next write meets the failure, and closing starts one.
    private async Task WatchListingAsync()
    {
        try
        {
            await Listed.ConfigureAwait(false);
        }
        catch (Exception failure)
        {
            Close(WalEnd.By(failure).Refusal(Channel, Term));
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
    private void StartWriting() =>
        ThreadPool.UnsafeQueueUserWorkItem(static writer => _ = writer.WriteQueuedAsync(), this, preferLocal: false);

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
                await WriteAsync(batch).ConfigureAwait(false);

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

            await Listed.ConfigureAwait(false);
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
        var written = new WalRawBatch(Term, batch.FirstLsn, batch.LastLsn, batch.Complete());
        var observer = Volatile.Read(ref _observer);
        var sentOnce = await _log.AppendAsync(written, batch.FormatVersion, _recentPlaces).ConfigureAwait(false);
        var copy = _cached is null && observer is null ? null : written with { Bytes = written.Bytes.ToArray() };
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
            await _log.ChangeAsync(m => m.RecentPlaces == places ? m : m with { RecentPlaces = places }, _stop.Token).ConfigureAwait(false);
        }
        catch (Exception failure)
        {
            // A fence is for the next append to report.
            var level = failure is WalFencedException || Ended.IsCompleted ? LogLevel.Debug : LogLevel.Warning;
            _logger.Log(level, failure, "Failed to store the seek index of channel {Channel}; retrying after more appends", Channel);
        }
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
        _queue.Close(end.Refusal(Channel, Term), out _);
        _logger.LogWarning(
            cause,
            "The writer of channel {Channel} at term {Term} has stopped: {Reason}, durable through LSN {LastDurableLsn}",
            Channel,
            Term,
            end.Reason,
            LastDurableLsn);
        _ended.TrySetResult(end);

        // The first append is in its blob before the listing is over. If the listing came in, the next leader has read it.
        var isUnknown = cause is WalFencedException { IsChangeUncertain: true } && Listed.IsFaulted;
        inFlight?.Durable.SetException(
            isUnknown
                ? new WalFaultedException($"The first append of term {Term} may or may not be in the log of channel '{Channel}'.", cause)
                : cause);
        foreach (var batch in _queue.Drain())
        {
            batch.Durable.SetException(cause);
        }
    }
}
