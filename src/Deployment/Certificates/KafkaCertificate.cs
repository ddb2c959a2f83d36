using Baton.Deployment.Azd;
using Baton.Deployment.Hooks;
using Baton.Deployment.Settings;

namespace Baton.Deployment.Certificates;

/// <summary>
/// Gives the Kafka port a certificate from the deployment's CA, unless the vault has the user's own. It runs between provisioning, which
/// tells the gateways' host name, and their deployment, which reads the certificate.
/// </summary>
public static class KafkaCertificate
{
    internal const string Secret = "kafka-certificate";
    internal const string Variable = "BATON_KAFKA_CERTIFICATE";
    internal const string ReplacesVariable = $"{Variable}_REPLACES";

    /// <summary>Marks a generated certificate. Its issuer could not: the CA gets replaced, and users may sign their own with it.</summary>
    private const string Subject = "CN=Baton gateway issued by azd";

    /// <summary>What <c>infra/keys.bicep</c> creates the secret with.</summary>
    private const string Placeholder = "not yet deployed";

    /// <summary>Whether this value of the vault's secret came from the user. It need not be a valid certificate.</summary>
    public static bool IsUsersOwn(string stored)
    {
        using var leaf = EncodedFile.Leaf(stored);
        return stored is not ("" or Placeholder) && leaf?.Subject != Subject;
    }

    /// <summary>Whether a deployment would replace this value of the vault's secret by a new certificate.</summary>
    /// <exception cref="DeploymentException">The settings lack the outputs of a provisioning.</exception>
    public static bool IsDue(AzdSettings settings, string stored, DateTimeOffset now) =>
        KafkaSetting.IsOpen(settings) && !IsUsersOwn(stored) && !PrivateCa.HasCurrent(CaOf(settings), stored, HostsOf(settings), now);

    internal static async Task IssueAsync(HookContext hook)
    {
        var settings = hook.Settings;
        if (!KafkaSetting.IsOpen(settings) || !IsDue(settings, await ReadAsync(hook), hook.Now))
        {
            return;
        }

        var ca = CaOf(settings);
        var hosts = HostsOf(settings);
        var retries = hook.NewRetries();
        var key = await hook.ReadSecretAsync("tls-ca-key", retries);
        if (!EncodedFile.IsKeyOf(key, ca))
        {
            throw new DeploymentException("The Key Vault's tls-ca-key is not the key of the provisioned CA. Run azd up.");
        }

        await hook.WriteSecretAsync(Secret, PrivateCa.Issue(ca, key, Subject, hosts, hook.Now), retries);
        hook.Say($"Issued the Kafka port's certificate for {string.Join(", ", hosts)}.");
    }

    /// <summary>The CA as it was provisioned, which is what clients get. The environment's may have been edited since.</summary>
    private static string CaOf(AzdSettings settings) => settings.Output("BATON_TLS_TRUSTED").Split(',')[0];

    private static List<string> HostsOf(AzdSettings settings)
    {
        string[] hosts =
            [new Uri(settings.Output("BATON_GATEWAY_URL")).Host, settings["BATON_KAFKA_HOST"], settings["BATON_KAFKA_PAIR_HOST"]];
        return [.. hosts.Select(host => host.TrimEnd('.')).Where(host => host.Length > 0).Distinct(StringComparer.OrdinalIgnoreCase)];
    }

    /// <summary>Only provisioning creates the secret, together with the gateways' right to read it.</summary>
    private static async Task<string> ReadAsync(HookContext hook)
    {
        var (reply, stored) = await hook.Vault.GetAsync(Secret, CancellationToken.None);
        if (reply.Status == 404)
        {
            throw new DeploymentException($"The Kafka port is not provisioned: the Key Vault has no {Secret}. Run azd up.");
        }

        return reply.Succeeded ? stored : await hook.ReadSecretAsync(Secret, hook.NewRetries());
    }
}
