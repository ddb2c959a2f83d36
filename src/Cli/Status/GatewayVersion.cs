using Baton.Cli.Clusters;

namespace Baton.Cli.Status;

/// <summary>The version of the gateway at the saved address. Gateways do not register, so others are not known.</summary>
/// <param name="Endpoint">The address.</param>
/// <param name="Responded">Whether a gateway responded there.</param>
/// <param name="ProgramVersion">Null if it did not respond, or is older than 0.4.0.</param>
internal sealed record GatewayVersion(Uri Endpoint, bool Responded, string? ProgramVersion)
{
    /// <summary>Reads it from the gateway's health. Null if no address is saved.</summary>
    public static async Task<GatewayVersion?> ReadAsync(ClusterApi cluster, CancellationToken cancellationToken)
    {
        if (cluster.Cluster.Profile.Gateway is not { } endpoint)
        {
            return null;
        }

        var health = await GatewayHealth.ReadAsync(cluster, endpoint, cancellationToken);
        return new(endpoint, Responded: health is not null, health?.ProgramVersion);
    }
}
