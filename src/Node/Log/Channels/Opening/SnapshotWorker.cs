using Baton.Core.Monitoring.Status;
using Baton.Core.Runtime.Errors;
using Baton.Node.Runtime.Metrics;
using Baton.Storage.Wal;

namespace Baton.Node.Log.Channels.Opening;

/// <summary>
/// Has a snapshot taken whenever a channel has grown by enough, one at a time, beside the appends. An idle channel has no task and no
/// timer. One that fails is made up for by the next: serving does not depend on snapshots, only the next opening takes longer.
/// </summary>
/// <param name="channel">The channel.</param>
/// <param name="everyRecords">Records after which a snapshot is due.</param>
/// <param name="turns">How many channels of the node may take one at the same time.</param>
/// <param name="take">Takes one, and says how many bytes its content has. Null where the channel has ended.</param>
/// <param name="time">The clock.</param>
/// <param name="metrics">Counts them.</param>
/// <param name="log">Is told of failures.</param>
internal sealed partial class SnapshotWorker(
    string channel, int everyRecords, SnapshotTurns turns, Func<CancellationToken, Task<long?>> take, TimeProvider time, NodeMetrics metrics, ILogger log) : IAsyncDisposable
{
    /// <summary>Payload after which a snapshot is due, however few the records: it bounds what an opening has to read.</summary>
    public const long EveryBytes = 64L * 1024 * 1024;

    /// <summary>
    /// A small snapshot is due sooner, after a tenth of the records but no fewer than these, when the last one is so long ago: what an opening then reads of a channel that is written to steadily is some seconds of its log,
    /// and the snapshots cost next to nothing beside it.
    /// </summary>
    public const int EarlyRecords = 1_000;

    /// <summary>Content up to which a snapshot is small.</summary>
    public const long SmallBytes = 64 * 1024;

    /// <summary>The least time from one snapshot, or the opening, to one that is early.</summary>
    public static readonly TimeSpan EarlyAfter = TimeSpan.FromSeconds(5);

    /// <summary>The same for a snapshot that is not small. Each record may be a block, and Azure reads blocks slowly.</summary>
    public static readonly TimeSpan LargeEarlyAfter = TimeSpan.FromSeconds(30);

    /// <summary>The least intervals of <see cref="Pace"/> between two snapshots, so that they add only 2% to the billed calls.</summary>
    private const int PacesBetween = 300;

    /// <summary>After a failure, if the channel has not grown by enough before.</summary>
    private static readonly TimeSpan RetryAfter = TimeSpan.FromMinutes(1);

    private readonly Lock _gate = new();
    private readonly CancellationTokenSource _stop = new();
    private Task _work = Task.CompletedTask;
    private bool _working;
    private bool _ended;
    private bool _isSmall = true;
    private long _lastAt = time.GetTimestamp();
    private long _records;
    private long _bytes;
    private ITimer? _retry;
    private ITimer? _deadline;

    public JobHealth Health { get; } =
        new("snapshot", "Check that the node may write and delete in the containers snapshots and wal. Failovers get slower.", time)
        {
            Channel = channel,
            HungAfter = TimeSpan.FromMinutes(10),
        };

    /// <summary>False where the journal's checkpoints keep the next opening short.</summary>
    public bool TakesEarly { get; init; } = true;

    /// <summary>The interval between the log's writes, if they are paced.</summary>
    public TimeSpan Pace { get; init; }

    /// <summary>The log has grown.</summary>
    /// <param name="records">By so many records.</param>
    /// <param name="payloadBytes">With that much payload.</param>
    public void Grown(long records, long payloadBytes)
    {
        lock (_gate)
        {
            _records += records;
            _bytes += payloadBytes;
            if (Due && !_working && !_ended)
            {
                _working = true;
                _work = Task.Run(WorkAsync);
            }
        }
    }

    /// <summary>Makes a snapshot due after <paramref name="delay"/>, unless one begins sooner.</summary>
    public void TakeWithin(TimeSpan delay)
    {
        lock (_gate)
        {
            if (!_ended)
            {
                _deadline ??= time.CreateTimer(_ => Grown(everyRecords, 0), null, delay, Timeout.InfiniteTimeSpan);
            }
        }
    }

    /// <summary>Takes no more snapshots and gives up the one under way.</summary>
    public async ValueTask DisposeAsync()
    {
        Task work;
        lock (_gate)
        {
            (_ended, work) = (true, _work);
            _deadline?.Dispose();
        }

        await _stop.CancelAsync();
        await work;
        CancelRetry();
        _stop.Dispose();
    }

    private bool Due => _records >= everyRecords || _bytes >= EveryBytes
        || (TakesEarly && _records >= Math.Max(EarlyRecords, everyRecords / 10)
            && time.GetElapsedTime(_lastAt) >= (_isSmall ? EarlyAfter : LargeEarlyAfter));

    private async Task WorkAsync()
    {
        while (await TakePacedTurnAsync())
        {
            try
            {
                using var turn = await turns.TakeAsync(_stop.Token);
                CancelRetry();
                Health.Began();
                Taken(await take(_stop.Token));
                Health.Succeeded();
            }
            catch (OperationCanceledException) when (_stop.IsCancellationRequested)
            {
                End();
            }
            catch (Exception e) when (
                e is WalFencedException or ObjectDisposedException or ApiException { Error.Code: ApiErrorCode.NotLeader })
            {
                // The channel is another's, or closed, and whoever serves it is told so by the log itself.
                LogEnded(log, channel, e.Message);
                End();
            }
            catch (Exception e)
            {
                LogFailed(log, Health.IsFailing ? LogLevel.Debug : LogLevel.Warning, e, channel, everyRecords);
                Health.Failed(e);
                _retry = time.CreateTimer(_ => Grown(everyRecords, 0), null, RetryAfter, Timeout.InfiniteTimeSpan);
                metrics.SnapshotFailed();
            }
        }
    }

    private async ValueTask<bool> TakePacedTurnAsync()
    {
        if ((PacesBetween * Pace) - time.GetElapsedTime(_lastAt) is { Ticks: > 0 } left)
        {
            await Task.Delay(left, time, _stop.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        return TakeTurn();
    }

    // What comes while a snapshot is taken counts towards the next one, also after a failure: no attempt follows another at once.
    private bool TakeTurn()
    {
        lock (_gate)
        {
            _working = Due && !_ended;
            if (_working)
            {
                (_records, _bytes) = (0, 0);
                _lastAt = time.GetTimestamp();
                _deadline?.Dispose();
                _deadline = null;
            }

            return _working;
        }
    }

    private void Taken(long? bytes)
    {
        lock (_gate)
        {
            (_ended, _isSmall) = (_ended || bytes is null, bytes <= SmallBytes);
        }
    }

    private void CancelRetry() => _retry?.Dispose();

    private void End()
    {
        Health.Succeeded();
        lock (_gate)
        {
            _ended = true;
        }
    }

    [LoggerMessage(
        Message = "Channel {Channel}: failed to take a snapshot or to trim the log before it; "
            + "retrying in a minute, or after {EveryRecords} more records")]
    private static partial void LogFailed(ILogger log, LogLevel level, Exception exception, string channel, int everyRecords);

    [LoggerMessage(Level = LogLevel.Information, Message = "Channel {Channel}: no more snapshots at this term: {Reason}")]
    private static partial void LogEnded(ILogger log, string channel, string reason);
}
