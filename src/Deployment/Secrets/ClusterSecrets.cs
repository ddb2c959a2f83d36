using System.Security.Cryptography;
using System.Text.Json.Nodes;
using Baton.Deployment.Azd;
using Baton.Deployment.Hooks;

namespace Baton.Deployment.Secrets;

/// <summary>
/// Provisioning writes the secrets and the CA's key from azd's environment into the Key Vault. This fills in those that the environment
/// lacks: from the vault if the cluster exists, and generated only if it never had them. It stops rather than lock anybody out, or replace
/// a value in the vault by an older one.
/// </summary>
internal sealed class ClusterSecrets(HookContext hook, StoredSecrets vault, JsonNode? configuration)
{
    private const int MinLength = 16;

    private readonly AzdSettings _settings = hook.Settings;
    private readonly Dictionary<string, string> _changes = new(StringComparer.Ordinal);

    public static async Task SettleAsync(HookContext hook)
    {
        var group = await ClusterGroup.ListAsync(hook);

        // Up to 0.4.0, azd generated the secrets into its configuration. This fails if it has none, as in a folder from another machine.
        var configured = await hook.RunAsync(hook.Azd.Command("env", "config", "get", "infra.parameters", "--output", "json"));
        var configuration = configured.Succeeded ? JsonNode.Parse(configured.Output) : null;
        CheckEnvironment(hook.Settings, group, configuration);
        await new ClusterSecrets(hook, await StoredSecrets.OpenAsync(hook, group), configuration).SettleAllAsync();
    }

    private static string Configured(JsonNode? configuration, string kind) =>
        configuration?[$"{kind}Secret"] is JsonValue value && value.TryGetValue(out string? text) ? text : "";

    private static void CheckEnvironment(AzdSettings settings, ClusterGroup group, JsonNode? configuration)
    {
        // Provisioning leaves the first in the folder, 0.2.0 left the second, and "azd env refresh" sets the third.
        if (group.HasHosts
            && !settings.Has("BATON_TLS_NODE_CERTIFICATE")
            && Configured(configuration, "cluster") is ""
            && !settings.Has("BATON_NODE_POOL"))
        {
            throw new DeploymentException("""
                The cluster exists, but this environment lacks its settings, which would return to their defaults. Run: azd env refresh
                If the last provisioning failed or was by an older version, that is not enough. Then copy .azure from the machine that
                ran it, or set each setting by hand, and last BATON_NODE_POOL, which is "nodes" unless you replaced the pool.
                """);
        }

        var own = settings.Or("BATON_CLUSTER_ID", "a");
        if ((string?)group.Vault?["tags"]?["baton-cluster"] is { Length: > 0 } id && id != own)
        {
            throw new DeploymentException(
                $"BATON_CLUSTER_ID is {own}, but {ClusterGroup.Name(settings)} holds cluster {id}. "
                + "Set it to that, or use a new environment.");
        }
    }

    private async Task SettleAllAsync()
    {
        foreach (var secret in SharedSecret.All)
        {
            await SettleSecretAsync(secret);
        }

        await new StoredCertificates(hook, vault, _changes).SettleAsync();
        EscapeRegistryPassword();
        if (vault.Refusal is { } refusal)
        {
            // Two cases cannot wait for access: a first provisioning, which assigns the role, and one that repairs a private network.
            if (vault.ClusterExists && (!_settings.IsTrue("BATON_PRIVATE_NETWORK") || refusal.Mentions("ForbiddenByRbac")))
            {
                throw new DeploymentException(
                    $"This environment's secrets may be outdated, and the Key Vault cannot be read: {refusal}\n{vault.AccessAdvice}");
            }

            hook.Warn($"Provisioning with this environment's secrets, which could not be compared with the vault's: {refusal}");
        }

        await hook.SetAsync(_changes);
    }

