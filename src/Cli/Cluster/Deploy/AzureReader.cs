using System.Text.Json.Nodes;
using Baton.Cli.Runtime.Connections;
using Baton.Deployment;
using Baton.Deployment.Azd;
using Baton.Deployment.Requests;
using Baton.Deployment.Settings;

namespace Baton.Cli.Cluster.Deploy;

/// <summary>What Azure has of the pair's four environments. azd's outputs cannot tell: they may be missing, outdated or edited.</summary>
internal sealed class AzureReader(Subscription subscription)
{
    private const string Resources = "api-version=2021-04-01";
    private const string Deployments = "providers/Microsoft.Resources/deployments";

    /// <summary>Adds the cluster's last provisioning and its resources.</summary>
    public async Task<ClusterFacts> ReadClusterAsync(ClusterFacts cluster, CancellationToken ct)
    {
        var environment = cluster.Environment;
        if (await FindGroupAsync(environment, ct) is null)
        {
            return cluster;
        }

        var resources = await subscription.ListAsync($"{subscription.PathOf(environment)}/resources?{Resources}", ct);
        var provisioned = await ReadProvisioningAsync(environment, ct);
        var network = provisioned is null || provisioned.Has("BATON_NODE_SUBNET_ID")
            ? null
            : await subscription.FindAsync($"{provisioned["BATON_NETWORK_ID"]}?api-version=2024-05-01", ct);
        var peerings = (network?["properties"]?["virtualNetworkPeerings"]).Items().Select(peering => peering["properties"]!);
        return cluster with
        {
            Provisioned = provisioned,
            HasMachines = resources.Exists(resource => resource["type"].Is("Microsoft.ContainerService/managedClusters")),
            PeeredNetworks = [.. peerings.Where(p => p["peeringState"].Is("Connected")).Select(p => $"{p["remoteVirtualNetwork"]?["id"]}")],
            PeeredRanges =
            [
                .. from peering in peerings
                   from range in (peering["remoteAddressSpace"]?["addressPrefixes"]).Texts()
                   select ($"{peering["remoteVirtualNetwork"]?["id"]}", range),
            ],
        };
    }

    /// <summary>Reads the module <c>storage</c> of <c>infra/witness</c>, whose parameters name the identities.</summary>
    public async Task<WitnessFacts?> ReadWitnessAsync(AzdEnvironment environment, CancellationToken ct)
    {
        var group = await FindGroupAsync(environment, ct);
        var deployment = group is null ? null : await FindDeploymentAsync(subscription.PathOf(environment), "storage", ct);
        var account = await FindResourceAsync(environment, "Microsoft.Storage/storageAccounts", "api-version=2023-05-01", ct);
        if (deployment is null || account is null)
        {
            return null;
        }

        var principals = deployment["provisioningState"].Is("Succeeded") ? deployment["parameters"]?["principalIds"]?["value"] : null;
        var url = $"{deployment["outputs"]?["blobUrl"]?["value"]}";
        return new($"{account["id"]}", url, [.. principals.Texts()])
        {
            IsPrivate = account["properties"]!["publicNetworkAccess"].Is("Disabled"),
            Tags = TagsOf(group!),
        };
    }

    public async Task<NameFacts?> ReadNameAsync(AzdEnvironment environment, CancellationToken ct)
    {
        var group = await FindGroupAsync(environment, ct);
        var found = await FindResourceAsync(environment, "Microsoft.Network/trafficManagerProfiles", "api-version=2022-04-01", ct);
        if (group is null || found?["properties"] is not { } profile)
        {
            return null;
        }

        var endpoints = profile["endpoints"].Items().ToList();
        return new($"{profile["dnsConfig"]!["fqdn"]}", [.. endpoints.Select(endpoint => $"{endpoint["properties"]!["target"]}")])
        {
            Disabled = [.. endpoints.Where(e => e["properties"]!["endpointStatus"].Is("Disabled")).Select(e => $"{e["name"]}")],
            Tags = TagsOf(group),
        };
    }

    private static string TagsOf(JsonObject group) =>
        string.Join(';', (group["tags"]?.AsObject() ?? []).Where(tag => tag.Key != "azd-env-name").Select(tag => $"{tag.Key}={tag.Value}"));

    private async Task<JsonObject?> FindGroupAsync(AzdEnvironment environment, CancellationToken ct)
    {
        var group = await subscription.FindAsync($"{subscription.PathOf(environment)}?{Resources}", ct);
        if (group is not null && !group["location"].Is(environment.Region))
        {
            throw new RefusedException(
                $"{environment.Group} is in {group["location"]}, but the file has {environment.Region} for it, and Azure cannot move it. "
                + "Correct the region, or name another environment.");
        }

        return (group?["properties"]?["provisioningState"]).Is("Deleting")
            ? throw new RefusedException($"Azure is deleting {environment.Group}. Run the command again when it is gone.")
            : group;
    }

    private async Task<JsonObject?> FindResourceAsync(AzdEnvironment environment, string type, string version, CancellationToken ct)
    {
        var resources = await subscription.ListAsync($"{subscription.PathOf(environment)}/resources?{Resources}", ct);
        return resources.Find(resource => resource["type"].Is(type)) is { } found
            ? await subscription.FindAsync($"{found["id"]}?{version}", ct)
            : null;
    }

    private async Task<JsonNode?> FindDeploymentAsync(string scope, string name, CancellationToken ct) =>
        (await subscription.FindAsync($"{scope}/{Deployments}/{name}?{Resources}", ct))?["properties"];

    // infra/provisioning.bicep names the last deployment that succeeded.
    private async Task<AzdSettings?> ReadProvisioningAsync(AzdEnvironment environment, CancellationToken ct)
    {
        var marker = await FindDeploymentAsync(subscription.PathOf(environment), "provisioning", ct);
        if (marker?["outputs"]?["name"]?["value"] is not { } name)
        {
            return null;
        }

        var deployment = await FindDeploymentAsync(subscription.Path, $"{name}", ct);
        var outputs = deployment?["outputs"]?.AsObject() ?? throw new DeploymentException(
            $"Azure has no outputs of {name}, the last provisioning of {environment}. If it is running, wait. "
            + $"Otherwise run: azd provision --no-state --environment {environment}");

        // Azure changes the case of the outputs' names.
        var values = outputs.ToDictionary(o => o.Key.ToUpperInvariant(), o => $"{o.Value?["value"]}", StringComparer.Ordinal);
        if (values.GetValueOrDefault("BATON_PACKED_SETTINGS") is { Length: > 0 } packed)
        {
            foreach (var (setting, value) in PackedSettings.Decode(packed))
            {
                values[setting] = value;
            }
        }

        return new(values);
    }
}
