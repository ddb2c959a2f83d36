using System.Text.RegularExpressions;
using Baton.Deployment.Azd;

namespace Baton.Deployment.Sizes;

/// <summary>
/// Refuses a size that would not take effect, and a node pool beyond AKS's limits:
/// https://learn.microsoft.com/azure/aks/use-system-pools and https://learn.microsoft.com/azure/aks/quotas-skus-regions.
/// </summary>
public static partial class SizeCheck
{
    private const int MaxPoolNodes = 1_000;

    /// <summary>The /20 of <c>infra/network.bicep</c>, at 31 addresses for each VM, with one more VM during an upgrade.</summary>
    private const int MaxNodesInOwnNetwork = 130;

    /// <summary>Checks the settings, and changes none.</summary>
    /// <returns>Warnings for the operator.</returns>
    /// <exception cref="DeploymentException">A setting is refused.</exception>
    public static IReadOnlyList<string> Run(AzdSettings settings)
    {
        var size = ClusterSize.Of(settings);
        RefuseFormerDefaults(settings);
        RefuseImpossiblePool(settings, size);
        return [.. CheckSupport(settings, size), .. Overrides(settings)];
    }

    // Provisioning writes every setting back, so a value of the former size may be a leftover or a choice. Only the operator knows, and a
    // wrong guess would remove a node or double the bill.
    private static void RefuseFormerDefaults(AzdSettings settings)
    {
        // An environment from before BATON_SIZE has only the other output, and its size is standard.
        if (!settings.Has("BATON_PROVISIONED_SIZE") && !settings.Has("BATON_CONTROL_PLANE_URL"))
        {
            return;
        }

        var former = SizeDefaults.Of(settings, "BATON_PROVISIONED_SIZE");
        var stale = Overridden(settings).Where(d => settings[d.Key] == former[d.Key]).ToList();
        if (stale.Count > 0)
        {
            var size = settings.Or("BATON_SIZE", SizeDefaults.Standard);
            throw new DeploymentException(
                $"""
                BATON_SIZE is {size}, but {Join(stale.Select(d => $"{d.Key}={settings[d.Key]}"))} of the last provisioning would win.
                To change the size, run: azd env set {Join(stale.Select(d => $"{d.Key}={d.Value}"))}
                To keep some of these values, set the others, and run: azd env set BATON_PROVISIONED_SIZE {size}
                If that removes a node, run baton drain for it after azd up.
                """);
        }
    }

    private static void RefuseImpossiblePool(AzdSettings settings, ClusterSize size)
    {
        if (settings.Has("BATON_NODE_POOL") && !PoolName().IsMatch(settings["BATON_NODE_POOL"]))
        {
            throw new DeploymentException(
                $"BATON_NODE_POOL is {settings["BATON_NODE_POOL"]}. Give up to 12 lowercase letters and digits, starting with a letter.");
        }

        if (size.MachineCores < 2)
        {
            throw new DeploymentException(
                $"BATON_MACHINE_SIZE is {size.MachineSize}, but AKS needs two vCPUs or more. Give a size such as Standard_D2ads_v5.");
        }

        var (max, limit) = settings.Has("BATON_NODE_SUBNET_ID")
            ? (MaxPoolNodes, "an AKS pool")
            : (MaxNodesInOwnNetwork, "the templates' subnet");
        if (size.Nodes > max)
        {
            throw new DeploymentException($"BATON_NODES is {size.Nodes}, but {limit} has room for {max}. Give fewer, and larger VMs.");
        }
    }

    // AKS has not always enforced these rules. A cluster that already breaks one must stay deployable, or it could not even be upgraded.
    private static IEnumerable<string> CheckSupport(AzdSettings settings, ClusterSize size)
    {
        if (size.Nodes < 2)
        {
            yield return Unsupported(
                "BATON_NODES", "but AKS needs two nodes in a system pool. Give 2 or more. BATON_SIZE=trial is the smallest cluster.");
        }

        if (size.MachineSeries == "B")
        {
            yield return Unsupported(
                "BATON_MACHINE_SIZE", "but AKS does not support the B series in a system pool. Give a size such as Standard_D2ads_v5.");
        }

        string Unsupported(string name, string reason)
        {
            var pool = settings["BATON_PROVISIONED_POOL"];
            var mayExist = settings.Has("AZURE_AKS_CLUSTER_NAME") && (pool == "" || pool.Split(' ').Contains(settings[name]));
            var message = $"{name} is {settings[name]}, {reason}";
            return mayExist ? $"{message} Continuing, because this cluster exists." : throw new DeploymentException(message);
        }
    }

    private static IEnumerable<string> Overrides(AzdSettings settings) => settings.Or("BATON_SIZE", SizeDefaults.Standard) switch
    {
        SizeDefaults.Standard => [],
        var size => Overridden(settings).Select(d => $"{d.Key} is {settings[d.Key]}, which replaces the {d.Value} of BATON_SIZE={size}."),
    };

    private static IEnumerable<KeyValuePair<string, string>> Overridden(AzdSettings settings) =>
        SizeDefaults.Of(settings, "BATON_SIZE").Where(d => settings.Or(d.Key, d.Value) != d.Value);

    private static string Join(IEnumerable<string> assignments) => string.Join(' ', assignments);

    [GeneratedRegex(@"^[a-z][a-z0-9]{0,11}\z", RegexOptions.None, matchTimeoutMilliseconds: 60_000)]
    private static partial Regex PoolName();
}
