using Baton.Deployment.Hooks;

namespace Baton.Deployment.Certificates;

/// <summary>
/// Creates the private CA once, and issues the nodes' certificate when it is missing or due. Both go into azd's environment, and from there
/// into the Key Vault.
/// </summary>
public static class NodeCertificate
{
    internal const string Variable = "BATON_TLS_NODE_CERTIFICATE";

    private const string Ca = "BATON_TLS_CA";
    private const string CaKey = "BATON_TLS_CA_KEY";

    private static readonly string[] Hosts = ["node.baton.internal"];

    /// <summary>Whether a provisioning would keep this certificate. Both arguments are an <see cref="EncodedFile"/>.</summary>
    public static bool IsCurrent(string ca, string certificate, DateTimeOffset now) => PrivateCa.HasCurrent(ca, certificate, Hosts, now);

    internal static async Task IssueAsync(HookContext hook)
    {
        var (ca, key) = hook.Settings.Has(Ca) ? GivenCa(hook) : NewCa(hook);
        if (!IsCurrent(ca, hook.Settings[Variable], hook.Now))
        {
            await hook.SetAsync(new Dictionary<string, string>(StringComparer.Ordinal)
            {
                [Ca] = ca,
                [CaKey] = key,
                [Variable] = PrivateCa.Issue(ca, key, "CN=Baton node", Hosts, hook.Now),
            });
        }
    }

    private static (string Certificate, string Key) GivenCa(HookContext hook)
    {
        var ca = hook.Settings[Ca];
        var key = hook.Settings[CaKey];
        if (key.Length == 0)
        {
            throw new DeploymentException($"{Ca} is set without {CaKey}. Set it to the Key Vault's secret tls-ca-key.");
        }

        if (!EncodedFile.IsKeyOf(key, ca))
        {
            throw new DeploymentException($"{CaKey} is not the key of {Ca}. Give both as PEM files in base64, with an EC or RSA key.");
        }

        if (EncodedFile.ValidityOf(ca)?.End < hook.Now.UtcDateTime + PrivateCa.RenewalPeriod)
        {
            hook.Warn("The CA expires within a year. Replace it as docs/reference/deployment.md describes.");
        }

        return (ca, key);
    }

    private static (string Certificate, string Key) NewCa(HookContext hook) => hook.Settings.Has("BATON_PEER_NETWORK_ID")
        ? throw new DeploymentException(
            $"The clusters of a pair must trust each other. Copy {Ca} and {CaKey} from the first cluster's environment.")
        : PrivateCa.Create(hook.Now);
}
