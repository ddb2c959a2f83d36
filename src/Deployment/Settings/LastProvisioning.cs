using Baton.Deployment.Hooks;

namespace Baton.Deployment.Settings;

/// <summary>Provisioning and deploying apply every setting of this environment, and would undo another machine's changes.</summary>
internal static class LastProvisioning
{
    public static async Task CheckAsync(HookContext hook)
    {
        var reply = await hook.GetResourceAsync(
            $"{ClusterGroup.Id(hook.Settings)}/providers/Microsoft.Resources/deployments/provisioning?api-version=2021-04-01");

        // A new cluster, or one of templates without infra/provisioning.bicep.
        if (reply.Status == 404)
        {
            return;
        }

        if (!reply.Succeeded || reply.Json["properties"] is not { } properties)
        {
            throw new DeploymentException($"Cannot tell whether this environment's settings are current, so nothing was changed: {reply}");
        }

        if ((string?)properties["outputs"]?["name"]?["value"] is { Length: > 0 } last && last != hook.Settings["BATON_PROVISIONING"])
        {
            throw new DeploymentException(
                $"This environment has not seen the cluster's last provisioning, {last}, and would undo its settings.\n"
                + "Run azd env refresh, and then repeat your own changes. "
                + $"To apply these settings anyway, run: azd env set BATON_PROVISIONING {last}");
        }
    }
}
