using Baton.Core.Cluster;
using Baton.Edge.Metrics;
using Baton.Node.Channels;

namespace Baton.Node.Mirror;

/// <summary>The gauges of mirroring. They have one sample for each other cluster, however many partitions are led here.</summary>
internal static class MirrorMetrics
{
    public static void PrintTo(MetricOutput text, IReadOnlyList<LedChannel> held, MirrorRole role)
    {
        var mirror = role.Mirror;
        var mirrored = held.Where(c => MetadataChannel.Is(c.Name) || role.PlaceOf(c.Name).Kind == ChannelKind.Mirrored).ToList();
        var secondaries = mirror?.Secondaries.Select(s => s.ClusterId) ?? [];
        text.Family("baton_mirror_lag_ms", "gauge", "Age of the oldest record led here that the secondary lacks; 0 where there is none.");
        foreach (var secondary in secondaries)
        {
            var lag = mirrored.Select(c => c.Secondaries.LagOf(secondary)).DefaultIfEmpty().Max();
            text.Sample((long)lag.TotalMilliseconds, ("target", secondary));
        }

        text.Family("baton_mirror_stopped_channels", "gauge", "Mirrored channels led here that are not being mirrored to or from a peer.");
        foreach (var secondary in secondaries)
        {
            text.Sample(mirrored.Count(c => c.Secondaries.ProblemOf(secondary) is not null), ("peer", secondary));
        }

        if (mirror?.Source is { } primary)
        {
            text.Sample(mirrored.Count(c => c.Copy.LinkTo(primary).Problem is not null), ("peer", primary));
        }
    }
}
