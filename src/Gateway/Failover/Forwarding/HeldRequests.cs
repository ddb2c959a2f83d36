using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Limits;

namespace Baton.Gateway.Failover.Forwarding;

/// <summary>How many requests are held, and no more than may be.</summary>
internal sealed class HeldRequests(int most)
{
    private int _now;

    /// <summary>How many may be held.</summary>
    public Limit Limit => new("held_requests", most, "Restore the unreachable leaders, or raise Gateway:MaxHeldRequests.");

    /// <summary>Held now.</summary>
    public int Now => Volatile.Read(ref _now);

    /// <summary>One more; whoever entered leaves once.</summary>
    /// <exception cref="ApiException">429: there are as many as may be.</exception>
    public void Enter()
    {
        if (Interlocked.Increment(ref _now) > most)
        {
            Leave();
            throw new ApiException(
                ApiErrorCode.Overloaded, $"the limit of {most} requests held for unreachable leaders is reached (Gateway:MaxHeldRequests)")
            {
                RetryAfterSeconds = 1,
            };
        }
    }

    /// <summary>One less.</summary>
    public void Leave() => Interlocked.Decrement(ref _now);
}
