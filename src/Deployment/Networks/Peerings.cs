using Azure.Core;
using Baton.Deployment.Hooks;
using Baton.Deployment.Requests;

namespace Baton.Deployment.Networks;

/// <summary>
/// The template connects to the other cluster and to the witness only once. This has it connect again after either cluster was rebuilt.
/// A hook before <c>azd down</c> could not: azd runs that before it asks whether to delete anything.
/// </summary>
internal static class Peerings
{
    private const string Version = "api-version=2024-05-01";
    private const string Peer = "BATON_PEER_NETWORK_ID";
    private const string Peered = "BATON_PEERED_NETWORK_ID";
    private const string Witness = "BATON_CONNECTED_WITNESS_ID";

    public static async Task RepairAsync(HookContext hook)
    {
        if (!hook.Settings.Has(Peer) && !hook.Settings.Has(Witness))
        {
            return;
        }

        // A team's own network outlives the cluster, and the team connects it.
        var isTeamNetwork = hook.Settings.Has("BATON_NODE_SUBNET_ID");
        var group = await ClusterGroup.ListAsync(hook);
        if ((isTeamNetwork ? group.Vault : group.Network) is null)
        {
            await ForgetAsync(hook, Witness);
        }

        if (!isTeamNetwork && hook.Settings.Has(Peer))
        {
            await RepairPeeringAsync(hook, (string?)group.Network?["id"], hook.Settings[Peer]);
        }
    }

    private static async Task RepairPeeringAsync(HookContext hook, string? network, string peer)
    {
        List<string> disconnected = [];
        if (network is not null)
        {
            var own = await hook.GetResourceAsync($"{network}?{Version}");
            if (!own.Succeeded)
            {
                throw new DeploymentException($"Failed to read the cluster's network: {own}");
            }

            if (Find(own, "Connected", peer).Any())
            {
                return;
            }

            disconnected.AddRange(Find(own, "Disconnected", $"{peer.Split("/providers/")[0]}/"));
        }

        var other = await hook.GetResourceAsync($"{peer}?{Version}");
        if (!other.Succeeded)
        {
            if (network is null || peer != hook.Settings[Peered])
            {
                throw new DeploymentException(
                    $"Failed to read {Peer}: {other}\nDeploy the first cluster, or set the variable to \"\" to do without it.");
            }

            hook.Warn($"The networks are not peered, and stay so, because the other cluster's cannot be read: {other}");
            return;
        }

        // Azure refuses a new peering while the other half of the old one exists.
        var retries = hook.NewRetries();
        foreach (var peering in disconnected.Concat(Find(other, "Disconnected", $"{ClusterGroup.Id(hook.Settings)}/")))
        {
            await DeleteAsync(hook, peering, retries);
        }

        await ForgetAsync(hook, Peered);
    }

    /// <summary>The ids of a network's peerings that are in that state, with a network whose id starts so.</summary>
    private static IEnumerable<string> Find(Reply network, string state, string prefix) =>
        from peering in (network.Json["properties"]?["virtualNetworkPeerings"]).Items()
        let properties = peering["properties"]
        where (string?)properties?["peeringState"] == state
        where $"{properties?["remoteVirtualNetwork"]?["id"]}".StartsWith(prefix, StringComparison.OrdinalIgnoreCase)
        select $"{peering["id"]}";

    private static async Task DeleteAsync(HookContext hook, string peering, Retries retries)
    {
        hook.Say($"Deleting the disconnected peering {peering.Split('/')[^1]}.");
        if ((await hook.SendToAzureAsync(RequestMethod.Delete, $"{peering}?{Version}")).Failure is { } failure)
        {
            throw new DeploymentException($"Failed to delete it: {failure}");
        }

        await retries.UntilAsync($"delete {peering}", WhyNotDeletedAsync, CancellationToken.None);

        async Task<string?> WhyNotDeletedAsync()
        {
            var reply = await hook.GetResourceAsync($"{peering}?{Version}");
            return reply.Status == 404 ? null : reply.Failure ?? "it still exists";
        }
    }

    // azd skips a provisioning whose parameters equal the last one's, so an empty value might work only once.
    private static Task ForgetAsync(HookContext hook, string variable) =>
        hook.Settings.Has(variable) ? hook.SetAsync(variable, $"none-since-{hook.Now.ToUnixTimeSeconds()}") : Task.CompletedTask;
}
