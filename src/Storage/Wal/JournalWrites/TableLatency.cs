namespace Baton.Storage.Wal.JournalWrites;

/// <summary>
/// Tells a slow table from a slow append. It judges one period after the other by its mean, without the longest append: a lost response or
/// a pause of the process delays only the one that is in flight.
/// </summary>
internal sealed class TableLatency(TimeProvider time)
{
    private const int MinAppends = 4;

    private static readonly TimeSpan MinPeriod = TimeSpan.FromSeconds(5);

    private long _beganAt;
    private int _appends;
    private TimeSpan _total;
    private TimeSpan _longest;

    /// <summary>Counts an append that has just ended.</summary>
    /// <returns>The mean of the period that it completes, or null.</returns>
    public TimeSpan? Add(long beganAt)
    {
        var took = time.GetElapsedTime(beganAt);
        if (_appends++ == 0)
        {
            (_beganAt, _total, _longest) = (beganAt, TimeSpan.Zero, TimeSpan.Zero);
        }

        _total += took;
        _longest = took > _longest ? took : _longest;
        if (_appends < MinAppends || time.GetElapsedTime(_beganAt) < MinPeriod)
        {
            return null;
        }

        var mean = (_total - _longest) / (_appends - 1);
        Reset();
        return mean;
    }

    /// <summary>The next append begins a period.</summary>
    public void Reset() => _appends = 0;
}
