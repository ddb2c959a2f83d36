using System.Diagnostics.Metrics;

namespace Baton.Functions.Failover;

/// <summary>Metrics of the fast path.</summary>
internal static class FailoverMetrics
{
    private static readonly Meter Meter = new("Baton.Failover");
    private static readonly Histogram<double> Duration =
        Meter.CreateHistogram<double>("baton_failover_duration_seconds", "s", "Steps of a failover.");

    public static Histogram<double> QueueWait { get; } = Meter.CreateHistogram<double>(
        "baton_urgent_queue_wait_seconds", "s", "Time from the observation of a failure to its handler.");

    public static Counter<long> StorageRetries { get; } = Meter.CreateCounter<long>(
        "baton_failover_storage_retries_total", description: "Failover attempts that failed with a transient storage error.");

    public static Counter<long> HeldBack { get; } =
        Meter.CreateCounter<long>("baton_failovers_held_back_total", description: "Failovers deferred by a pause.");

    public static void Record(string step, double milliseconds) =>
        Duration.Record(milliseconds / 1_000, new KeyValuePair<string, object?>("step", step));
}
