using Baton.Core.Api;

namespace Baton.Core.Mirror;

/// <summary>
/// What a forced promotion may cost the mirrored topics. Only the old primary knows the exact loss: <c>baton salvage</c>.
/// </summary>
/// <param name="Partitions">Each partition.</param>
/// <param name="MaxLagMs">
/// The bound on lag that the primary had, as far as this cluster has heard. With 0 no acknowledged write is lost.
/// </param>
/// <param name="Problem">Why the partitions are not known, where they are not.</param>
public sealed record TopicLoss(IReadOnlyList<PartitionMirror> Partitions, long? MaxLagMs, string? Problem = null)
{
    /// <summary>What the promotion did with Kafka transactions; null before it.</summary>
    public Transactions.TransactionReport? Transactions { get; init; }

    /// <summary><paramref name="report"/> with these partitions. Its loss window covers them, or is unknown where one of them is.</summary>
    public PromotionReport AddTo(PromotionReport report, DateTimeOffset orderedAt)
    {
        ArgumentNullException.ThrowIfNull(report);
        var isKnown = Problem is null && Partitions.All(p => p.CompleteAt is not null);
        var windowMs = isKnown
            ? Partitions.Select(p => (long)(orderedAt - p.CompleteAt!.Value).TotalMilliseconds).Append(0).Max()
            : (long?)null;
        return report with
        {
            Topics = this,
            TransactionsRolledBack = report.TransactionsRolledBack + Partitions.Sum(p => p.OpenTransactions)
                + (Transactions?.Aborted ?? 0),
            EstimatedLossWindowMs = report.EstimatedLossWindowMs is { } channels && windowMs is { } topics
                ? Math.Max(channels, topics)
                : null,
        };
    }
}
