namespace Baton.Node.Log.Channels;

/// <summary>
/// The channels that this node is opening. Each opening begins at once, so that the journal takes them over together, and the journal
/// bounds their storage calls. A higher term of a channel waits for the opening in flight.
/// </summary>
internal sealed class OpenOrders
{
    private readonly Lock _lock = new();
    private readonly Dictionary<string, Order> _orders = new(StringComparer.Ordinal);
    private TaskCompletionSource? _busy;
    private int _underWay;

    /// <summary>Openings in flight.</summary>
    public int UnderWay => Volatile.Read(ref _underWay);

    /// <summary>Completes when no opening is in flight.</summary>
    public Task Idle => Volatile.Read(ref _busy)?.Task ?? Task.CompletedTask;

    /// <summary>The highest term at which the channel is being opened or is to be opened; 0 = none.</summary>
    public long TermOf(string channel)
    {
        lock (_lock)
        {
            return _orders.TryGetValue(channel, out var order) ? order.Next?.Term ?? order.BegunTerm : 0;
        }
    }

    /// <summary>Opens a channel in the background. False where it is being opened at this term, or a higher one, already.</summary>
    /// <param name="channel">The channel.</param>
    /// <param name="term">The term.</param>
    /// <param name="openAsync">Opens it, unless a higher term is requested before it begins. Never fails.</param>
    public bool Add(string channel, long term, Func<string, long, Task> openAsync)
    {
        lock (_lock)
        {
            if (term <= TermOf(channel))
            {
                return false;
            }

            var order = _orders.GetValueOrDefault(channel) ?? new Order();
            order.Next = (term, () => openAsync(channel, term));
            if (_orders.TryAdd(channel, order))
            {
                Begin();
                _ = WorkAsync(channel, order);
            }

            return true;
        }
    }

    /// <summary>Counts an opening whose caller waits for it.</summary>
    public async Task<T> RunAsync<T>(Func<Task<T>> openAsync)
    {
        Begin();
        try
        {
            return await openAsync();
        }
        finally
        {
            End();
        }
    }

    /// <summary>Forgets the terms that wait for an opening in flight.</summary>
    public void Clear()
    {
        lock (_lock)
        {
            foreach (var order in _orders.Values)
            {
                order.Next = null;
            }
        }
    }

    // Never fails, since no opening does.
    private async Task WorkAsync(string channel, Order order)
    {
        while (TakeNext(channel, order) is { } openAsync)
        {
            // Leaves the caller's thread, and its lock.
            await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
            await openAsync();
        }
    }

    private Func<Task>? TakeNext(string channel, Order order)
    {
        lock (_lock)
        {
            if (order.Next is not { } next)
            {
                _orders.Remove(channel);
                End();
                return null;
            }

            order.BegunTerm = next.Term;
            order.Next = null;
            return next.OpenAsync;
        }
    }

    private void Begin()
    {
        lock (_lock)
        {
            _underWay++;
            _busy ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        }
    }

    private void End()
    {
        lock (_lock)
        {
            if (--_underWay == 0)
            {
                Interlocked.Exchange(ref _busy, null)?.SetResult();
            }
        }
    }

    private sealed class Order
    {
        public long BegunTerm { get; set; }

        /// <summary>The opening that has not begun. A higher term replaces it.</summary>
        public (long Term, Func<Task> OpenAsync)? Next { get; set; }
    }
}
