using System.Text.Json;
using Baton.Cli.Runtime.Connections;
using Baton.Core.Http.Messages;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Runtime.Json;

namespace Baton.Cli.Monitoring.Status;

/// <summary>Another cluster of the configuration, as it looks from here.</summary>
/// <param name="ClusterId">Its id.</param>
/// <param name="Uri">The address of its control plane, as the configuration has it.</param>
/// <param name="Role">The role that it says to have; null where it does not answer.</param>
internal sealed record OtherCluster(string ClusterId, string Uri, ClusterRole? Role)
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(3);

    /// <summary>The cluster that this one follows; null where it follows none.</summary>
    public static async Task<OtherCluster?> SourceAsync(
        ClusterApi cluster, ReplicateConfigurationView configuration, CancellationToken cancellationToken) =>
        ReplicateRoles.SourceOf(configuration.Configuration, configuration.ClusterId) is { } id
            && configuration.Configuration!.Find(id) is { } entry
            ? await LookAsync(cluster, entry, cancellationToken)
            : null;

    /// <summary>Asks for its health, which takes no key and says its role.</summary>
    public static async Task<OtherCluster> LookAsync(ClusterApi cluster, ReplicateCluster entry, CancellationToken cancellationToken)
    {
        using var answer = HealthAddress(entry) is { } health ? await cluster.ProbeAsync(health, Patience, cancellationToken) : null;
        return new OtherCluster(entry.ClusterId!, entry.Uri!, await RoleInAsync(answer, entry, cancellationToken));
    }

    /// <summary>Where a cluster reports its health; null where its address is not a URI.</summary>
    public static Uri? HealthAddress(ReplicateCluster entry) =>
        System.Uri.TryCreate($"{ClusterAddress.Normal(entry.Uri)}/api/health", UriKind.Absolute, out var health) ? health : null;

    /// <summary>The role in a health response; null where it is not a healthy response of that cluster.</summary>
    public static async Task<ClusterRole?> RoleInAsync(
        HttpResponseMessage? response, ReplicateCluster entry, CancellationToken cancellationToken)
    {
        var said = response is { IsSuccessStatusCode: true } ? HealthIn(await response.Content.ReadAsStringAsync(cancellationToken)) : null;
        return said?.ClusterId == entry.ClusterId ? said?.Role : null;
    }

    private static Health? HealthIn(string text)
    {
        try
        {
            return JsonSerializer.Deserialize<Health>(text, BatonJson.Options);
        }
        catch (JsonException)
        {
            return null;
        }
    }

    private sealed record Health(string ClusterId, ClusterRole Role);
}
