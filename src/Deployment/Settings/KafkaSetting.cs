using Baton.Deployment.Azd;
using Baton.Deployment.Hooks;

namespace Baton.Deployment.Settings;

/// <summary><c>BATON_KAFKA</c>: a new cluster gets a Kafka port, and no upgrade or rebuild opens a port that was closed.</summary>
public static class KafkaSetting
{
    private const string Name = "BATON_KAFKA";
    private const string Host = "BATON_KAFKA_HOST";

    /// <summary>True while the value false is this hook's, and not the operator's.</summary>
    private const string KeptClosed = "BATON_KAFKA_KEPT_CLOSED";

    /// <summary>The rule of <c>infra/kafka-port.bicep</c>.</summary>
    public static bool IsOpen(AzdSettings settings) => settings.Has(Name) ? settings.IsTrue(Name) : settings.Has(Host);

    internal static async Task SettleAsync(HookContext hook)
    {
        var settings = hook.Settings;

        // Setting the host opens a port that only this hook has kept closed, as it did before BATON_KAFKA.
        if (!settings.Has(Name) || (settings.IsTrue(KeptClosed) && settings.Has(Host) && !settings.IsTrue(Name)))
        {
            var opens = settings.Has(Host) || !await WasProvisionedAsync(hook);
            await hook.SetAsync(new Dictionary<string, string>(StringComparer.Ordinal)
            {
                [Name] = opens ? "true" : "false",
                [KeptClosed] = opens ? "" : "true",
            });
            if (!opens)
            {
                hook.Say($"Set {Name} to false, so the Kafka port stays closed. To open it, set it to true.");
            }
        }
        else if (settings.IsTrue(Name) && settings.Has(KeptClosed))
        {
            await hook.SetAsync(KeptClosed, "");
        }

        if (!IsOpen(settings) && new[] { Host, "BATON_KAFKA_PAIR_HOST" }.FirstOrDefault(settings.Has) is { } unused)
        {
            throw new DeploymentException(
                $"{unused} is {settings[unused]}, but {Name} is false, which closes the Kafka port. "
                + $"Set {Name} to true, or clear {unused}.");
        }
    }

    // A refresh leaves the first, a provisioning the second, and "azd down" the third, which is empty afterwards.
    private static async Task<bool> WasProvisionedAsync(HookContext hook) =>
        hook.Settings.Has("BATON_GATEWAY_URL")
        || hook.Settings.Has("BATON_PROVISIONED_DIGESTS")
        || hook.Settings.Values.ContainsKey(KeptValues.Name)
        || (await ClusterGroup.ListAsync(hook)).HasHosts;
}
