using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Time;

namespace Baton.Gateway.Log.Search;

/// <summary>Limits how many requests decode and filter at once. Searches have their own slots, so they delay no other read.</summary>
internal sealed class SearchSlots(TimeProvider time) : IDisposable
{
    private const int Searches = 2, Reads = 4;

    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(4);

    private readonly SemaphoreSlim _searches = new(Searches), _reads = new(Reads);

    /// <exception cref="ApiException">Overloaded.</exception>
    public Task<T> SearchAsync<T>(Func<Task<T>> runAsync, CancellationToken ct) =>
        RunAsync(_searches, $"{Searches} searches", runAsync, ct);

    /// <exception cref="ApiException">Overloaded.</exception>
    public Task<T> ReadAsync<T>(Func<Task<T>> runAsync, CancellationToken ct) => RunAsync(_reads, $"{Reads} decoding reads", runAsync, ct);

    public void Dispose()
    {
        _searches.Dispose();
        _reads.Dispose();
    }

    private async Task<T> RunAsync<T>(SemaphoreSlim slots, string limit, Func<Task<T>> runAsync, CancellationToken ct)
    {
        try
        {
            using var deadline = new Deadline(MaxWait, time, ct);
            await slots.WaitAsync(deadline.Token);
        }
        catch (OperationCanceledException) when (!ct.IsCancellationRequested)
        {
            throw new ApiException(ApiErrorCode.Overloaded, $"the gateway already runs {limit}: try again") { RetryAfterSeconds = 1 };
        }

        try
        {
            return await runAsync();
        }
        finally
        {
            slots.Release();
        }
    }
}
