using Baton.Core.Api;
using Baton.Edge.Metrics;
using Baton.Node.Access;
using Baton.Node.Channels;
using Baton.Node.Leadership;
using Baton.Node.Metadata;
using Baton.Node.Mirror;
using Baton.Node.Replicas;
using Baton.Node.Settings;
using Microsoft.Extensions.Options;

namespace Baton.Node.Status;

/// <summary>What a node says of itself.</summary>
/// <param name="Status">ok while the process serves.</param>
/// <param name="NodeId">Who it is.</param>
/// <param name="ClusterId">Its cluster.</param>
/// <param name="Incarnation">What the control plane knows it by; 0 while it has not joined. Serving does not need the control plane, so this makes nobody unhealthy.</param>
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
        routes.MapGet("/metrics", Metrics).Takes(Caller.Client);
        routes.MapGet("/channels/{channel}/status", StatusAsync).Takes(Caller.Client);
    }

    /// <summary>What prints this node's numbers, up to the very end of its services.</summary>
    public static Action<MetricOutput> Printer(IServiceProvider services)
    {
        var (metrics, metadata) = (services.GetRequiredService<NodeMetrics>(), services.GetRequiredService<MetadataMetrics>());
        var (channels, replicas) = (services.GetRequiredService<ChannelTable>(), services.GetRequiredService<ReplicaTable>());
        var (membership, role) = (services.GetRequiredService<Membership>(), services.GetRequiredService<MirrorRole>());
        return text =>
        {
            metrics.PrintTo(text, channels, replicas, membership.Incarnation, metadata);
            MirrorMetrics.PrintTo(text, channels.Held(), role);
        };
    }

    private static IResult Health(IOptions<NodeSettings> node, IOptions<ClusterSettings> cluster, Membership membership, ChannelTable channels) =>
        Results.Json(
            new NodeHealth("ok", node.Value.Id, cluster.Value.Id, membership.Incarnation, channels.Held().Count, membership.Instance),
            BatonJson.Options);

    private static IResult Metrics(IServiceProvider services)
    {
        var text = new MetricText();
        Printer(services)(text);
        return Results.Text(text.ToString(), MetricText.MediaType);
    }

    private static async Task<IResult> StatusAsync(string channel, ChannelTable channels, ReplicaTable replicas)
    {
        ChannelNames.CheckAny(channel);
        var status = channels.Find(channel) is { } led ? await led.StatusAsync() : replicas.Find(channel)?.Status() ?? LedChannel.NotLed(channel);
        return Results.Json(status, BatonJson.Options);
    }
}
