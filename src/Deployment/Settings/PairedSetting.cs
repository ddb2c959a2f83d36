using Baton.Deployment.Hooks;

namespace Baton.Deployment.Settings;

/// <summary>Records that this cluster is one of a pair. A rebuilt one cannot know that, and would take writes beside the primary.</summary>
internal static class PairedSetting
{
    private const string Name = "BATON_PAIRED";

    public static async Task RecordAsync(HookContext hook)
    {
        if (hook.Settings.Has(Name))
        {
            return;
        }

        // The hook of 0.10.0 stored it under this name, and the cluster may be lost by now.
        if (hook.Settings["BATON_KAFKA_PAIR_SHARED"] is ("true" or "false") and var shared)
        {
            await hook.SetAsync(Name, shared);
            hook.Say($"Set {Name} to {shared}. It replaces BATON_KAFKA_PAIR_SHARED.");
        }
        else if (hook.Settings.Has("BATON_PEER_NETWORK_ID") || await ReportsPairAsync(hook))
        {
            await hook.SetAsync(Name, "true");
            hook.Say(
                $"Set {Name} to true, because this cluster is one of a pair: while it is new, it takes no writes until it is attached. "
                + "For a single cluster, set it to false.");
        }
    }

    private static async Task<bool> ReportsPairAsync(HookContext hook)
    {
        if (await hook.AskRunningClusterAsync("/api/replicate-configuration") is not { Status: not 404 } reply)
        {
            return false;
        }

        // This deployment may be what repairs the cluster.
        if (!reply.Succeeded || (string?)reply.Json["role"] is not { } role)
        {
            hook.Warn($"If this cluster is one of a pair, set {Name} to true. That was not checked: {reply}");
            return false;
        }

        // A promoted cluster is standalone until the failback.
        return role is "primary" or "secondary" || reply.Json["formerPrimary"] is not null;
    }
}
