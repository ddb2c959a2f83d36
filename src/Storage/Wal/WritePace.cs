using System.Runtime.InteropServices;

namespace Baton.Storage.Wal;

/// <summary>
/// The least time between two writes of a log. It is <see cref="WalOptions.PaceMs"/> if that is set. Otherwise the nodes that lead
/// partitions share <see cref="WalOptions.WritesPerSecond"/>, so gathering the leaders on one node cuts latency and not the bill.
/// </summary>
/// <param name="Interval">Between two writes; zero for no pacing.</param>
/// <param name="HurriedInterval">The same while a producer can send no more until the next write.</param>
[StructLayout(LayoutKind.Auto)]
public readonly record struct WritePace(TimeSpan Interval, TimeSpan HurriedInterval)
{
    /// <summary>The budget is split no further, so that adding nodes to a large cluster does not slow its writes.</summary>
    public const int MaxShares = 3;

    /// <summary>The pace of a node's journal: its share of the budget, or what the others leave if that is more.</summary>
    /// <param name="options">The node's settings.</param>
    /// <param name="leaders">How many nodes lead partitions.</param>
    /// <param name="otherWritesPerSecond">What the others write. Only one node may take what they leave.</param>
    public static WritePace OfJournal(WalOptions options, int leaders, double otherWritesPerSecond = double.PositiveInfinity)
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

        double budget = options.WritesPerSecond;
        var rate = Math.Max(budget / Math.Clamp(leaders, 1, MaxShares), budget - otherWritesPerSecond);

        // A hurried node goes twice as fast, but never faster than the whole budget.
        return new(TimeSpan.FromSeconds(1) / rate, TimeSpan.FromSeconds(1) / Math.Min(2 * rate, budget));
    }

    /// <summary>The interval of the smallest share, wherever the leaders are. It is zero only without pacing.</summary>
    public static TimeSpan Slowest(WalOptions options) => OfJournal(options, MaxShares).Interval;
}
