using Azure.Core;
using Baton.Deployment.Hooks;
using Baton.Deployment.Tools;

namespace Baton.Deployment.Rollout;

/// <summary>Waits until every node that is not held back runs the new image. azd waits for Deployments, not for a StatefulSet.</summary>
internal static class NodeRollout
{
    public static async Task CompleteAsync(HookContext hook)
    {
        string[] scope = ["--context", hook.Settings.Output("AZURE_AKS_CLUSTER_NAME"), "--namespace", "baton"];
        var rollout = Kubectl("rollout", "status", "statefulset/node", "--timeout", $"{hook.Timeout.TotalSeconds}s");
        if (!(await hook.RunAsync(rollout with { OnLine = hook.Say, Timeout = rollout.Timeout + hook.Timeout })).Succeeded)
        {
            hook.Warn((await hook.RunAsync(Kubectl("get", "pods", "--output", "wide"))).Text);
            throw new DeploymentException($"The nodes did not become ready. See: {Kubectl("describe", "pods")}");
        }

        // The held node may need its old roles.
        if (hook.Settings["BATON_HELD_NODES"] == "1")
        {
            return;
        }

        // A deployment never deletes a role assignment that its template has dropped. Old nodes need theirs until the rollout has ended.
        var retries = hook.NewRetries();
        foreach (var role in hook.Settings["BATON_OBSOLETE_ROLES"].Split(' ', StringSplitOptions.RemoveEmptyEntries))
        {
            await retries.UntilAsync("delete an obsolete role assignment", () => DeleteRoleAsync(hook, role), CancellationToken.None);
        }

        ToolCommand Kubectl(params string[] arguments) => new("kubectl", [.. scope, .. arguments]);
    }

    // A resource lock refuses the deletion of role assignments, so none is attempted unless the assignment exists.
    private static async Task<string?> DeleteRoleAsync(HookContext hook, string role)
    {
        var path = $"{role}?api-version=2022-04-01";
        var reply = await hook.GetResourceAsync(path);
        if (reply.Succeeded)
        {
            reply = await hook.SendToAzureAsync(RequestMethod.Delete, path);
        }

        if (reply.Status == 409 && reply.Mentions("ScopeLocked"))
        {
            hook.Warn($"A resource lock keeps an obsolete role assignment. Lift the lock once, and run azd up again: {role}");
            return null;
        }

        return reply.Status == 404 ? null : reply.Failure;
    }
}
