using Baton.Core.Http.Routes;
using Baton.Core.Monitoring.Drill;

namespace Baton.Cli.Monitoring.Drill;

/// <summary>A cluster that was asked to probe the other one of its pair.</summary>
/// <param name="Cluster">The cluster.</param>
/// <param name="Peer">The other one.</param>
/// <param name="Probe">What its nodes have found.</param>
internal sealed record ProbedCluster(DrilledCluster Cluster, string Peer, PairProbeView Probe)
{
    /// <summary>Its id.</summary>
    public string Id => Cluster.Id;

    /// <summary>The nodes that have run the probe.</summary>
    public IReadOnlyList<NodeProbeResult> Nodes => [.. Probe.Nodes.Where(n => n.Failure is null)];

    /// <summary>Whether the other cluster has rejected the token of one of them.</summary>
    public bool IsTokenRejected => Nodes.Any(n => n.IsTokenRejected);

    /// <summary>Why the results do not cover every node; null if they do.</summary>
    public string? NotChecked => Probe.Nodes.Count switch
    {
        0 => $"{Id} has no live node",
        var count when Nodes.Count < count => $"a node of {Id} did not respond",
        _ => null,
    };

    /// <summary>Runs the probe on each cluster that responds.</summary>
    public static Task<ProbedCluster[]> ProbeAsync(DrilledPair pair, CancellationToken ct) => Task.WhenAll(
        pair.Responding.Select(c => ProbeAsync(c, c == pair.Secondary ? pair.Source.ClusterId! : pair.Secondary.Id, ct)));

    private static async Task<ProbedCluster> ProbeAsync(DrilledCluster cluster, string peer, CancellationToken ct)
    {
        var route = PairRoutes.ProbeMirror.With(InQuery.Peer, peer);
        return new(cluster, peer, await cluster.Api.CallAsync(route, ct));
    }
}
