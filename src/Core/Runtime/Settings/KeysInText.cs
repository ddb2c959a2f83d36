using System.Text.RegularExpressions;

namespace Baton.Core.Runtime.Settings;

/// <summary>Keeps keys out of everything that is printed, even when somebody wrote one where a name or an address belongs.</summary>
public static partial class KeysInText
{
    /// <summary>The text with the values of keys and signatures taken out.</summary>
    public static string Hide(string text) => Key().Replace(text, "${name}=…");

    [GeneratedRegex(
        """(?<name>AccountKey|SharedAccessSignature|SharedAccessKey|sig|(?<=[?&])code)=[^;&'"\s]*""",
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant,
        Timeout.Infinite)]
    private static partial Regex Key();
}
