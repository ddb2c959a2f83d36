using System.Text.Json.Serialization;
using Baton.Cli.Clusters;

namespace Baton.Cli.Status;

/// <summary>The version of the gateway at the saved address. Gateways do not register, so others are not known.</summary>
/// <param name="Endpoint">The address.</param>
/// <param name="Responded">Whether a gateway responded there.</param>
/// <param name="ProgramVersion">Null if it did not respond, or is older than 0.4.0.</param>
internal sealed record GatewayVersion(Uri Endpoint, bool Responded, string? ProgramVersion)
{
    /// <summary>What it reports of its jobs, or that its certificate has expired.</summary>
    [JsonIgnore]
    public IReadOnlyList<Problem> Problems { get; private init; } = [];

    /// <summary>Reads it from the gateway's health. Null if no address is saved.</summary>
    public static async Task<GatewayVersion?> ReadAsync(ClusterApi cluster, CancellationToken cancellationToken)
    {
        if (cluster.Cluster.Profile.Gateway is not { } endpoint)
        {
            return null;
        }

        var health = await GatewayHealth.ReadAsync(cluster, endpoint, cancellationToken);
        if (health is not null)
        {
            var problems = (health.Problems ?? []).Select(p => new Problem(p.Cause, p.Fix));
            return new(endpoint, Responded: true, health.ProgramVersion) { Problems = [.. problems] };
        }

        // Other rejections may be this machine's alone, such as a CA that it does not trust.
        var rejection = cluster.TlsRejections.GetValueOrDefault(endpoint.Authority);
        return new(endpoint, Responded: false, null)
        {
            Problems = rejection?.Contains("expired at", StringComparison.Ordinal) == true
                ? [new($"Clients cannot connect to the gateway at {endpoint}: {rejection.TrimEnd('.')}.", "Renew it.")]
                : [],
        };
    }
}
