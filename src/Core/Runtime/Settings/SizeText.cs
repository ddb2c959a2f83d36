using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Text.RegularExpressions;

namespace Baton.Core.Runtime.Settings;

/// <summary>
/// Parses sizes as people type them: <c>1GB</c>, <c>1.5 GiB</c>, <c>512mb</c>. As in Kubernetes, GB and G are 1000³ bytes, and GiB and Gi
/// are 1024³. Case does not matter, and a whole number without a unit is bytes.
/// </summary>
public static partial class SizeText
{
    private const string Prefixes = "KMGTPE";
    private const string Form = "give a size such as 512MB, 1GB (1000^3 bytes) or 1GiB (1024^3 bytes).";

    /// <summary>Parses a size of zero or more.</summary>
    /// <param name="text">What was typed.</param>
    /// <param name="bytes">The size, rounded down to whole bytes.</param>
    /// <param name="fix">What to type instead, for <see cref="SettingText.Line"/>.</param>
    public static bool TryParse(string text, out long bytes, [NotNullWhen(false)] out string? fix)
    {
        ArgumentNullException.ThrowIfNull(text);
        (bytes, fix) = (0, Form);
        var match = Size().Match(text.Trim().ToUpperInvariant());
        var (digits, prefix) = (match.Groups["number"].Value, match.Groups["prefix"]);
        if (!match.Success || (!prefix.Success && digits.Contains('.', StringComparison.Ordinal)))
        {
            return false;
        }

        var unit = 1m;
        for (var power = prefix.Success ? Prefixes.IndexOf(prefix.Value, StringComparison.Ordinal) + 1 : 0; power > 0; power--)
        {
            unit *= match.Groups["binary"].Success ? 1_024 : 1_000;
        }

        if (!decimal.TryParse(digits, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var number)
            || number > long.MaxValue / unit)
        {
            fix = "that is too large. Give less than 8EiB.";
            return false;
        }

        (bytes, fix) = ((long)(number * unit), null);
        return true;
    }

    [GeneratedRegex(
        @"^(?<number>(?>[0-9]*\.?[0-9]+))\s*(BYTES?|B|(?<prefix>[KMGTPE])(?<binary>I)?B?)?\z",
        RegexOptions.ExplicitCapture,
        Timeout.Infinite)]
    private static partial Regex Size();
}
