using Baton.Core.Runtime.Time;

namespace Baton.Core.Coordination.Transactions;

/// <summary>
/// Ids of Kafka transactions and versions of their producers: time ticks that rise strictly within a cluster. The time keeps them rising
/// across a promotion too. They lie above the ids of HTTP transactions, and below 2^53.
/// </summary>
public static class TransactionIds
{
    private const long First = 1L << 52;

    /// <summary>The id that follows <paramref name="last"/>.</summary>
    public static long Next(long last, DateTimeOffset now) => Math.Max(last + 1, First + TimeTicks.FromInstant(now));

    /// <summary>When <paramref name="id"/> was assigned.</summary>
    public static DateTimeOffset TimeOf(long id) => TimeTicks.ToInstant(Math.Max(0, id - First));

    /// <summary>Whether a transaction is Kafka's, and not one of the HTTP API.</summary>
    public static bool IsKafka(long txnId) => txnId >= First;

    /// <summary>When a transaction of either kind began.</summary>
    public static DateTimeOffset StartOf(long txnId) => IsKafka(txnId) ? TimeOf(txnId) : TimeTicks.ToInstant(txnId);
}
