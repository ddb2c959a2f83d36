using Baton.Storage.Wal.Store;

namespace Baton.Node.Log;

/// <summary>Reads a channel's term from storage. Concurrent callers share one read, which begins after their calls.</summary>
internal sealed class TermCheck(string channel, WalStore store, TimeProvider time)
{
    /// <summary>A read that hangs holds up the next one for this long at most.</summary>
    private static readonly TimeSpan LongestWait = TimeSpan.FromMilliseconds(100);

    private readonly Lock _gate = new();
    private Task _previous = Task.CompletedTask;
    private Task<long>? _next;

    public Task<long> ReadAsync()
    {
        lock (_gate)
        {
            return _next ??= ReadAfterAsync(_previous);
        }
    }

    private async Task<long> ReadAfterAsync(Task previous)
    {
        await previous.WaitAsync(LongestWait, time)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ForceYielding);
        lock (_gate)
        {
            (_previous, _next) = (_next!, null);
        }

        return await store.ReadTermAsync(channel, CancellationToken.None);
    }
}
