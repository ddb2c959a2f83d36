using System.Text.Json.Serialization;
using Baton.Cli.Runtime.Connections;
using Baton.Core.Http.Routes;
using Baton.Core.Monitoring.Status;

namespace Baton.Cli.Monitoring.Status;

/// <summary>The version of the gateway at the saved address. Gateways do not register, so others are not known.</summary>
/// <param name="Endpoint">The address.</param>
/// <param name="Responded">Whether a gateway responded there.</param>
/// <param name="ProgramVersion">Null if it did not respond, or names none.</param>
internal sealed record GatewayVersion(Uri Endpoint, bool Responded, string? ProgramVersion)
{
    /// <summary>What it cannot serve, or that its certificate has expired.</summary>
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
            var problems = await WithNamesAsync(cluster, health.Problems ?? [], cancellationToken);
            return new(endpoint, Responded: true, health.ProgramVersion)
            {
                Problems = [.. problems.Select(p => new Problem(p.Cause, p.Fix))],
            };
        }

        // Other rejections may be this machine's alone, such as a CA that it does not trust.
        var rejection = cluster.TlsRejections.GetValueOrDefault(endpoint.Authority);
        return new(endpoint, Responded: false, null)
        {
            Problems = rejection is { HasExpired: true }
                ? [new($"Clients cannot connect to the gateway at {endpoint}: {rejection.Cause}.", "Renew it.")]
                : [],
        };
    }

    // The health route needs no secret, so it only counts partitions.
    private static async Task<IReadOnlyList<ServiceProblem>> WithNamesAsync(
        ClusterApi cluster, IReadOnlyList<ServiceProblem> problems, CancellationToken ct)
    {
        if (problems.FirstOrDefault(p => p.Kind == ServiceProblem.Channel) is not { Subject: var gatewayId })
        {
            return problems;
        }

        try
        {
            // Behind a load balancer, another gateway may respond.
            var named = await cluster.GatewayAsync(StatusRoutes.ReadProblems.As<ServiceProblem[]>(), ct);
            return named.Any(p => p.Kind == ServiceProblem.Channel && p.Subject == gatewayId) ? named : problems;
        }
        catch (Exception e) when (e is CannotLookException or RefusedException)
        {
            // The problems are reported all the same, and the gateway's log has the names.
            return problems;
        }
    }
}
