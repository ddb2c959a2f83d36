namespace Baton.Storage.Wal.JournalWrites;

/// <summary>
/// The time between a journal's writes. A hurried block borrows up to half an interval, and later blocks that are not hurried pay it back.
/// So a producer whose window fills now and then adds no billed write. The journal's lock guards it.
/// </summary>
internal sealed class JournalPace(WriteBudget budget, WalOptions options, TimeProvider time)
{
    private const int MaxBorrowedIntervals = 2;

    private long? _lastBlockAt;
    private double _borrowedMs;

    /// <summary>A producer can send no more until the next block is written.</summary>
    public bool IsHurried { get; set; }

    /// <summary>
    /// The next block has records that the primary has paced already. It goes at once while the journal can borrow for it. So a secondary
    /// keeps its budget on average, and a frame that arrives a little early does not delay all later ones.
    /// </summary>
    public bool IsFollowing { get; set; }

    /// <summary>How long the next block has yet to wait; not positive if it is due.</summary>
    public TimeSpan Remaining(bool isInTable)
    {
        var pace = budget.JournalPace;
        var (intervalMs, hurriedMs) = (pace.Interval.TotalMilliseconds, pace.HurriedInterval.TotalMilliseconds);
        var paceMs = isInTable ? Math.Min(options.TablePaceMs, intervalMs)
            : IsFollowing ? _borrowedMs - ((MaxBorrowedIntervals - 1) * intervalMs)
            : IsHurried ? hurriedMs
            : intervalMs + Math.Min(_borrowedMs, intervalMs - hurriedMs);
        return _lastBlockAt is { } at
            ? TimeSpan.FromMilliseconds(Math.Max(paceMs, options.LingerMs)) - time.GetElapsedTime(at)
            : TimeSpan.Zero;
    }

    /// <summary>A block is written now.</summary>
    public void Begin()
    {
        var intervalMs = budget.JournalPace.Interval.TotalMilliseconds;
        var earlyMs = _lastBlockAt is { } at ? intervalMs - time.GetElapsedTime(at).TotalMilliseconds : 0;
        var borrowsMs = IsHurried || IsFollowing ? earlyMs : Math.Min(0, earlyMs);
        _borrowedMs = Math.Clamp(_borrowedMs + borrowsMs, 0, MaxBorrowedIntervals * intervalMs);
        (_lastBlockAt, IsHurried, IsFollowing) = (time.GetTimestamp(), false, false);
    }
}
