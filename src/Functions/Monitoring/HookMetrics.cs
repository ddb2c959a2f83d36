using System.Diagnostics.Metrics;

namespace Baton.Functions.Monitoring;

internal static class HookMetrics
{
    private static readonly Meter Meter = new("Baton.Hooks");
    private static readonly Counter<long> Deliveries =
        Meter.CreateCounter<long>("baton_hook_deliveries_total", description: "Webhook delivery attempts.");

    /// <summary>Counts an attempt that was <c>taken</c> or <c>failed</c>, or a webhook that was <c>givenUp</c>.</summary>
    public static void Count(string outcome) => Deliveries.Add(1, new KeyValuePair<string, object?>("outcome", outcome));
}
