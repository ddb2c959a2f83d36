using System.Security.Cryptography;
using Baton.Deployment.Hooks;
using Baton.Deployment.Secrets;

namespace Baton.Deployment.Rollout;

/// <summary>
/// azd calls kubectl after provisioning, and to deploy the nodes. With <c>KUBECONFIG</c>, it uses the current context, whichever cluster
/// that is, so one cluster's nodes could replace the other's. Without it, it overwrites <c>~/.kube/config</c> with this cluster alone.
/// </summary>
internal static class KubeConfig
{
    // Kubernetes takes only Entra ID's tokens. azd itself would look for kubelogin only after provisioning.
    private static readonly string[] Tools = ["kubectl", "kubelogin"];

    public static Task ProtectAsync(HookContext hook)
    {
        if (Tools.FirstOrDefault(tool => !hook.Dependencies.Tools.IsInstalled(tool)) is { } missing)
        {
            throw new DeploymentException($"The deployment needs {missing}. Install it, as with az aks install-cli, and run azd again.");
        }

        return hook.Settings.Has("KUBECONFIG") ? CheckContextAsync(hook) : SaveOtherContextsAsync(hook);
    }

    private static async Task CheckContextAsync(HookContext hook)
    {
        var config = hook.Settings["KUBECONFIG"];
        var cluster = hook.Settings["AZURE_AKS_CLUSTER_NAME"];
        if (cluster.Length == 0)
        {
            throw new DeploymentException(
                $"KUBECONFIG is {config}, so azd would use its current context instead of the new cluster. Unset KUBECONFIG.");
        }

        var current = await hook.RunAsync(new("kubectl", "config", "current-context"));
        var context = current.Succeeded ? current.Output.Trim() : "not set";
        if (context != cluster)
        {
            throw new DeploymentException(
                $"KUBECONFIG is {config}, and its current context is {context}. azd would deploy the nodes there instead of to {cluster}. "
                + $"Unset KUBECONFIG, or run: kubectl config use-context {cluster}");
        }
    }

    private static async Task SaveOtherContextsAsync(HookContext hook)
    {
        var config = Path.Combine(hook.HomeFolder, ".kube", "config");
        if (new FileInfo(config) is not { Exists: true, Length: > 0 })
        {
            return;
        }

        var contexts = await hook.RunAsync(new("kubectl", "config", "get-contexts", "--output", "name"));
        if (!contexts.Succeeded)
        {
            throw new DeploymentException($"azd would overwrite {config}, whose contexts kubectl cannot list: {contexts.Text}");
        }

        // azd fetches the credentials of Baton's clusters itself. The checksum in the name keeps a backup from replacing a different one.
        if (contexts.Output.Trim().Split('\n').Any(context => !context.StartsWith("aks-baton-", StringComparison.Ordinal)))
        {
            var content = await File.ReadAllBytesAsync(config);
            var backup = $"{config}.before-azd-{Convert.ToHexStringLower(SHA256.HashData(content))[..8]}";
            OwnerOnlyFile.Write(backup, content);
            hook.Say($"azd will overwrite {config}. Your contexts are saved in {backup}.");
        }
    }
}
