namespace Baton.Gateway.Cluster;

/// <summary>Who waits for a newer route, and up to when it is sure that there was none.</summary>
internal sealed class RouteDemand
{
    private readonly Lock _lock = new();
    private TaskCompletionSource _wanted = NewSignal();
    private TaskCompletionSource _confirmed = NewSignal();
    private long _confirmedAt = long.MinValue;
    private int _waiting;

    /// <summary>Ends when somebody waits, at once where somebody does.</summary>
    public Task Wanted
    {
        get
        {
            lock (_lock)
            {
                return _wanted.Task;
            }
        }
    }

    /// <summary>One more waits; whoever entered leaves once.</summary>
    public void Enter()
    {
        lock (_lock)
        {
            _waiting++;
            _wanted.TrySetResult();
        }
    }

    /// <summary>One less.</summary>
    public void Leave()
    {
        lock (_lock)
        {
            if (--_waiting == 0)
            {
                _wanted = NewSignal();
            }
        }
    }

    /// <summary>The route has all that was stored at <paramref name="timestamp"/>.</summary>
    public void Confirm(long timestamp)
    {
        lock (_lock)
        {
            if (timestamp > _confirmedAt)
            {
                _confirmedAt = timestamp;
                _confirmed.SetResult();
                _confirmed = NewSignal();
            }
        }
    }

    /// <summary>Whether the route is known to have all that was stored at <paramref name="timestamp"/>.</summary>
    public bool IsConfirmed(long timestamp) => IsConfirmed(timestamp, out _);

    /// <summary>Ends when that is so.</summary>
    public async ValueTask ConfirmedAsync(long timestamp, CancellationToken ct)
    {
        while (!IsConfirmed(timestamp, out var next))
        {
            await next.WaitAsync(ct);
        }
    }

    private bool IsConfirmed(long timestamp, out Task next)
    {
        lock (_lock)
        {
            next = _confirmed.Task;
            return _confirmedAt >= timestamp;
        }
    }

    private static TaskCompletionSource NewSignal() => new(TaskCreationOptions.RunContinuationsAsynchronously);
}
