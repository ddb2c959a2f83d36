using Baton.Core.Cluster;
using Baton.Core.Runtime;
using Baton.Core.Runtime.Errors;

namespace Baton.Functions.Cluster;

/// <summary>How soon long polls see a cluster state that another instance wrote.</summary>
/// <param name="Interval">
/// How often the state's version is read while a long poll waits. On average a gateway sees another instance's failover half an interval
/// late. Each interval costs one small read.
/// </param>
internal sealed record LongPollOptions(TimeSpan Interval)
{
    public static LongPollOptions Default { get; } = new(TimeSpan.FromMilliseconds(25));

    public static LongPollOptions From(IConfiguration configuration) =>
        new(configuration.Milliseconds("Route:LookMs", byDefault: (int)Default.Interval.TotalMilliseconds, min: 5, max: 5_000));
}

/// <summary>
/// Lets long polls wait for a newer cluster state. One loop reads for all waiters, and only while there are any. A write by this process
/// wakes them at once, and one by another instance within <see cref="LongPollOptions.Interval"/>.
/// <para>
/// During a storage outage the loop retries and the waiters stay, since thousands of gateways would retry an error at once. A wait fails
/// only if it began during the outage and no read succeeded. A waiter that is ahead of the stored version, as after a restore of the
/// storage, waits like any other and never gets an older state.
/// </para>
/// </summary>
internal sealed class ClusterStateWatcher
{
    // Bounds the delay of a route change after a storage outage.
    private static readonly TimeSpan MaxBackoff = TimeSpan.FromMilliseconds(100);

    // A wait that is shorter than one read still gets the stored state.
    private static readonly TimeSpan FirstReadTimeout = TimeSpan.FromSeconds(2);

    private readonly ClusterStateStore _store;
    private readonly LongPollOptions _options;
    private readonly TimeProvider _time;
    private readonly ILogger<ClusterStateWatcher> _logger;
    private readonly Lock _lock = new();
    private TaskCompletionSource _changed = NewSignal();
    private ClusterState? _known;
    private int _waiting;
    private bool _watching;

    public ClusterStateWatcher(ClusterStateStore store, LongPollOptions options, TimeProvider time, ILogger<ClusterStateWatcher> logger)
    {
        (_store, _options, _time, _logger) = (store, options, time, logger);
        store.WhenWritten(OnWritten);
    }

    /// <summary>The state once its version is above <paramref name="since"/>, or null when <paramref name="wait"/> is over first.</summary>
    /// <exception cref="ApiException"><see cref="ApiErrorCode.Unavailable"/>: nothing could be read in all that time.</exception>
    public async Task<ClusterState?> WaitAsync(long since, TimeSpan wait, CancellationToken cancellationToken)
    {
        using var over = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var until = Task.Delay(wait, _time, over.Token);
        var extended = false;
        Enter();
        try
        {
            while (true)
            {
                var (known, changed) = Snapshot();
                if (known?.Version > since)
                {
                    return known;
                }

                if (until.IsCompleted)
                {
                    cancellationToken.ThrowIfCancellationRequested();
                    if (known is not null)
                    {
                        return null;
                    }

                    if (extended)
                    {
                        throw new ApiException(ApiErrorCode.Unavailable, "The cluster state cannot be read now. Retry the request.")
                        {
                            RetryAfterSeconds = 1,
                        };
                    }

                    extended = true;
                    until = Task.Delay(wait < FirstReadTimeout ? FirstReadTimeout - wait : TimeSpan.Zero, _time, over.Token);
                }

                await Task.WhenAny(changed, until);
            }
        }
        finally
        {
            Leave();
            await over.CancelAsync();
        }
    }

    private static TaskCompletionSource NewSignal() => new(TaskCreationOptions.RunContinuationsAsynchronously);

    private (ClusterState? Known, Task Changed) Snapshot()
    {
        lock (_lock)
        {
            return (_known, _changed.Task);
        }
    }

    // An earlier loop's state may be stale, so each loop starts with a read.
    private void Enter()
    {
        lock (_lock)
        {
            _waiting++;
            if (!_watching)
            {
                _watching = true;
                _known = null;
                _ = WatchAsync();
            }
        }
    }

    private void Leave()
    {
        lock (_lock)
        {
            _waiting--;
        }
    }

    // Owned by the waiters, and never throws: it ends when nobody waits.
    private async Task WatchAsync()
    {
        var backoff = new ExponentialBackoff(_options.Interval.TotalMilliseconds, MaxBackoff.TotalMilliseconds);
        for (var failures = 0; !StopIfUnwatched();)
        {
            try
            {
                await ReadAsync();
                failures = 0;
            }
            catch (Exception e)
            {
                if (failures++ == 0)
                {
                    _logger.LogWarning(
                        "Failed to read the cluster state for long polls ({Reason}); they keep waiting while the read is retried",
                        e.Message);
                }
            }

            await Task.Delay(failures == 0 ? _options.Interval : backoff.Step(failures), _time);
        }
    }

    private async Task ReadAsync()
    {
        var before = Snapshot().Known;
        if (before is not null && await _store.ReadVersionOnceAsync(CancellationToken.None) == before.Version)
        {
            return;
        }

        var read = (await _store.ReadOnceAsync(CancellationToken.None)).State;
        lock (_lock)
        {
            // A state that this process wrote during the read may be newer.
            if (ReferenceEquals(_known, before) || read.Version > _known!.Version)
            {
                Publish(read);
            }
        }
    }

    private void OnWritten(ClusterState written)
    {
        lock (_lock)
        {
            if (_watching && (_known is null || written.Version > _known.Version))
            {
                Publish(written);
            }
        }
    }

    private void Publish(ClusterState state)
    {
        _known = state;
        var changed = _changed;
        _changed = NewSignal();
        changed.SetResult();
    }

    private bool StopIfUnwatched()
    {
        lock (_lock)
        {
            _watching = _waiting > 0;
            return !_watching;
        }
    }
}
