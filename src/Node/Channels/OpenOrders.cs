namespace Baton.Node.Channels;

/// <summary>
/// The channels that this node is to open, and how many it opens at a time. A process that takes over ten thousand channels must not have ten thousand openings under way: orders wait here, an
/// entry each, and what is not being opened has no task. Channels that somebody waits for go first, the others in the order in which they were ordered.
/// </summary>
/// <remarks>
/// A place is taken before a channel's turn, by everybody: whoever holds a turn never waits for a place. Who closes a channel takes no place, so that places become free again, and closing waits for the
/// log for a bounded time.
/// </remarks>
/// <param name="most">How many are opened at the same time.</param>
/// <param name="waits">Who waits for what.</param>
internal sealed class OpenOrders(int most, TermWaits waits)
{
    private readonly Lock _lock = new();
    private readonly Dictionary<string, Order> _orders = new(StringComparer.Ordinal);
    private readonly LinkedList<Order> _awaited = [];
    private readonly LinkedList<Order> _others = [];
    private TaskCompletionSource? _busy;
    private int _underWay;

    /// <summary>Orders begin at once, so that the journal takes them over together. It bounds their storage calls itself.</summary>
    public bool IsUnbounded { get; set; }

    /// <summary>Openings under way.</summary>
    public int UnderWay
    {
        get
        {
            lock (_lock)
            {
                return _underWay;
            }
        }
    }

    /// <summary>Completes when no opening is in flight or waiting.</summary>
    public Task Idle => Volatile.Read(ref _busy)?.Task ?? Task.CompletedTask;

    /// <summary>Orders that wait for a place.</summary>
    public int Waiting
    {
        get
        {
            lock (_lock)
            {
                return _awaited.Count + _others.Count;
            }
        }
    }

    /// <summary>The highest term at which the channel is being opened or is to be opened; 0 = none.</summary>
    public long TermOf(string channel)
    {
        lock (_lock)
        {
            return _orders.TryGetValue(channel, out var order) ? order.Next?.Term ?? order.BegunTerm : 0;
        }
    }

    /// <summary>Orders a channel to be opened behind the caller's back. False where it is ordered at this term, or a higher one, already.</summary>
    /// <param name="channel">The channel.</param>
    /// <param name="term">The term.</param>
    /// <param name="openAsync">Opens it, unless a higher term is ordered before it begins. Fails never.</param>
    public bool Add(string channel, long term, Func<string, long, Task> openAsync)
    {
        lock (_lock)
        {
            if (term <= TermOf(channel))
            {
                return false;
            }

            var order = _orders.GetValueOrDefault(channel) ?? new Order(channel);
            order.Next = (term, () => openAsync(channel, term));
            if (_orders.TryAdd(channel, order))
            {
                Enqueue(order);
            }

            return true;
        }
    }

    /// <summary>Runs <paramref name="openAsync"/>, whose caller waits for it, when there is a place for it.</summary>
    public Task<T> RunAsync<T>(Func<Task<T>> openAsync)
    {
        var result = new TaskCompletionSource<T>(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (_lock)
        {
            Enqueue(new Order(null) { Next = (0, OpenAsync) });
        }

        return result.Task;

        async Task OpenAsync()
        {
            try
            {
                result.SetResult(await openAsync());
            }
            catch (Exception e)
            {
                // The waiting caller's, like the result.
                result.SetException(e);
            }
        }
    }

    /// <summary>Somebody waits for the channel: it goes before those for which nobody does.</summary>
    public void Prefer(string channel)
    {
        lock (_lock)
        {
            if (_orders.TryGetValue(channel, out var order) && order.Place.List == _others)
            {
                _others.Remove(order.Place);
                _awaited.AddLast(order.Place);
            }
        }
    }

    /// <summary>Forgets what has not been begun, but for what a caller waits for. What has been begun is not begun again at another term.</summary>
    public void Clear()
    {
        lock (_lock)
        {
            foreach (var order in _orders.Values.ToArray())
            {
                order.Next = null;
                if (order.Place.List is { } list)
                {
                    list.Remove(order.Place);
                    _orders.Remove(order.Channel!);
                }
            }
        }
    }

    private void Enqueue(Order order)
    {
        (order.Channel is null || waits.IsAwaited(order.Channel) ? _awaited : _others).AddLast(order.Place);
        BeginWaiting();
    }

    private void BeginWaiting()
    {
        while ((_underWay < most || IsUnbounded) && (_awaited.First ?? _others.First)?.Value is { Next: { } next } order)
        {
            _underWay++;
            _busy ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            order.Place.List!.Remove(order.Place);
            (order.BegunTerm, order.Next) = (next.Term, null);
            _ = WorkAsync(order, next.OpenAsync);
        }
    }

    // Never fails, since no opening does.
    private async Task WorkAsync(Order order, Func<Task> openAsync)
    {
        // Off the caller's thread, and out of the lock, from the first line on.
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        await openAsync();
        lock (_lock)
        {
            _underWay--;
            if (order.Next is not null)
            {
                Enqueue(order);
            }
            else if (order.Channel is not null)
            {
                _orders.Remove(order.Channel);
            }

            BeginWaiting();
            if (_underWay == 0)
            {
                Interlocked.Exchange(ref _busy, null)?.SetResult();
            }
        }
    }

    /// <summary>One channel's order, waiting while its place is in a list; or one that a caller waits for, which has no name.</summary>
    private sealed class Order(string? channel)
    {
        public string? Channel => channel;

        public long BegunTerm { get; set; }

        /// <summary>The opening that has not begun. A higher term replaces it.</summary>
        public (long Term, Func<Task> OpenAsync)? Next { get; set; }

        public LinkedListNode<Order> Place => field ??= new(this);
    }
}
