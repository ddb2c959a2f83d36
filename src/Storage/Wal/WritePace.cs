namespace Baton.Storage.Wal;

/// <summary>
/// The least time between two writes of a log. It is <see cref="WalOptions.PaceMs"/> if that is set. Otherwise the nodes that lead
/// partitions share <see cref="WalOptions.WritesPerSecond"/>, so gathering the leaders on one node cuts latency and not the bill.
/// </summary>
/// <param name="Interval">Between two writes; zero for no pacing.</param>
/// <param name="HurriedInterval">The same while a producer can send no more until the next write.</param>
public readonly record struct WritePace(TimeSpan Interval, TimeSpan HurriedInterval)
{
    /// <summary>The budget is split no further, so that adding nodes to a large cluster does not slow its writes.</summary>
    public const int MaxShares = 3;

    /// <summary>The pace of each journal while <paramref name="leaders"/> nodes lead partitions.</summary>
    public static WritePace OfJournal(WalOptions options, int leaders)
    {
        ArgumentNullException.ThrowIfNull(options);
        if (options.PaceMs is { } paceMs)
        {
            return new(TimeSpan.FromMilliseconds(paceMs), TimeSpan.FromMilliseconds(paceMs / 2));
        }

        if (options.WritesPerSecond == 0)
        {
            return default;
        }

        // A hurried node goes twice as fast, but never faster than the whole budget.
        var shares = Math.Clamp(leaders, 1, MaxShares);
        return new(IntervalOf(shares), IntervalOf(Math.Max(1, shares / 2.0)));

        TimeSpan IntervalOf(double parts) => TimeSpan.FromSeconds(parts) / options.WritesPerSecond;
    }

    /// <summary>The interval of the metadata log, which is that of the smallest share wherever the leaders are.</summary>
    public static TimeSpan OfMetadata(WalOptions options) => OfJournal(options, MaxShares).Interval;
}
