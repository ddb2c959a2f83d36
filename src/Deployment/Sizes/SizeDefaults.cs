using System.Text.Json;
using Baton.Deployment.Azd;

namespace Baton.Deployment.Sizes;

/// <summary>The defaults that <c>BATON_SIZE</c> chooses. The templates read the same <c>infra/sizes.json</c>.</summary>
internal static class SizeDefaults
{
    public const string Standard = "standard";

    private static readonly Dictionary<string, Dictionary<string, string>> BySize = Load();

    /// <summary>The values of the size that <paramref name="setting"/> names.</summary>
    /// <exception cref="DeploymentException">There is no such size.</exception>
    public static IReadOnlyDictionary<string, string> Of(AzdSettings settings, string setting) =>
        BySize.GetValueOrDefault(settings.Or(setting, Standard))
        ?? throw new DeploymentException($"{setting} is {settings[setting]}. Give {string.Join(" or ", BySize.Keys)}.");

    private static Dictionary<string, Dictionary<string, string>> Load()
    {
        using var file = typeof(SizeDefaults).Assembly.GetManifestResourceStream("sizes.json")!;
        return JsonSerializer.Deserialize<Dictionary<string, Dictionary<string, string>>>(file)!;
    }
}
