using System.Text.RegularExpressions;

namespace Baton.DevHost.Files;

/// <summary>Names of letters, digits, dots and dashes that Windows does not take for a file's.</summary>
internal static partial class WindowsNames
{
    /// <summary>Whether it names a device, also with an extension, or ends with a dot, which Windows drops.</summary>
    public static bool IsReserved(string name) => Reserved().IsMatch(name);

    [GeneratedRegex(
        @"\A(con|prn|aux|nul|com[0-9]|lpt[0-9])(\.|\z)|\.\z",
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant | RegexOptions.ExplicitCapture,
        Timeout.Infinite)]
    private static partial Regex Reserved();
}
