using System.Text.Json;
using System.Text.RegularExpressions;
using Baton.Deployment.Azd;
using Baton.Deployment.Hooks;

namespace Baton.Deployment.Networks;

/// <summary>
/// Checks what a team brings: subnets, DNS zones and an action group. Azure would refuse an unfit one only after it has created other
/// resources.
/// </summary>
internal static class TeamResources
{
    /// <summary>The pattern of one segment of a resource id.</summary>
    public const string Segment = """[^/\s"\\?#]+""";

    private const string AnyGroup = $"/subscriptions/{Segment}/resourceGroups/{Segment}";
    private const string Zones = "BATON_DNS_ZONES";
    private const string ActionGroup = "BATON_ALERT_ACTION_GROUP_ID";

    public static async Task CheckAsync(HookContext hook)
    {
        var settings = hook.Settings;
        if (!settings.IsTrue("BATON_PRIVATE_NETWORK") && new[] { TeamSubnets.Endpoints, Zones }.FirstOrDefault(settings.Has) is { } name)
        {
            throw settings.Invalid(name, "Only a private cluster uses it. Set BATON_PRIVATE_NETWORK to true, or clear it.");
        }

        if (TeamSubnets.Variables.Any(settings.Has))
        {
            await TeamSubnets.CheckAsync(hook);
        }
        else
        {
            CheckWithoutSubnets(settings);
        }

        await CheckZonesAsync(hook);
        if (settings.Has(ActionGroup))
        {
            if (!IsId(settings[ActionGroup], $@"{AnyGroup}/providers/Microsoft\.Insights/actionGroups/[^/]+"))
            {
                throw settings.Invalid(ActionGroup, "Give the resource id of an action group.");
            }

            await CheckExistsAsync(hook, ActionGroup, $"{settings[ActionGroup]}?api-version=2023-01-01");
        }
    }

    /// <summary>Azure's ids ignore case.</summary>
    public static bool IsId(string value, string pattern) =>
        Regex.IsMatch(value, $@"\A{pattern}\z", RegexOptions.IgnoreCase | RegexOptions.NonBacktracking);

    private static void CheckWithoutSubnets(AzdSettings settings)
    {
        const string Advice = "That needs your own network: set BATON_NODE_SUBNET_ID and the other subnets.";
        (string Name, string Default)[] defaults =
            [(Zones, ""), ("BATON_OUTBOUND_TYPE", "loadBalancer"), ("BATON_SERVICE_CIDR", TeamSubnets.DefaultServiceRange)];
        foreach (var (name, value) in defaults)
        {
            if (settings.Or(name, value) != value)
            {
                throw settings.Invalid(name, Advice);
            }
        }

        // The template would create DNS zones in that network's resource group.
        if (settings.IsTrue("BATON_PRIVATE_NETWORK") && settings.Has("BATON_PEER_NETWORK_ID")
            && !settings["BATON_PEER_NETWORK_ID"].Contains("/vnet-baton-", StringComparison.OrdinalIgnoreCase))
        {
            throw settings.Invalid("BATON_PEER_NETWORK_ID", $"The templates did not create that network. {Advice}");
        }
    }

    private static async Task CheckZonesAsync(HookContext hook)
    {
        var group = hook.Settings[Zones];
        if (group is "" or "policy")
        {
            return;
        }

        if (!IsId(group, AnyGroup))
        {
            throw hook.Settings.Invalid(Zones, "Give the id of the zones' resource group, or the word policy.");
        }

        var zones = await File.ReadAllTextAsync(Path.Combine(hook.ProjectFolder, "infra", "private-zones.json"));
        foreach (var zone in JsonElement.Parse(zones).EnumerateObject())
        {
            await CheckExistsAsync(hook, Zones, $"{group}/providers/Microsoft.Network/privateDnsZones/{zone.Value}?api-version=2024-06-01");
        }
    }

    // Only Azure's word that it is missing counts: the deployer may have the right to use it, but not to read it.
    private static async Task CheckExistsAsync(HookContext hook, string variable, string path)
    {
        if ((await hook.GetResourceAsync(path)).Status == 404)
        {
            throw hook.Settings.Invalid(variable, $"Azure does not have {path.Split('?')[0]}. Create it, or correct the id.");
        }
    }
}
