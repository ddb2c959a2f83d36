using Baton.Core.Runtime.Errors;

namespace Baton.Node.Runtime;

/// <summary>Runs work that may outlast its request. A repeated request joins the work, or collects its result.</summary>
internal sealed class LongCalls(IHostApplicationLifetime lifetime, TimeProvider time)
{
    private const int MaxCalls = 1_024;

    /// <summary>Well below the control plane's timeout.</summary>
    private static readonly TimeSpan Wait = TimeSpan.FromSeconds(4);

    /// <summary>A result that nobody has asked for in this time is out of date.</summary>
    private static readonly TimeSpan KeptFor = TimeSpan.FromSeconds(20);

    public static ApiError StillWorking { get; } = new(ApiErrorCode.Unavailable, "The node is still working on it.")
    {
        Reason = new(ErrorReason.StillWorking),
    };

    private readonly Lock _gate = new();
    private readonly Dictionary<object, (Task Work, long AskedAt)> _calls = [];

    /// <param name="key">Equal for requests that want the same work.</param>
    /// <param name="workAsync">Only the node's stop cancels it.</param>
    /// <param name="ct">Ends this request's wait.</param>
    /// <exception cref="ApiException">Unavailable: it is still running. Overloaded; or what the work throws.</exception>
    public async Task<T> RunAsync<T>(object key, Func<CancellationToken, Task<T>> workAsync, CancellationToken ct)
    {
        var work = Join(key, workAsync);
        await ((Task)work).WaitAsync(Wait, time, ct).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!work.IsCompleted)
        {
            throw new ApiException(StillWorking) { RetryAfterSeconds = 1 };
        }

        lock (_gate)
        {
            if (_calls.GetValueOrDefault(key).Work == work)
            {
                _calls.Remove(key);
            }
        }

        return await work;
    }

    private Task<T> Join<T>(object key, Func<CancellationToken, Task<T>> workAsync)
    {
        lock (_gate)
        {
            foreach (var (old, _) in _calls.Where(c => c.Value.Work.IsCompleted && time.GetElapsedTime(c.Value.AskedAt) > KeptFor))
            {
                _calls.Remove(old);
            }

            if (!_calls.TryGetValue(key, out var call) && _calls.Count == MaxCalls)
            {
                throw new ApiException(ApiErrorCode.Overloaded, $"{MaxCalls} steps are running: retry") { RetryAfterSeconds = 1 };
            }

            var work = (Task<T>?)call.Work ?? Task.Run(() => workAsync(lifetime.ApplicationStopping), CancellationToken.None);
            _calls[key] = (work, time.GetTimestamp());
            return work;
        }
    }
}
