using Baton.Core.Cluster;
using Baton.Core.Pairs.Roles;
using Baton.Core.Promotion.Witness;
using Baton.Edge.Metrics;
using Baton.Node.Cluster;
using Baton.Node.Log.Channels;

namespace Baton.Node.Pairs.Mirroring;

/// <summary>The gauges of mirroring. They have one sample for each other cluster, however many partitions are led here.</summary>
internal static class MirrorMetrics
{
    public static void AddTo(MetricRegistry metrics, ChannelTable channels, MirrorRole role)
    {
        metrics.Gauge("baton_mirror_lag_ms", "Age of the oldest record led here that the secondary lacks; 0 if there is none.", ["target"],
            () => role.Mirror?.Secondaries.Select(s => Lag(s.ClusterId)) ?? []);
        metrics.Gauge("baton_mirror_stopped_channels", "Mirrored channels led here that are not being mirrored to or from a peer.",
            ["peer"], Stopped);
        metrics.Gauge("baton_witness_listed", "On a primary with a witness: 1 while its secondary is listed as in sync, else 0.", [],
            () => role.Mirror is not PairRole.Secondary and { Witness.Phase: var phase }
                ? [new Sample(phase == WitnessPhase.Protected ? 1 : 0)]
                : []);

        IEnumerable<LedChannel> Mirrored() =>
            channels.Held().Where(c => MetadataChannel.Is(c.Name) || role.PlaceOf(c.Name).Kind == ChannelKind.Mirrored);

        Sample Lag(string secondary)
        {
            var lags = Mirrored().Where(c => !role.Snapshot().IsCopying(c.Name)).Select(c => c.Mirror.Secondaries.LagOf(secondary));
            return new((long)lags.DefaultIfEmpty().Max().TotalMilliseconds, secondary);
        }

        IEnumerable<Sample> Stopped()
        {
            var mirror = role.Mirror;
            foreach (var secondary in mirror?.Secondaries.Select(s => s.ClusterId) ?? [])
            {
                yield return new Sample(Mirrored().Count(c => c.Mirror.Secondaries.ProblemOf(secondary) is not null), secondary);
            }

            if (mirror is PairRole.Secondary { Source.ClusterId: var primary })
            {
                yield return new Sample(Mirrored().Count(c => c.Mirror.Copy.LinkTo(primary).Problem is not null), primary);
            }
        }
    }
}
