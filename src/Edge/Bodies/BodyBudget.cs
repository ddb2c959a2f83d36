using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Limits;
using Baton.Edge.Limits;

namespace Baton.Edge.Bodies;

/// <summary>
/// Bounds what the bodies of all requests under way take together, by what has come of them. Small ones have as much room for themselves
/// as the large ones, so that no number of uploads keeps them out.
/// <code>
/// a body is   when                                      and then
/// small       up to 64 KiB of it have come              it has its room at once, or is refused
/// large       more have come                            it asks for twice its room whenever that is full
/// waiting     there is not as much now                  it has it when another gives back; refused after a second
/// refused     all the others wait as well               what it gives back is room for one of them
/// </code>
/// Without the last line large bodies that come at the same pace would fill the room with their halves, wait for each other, and all be
/// refused in the end.
/// </summary>
public sealed class BodyBudget
{
    /// <summary>How long a body waits for more room at most.</summary>
    public static readonly TimeSpan Wait = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private readonly long _maxBytes;
    private readonly string _setting;
    private readonly BudgetWaiters _smallWaiters;
    private readonly BudgetWaiters _largeWaiters;
    private long _smallBytes;
    private long _largeBytes;
    private Waiting? _waiting;

    /// <summary>Creates a budget of which nothing is taken.</summary>
    /// <param name="maxBytes">Bytes that the large bodies may take together, and the small ones.</param>
    /// <param name="setting">The setting that says so, for the refusal.</param>
    /// <param name="time">The clock of the wait.</param>
    public BodyBudget(long maxBytes, string setting, TimeProvider time)
    {
        _maxBytes = maxBytes;
        _setting = setting;
        Time = time;
        Waits = new WaitMeter(time);
        _smallWaiters = new BudgetWaiters(_lock, TryTake, Waits);
        _largeWaiters = new BudgetWaiters(_lock, TryTake, Waits);
    }

    /// <summary>The clock of waits for room, and of the bodies that have it.</summary>
    public TimeProvider Time { get; }

    /// <summary>The budget of the large bodies, and that of the small ones.</summary>
    public Limit Limit => new("request_bytes_in_flight", _maxBytes, $"Raise {_setting}, or add instances.");

    /// <summary>The waits in <see cref="TakeAsync"/>.</summary>
    public WaitMeter Waits { get; }

    /// <summary>Bytes taken of the fuller of the two.</summary>
    public long UsedBytes => Math.Max(Volatile.Read(ref _smallBytes), Volatile.Read(ref _largeBytes));

    /// <summary>Bytes taken now.</summary>
    public long TakenBytes
    {
        get
        {
            lock (_lock)
            {
                return _smallBytes + _largeBytes;
            }
        }
    }

    /// <summary>
    /// Whether a sender that holds so much must leave the rest to others. The bound falls as the budget fills, so that heavy senders never
    /// take all of it (dynamic thresholds; Choudhury and Hahne, 1998). One alone gets four fifths.
    /// </summary>
    public bool ExceedsShare(long heldBytes) => heldBytes > Math.Max(BodyLimits.SmallBytes, 4 * (_maxBytes - UsedBytes));

    /// <summary>Takes the first room of a body, up to <see cref="BodyLimits.SmallBytes"/>; whoever got it gives it back once.</summary>
    /// <param name="bytes">How much.</param>
    /// <param name="anyway">Over the bound if need be: for the few and short orders that must not be refused for the many others.</param>
    /// <exception cref="ApiException">429: there is no room; nothing was taken.</exception>
    public void TakeSmall(int bytes, bool anyway = false)
    {
        lock (_lock)
        {
            if (_smallBytes + bytes > _maxBytes && !anyway)
            {
                throw Overloaded();
            }

            _smallBytes += bytes;
        }
    }

    /// <summary>Takes room for a whole body of any size, without waiting; false where there is none.</summary>
    public bool TryTake(int bytes)
    {
        lock (_lock)
        {
            ref var taken = ref LargePartOf(bytes) > 0 ? ref _largeBytes : ref _smallBytes;
            var fits = taken + bytes <= _maxBytes;
            taken += fits ? bytes : 0;
            return fits;
        }
    }

    /// <summary>Waits for room for a whole body, which must fit the budget. Smaller ones overtake, but not for ever.</summary>
    /// <exception cref="OperationCanceledException">Nothing was taken.</exception>
    public async ValueTask TakeAsync(int bytes, CancellationToken ct)
    {
        if (!await WaitersFor(bytes).TakeAsync(bytes, ct))
        {
            throw new OperationCanceledException(ct);
        }
    }

    /// <summary>Gives a body that has <paramref name="bytes"/> room for <paramref name="larger"/> in their stead.</summary>
    /// <exception cref="ApiException">429: there was no room in time; the body has what it had.</exception>
    public async ValueTask GrowAsync(int bytes, int larger, CancellationToken ct)
    {
        using var over = new CancellationTokenSource(Wait, Time);
        using var end = CancellationTokenSource.CreateLinkedTokenSource(over.Token, ct);
        while (TryGrow(bytes, larger) is { } waiting)
        {
            try
            {
                await waiting.Task.WaitAsync(end.Token);
            }
            catch (OperationCanceledException) when (!ct.IsCancellationRequested)
            {
                throw Overloaded();
            }
            finally
            {
                lock (_lock)
                {
                    waiting.HeldBytes -= LargePartOf(bytes);
                }
            }
        }
    }

    /// <summary>Gives back what a body has.</summary>
    public void GiveBack(int bytes)
    {
        Waiting? waiting = null;
        lock (_lock)
        {
            _smallBytes -= bytes - LargePartOf(bytes);
            _largeBytes -= LargePartOf(bytes);
            WaitersFor(bytes).Grant();
            if (LargePartOf(bytes) > 0)
            {
                (waiting, _waiting) = (_waiting, null);
            }
        }

        waiting?.SetResult();
    }

    private static int LargePartOf(int bytes) => bytes > BodyLimits.SmallBytes ? bytes : 0;

    private BudgetWaiters WaitersFor(int bytes) => LargePartOf(bytes) > 0 ? _largeWaiters : _smallWaiters;

    /// <summary>Null where it has the room; else what it waits for.</summary>
    private Waiting? TryGrow(int bytes, int larger)
    {
        var held = LargePartOf(bytes);
        lock (_lock)
        {
            if (_largeBytes - held + larger <= _maxBytes)
            {
                _smallBytes -= bytes - held;
                _largeBytes += larger - held;
                _smallWaiters.Grant();
                return null;
            }

            if (held > 0 && held + (_waiting?.HeldBytes ?? 0) == _largeBytes)
            {
                throw Overloaded();
            }

            _waiting ??= new Waiting();
            _waiting.HeldBytes += held;
            return _waiting;
        }
    }

    /// <summary>The 429 for a body that found no room.</summary>
    public ApiException Overloaded() => new(
        ApiErrorCode.Overloaded,
        $"the bodies of the requests in flight have reached the limit of {_maxBytes} bytes ({_setting})")
    {
        RetryAfterSeconds = 1,
    };

    /// <summary>All that wait for the next room that is given back.</summary>
    private sealed class Waiting() : TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)
    {
        /// <summary>What they have themselves. Changed under the lock.</summary>
        public long HeldBytes { get; set; }
    }
}
