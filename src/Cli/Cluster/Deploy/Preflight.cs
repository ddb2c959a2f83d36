using System.Globalization;
using System.IO.Enumeration;
using System.Text.Json.Nodes;
using Baton.Deployment;
using Baton.Deployment.Azd;
using Baton.Deployment.Requests;
using Baton.Deployment.Sizes;
using Baton.Deployment.Tools;

namespace Baton.Cli.Cluster.Deploy;

/// <summary>Finds what would stop a plan halfway: tools, rights, zones and quotas. It checks only what the plan's steps need.</summary>
internal sealed class Preflight(ITools tools, Subscription subscription)
{
    /// <summary>As in <c>azure.yaml</c>.</summary>
    private static readonly Version OldestAzd = new(1, 34, 2);

    /// <summary>As in <c>infra/hosts.bicep</c>.</summary>
    private static readonly string[] Zones = ["1", "2", "3"];

    /// <summary>azd is checked first, because reading the facts needs it.</summary>
    /// <exception cref="DeploymentException">It is missing or too old.</exception>
    public async Task CheckAzdAsync(CancellationToken ct)
    {
        var result = tools.IsInstalled("azd") ? await tools.RunAsync(new("azd", "version", "--output", "json"), ct) : null;
        var text = result is { Succeeded: true } ? $"{JsonNode.Parse(result.Output)?["azd"]?["version"]}" : null;
        if (!Version.TryParse(text?.Split('-')[0], out var version) || version < OldestAzd)
        {
            throw new DeploymentException($"The deployment needs azd {OldestAzd} or later, and found {text ?? "none"}. Install it.");
        }
    }

    /// <summary>One sentence for each problem.</summary>
    public async Task<List<string>> FindProblemsAsync(DeployPlan plan, PairFile file, PairFacts facts, CancellationToken ct)
    {
        var changed = plan.Steps.OfType<AzdStep>().Select(step => step.Environment).ToHashSet();
        if (changed.Count == 0)
        {
            return [];
        }

        var clusters = facts.Clusters.Where(cluster => changed.Contains(cluster.Environment)).ToList();
        var needsWitness = file.Witness is not null && changed.Contains(file.Witness);
        string[] needed = clusters.Count > 0 ? ["dotnet", "kubectl", "kubelogin"] : ["dotnet"];
        List<string> problems =
        [
            .. needed.Where(tool => !tools.IsInstalled(tool)).Select(tool => $"{tool} is not on the PATH. See docs/operate/deploy.md."),
            .. await OfRightsAsync(needsWitness, ct),
            .. await OfRegionsAsync(changed, ct),
            .. await OfDeletedVaultsAsync(clusters.FindAll(cluster => cluster.Provisioned is null), ct),
        ];

        // The hooks would refuse the second cluster's size only after the first cluster is deployed. They repeat its warnings.
        clusters.ForEach(cluster => CheckSize(plan.Settings[cluster.Environment]));
        foreach (var cluster in problems.Count == 0 ? clusters.FindAll(cluster => !cluster.HasMachines) : [])
        {
            problems.AddRange(await OfMachinesAsync(cluster.Environment.Region, ClusterSize.Of(plan.Settings[cluster.Environment]), ct));
        }

        return problems;
    }

    private static void CheckSize(AzdSettings settings)
    {
        try
        {
            SizeCheck.Run(settings);
        }
        catch (DeploymentException e)
        {
            throw new DeploymentException($"{e.Message}\nFor this command, put such values into the file's settings instead of azd's.");
        }
    }

    // One role must allow the action, and not take it back.
    private static bool Allows(JsonNode role, string action) => Matches(role["actions"], action) && !Matches(role["notActions"], action);

    private static bool Matches(JsonNode? patterns, string action) =>
        patterns.Texts().Any(pattern => FileSystemName.MatchesSimpleExpression(pattern, action));

    private async Task<IEnumerable<string>> OfRightsAsync(bool needsWitness, CancellationToken ct)
    {
        var path = $"{subscription.Path}/providers/Microsoft.Authorization/permissions?api-version=2022-04-01";
        var roles = await subscription.ListAsync(path, ct);
        string[] actions =
        [
            "Microsoft.Resources/deployments/write",
            "Microsoft.Resources/subscriptions/resourceGroups/write",
            "Microsoft.Authorization/roleAssignments/write",
            .. needsWitness ? ["Microsoft.Authorization/roleDefinitions/write"] : Array.Empty<string>(),
        ];
        var missing = string.Join(", ", actions.Where(action => !roles.Exists(role => Allows(role, action))));
        return missing.Length == 0
            ? []
            : [$"You lack {missing} on the subscription. Get Owner, or Contributor with User Access Administrator."];
    }

