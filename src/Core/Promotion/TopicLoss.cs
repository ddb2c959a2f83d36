using System.Text.Json.Serialization;
using Baton.Core.Http.Messages;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Protection;
using Baton.Core.Pairs.Status;

namespace Baton.Core.Promotion;

/// <summary>
/// What a forced promotion may cost the mirrored topics. Only the old primary knows the exact loss: <c>baton salvage</c>.
/// </summary>
/// <param name="Partitions">Each partition.</param>
/// <param name="MaxLagMs">
/// The bound on lag that the primary had, as far as this cluster has heard.
/// </param>
/// <param name="Problem">Why the partitions are not known, where they are not.</param>
public sealed record TopicLoss(IReadOnlyList<PartitionMirror> Partitions, long? MaxLagMs, string? Problem = null)
{
    /// <summary>The mirrored topics. The old primary's other topics are lost with it, and nothing else here covers them.</summary>
    public TopicFilter? Patterns { get; init; }

    /// <summary>The epoch that the promotion has begun.</summary>
    public long? Epoch { get; init; }

    /// <summary>What the promotion did with Kafka transactions; null before it.</summary>
    public Coordination.Transactions.TransactionReport? Transactions { get; init; }

    /// <summary>The promotion's mode and cut. Null where the cluster did not report them.</summary>
    public CutStatus? Cut { get; init; }

    /// <summary>Partitions whose older records the secondary was attached without.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public int PartialPartitions { get; init; }

    /// <summary>In a dry run: the topics whose import it would end. Null after the promotion.</summary>
    public IReadOnlyList<string>? Importing { get; init; }

    /// <summary>See <see cref="MirrorStatus.SyncTopics"/>.</summary>
    public SyncTopicsStatus? SyncTopics { get; init; }

    /// <summary>The time through which everything is kept; null where that is not known, or there is no partition and no cut.</summary>
    public DateTimeOffset? CompleteAt() => IsKnown() ? Partitions.Select(p => p.CompleteAt).Append(Cut?.At).Min() : null;

    /// <summary>The loss if the operator chooses <paramref name="mode"/>. No choice gives a better mode than the cut allows.</summary>
    public TopicLoss PromotedAs(PromotionMode? mode) => mode switch
    {
        PromotionMode.KeepAll => this with
        {
            Cut = new CutStatus(PromotionMode.KeepAll),
            Partitions = [.. Partitions.Select(p => p with { SetAside = 0 })],

            // A witness may have let the primary go on alone.
            SyncTopics = MaxLagMs == 0 ? null : SyncTopics,
        },

        // The operator says that the lag limit had ended.
        PromotionMode.Cut => this with
        {
            Cut = Cut is { Mode: not PromotionMode.KeepAll } ? Cut with { Mode = PromotionMode.Cut, KeepsAcknowledged = false } : Cut,
            MaxLagMs = null,
            SyncTopics = null,
        },
        _ => this,
    };

    /// <summary><paramref name="report"/> with these partitions. Its loss window covers them and the cut, or is unknown.</summary>
    public PromotionReport AddTo(PromotionReport report, DateTimeOffset orderedAt)
    {
        ArgumentNullException.ThrowIfNull(report);
        var windowMs = IsKnown() ? (long)(orderedAt - (CompleteAt() ?? orderedAt)).TotalMilliseconds : (long?)null;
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

    private bool IsKnown() => Problem is null && Partitions.All(p => p.CompleteAt is not null);
}
