using System.Diagnostics;
using Baton.Edge.Metrics;
using Baton.Node.Runtime.Metrics;
using Baton.Storage;
using Baton.WalApp;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.AspNetCore.Routing.Patterns;
using Microsoft.Extensions.DependencyInjection;

namespace Baton.Bench.Wal;

/// <summary>The managed memory that idle channels hold, and that the metrics of an append allocate.</summary>
internal static class Footprint
{
    public const int Channels = 1_000;

    /// <summary>The growth of the heap for each journalled channel with one small record.</summary>
    public static async Task<long> BytesPerIdleChannelAsync(BatonStorage storage, CancellationToken cancellationToken)
    {
        await using var journal = WalBench.NewJournal(storage);
        var before = GC.GetTotalMemory(forceFullCollection: true);
        var logs = await Task.WhenAll(Enumerable.Range(0, Channels).Select(n => CountedLog.OpenAsync(journal, $"idle-{n}", 1)))
            .WaitAsync(cancellationToken);
        await Task.WhenAll(logs.Select(log => log.Append([Appends.Record([1])]).Durable));
        return (GC.GetTotalMemory(forceFullCollection: true) - before) / Channels;
    }

    /// <summary>Bytes allocated by counting one append and its request, within a trace.</summary>
    public static double BytesPerCountedAppend()
    {
        const int Count = 100_000;
        using var services = new ServiceCollection().AddMetrics().AddSingleton<MetricRegistry>().BuildServiceProvider();
        var registry = services.GetRequiredService<MetricRegistry>();
        var metrics = new NodeMetrics(registry, TimeProvider.System);
        var requests = new RequestMetrics(registry, metrics, TimeProvider.System);
        var context = new DefaultHttpContext { Response = { StatusCode = StatusCodes.Status421MisdirectedRequest } };
        context.SetEndpoint(new RouteEndpoint(_ => Task.CompletedTask, RoutePatternFactory.Parse("/a"), 0, null, null));
        using var trace = new Activity("request").Start();
        metrics.Opened("ch", 0, TimeSpan.Zero);

        // The first round creates the series.
        Round();
        return Round();

        double Round()
        {
            var before = GC.GetAllocatedBytesForCurrentThread();
            for (var i = 0; i < Count; i++)
            {
                metrics.Appended("ch", 1, TimeSpan.FromMilliseconds(i));
                requests.Record(context, TimeSpan.FromMilliseconds(i));
            }

            return (double)(GC.GetAllocatedBytesForCurrentThread() - before) / Count;
        }
    }
}
