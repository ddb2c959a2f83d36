namespace Baton.Core.Pairs.Protection;

/// <summary>
/// How long writes have kept timing out on a slow secondary. The lag cannot show that: RPO 0 slows the writers, so it stays small.
/// Only the time that writes spent waiting counts, and not the first wait. So a single outage, such as the failover of a secondary's node,
/// counts for less than it lasted. Not thread-safe.
/// </summary>
public sealed class TimeoutStreak
{
    /// <summary>A write that has waited this long counts as timed out. One with a deadline of its own goes on waiting.</summary>
    public static readonly TimeSpan Wait = TimeSpan.FromMilliseconds(1_500);

    /// <summary>A secondary counts as slow until this long after a timeout.</summary>
    public static readonly TimeSpan EndsAfter = TimeSpan.FromSeconds(5);

    private TimeSpan? _lastAt;
    private TimeSpan _length;

    /// <summary>Takes a sample, and returns the length of the present streak; zero if there is none.</summary>
    /// <param name="timedOutAt">When a write last timed out; null if none has.</param>
    /// <param name="now">The time, on the same clock.</param>
    public TimeSpan Sample(TimeSpan? timedOutAt, TimeSpan now)
    {
        if (timedOutAt is { } at && !(at <= _lastAt))
        {
            var gap = at - _lastAt ?? TimeSpan.MaxValue;
            _length = gap >= EndsAfter ? TimeSpan.Zero : _length + (gap < Wait ? gap : Wait);
            _lastAt = at;
        }

        return now - _lastAt < EndsAfter ? _length : TimeSpan.Zero;
    }
}
