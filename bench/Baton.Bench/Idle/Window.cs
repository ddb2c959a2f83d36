using Baton.Deployment.Pricing;

namespace Baton.Bench.Idle;

/// <summary>The time that is counted, in milliseconds since 1970.</summary>
internal sealed record Window(long From, long To)
{
    /// <summary>How often it fits into a month.</summary>
    public double InMonth => TimeSpan.FromHours(Price.MonthHours).TotalMilliseconds / (To - From);

    public double Minutes => TimeSpan.FromMilliseconds(To - From).TotalMinutes;

    public bool Has(long at) => at >= From && at < To;
}
