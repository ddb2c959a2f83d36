namespace Baton.Functions.Recovery;

/// <summary>A request in a batch, and where its response goes.</summary>
internal sealed record Pending<TRequest, TResponse>(TRequest Request, TaskCompletionSource<TResponse> Response);

/// <summary>Collects the requests of concurrent callers for a moment, and sends them together.</summary>
/// <param name="linger">How long the first request of a batch waits for more.</param>
/// <param name="send">Completes every request of a batch. If it throws, the requests that are still open fail with its exception.</param>
/// <param name="oneAtATime">Whether a batch waits, and grows, until the one before it is done.</param>
/// <param name="time">The clock.</param>
internal sealed class Batcher<TRequest, TResponse>(
    Func<TimeSpan> linger,
    Func<IReadOnlyList<Pending<TRequest, TResponse>>, Task> send,
    bool oneAtATime,
    TimeProvider time)
{
    private readonly Lock _lock = new();
    private List<Pending<TRequest, TResponse>> _waiting = [];
    private Task _last = Task.CompletedTask;

    /// <summary>Adds a request to the next batch. A caller has one request open at a time, so the callers bound the batch.</summary>
    public Task<TResponse> AddAsync(TRequest request)
    {
        var response = new TaskCompletionSource<TResponse>(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (_lock)
        {
            _waiting.Add(new(request, response));
            if (_waiting.Count == 1)
            {
                _last = SendAsync(oneAtATime ? _last : Task.CompletedTask);
            }
        }

        return response.Task;
    }

    private async Task SendAsync(Task previous)
    {
        await Task.WhenAll(previous, Task.Delay(linger(), time)).ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        List<Pending<TRequest, TResponse>> batch;
        lock (_lock)
        {
            (batch, _waiting) = (_waiting, []);
        }

        try
        {
            await send(batch);
        }
        catch (Exception e)
        {
            batch.ForEach(r => r.Response.TrySetException(e));
        }
    }
}
