using Baton.Core.Api;
using Baton.Edge.Metrics;
using Baton.Node.Channels;
using Baton.Node.Cluster;
using Baton.Node.Hosting.Access;
using Baton.Node.Hosting.Lag;
using Baton.Node.Hosting.Requests;
using Baton.Node.Leadership;
using Baton.Node.Mirror;
using Baton.Node.Replicas;
using Baton.Node.Runtime.Settings;
using Baton.Storage;
using Baton.Storage.Wal.Store;
using Baton.Storage.Wal.Takeover;
using Microsoft.Extensions.Options;

namespace Baton.Node.Hosting.Status;

/// <summary>What a node says of itself.</summary>
/// <param name="Status">ok while the process serves.</param>
/// <param name="NodeId">Who it is.</param>
/// <param name="ClusterId">Its cluster.</param>
/// <param name="Incarnation">
/// What the control plane knows it by; 0 while it has not joined. Serving does not need the control plane, so 0 is not unhealthy.
/// </param>
/// <param name="ChannelsLed">How many channels it leads.</param>
/// <param name="Instance">
/// The id that its process drew at its start: whoever calls knows by it which of two processes with one node id has answered.
/// </param>
internal sealed record NodeHealth(string Status, string NodeId, string ClusterId, long Incarnation, int ChannelsLed, string Instance);

/// <summary>Looking at a node changes nothing.</summary>
internal static class StatusEndpoints
{
    public static void MapStatus(this IEndpointRouteBuilder routes)
    {
        // Load balancers ask by either.
        routes.MapMethods("/health", [HttpMethods.Get, HttpMethods.Head], Health).Takes(Caller.Anyone);
        routes.MapMethods("/ready", [HttpMethods.Get, HttpMethods.Head], Ready).Takes(Caller.Anyone);
        DefineMetrics(routes.ServiceProvider);
        routes.MapGet("/metrics", ScrapeAsync).Takes(Caller.Client);
        routes.MapGet("/channels/{channel}/status", StatusAsync).Takes(Caller.Client);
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
            new NodeHealth("ok", node.Value.Id, cluster.Value.Id, membership.Incarnation, channels.Held().Count, membership.Instance),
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
