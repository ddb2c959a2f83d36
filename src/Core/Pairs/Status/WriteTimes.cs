namespace Baton.Core.Pairs.Status;

/// <summary>
/// When the records of a log were written, in bounded memory: exact for the latest, and within a fraction of their age for older ones. It
/// never says that a record is younger than it is. Time ticks cannot serve, since they follow a clock that can be set.
/// </summary>
/// <param name="openedAt">The time for everything that was in the log when it was opened.</param>
/// <param name="openedLsn">The last of that.</param>
public sealed class WriteTimes(TimeSpan openedAt, long openedLsn)
{
    private const int MaxMarks = 64;

    private static readonly TimeSpan Resolution = TimeSpan.FromMilliseconds(10);

    private readonly List<(long FirstLsn, TimeSpan At)> _marks = [(0, openedAt)];
    private long _lastLsn = openedLsn;

    /// <summary>These records were written at <paramref name="now"/>.</summary>
    public void Add(long firstLsn, long lastLsn, TimeSpan now)
    {
        _lastLsn = Math.Max(_lastLsn, lastLsn);
        if (firstLsn <= _marks[^1].FirstLsn || now - _marks[^1].At < Resolution)
        {
            return;
        }

        if (_marks.Count == MaxMarks)
        {
            // The mark whose records age least, relative to their age, by taking the time of the mark before.
            _marks.RemoveAt(Enumerable.Range(1, MaxMarks - 1).MinBy(i => (_marks[i].At - _marks[i - 1].At) / (now - _marks[i].At)));
        }

        _marks.Add((firstLsn, now));
    }

    /// <summary>
    /// When the record at <paramref name="lsn"/> was written, at the earliest. Null if it was not added yet: a record is durable a moment
    /// before that, and the write before it may be hours old.
    /// </summary>
    public TimeSpan? Of(long lsn) => lsn > _lastLsn ? null : _marks.FindLast(m => m.FirstLsn <= lsn).At;
}