    private async Task SettleSecretAsync(SharedSecret secret)
    {
        var current = await vault.ReadAsync(secret.Name);
        if (current.Length > 0 && ProvisionedDigests.AreUnchanged(_settings, secret.Variable, secret.AlternateVariable))
        {
            await FollowVaultAsync(secret, current);
            return;
        }

        var value = Choose(secret, current) is { Length: > 0 } chosen ? chosen : await GenerateAsync(secret);

        // azd puts the value into JSON without escaping it.
        if (value.Length < MinLength || value.AsSpan().ContainsAny('"', '\\'))
        {
            throw new DeploymentException($"{secret.Variable} needs {MinLength} characters or more, and no double quote or backslash.");
        }

        if (vault.ClusterExists && current.Length > 0)
        {
            await CheckRotationAsync(secret, value, current);
        }

        if (value != _settings[secret.Variable])
        {
            _changes[secret.Variable] = value;
        }
    }

    private string Choose(SharedSecret secret, string current)
    {
        var value = _settings.Or(secret.Variable, current);
        var configured = Configured(configuration, secret.Kind);
        if (configured.Length == 0 || configured == value)
        {
            return value;
        }

        // Equal to its alternate: the second step of a rotation, with the new value set in the configuration as for 0.4.0.
        if (value.Length == 0 || value == _settings[secret.AlternateVariable])
        {
            return configured;
        }

        hook.Warn(
            $"Ignoring infra.parameters.{secret.Kind}Secret, which differs from {secret.Variable}. Remove it with: azd env config unset");
        return value;
    }

    private async Task<string> GenerateAsync(SharedSecret secret)
    {
        await vault.CheckMayGenerateAsync(secret.Variable, secret.Name);
        if (secret.Kind == "client" && _settings.Has("BATON_PEER_NETWORK_ID"))
        {
            hook.Warn("This cluster gets its own client secret, so clients that use the first cluster's cannot follow a promotion.");
        }

        return RandomNumberGenerator.GetHexString(48, lowercase: true);
    }

    /// <summary>Takes over the steps of a rotation that another machine has made.</summary>
    private async Task FollowVaultAsync(SharedSecret secret, string current)
    {
        var stored = await vault.ReadAsync(secret.AlternateName);
        var alternate = stored.Length > 0 ? stored : current;
        var differs = _settings[secret.Variable] != current || _settings.Or(secret.AlternateVariable, current) != alternate;
        if (differs && vault.Refusal is null)
        {
            hook.Warn($"Taking {secret.Variable} and {secret.AlternateVariable} from the Key Vault, where they have changed.");
            _changes[secret.Variable] = current;
            _changes[secret.AlternateVariable] = alternate == current ? "" : alternate;
        }
    }

    /// <summary>What callers send now must stay valid.</summary>
    private async Task CheckRotationAsync(SharedSecret secret, string value, string current)
    {
        if (value != current && _settings[secret.AlternateVariable] != current)
        {
            throw new DeploymentException($"""
                {secret.Variable} differs from the Key Vault's {secret.Name}, so provisioning would lock its users out.
                If another machine rotated it, run: azd env set {secret.Variable} "". To rotate it here, see docs/operate/security.md.
                """);
        }

        var alternate = await vault.ReadAsync(secret.AlternateName);
        if (alternate.Length > 0 && alternate != current && !_settings.Values.ContainsKey(secret.AlternateVariable))
        {
            throw new DeploymentException(
                $"Another machine is rotating {secret.Name}. "
                + $"Set {secret.AlternateVariable} to the Key Vault's {secret.AlternateName}, or to \"\" to end the rotation.");
        }
    }

    // The registry chooses the password, and azd puts values into JSON without escaping them. So the template reads an escaped copy.
    private void EscapeRegistryPassword()
    {
        const string Variable = "BATON_SCHEMA_REGISTRY_PASSWORD";
        var password = _settings[Variable];
        if (password.Any(char.IsControl))
        {
            throw new DeploymentException(
                $"{Variable} has a line break or another control character, which HTTP's basic login forbids. Remove it.");
        }

        var escaped = password.Replace(@"\", @"\u005c", StringComparison.Ordinal).Replace("\"", @"\u0022", StringComparison.Ordinal);
        if (escaped != _settings[$"{Variable}_ESCAPED"])
        {
            _changes[$"{Variable}_ESCAPED"] = escaped;
        }
    }
}
