using Baton.Core.Http.Messages;
using Baton.Core.Http.Routes;
using Baton.Core.Runtime;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Json;
using Baton.Edge.Hosting;
using Baton.Edge.Metrics;
using Baton.Node.Cluster;
using Baton.Node.Cluster.Leadership;
using Baton.Node.Http.Requests;
using Baton.Node.Log.Channels;
using Baton.Node.Monitoring.Lag;
using Baton.Node.Pairs.Mirroring;
using Baton.Node.Recovery;
using Baton.Node.Runtime.Settings;
using Baton.Storage;
using Baton.Storage.Wal.Store;
using Baton.Storage.Wal.Takeover;
using Microsoft.Extensions.Options;

namespace Baton.Node.Monitoring.Status;

/// <summary>Looking at a node changes nothing.</summary>
internal static class StatusEndpoints
{
    public static void MapStatus(this IEndpointRouteBuilder routes)
    {
        // Load balancers ask by either.
        routes.For(StatusRoutes.ReadHealthOfProcess).Map("", Health);
        routes.For(StatusRoutes.ProbeHealthOfProcess).Map("", Health);
        routes.For(StatusRoutes.ReadReadinessOfNode).Map("", Ready);
        routes.For(StatusRoutes.ProbeReadinessOfNode).Map("", Ready);
        DefineMetrics(routes.ServiceProvider);
        routes.For(StatusRoutes.ReadMetrics).Map("", ScrapeAsync);
        routes.For(StatusRoutes.ReadChannelStatus).Map("", StatusAsync);
    }

    /// <summary>
    /// Defines every metric before the first scrape. The gauges hold their sources, because the last export runs while the container is
    /// being disposed.
    /// </summary>
    private static void DefineMetrics(IServiceProvider services)
    {
        var (metrics, channels) = (services.GetRequiredService<MetricRegistry>(), services.GetRequiredService<ChannelTable>());
        _ = services.GetRequiredService<MetadataMetrics>();
        var (replicas, membership) = (services.GetRequiredService<ReplicaTable>(), services.GetRequiredService<Membership>());
        NodeGauges.AddTo(metrics, channels, replicas, membership, services.GetRequiredService<NodeJournal>());
        var cache = services.GetRequiredService<WalStore>().Cache;
        metrics.Gauge("baton_wal_cache_bytes", "Memory that the block cache uses.", () => cache.Bytes);
        var storage = services.GetRequiredService<BatonStorage>();
        metrics.ObservedCounter(
            "baton_wal_hedged_calls_total", "Copies sent of overdue storage calls.", [], () => [new Sample(storage.HedgedCalls)]);
        MirrorMetrics.AddTo(metrics, channels, services.GetRequiredService<MirrorRole>());
        ProcessMetrics.AddTo(metrics);
    }

    private static IResult Health(
        IOptions<NodeSettings> node, IOptions<ClusterSettings> cluster, Membership membership, ChannelTable channels) =>
        Results.Json(
            new NodeHealth("ok", node.Value.Id, cluster.Value.Id, membership.Incarnation, channels.Held().Count, membership.Instance)
            {
                ProgramVersion = ProgramVersion.Number,
            },
            BatonJson.Options);

    private static async Task<IResult> ScrapeAsync(MetricRegistry metrics, LagMetrics lag, CancellationToken ct)
    {
        await lag.RefreshAsync().WaitAsync(ct);
        return metrics.Scrape(ct);
    }

    // Separate from /health, which the control plane calls while the node is still joining.
    private static IResult Ready(Membership membership)
    {
        if (!membership.IsReady)
        {
            throw new ApiException(ApiErrorCode.Unavailable, "this node has not joined its cluster, or is leaving it")
            {
                RetryAfterSeconds = 1,
            };
        }

        return Results.Ok();
    }

    internal static async Task<IResult> StatusAsync(string channel, ChannelTable channels, ReplicaTable replicas)
    {
        ChannelNames.CheckAny(channel);
        var status = channels.Find(channel) is { } led ? await led.StatusAsync(ifEnded: NotLed) : NotLed();
        return Results.Json(status, BatonJson.Options);

        ChannelStatus NotLed() => replicas.Find(channel)?.Status() ?? LedChannel.NotLed(channel);
    }
}
