using Baton.Core.Api;
using Baton.Core.Cluster;
using Baton.Core.HttpApi;
using Baton.Core.Status;

namespace Baton.Gateway.Routing;

/// <summary>
/// Keeps a gateway from taking its first route while nodes run that are older than <see cref="Releases.Previous"/>. So it does not become
/// ready, and a rollout keeps the old gateways. It asks the nodes themselves: after an upgrade with a stop, the route still lists old ones.
/// </summary>
internal sealed class OldNodeCheck(RouteClient client)
{
    /// <summary>The previous release tells gateways no version. It added this path, and responds to a GET of it with 405.</summary>
    private static readonly HttpRoute RouteOfPreviousRelease = RestoreStepRoutes.RestoresList;

    /// <summary>What the last check has found.</summary>
    public ServiceProblem? Problem { get; private set; }

    /// <summary>Null if no node of the route responds as an old one.</summary>
    public async Task<ServiceProblem?> RunAsync(RouteView route, CancellationToken ct)
    {
        var nodes = route.Channels.Values.Concat(route.Others ?? []).DistinctBy(n => n.NodeId, StringComparer.Ordinal).ToList();
        var isOld = await Task.WhenAll(nodes.Select(node => client.LacksPathAsync(node, RouteOfPreviousRelease, ct)));
        Problem = nodes.Where((_, i) => isOld[i]).Select(node => ProblemOf(node.NodeId)).FirstOrDefault();
        return Problem;
    }

    private static ServiceProblem ProblemOf(string nodeId) => new(
        ServiceProblem.Node,
        nodeId,
        $"Node {nodeId} runs 0.9.0 or older, which is too old for this gateway of {ProgramVersion.Number}.",
        $"Upgrade one release at a time, or stop all nodes and gateways and start them with {ProgramVersion.Number}.");
}
