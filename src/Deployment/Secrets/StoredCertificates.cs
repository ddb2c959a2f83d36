using Baton.Deployment.Azd;
using Baton.Deployment.Certificates;
using Baton.Deployment.Hooks;

namespace Baton.Deployment.Secrets;

/// <summary>The part of <see cref="ClusterSecrets"/> that compares the environment's CA and certificates with the vault's.</summary>
internal sealed class StoredCertificates(HookContext hook, StoredSecrets vault, Dictionary<string, string> changes)
{
    private const string Ca = "BATON_TLS_CA";
    private const string CaKey = "BATON_TLS_CA_KEY";

    private readonly AzdSettings _settings = hook.Settings;

    public async Task SettleAsync()
    {
        await SettleCaAsync();
        await SettleNodeCertificateAsync();
        await SettleKafkaCertificateAsync();
    }

    // NodeCertificate creates a CA if there is none, and checks that the key belongs to it otherwise.
    private async Task SettleCaAsync()
    {
        var stored = await vault.ReadAsync("tls-ca-key");
        if (!_settings.Has(Ca))
        {
            if (vault.ClusterExists && stored.Length > 0)
            {
                throw new DeploymentException(
                    $"The cluster has a CA, but {Ca} is not set. "
                    + "Run azd env refresh, or copy it from the function app's setting Tls__Ca, up to the comma.");
            }

            if (vault.ClusterExists)
            {
                await vault.CheckMayGenerateAsync(Ca, "tls-ca-key");
            }
        }
        else if (stored.Length > 0 && !_settings.Has(CaKey))
        {
            changes[CaKey] = stored;
        }
        else if (stored.Length > 0 && vault.ClusterExists
            && !EncodedFile.AreSameKey(stored, _settings[CaKey]) && !EncodedFile.IsKeyOf(stored, _settings["BATON_TLS_OTHER_CA"]))
        {
            throw new DeploymentException($"""
                {CaKey} differs from the Key Vault's tls-ca-key, so the running nodes would no longer be trusted.
                If another machine replaced the CA, run azd env refresh, and set {CaKey} to "".
                To replace it here, see docs/reference/deployment.md.
                """);
        }
    }

    // NodeCertificate replaces the result if it is due, or from another CA.
    private async Task SettleNodeCertificateAsync()
    {
        if (!_settings.Has(NodeCertificate.Variable))
        {
            return;
        }

        var stored = EncodedFile.Encode($"{await vault.ReadAsync("node-certificate")}\n");
        if (EncodedFile.ValidityOf(stored)?.End > (EncodedFile.ValidityOf(_settings[NodeCertificate.Variable])?.End ?? DateTime.MinValue))
        {
            changes[NodeCertificate.Variable] = stored;
        }
    }

    // With an empty value, the template leaves the vault's certificate alone.
    private async Task SettleKafkaCertificateAsync()
    {
        const string Variable = KafkaCertificate.Variable;
        const string Keep = $"To keep the vault's, run: azd env set {Variable} \"\"";
        var own = _settings[Variable];
        if (own.Length == 0)
        {
            return;
        }

        // A generated certificate yields to the user's, although it lasts longer.
        var stored = await vault.ReadAsync(KafkaCertificate.Secret);
        var mayReplaceAnother = (KafkaCertificate.IsUsersOwn(stored) && stored != own)
            || (vault.Refusal is not null && vault.ClusterExists);
        if (!mayReplaceAnother || _settings[KafkaCertificate.ReplacesVariable] == ProvisionedDigests.Digest(stored))
        {
            return;
        }

        if (ProvisionedDigests.AreUnchanged(_settings, Variable))
        {
            hook.Warn($"Keeping the Key Vault's {KafkaCertificate.Secret}, and clearing {Variable}, which was provisioned before.");
            changes[Variable] = "";
        }
        else if (vault.Refusal is not null)
        {
            throw new DeploymentException(
                $"{Variable} may be outdated, and the Key Vault cannot be read: {vault.Refusal}\n{vault.AccessAdvice}\n{Keep}");
        }
        else if (!EncodedFile.Renews(own, stored))
        {
            throw new DeploymentException($"""
                {Variable} ({Describe(own)}) does not renew the Key Vault's ({Describe(stored)}).
                {Keep}
                To replace it anyway, run: azd env set {KafkaCertificate.ReplacesVariable} {ProvisionedDigests.Digest(stored)}
                """);
        }

        static string Describe(string file) =>
            EncodedFile.ValidityOf(file) is var (start, end) ? $"valid from {start:u} to {end:u}" : "no PEM or PFX file in base64";
    }
}
