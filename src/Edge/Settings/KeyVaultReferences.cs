using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Options;

namespace Baton.Edge.Settings;

/// <summary>
/// When Azure cannot resolve a Key Vault reference, it passes the text of the reference as the setting's value. That text is long enough
/// for a secret, and anyone who knows the vault's name can guess it.
/// </summary>
public static class KeyVaultReferences
{
    private const string Prefix = "@Microsoft.KeyVault(";

    /// <summary>Azure repeats each app setting under this prefix. Baton does not read these copies.</summary>
    private const string CopyPrefix = "APPSETTING_";

    /// <summary>Whether a value is the text of a reference.</summary>
    public static bool IsReference(string? value) => value?.StartsWith(Prefix, StringComparison.OrdinalIgnoreCase) == true;

    /// <summary>Checks every setting, so that no new secret can be missed. Call it after the values are trimmed.</summary>
    /// <exception cref="OptionsValidationException">A value is an unresolved reference. It names each such setting.</exception>
    public static void RejectKeyVaultReferences(this IConfiguration configuration)
    {
        var problems = configuration.AsEnumerable()
            .Where(s => IsReference(s.Value))
            .Select(s => s.Key)
            .Where(name => !name.StartsWith(CopyPrefix, StringComparison.OrdinalIgnoreCase))
            .Order(StringComparer.Ordinal)
            .Select(name => $"{name} is an unresolved Key Vault reference: "
                + "check that the secret exists and that this program's identity may read it, then restart.")
            .ToList();
        if (problems.Count > 0)
        {
            throw new OptionsValidationException(nameof(KeyVaultReferences), typeof(string), problems);
        }
    }
}
