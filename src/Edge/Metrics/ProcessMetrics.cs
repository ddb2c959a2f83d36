using System.Diagnostics;
using System.Globalization;

namespace Baton.Edge.Metrics;

/// <summary>The process itself, under the names that dashboards know.</summary>
public static class ProcessMetrics
{
    /// <summary>Defines them in <paramref name="metrics"/>.</summary>
    public static void AddTo(MetricRegistry metrics)
    {
        ArgumentNullException.ThrowIfNull(metrics);
        metrics.Gauge("process_start_time_seconds", "When the process started, in Unix seconds.",
            () => Started().ToUnixTimeMilliseconds() / 1_000.0);

        // By the machine's own clock, right or wrong, because the start time comes from it.
        metrics.Gauge("process_uptime_seconds", "How long the process has been running.",
#pragma warning disable RS0030 // The start time is the operating system's.
            () => Math.Max(0, (TimeProvider.System.GetUtcNow() - Started()).TotalSeconds));
#pragma warning restore RS0030
        Total("process_cpu_seconds_total", "Processor time used.", () => Environment.CpuUsage.TotalTime.TotalSeconds);
        metrics.Gauge("process_resident_memory_bytes", "Working set.", () => Environment.WorkingSet);
        metrics.Gauge("process_threads", "Threads of the process.", () => Read(p => p.Threads.Count));
        metrics.Gauge("dotnet_threadpool_threads", "Threads of the pool.", () => ThreadPool.ThreadCount);
        metrics.Gauge("dotnet_threadpool_queue_length", "Work items queued for the thread pool.", () => ThreadPool.PendingWorkItemCount);
        metrics.Gauge("dotnet_gc_heap_bytes", "The managed heap, garbage included.", () => GC.GetTotalMemory(forceFullCollection: false));
        Total("dotnet_gc_allocated_bytes_total", "Bytes allocated on the managed heap.", () => GC.GetTotalAllocatedBytes());
        Total("dotnet_gc_pause_seconds_total", "Total GC pause time.", () => GC.GetTotalPauseDuration().TotalSeconds);
        metrics.ObservedCounter("dotnet_gc_collections_total", "Collections by generation.", ["generation"],
            () => Enumerable.Range(0, GC.MaxGeneration + 1).Select(Collections));

        void Total(string name, string help, Func<double> read) => metrics.ObservedCounter(name, help, [], () => [new Sample(read())]);
    }

    // The runtime's count of a generation includes the higher ones.
    private static Sample Collections(int generation) => new(
        Math.Max(0, GC.CollectionCount(generation) - (generation < GC.MaxGeneration ? GC.CollectionCount(generation + 1) : 0)),
        generation.ToString(CultureInfo.InvariantCulture));

    private static DateTimeOffset Started() => Read(p => new DateTimeOffset(p.StartTime));

    private static T Read<T>(Func<Process, T> read)
    {
        using var process = Process.GetCurrentProcess();
        return read(process);
    }
}
