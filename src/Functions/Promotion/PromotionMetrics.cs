using System.Diagnostics.Metrics;
using Baton.Core.Http.Messages;
using Baton.Core.Metadata;

namespace Baton.Functions.Promotion;

internal static class PromotionMetrics
{
    private static readonly Meter Meter = new("Baton.ForcedPromotion");
    private static readonly Counter<long> Total =
        Meter.CreateCounter<long>("baton_force_update_total", description: "Force updates by outcome.");
    private static readonly Histogram<double> Duration = Meter.CreateHistogram<double>(
        "baton_force_update_duration_seconds", "s", "Duration of a force update, from request to completion.");
    private static readonly Counter<long> TxnRollback = Meter.CreateCounter<long>(
        "baton_txn_rollback_after_failover_total", description: "Open transactions ended by a forced configuration.");
    private static readonly Counter<long> Supplementation = Meter.CreateCounter<long>(
        "baton_broadcast_supplementation_total", description: "Half-delivered broadcasts that a promotion found.");
    private static readonly Histogram<long> SupplementationVChannels = Meter.CreateHistogram<long>(
        "baton_broadcast_supplementation_vchannels", description: "Vchannels that lacked a supplemented broadcast.");

    /// <summary>Counts a force update that ended without a promotion.</summary>
    public static void Count(string status) => Total.Add(1, Tag("status", status));

    public static void RolledBack(string channel, PartitionName? partition, int count)
    {
        if (partition is var (topic, number))
        {
            TxnRollback.Add(count, Tag("channel", channel), Tag("topic", topic), Tag("partition", $"{number}"));
        }
        else
        {
            TxnRollback.Add(count, Tag("channel", channel));
        }
    }

    public static void Supplemented(string kind, int vchannels)
    {
        Supplementation.Add(1, Tag("kind", kind), Tag("status", "succeeded"));
        SupplementationVChannels.Record(vchannels, Tag("kind", kind));
    }

    /// <summary>Counts a round of a promotion after which a broadcast was still missing somewhere.</summary>
    public static void SupplementFailed(string kind) => Supplementation.Add(1, Tag("kind", kind), Tag("status", "failed"));

    public static void Finished(PromotionReport report, SupplementPlan plan)
    {
        Count("succeeded");
        Duration.Record(report.ElapsedMs / 1_000.0);

        // A plan has no steps if supplementation is off.
        foreach (var kind in plan.LeftIncomplete.GroupBy(b => b.Kind, StringComparer.Ordinal))
        {
            Supplementation.Add(kind.Count(), Tag("kind", kind.Key), Tag("status", plan.Steps.Count > 0 ? "noChannel" : "switchedOff"));
        }
    }

    private static KeyValuePair<string, object?> Tag(string name, string value) => new(name, value);
}
