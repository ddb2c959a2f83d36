using Baton.Cli.Monitoring.Status;
using Baton.Cli.Runtime.Connections;
using Baton.Core.Http.Messages;

namespace Baton.Cli.Monitoring.Drill;

/// <summary>A cluster that has responded to a region drill.</summary>
/// <param name="Api">Its control plane.</param>
/// <param name="View">Its configuration.</param>
internal sealed record DrilledCluster(ClusterApi Api, ReplicateConfigurationView View)
{
    /// <summary>Gateways do not register. A load balancer spreads these requests, sent at once, over those behind its address.</summary>
    private const int GatewaySamples = 16;

    /// <summary>Its id.</summary>
    public string Id => View.ClusterId;

    /// <summary>The fix for a problem whose cause the drill does not know.</summary>
    public string SeeStatus => $"`baton status{Api.Cluster.Argument}` says why.";

    /// <summary>The gateways that respond; none if the cluster was connected without their address.</summary>
    public async Task<List<GatewayHealth>> GatewaysAsync(CancellationToken ct)
    {
        if (Api.Cluster.Profile.Gateway is not { } address)
        {
            return [];
        }

        var samples = Enumerable.Range(0, GatewaySamples).Select(_ => GatewayHealth.ReadAsync(Api, address, ct));
        return [.. (await Task.WhenAll(samples)).OfType<GatewayHealth>().Distinct()];
    }
}
