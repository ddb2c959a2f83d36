namespace Baton.Node.Runtime;

/// <summary>A position that several threads report, in any order.</summary>
internal static class Watermark
{
    /// <summary>Sets <paramref name="value"/> to <paramref name="to"/>, unless it is higher.</summary>
    public static void Raise(ref long value, long to)
    {
        var seen = Volatile.Read(ref value);
        while (seen < to)
        {
            var before = Interlocked.CompareExchange(ref value, to, seen);
            if (before == seen)
            {
                return;
            }

            seen = before;
        }
    }
}
