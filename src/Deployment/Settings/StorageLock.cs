using Baton.Deployment.Hooks;

namespace Baton.Deployment.Settings;

/// <summary>Stops <c>azd down</c> before it deletes anything of a cluster that <c>BATON_LOCK_STORAGE</c> protects.</summary>
internal static class StorageLock
{
    public static async Task CheckAsync(HookContext hook)
    {
        var id = $"{hook.Settings["BATON_STORAGE_ID"]}/providers/Microsoft.Authorization/locks/baton-data";

        // If the lock cannot be read, Azure still enforces it.
        if (hook.Settings.Has("BATON_STORAGE_ID") && (await hook.GetResourceAsync($"{id}?api-version=2020-05-01")).Succeeded)
        {
            throw new DeploymentException(
                "The storage account is locked, so nothing was deleted. "
                + $"To delete the cluster with its data, first run: az lock delete --ids {id}");
        }
    }
}
