using System.Text;
using Baton.Deployment.Azd;
using Baton.Deployment.Certificates;
using Baton.Deployment.Hooks;
using Baton.Deployment.Secrets;

namespace Baton.Deployment.Settings;

/// <summary>
/// Carries values through <c>azd down</c>, so that <c>azd up</c> rebuilds the same cluster. The settings and the CA are outputs, because
/// <c>azd env refresh</c> restores only those. But <c>azd down</c> deletes every output from the environment.
/// </summary>
internal static class KeptValues
{
    /// <summary>A <see cref="DotEnv"/> file in base64.</summary>
    public const string Name = "BATON_KEPT_VALUES";

    // These describe the resources that are deleted.
    private static readonly string[] OfResources =
        ["BATON_CONNECTED_WITNESS_ID", "BATON_CONTROL_PLANE_URL", "BATON_NETWORK_ID", "BATON_PACKED_SETTINGS", "BATON_PEERED_NETWORK_ID"];

    /// <summary>Changes nothing else: azd asks for confirmation only after this hook.</summary>
    public static async Task SaveAsync(HookContext hook)
    {
        var kept = SettingsAmongOutputs(hook.ProjectFolder).Where(hook.Settings.Values.ContainsKey)
            .ToDictionary(name => name, name => hook.Settings[name], StringComparer.Ordinal);
        if (hook.Settings.Has("BATON_KEY_VAULT_URL"))
        {
            await AddSecretsAsync(hook, kept);
        }

        await hook.SetAsync(Name, Convert.ToBase64String(Encoding.UTF8.GetBytes(DotEnv.Format(kept))));
    }

    public static async Task RestoreAsync(HookContext hook)
    {
        if (hook.Settings.Has(Name))
        {
            var kept = DotEnv.Parse(Encoding.UTF8.GetString(Convert.FromBase64String(hook.Settings[Name])));
            await hook.SetAsync(new Dictionary<string, string>(kept, StringComparer.Ordinal) { [Name] = "" });
        }
    }

    private static IEnumerable<string> SettingsAmongOutputs(string project) =>
        File.ReadLines(Path.Combine(project, "infra", "main.bicep"))
            .Where(line => line.StartsWith("output BATON_", StringComparison.Ordinal))
            .Select(line => line.Split(' ')[1])
            .Intersect(TemplateText.VariablesOf(Path.Combine(project, "infra", "main.parameters.json")), StringComparer.Ordinal)
            .Except(OfResources, StringComparer.Ordinal);

    // An environment from "azd env refresh" has no secrets, and a copied one may have outdated ones.
    private static async Task AddSecretsAsync(HookContext hook, Dictionary<string, string> kept)
    {
        var settings = hook.Settings;
        var isReadable = true;
        foreach (var secret in SharedSecret.All)
        {
            if (await ReadAsync(secret.Name) is not { } current)
            {
                continue;
            }

            kept[secret.Variable] = current;
            if (await ReadAsync(secret.AlternateName) is { } alternate)
            {
                kept[secret.AlternateVariable] = alternate == current ? "" : alternate;
            }
        }

        if (await ReadAsync("tls-ca-key") is { } key
            && (!settings.Has("BATON_TLS_CA_KEY") || EncodedFile.IsKeyOf(key, settings["BATON_TLS_CA"])))
        {
            kept["BATON_TLS_CA_KEY"] = key;
        }

        if (await ReadAsync(KafkaCertificate.Secret) is { } stored && KafkaCertificate.IsUsersOwn(stored)
            && (ProvisionedDigests.AreUnchanged(settings, KafkaCertificate.Variable)
                || !EncodedFile.Renews(settings[KafkaCertificate.Variable], stored)))
        {
            kept[KafkaCertificate.Variable] = stored;
        }

        if (!settings.Has("BATON_SCHEMA_REGISTRY_PASSWORD") && await ReadAsync("schema-password") is { } password)
        {
            kept["BATON_SCHEMA_REGISTRY_PASSWORD"] = password;
        }

        async Task<string?> ReadAsync(string name)
        {
            if (!isReadable)
            {
                return null;
            }

            var (reply, value) = await hook.Vault.GetAsync(name, CancellationToken.None);
            if (!reply.Succeeded && reply.Status != 404)
            {
                isReadable = false;
                hook.Warn(
                    $"A rebuilt cluster gets only the secrets that this environment has, because the Key Vault cannot be read: {reply}");
            }

            return reply.Succeeded ? value : null;
        }
    }
}
