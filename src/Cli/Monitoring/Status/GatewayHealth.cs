using System.Text.Json;
using Baton.Cli.Runtime.Connections;
using Baton.Core.Http.Routes;
using Baton.Core.Monitoring.Drill;
using Baton.Core.Monitoring.Status;
using Baton.Core.Runtime.Json;

namespace Baton.Cli.Monitoring.Status;

/// <summary>What a gateway reports of itself at <c>/health</c>, with status 503 too.</summary>
/// <param name="GatewayId">Its id.</param>
/// <param name="ProgramVersion">Its release.</param>
/// <param name="Oidc">Null if it takes no access tokens.</param>
/// <param name="Problems">What it cannot serve; null if there is nothing.</param>
internal sealed record GatewayHealth(
    string? GatewayId = null, string? ProgramVersion = null, OidcSummary? Oidc = null, IReadOnlyList<ServiceProblem>? Problems = null)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(3);

    /// <summary>The address that follows the pair's primary; null if it has no listener for one.</summary>
    public string? PairName { get; init; }

    /// <summary>Null if no gateway responds at <paramref name="endpoint"/>.</summary>
    public static async Task<GatewayHealth?> ReadAsync(ClusterApi cluster, Uri endpoint, CancellationToken cancellationToken)
    {
        var healthUrl = new Uri(endpoint, StatusRoutes.ReadHealthOfProcess.RelativeTarget);
        using var response = await cluster.ProbeAsync(healthUrl, Timeout, cancellationToken);
        var health = response is null ? null : Parse(await response.Content.ReadAsByteArrayAsync(cancellationToken));
        return health?.GatewayId is null ? null : health;
    }

    private static GatewayHealth? Parse(byte[] body)
    {
        try
        {
            return JsonSerializer.Deserialize<GatewayHealth>(body, BatonJson.Options);
        }
        catch (JsonException)
        {
            // For example the error page of a load balancer.
            return null;
        }
    }
}
