using Baton.Deployment.Hooks;

namespace Baton.Deployment.Networks;

/// <summary>Whether this machine reaches a private cluster's endpoints, which the deployment of its programs needs.</summary>
internal static class PrivateNetwork
{
    public static async Task RequireInsideAsync(HookContext hook)
    {
        if (await AdviceAsync(hook) is { } advice)
        {
            throw new DeploymentException(advice);
        }
    }

    /// <summary>Provisioning creates the network, and may be what repairs it.</summary>
    public static async Task WarnIfOutsideAsync(HookContext hook)
    {
        if (await AdviceAsync(hook) is { } advice)
        {
            hook.Warn(advice);
            hook.Warn(
                "Unless this machine is in the peer cluster's network, azd provisions all resources, "
                + "and then fails when kubectl cannot connect.");
        }
    }

    private static async Task<string?> AdviceAsync(HookContext hook) =>
        hook.Settings.IsTrue("BATON_PRIVATE_NETWORK") && await WhyOutsideAsync(hook) is { } reason
            ? $"BATON_PRIVATE_NETWORK is true, and this machine is outside the cluster's network or does not use its DNS zones: {reason}.\n"
                + "Run azd up from a machine in that network, as docs/operate/networks.md describes."
            : null;

    private static async Task<string?> WhyOutsideAsync(HookContext hook)
    {
        if (!hook.Settings.Has("BATON_KEY_VAULT_URL"))
        {
            return "the network does not exist yet";
        }

        // Any other response came through the endpoint, also a 403 for a role that does not apply yet.
        var (vault, _) = await hook.Vault.GetAsync("client-secret", CancellationToken.None);
        if (vault.Status == 0 || (!vault.Succeeded && vault.Mentions("ForbiddenByConnection")))
        {
            return vault.Failure;
        }

        // The public address returns 403. Before its first deployment the app itself may respond with anything, or not at all.
        var health = await hook.ControlPlane().GetAsync("/api/health", CancellationToken.None);
        return health.Status == 403 ? $"{hook.Settings["BATON_CONTROL_PLANE_URL"]} returned 403" : null;
    }
}
