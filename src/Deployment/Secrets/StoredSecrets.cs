using Baton.Deployment.Hooks;
using Baton.Deployment.Requests;

namespace Baton.Deployment.Secrets;

/// <summary>The Key Vault before a provisioning, when it may be missing, or closed to this machine or user.</summary>
internal sealed class StoredSecrets
{
    private readonly Vault? _vault;

    private StoredSecrets(Vault? vault, string name, bool clusterExists)
    {
        _vault = vault;
        AccessAdvice = $"Get the role Key Vault Secrets User on {name}. For a private cluster, run azd inside its network.";
        ClusterExists = clusterExists;
    }

    /// <summary>Whether the first provisioning has finished, so that somebody may depend on the secrets.</summary>
    public bool ClusterExists { get; }

    /// <summary>The vault's refusal, once a read has met one.</summary>
    public Reply? Refusal { get; private set; }

    public string AccessAdvice { get; }

    public static async Task<StoredSecrets> OpenAsync(HookContext hook, ClusterGroup group)
    {
        if (group.Vault is not { } vault)
        {
            return new(null, "", group.HasHosts);
        }

        var reply = await hook.GetResourceAsync($"{vault["id"]}?api-version=2026-02-01");
        return reply.Succeeded && (string?)reply.Json["properties"]?["vaultUri"] is { } url
            ? new(new Vault(hook.Dependencies, url), $"{vault["name"]}", group.HasHosts)
            : throw new DeploymentException($"Failed to find the cluster's Key Vault, so nothing was changed: {reply}");
    }

    /// <summary>Empty if the vault lacks the secret, or with a <see cref="Refusal"/>.</summary>
    public async Task<string> ReadAsync(string name)
    {
        if (_vault is null || Refusal is not null)
        {
            return "";
        }

        var (reply, value) = await _vault.GetAsync(name, CancellationToken.None);
        if (reply.Status is 0 or 403)
        {
            Refusal = reply;
        }
        else if (!reply.Succeeded && reply.Status != 404)
        {
            throw new DeploymentException($"Failed to read {name} from the Key Vault, so nothing was changed: {reply}");
        }

        return value;
    }

    /// <summary>Throws unless the cluster never had this secret.</summary>
    public async Task CheckMayGenerateAsync(string variable, string name)
    {
        if (Refusal is not null)
        {
            throw new DeploymentException($"{variable} is not set, and the cluster's Key Vault cannot be read: {Refusal}\n{AccessAdvice}");
        }

        if (ClusterExists && !(name is "gateway-secret" or "tls-ca-key" && await PredatesTlsAsync()))
        {
            throw new DeploymentException(
                $"The cluster exists, but neither {variable} nor the Key Vault's {name} does. A new value would lock its users out.\n"
                + "Recover the secret, or set the variable.");
        }
    }

    // A vault of 0.2.0 or older never had the gateways' secret or a CA. Later ones also have the secrets that came with them.
    private async Task<bool> PredatesTlsAsync() =>
        await ReadAsync("alternate-gateway-secret") is "" && await ReadAsync("node-certificate") is "" && Refusal is null;
}
