using Baton.Deployment.Pricing;

namespace Baton.Bench.Bill;

/// <summary>US dollars a month for a workload on Event Hubs, with the fewest units that Microsoft's figures allow.</summary>
internal static class EventHubsBill
{
    private const int MaxThroughputUnits = 40, MaxStandardDays = 7;

    /// <summary>Null where the tier cannot carry it.</summary>
    public static double? Standard(Workload load) => load is { Megabytes: <= MaxThroughputUnits, RetentionDays: <= MaxStandardDays }
        ? Tier(load, Price.ThroughputUnit, unitMegabytes: 1, unitGib: 84, Price.StoredData)
            + Price.IngressEvents.Of(load.MessagesPerSecond * Price.MonthSeconds)
        : null;

    public static double PremiumOrDedicated(Workload load) => Math.Min(
        Tier(load, Price.ProcessingUnit, unitMegabytes: 10, unitGib: 1_024, Price.ExtendedRetention),
        Tier(load, Price.CapacityUnit, unitMegabytes: 100, unitGib: 10_240, Price.ExtendedRetention));

    /// <summary>Standard does not replicate messages.</summary>
    public static double GeoReplicated(Workload load) => (2 * PremiumOrDedicated(load)) + Price.GeoReplication.Of(load.MonthGib);

    private static double Tier(Workload load, Price unit, double unitMegabytes, double unitGib, Price furtherGib)
    {
        var units = Math.Ceiling(load.Megabytes / unitMegabytes);
        return unit.Of(units * Price.MonthHours) + furtherGib.Of(Math.Max(0, load.RetainedGib - (units * unitGib)));
    }
}
