namespace Baton.Core.Runtime.Time;

/// <summary>
/// The clock that a leader stamps a channel's records by. A log tells that a transaction has expired by the distance between time ticks
/// and by nothing else. So while one may expire, ticks go on with the time that passes, wherever the date is or jumps.
/// <code>
/// state     while                           it shows                                        goes on to
/// set       no open transaction can         the date, or the log's last tick where that     counting, when one begins
///           expire; at the first look       is ahead
/// counting  one can                         what it showed, and the time since; it nears    set, when the last has ended
///                                           the date by a 2,000th of that time
/// </code>
/// Only the leader's requests move it, one at a time. It is in no log and no snapshot: the next leader's begins with "set". Where the log
/// is not ahead of the date, the time between two leaders counts as well; where it is, an open transaction has its whole keepalive once
/// more.
/// </summary>
public sealed class TickClock
{
    /// <summary>
    /// More than clocks drift, so that ticks do not part from the date where a transaction is always open; and too little to be felt in a
    /// keepalive.
    /// </summary>
    private const int MostCorrection = 2_000;

    private static readonly TimeSpan Resolution = TimeSpan.FromMilliseconds(1);

    private DateTimeOffset _shown;
    private TimeSpan? _readAt;

    /// <summary>What it shows now: never less than the log's last tick, nor, while it counts, than before.</summary>
    /// <param name="now">The leader's clocks.</param>
    /// <param name="lastTick">The last tick of the log.</param>
    /// <param name="counts">An open transaction can expire.</param>
    public DateTimeOffset Read(Moment now, long lastTick, bool counts)
    {
        if (!counts || _readAt is not { } readAt)
        {
            (_shown, _readAt) = (now.Date, now.Uptime);
        }
        else if (now.Uptime - readAt is var passed && passed >= Resolution)
        {
            var (due, most) = (_shown + passed, passed / MostCorrection);
            _shown = now.Date < due - most ? due - most : now.Date > due + most ? due + most : now.Date;
            _readAt = now.Uptime;
        }

        var last = TimeTicks.ToInstant(lastTick);
        return _shown = _shown > last ? _shown : last;
    }
}
