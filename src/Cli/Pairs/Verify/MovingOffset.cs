namespace Baton.Cli.Pairs.Verify;

/// <summary>
/// An offset that clients may move while it is compared. Under load a secondary never shows the primary's latest value, so the two agree
/// as soon as the ranges of values that they have shown overlap: the one behind has reached where the other was at the first read.
/// </summary>
internal sealed class MovingOffset
{
    private (long Min, long Max) _a = (long.MaxValue, long.MinValue);
    private (long Min, long Max) _b = (long.MaxValue, long.MinValue);

    /// <summary>The first cluster's latest value.</summary>
    public long A { get; private set; }

    /// <summary>The second cluster's.</summary>
    public long B { get; private set; }

    /// <summary>The higher one of the two first values; null before the first read.</summary>
    public long? FirstHighest { get; private set; }

    /// <summary>Whether both have shown the same value, or passed it.</summary>
    public bool Agrees => _a.Min <= _b.Max && _b.Min <= _a.Max;

    /// <summary>Takes a read of both.</summary>
    public void See(long a, long b)
    {
        (A, B) = (a, b);
        FirstHighest ??= Math.Max(a, b);
        _a = (Math.Min(_a.Min, a), Math.Max(_a.Max, a));
        _b = (Math.Min(_b.Min, b), Math.Max(_b.Max, b));
    }
}
