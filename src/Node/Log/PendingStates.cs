namespace Baton.Node.Log;

/// <summary>An observer's state after each append, held until that append is durable. The log's queue bounds it.</summary>
/// <param name="publish">Is called under a lock, in log order.</param>
internal sealed class PendingStates<T>(Action<T> publish)
{
    private readonly Lock _gate = new();
    private readonly Queue<(long Lsn, T State)> _states = new();

    /// <summary>Call it from <see cref="IChannelObserver.OnAppended"/>.</summary>
    public void Add(long lastLsn, T state)
    {
        lock (_gate)
        {
            _states.Enqueue((lastLsn, state));
        }
    }

    /// <summary>Call it from <see cref="IChannelObserver.OnDurable"/>.</summary>
    public void PublishThrough(long lsn)
    {
        lock (_gate)
        {
            while (_states.TryPeek(out var next) && next.Lsn <= lsn)
            {
                publish(_states.Dequeue().State);
            }
        }
    }
}
