namespace Baton.Core.Runtime.Time;

/// <summary>
/// What another machine's answers say of the date. Each carries one, in whole seconds, that was right between the sending of the request
/// and the answer's arrival, or up to a second before; a clock that nobody sets tells how long ago that was. Together they leave a span of
/// two seconds and the time that the quickest of them took, or less. Thread-safe.
/// </summary>
public sealed class HeardDate
{
    /// <summary>A second is cut off, and servers write the text anew once a second.</summary>
    private const long Cut = 2 * TimeSpan.TicksPerSecond;

    private readonly Lock _gate = new();

    // The date when the uptime was 0, in ticks of 100 ns: the least and the most that it can have been.
    private (long Least, long Most)? _atZero;

    /// <summary>An answer has come.</summary>
    /// <param name="date">The date that it carries, in whole seconds.</param>
    /// <param name="sentAt">The uptime when its request was sent.</param>
    /// <param name="heardAt">The uptime when it came.</param>
    public void Hear(DateTimeOffset date, TimeSpan sentAt, TimeSpan heardAt)
    {
        var (least, most) = (date.UtcTicks - heardAt.Ticks, date.UtcTicks + Cut - sentAt.Ticks);
        lock (_gate)
        {
            // One that contradicts all before it is believed: that clock was set, or the two have drifted apart.
            var known = _atZero ?? (least, most);
            var (atLeast, atMost) = (Math.Max(known.Least, least), Math.Min(known.Most, most));
            _atZero = atLeast <= atMost ? (atLeast, atMost) : (least, most);
        }
    }

    /// <summary>
    /// The date that two of three clocks agree on: <paramref name="own"/>, unless both others say that it is wrong; then the nearest to it
    /// that one of them allows. One that was never heard agrees with any date.
    /// </summary>
    /// <param name="own">What this machine's clock shows.</param>
    /// <param name="uptime">The uptime then.</param>
    /// <param name="one">Another machine.</param>
    /// <param name="other">A third.</param>
    public static DateTimeOffset Agreed(DateTimeOffset own, TimeSpan uptime, HeardDate one, HeardDate other)
    {
        ArgumentNullException.ThrowIfNull(one);
        ArgumentNullException.ThrowIfNull(other);
        var atZero = own.UtcTicks - uptime.Ticks;
        var (first, second) = (one.CorrectionOf(atZero), other.CorrectionOf(atZero));
        var correction = first > 0 && second > 0 ? Math.Min(first, second) : first < 0 && second < 0 ? Math.Max(first, second) : 0;
        var ticks = Math.Clamp(own.UtcTicks + correction, DateTimeOffset.MinValue.UtcTicks, DateTimeOffset.MaxValue.UtcTicks);
        return new DateTimeOffset(ticks, TimeSpan.Zero);
    }

    private long CorrectionOf(long atZero)
    {
        lock (_gate)
        {
            return _atZero is { } known ? Math.Clamp(atZero, known.Least, known.Most) - atZero : 0;
        }
    }
}
