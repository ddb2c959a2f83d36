using System.Collections.Concurrent;

namespace Baton.Node.Log.Channels;

/// <summary>Lets a repair run between the closing of a channel and its next opening.</summary>
internal sealed class OpeningHolds
{
    private readonly ConcurrentDictionary<string, Hold> _holds = new(StringComparer.Ordinal);

    /// <summary>The channel's next opening above <paramref name="term"/> waits until the hold is disposed.</summary>
    public Hold Add(string channel, long term) => _holds[channel] = new Hold(term, () => _holds.TryRemove(channel, out _));

    /// <summary>Called before each opening, when the channel is closed.</summary>
    public Task PassAsync(string channel, long term, CancellationToken withdrawn) =>
        _holds.TryGetValue(channel, out var hold) ? hold.PassAsync(term).WaitAsync(withdrawn) : Task.CompletedTask;

    internal sealed class Hold(long aboveTerm, Action remove) : IDisposable
    {
        private readonly TaskCompletionSource<long> _reached = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private readonly TaskCompletionSource _released = new(TaskCreationOptions.RunContinuationsAsynchronously);

        /// <summary>The term of the opening that waits.</summary>
        public Task<long> Reached => _reached.Task;

        public Task PassAsync(long term)
        {
            if (term <= aboveTerm)
            {
                return Task.CompletedTask;
            }

            _reached.TrySetResult(term);
            return _released.Task;
        }

        public void Dispose()
        {
            remove();
            _released.TrySetResult();
        }
    }
}
