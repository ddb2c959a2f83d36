using Baton.Core.Runtime.Errors;

namespace Baton.Node.Metadata;

/// <summary>
/// Runs a node's replays of the metadata log one at a time. A replay outlives its request, so it may take longer than any timeout.
/// <code>
/// a replay is         a request with its key   it is forgotten
/// queued or running   waits for it             never
/// finished            gets its result          after a minute, or when another needs the room
/// failed              gets its failure         then, or as a finished one
/// </code>
/// </summary>
internal sealed class ReplayQueue(TimeProvider time) : IDisposable
{
    /// <summary>Each may hold a whole state.</summary>
    private const int MaxReplays = 4;

    private static readonly TimeSpan ResultLifetime = TimeSpan.FromMinutes(1);

    private readonly Lock _gate = new();
    private readonly List<Replay> _replays = [];
    private readonly CancellationTokenSource _stop = new();

    /// <exception cref="ApiException">Unavailable: the queue is full. Or what the replay throws.</exception>
    public async Task<T> RunAsync<T>(object key, Func<CancellationToken, Task<T>> replayAsync, CancellationToken ct)
    {
        Replay replay;
        lock (_gate)
        {
            replay = _replays.Find(r => r.Key.Equals(key)) ?? Enqueue(key, replayAsync);
        }

        try
        {
            return await ((Task<T>)replay.Work).WaitAsync(ct);
        }
        catch (Exception) when (!ct.IsCancellationRequested)
        {
            Forget(replay.Expiry);
            throw;
        }
    }

    // The source is not disposed: it has no timer, and replays may still read its token.
    public void Dispose()
    {
        _stop.Cancel();
        lock (_gate)
        {
            _replays.ForEach(r => r.Expiry.Dispose());
        }
    }

    private Replay Enqueue<T>(object key, Func<CancellationToken, Task<T>> replayAsync)
    {
        if (_replays.Count == MaxReplays)
        {
            Forget(_replays[0].Work.IsCompleted
                ? _replays[0].Expiry
                : throw new ApiException(ApiErrorCode.Unavailable, $"The metadata of {MaxReplays} other times is being read. Retry."));
        }

        ITimer? expiry = null;
        expiry = time.CreateTimer(_ => Forget(expiry!), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        _replays.Add(new Replay(key, RunAfterAsync(_replays is [.., var last] ? last.Work : Task.CompletedTask), expiry));
        return _replays[^1];

        async Task<T> RunAfterAsync(Task previous)
        {
            try
            {
                await previous.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ForceYielding);
                return await replayAsync(_stop.Token);
            }
            finally
            {
                expiry.Change(ResultLifetime, Timeout.InfiniteTimeSpan);
            }
        }
    }

    private void Forget(ITimer expiry)
    {
        lock (_gate)
        {
            _replays.RemoveAll(r => r.Expiry == expiry);
            expiry.Dispose();
        }
    }

    private sealed record Replay(object Key, Task Work, ITimer Expiry);
}
