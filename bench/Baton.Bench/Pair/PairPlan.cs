using Baton.DevHost.Clusters;

namespace Baton.Bench.Pair;

/// <summary>How a pair is measured.</summary>
/// <param name="Conditions">Storage, pacing, leader policy and TLS.</param>
/// <param name="Partitions">Partitions of the mirrored topic.</param>
/// <param name="Rate">Messages that the producer sends per second.</param>
/// <param name="Counted">How long each latency is measured.</param>
/// <param name="IsAutomatic">The pair gets RPO 0 and a witness, so the secondary promotes itself.</param>
/// <param name="Say">Shows progress.</param>
internal sealed record PairPlan(Conditions Conditions, int Partitions, int Rate, TimeSpan Counted, bool IsAutomatic, Action<string> Say)
{
    /// <summary>The network's round trip between the clusters.</summary>
    public TimeSpan RoundTrip { get; init; }

    /// <summary>The run ends before the primary would be killed.</summary>
    public bool IsLatencyOnly { get; init; }

    /// <summary>Time under load before each measurement.</summary>
    public TimeSpan WarmUp => Counted / 2;
}