    // A vault that was deleted without `azd down --purge` keeps its name.
    private async Task<IEnumerable<string>> OfDeletedVaultsAsync(List<ClusterFacts> missing, CancellationToken ct)
    {
        var path = $"{subscription.Path}/providers/Microsoft.KeyVault/deletedVaults?api-version=2026-02-01";
        var vaults = missing.Count == 0 ? [] : await subscription.ListAsync(path, ct);
        return
            from cluster in missing
            from vault in vaults
            let prefix = $"{subscription.PathOf(cluster.Environment)}/providers/Microsoft.KeyVault/vaults/kv-baton-"
            where $"{vault["properties"]?["vaultId"]}".StartsWith(prefix, StringComparison.OrdinalIgnoreCase)
            select $"The deleted vault of {cluster.Environment} blocks its name. Run `az keyvault purge --name {vault["name"]}`, "
                + "or name another environment.";
    }

    // Traffic Manager is global. Everything else has zone-redundant storage.
    private async Task<IEnumerable<string>> OfRegionsAsync(IEnumerable<AzdEnvironment> environments, CancellationToken ct)
    {
        var regions = await subscription.ListAsync($"{subscription.Path}/locations?api-version=2022-12-01", ct);
        return environments.Select(ProblemOf).OfType<string>().Distinct(StringComparer.Ordinal);

        string? ProblemOf(AzdEnvironment environment) => regions.Find(region => region["name"].Is(environment.Region)) switch
        {
            null => $"The subscription has no region {environment.Region}. Correct the file.",
            _ when environment.Project == Checkout.NameProject => null,
            var region when region["availabilityZoneMappings"].Items().Count() < Zones.Length =>
                $"{environment} needs three availability zones, which {environment.Region} lacks. Choose another region.",
            _ => null,
        };
    }

    private async Task<IEnumerable<string>> OfMachinesAsync(string region, ClusterSize size, CancellationToken ct)
    {
        var compute = $"{subscription.Path}/providers/Microsoft.Compute";
        var filter = Uri.EscapeDataString($"location eq '{region}'");
        var skus = await subscription.ListAsync($"{compute}/skus?api-version=2021-07-01&$filter={filter}", ct);
        var sku = skus.Find(sku => sku["resourceType"].Is("virtualMachines") && sku["name"].Is(size.MachineSize));
        var restrictions = (sku?["restrictions"]).Items().ToList();
        var zones = (sku?["locationInfo"]).Items().SelectMany(info => info["zones"].Texts())
            .Except(restrictions.SelectMany(restriction => (restriction["restrictionInfo"]?["zones"]).Texts()), StringComparer.Ordinal);
        if (Zones.Except(zones, StringComparer.Ordinal).Any() || restrictions.Exists(restriction => restriction["type"].Is("Location")))
        {
            return [$"You cannot get {size.MachineSize} in three zones of {region}. Change BATON_MACHINE_SIZE or the region."];
        }

        var usages = await subscription.ListAsync($"{compute}/locations/{region}/usages?api-version=2024-07-01", ct);
        if (usages.Count == 0)
        {
            return [$"Azure reports no vCPU quota in {region}. Run: az provider register --wait -n Microsoft.Compute"];
        }

        // AKS adds a VM during an upgrade.
        var cores = sku!["capabilities"].Items().First(capability => capability["name"].Is("vCPUs"))["value"];
        var needed = (size.Nodes + 1) * long.Parse($"{cores}", CultureInfo.InvariantCulture);
        return
            from quota in (string[])[$"{sku["family"]}", "cores"]
            let usage = usages.Find(usage => (usage["name"]?["value"]).Is(quota))
            let free = usage is null ? 0 : (long)usage["limit"]! - (long)usage["currentValue"]!
            where free < needed
            select $"The cluster in {region} needs {needed} vCPUs, but the quota {quota} has {free} left. Ask Azure to raise it.";
    }
}
