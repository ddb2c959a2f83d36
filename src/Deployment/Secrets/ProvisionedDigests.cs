using System.Security.Cryptography;
using System.Text;
using Baton.Deployment.Azd;
using Baton.Deployment.Certificates;
using Baton.Deployment.Hooks;

namespace Baton.Deployment.Secrets;

/// <summary>
/// Digests of what this environment last put into the Key Vault, which tell an edit from an outdated copy. Users' environments hold them,
/// so their format must not change.
/// </summary>
internal static class ProvisionedDigests
{
    private const string Name = "BATON_PROVISIONED_DIGESTS";

    public static Task RecordAsync(HookContext hook)
    {
        var digests = SharedSecret.All.Select(secret => DigestOf(hook.Settings, [secret.Variable, secret.AlternateVariable]))
            .Prepend(DigestOf(hook.Settings, [KafkaCertificate.Variable]));
        return hook.SetAsync(new Dictionary<string, string>(StringComparer.Ordinal)
        {
            [Name] = string.Join(' ', digests),
            [KafkaCertificate.ReplacesVariable] = "",
        });
    }

    /// <summary>Whether the variables are as this environment last provisioned them. If the vault differs then, it is newer.</summary>
    public static bool AreUnchanged(AzdSettings settings, params string[] variables) =>
        settings[Name].Contains(DigestOf(settings, variables), StringComparison.Ordinal);

    public static string Digest(string text) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)))[..16];

    private static string DigestOf(AzdSettings settings, string[] variables) =>
        Digest(string.Concat(variables.Select(name => $"{name}={settings[name]}\n")));
}
