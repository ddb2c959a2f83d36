using System.Text.Json.Nodes;
using Baton.Deployment.Azd;

namespace Baton.Deployment.Hooks;

/// <summary>
/// What Azure has of this environment's cluster. azd's outputs cannot tell: a new environment has none, and they outlive a resource group
/// that was deleted by hand or after a failed provisioning.
/// </summary>
internal sealed class ClusterGroup(IReadOnlyList<JsonNode> resources)
{
    /// <summary>AKS and Container Apps are created after all secrets. Without them, the first provisioning has not finished.</summary>
    public bool HasHosts => (Find("aks-baton-") ?? Find("cae-baton-")) is not null;

    public JsonNode? Vault => Find("kv-baton-");

    public JsonNode? Network => Find("vnet-baton-");

    /// <summary><c>azd up</c> asks for the subscription before it runs a hook, and <c>azd provision</c> only afterwards.</summary>
    public static string SubscriptionId(AzdSettings settings) => settings.Has("AZURE_SUBSCRIPTION_ID")
        ? $"/subscriptions/{settings["AZURE_SUBSCRIPTION_ID"]}"
        : throw new DeploymentException("The environment has no subscription yet. Run: azd env set AZURE_SUBSCRIPTION_ID ID");

    public static string Name(AzdSettings settings) => $"rg-{settings.Output("AZURE_ENV_NAME")}";

    public static string Id(AzdSettings settings) => $"{SubscriptionId(settings)}/resourceGroups/{Name(settings)}";

    /// <summary>Only Azure's word that the group does not exist counts as a new cluster.</summary>
    public static async Task<ClusterGroup> ListAsync(HookContext hook)
    {
        List<JsonNode> resources = [];
        for (var query = "?api-version=2021-04-01"; query.Length > 0;)
        {
            var reply = await hook.GetResourceAsync($"{Id(hook.Settings)}/resources{query}");
            if (reply.Status == 404 && reply.Mentions("ResourceGroupNotFound"))
            {
                break;
            }

            if (!reply.Succeeded || reply.Json["value"] is not JsonArray page)
            {
                throw new DeploymentException($"Cannot tell whether the cluster exists, so nothing was changed: {reply}");
            }

            resources.AddRange(page.OfType<JsonNode>());
            query = (string?)reply.Json["nextLink"] is { Length: > 0 } next ? new Uri(next).Query : "";
        }

        return new(resources);
    }

    private JsonNode? Find(string prefix) => resources.FirstOrDefault(r => $"{r["name"]}".StartsWith(prefix, StringComparison.Ordinal));
}
