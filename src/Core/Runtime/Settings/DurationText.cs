using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Text.RegularExpressions;

namespace Baton.Core.Runtime.Settings;

/// <summary>Parses typed durations: <c>7d</c>, <c>1H</c>, <c>90 s</c>, <c>1h30m</c>, <c>1.5 hours</c>, <c>PT30M</c>.</summary>
public static partial class DurationText
{
    /// <summary>The units, in milliseconds.</summary>
    public const long Millisecond = 1, Second = 1_000, Minute = 60 * Second, Hour = 60 * Minute, Day = 24 * Hour, Week = 7 * Day;

    private const long Month = 30 * Day;
    private const string Form = "give a duration such as 500ms, 90s, 1h30m or 7d.";

    /// <summary>Parses a duration of zero or more.</summary>
    /// <param name="text">What was typed.</param>
    /// <param name="bareUnit">The unit of a whole number that has none, such as <see cref="Second"/>; null requires a unit.</param>
    /// <param name="milliseconds">The duration. It may exceed <see cref="TimeSpan.MaxValue"/>.</param>
    /// <param name="fix">What to type instead, for <see cref="SettingText.Line"/>.</param>
    /// <param name="mostMs">The longest duration that the caller takes.</param>
    public static bool TryParse(
        string text, long? bareUnit, out long milliseconds, [NotNullWhen(false)] out string? fix, long mostMs = long.MaxValue)
    {
        ArgumentNullException.ThrowIfNull(text);
        fix = Sum(text.Trim(), bareUnit, mostMs, out var sum);
        milliseconds = fix is null ? (long)sum : 0;
        return fix is null;
    }

    /// <summary>The shortest text that parses to exactly <paramref name="milliseconds"/> with one unit: <c>90s</c>, <c>7d</c>.</summary>
    public static string Format(long milliseconds)
    {
        (long Size, string Name)[] units = [(Day, "d"), (Hour, "h"), (Minute, "m"), (Second, "s"), (Millisecond, "ms")];
        var (size, name) = milliseconds == 0 ? (Second, "s") : units.First(unit => milliseconds % unit.Size == 0);
        return string.Create(CultureInfo.InvariantCulture, $"{milliseconds / size}{name}");
    }

    private static string? Sum(string text, long? bareUnit, long mostMs, out decimal sum)
    {
        sum = 0;
        var isIso = Iso8601().IsMatch(text);
        var match = Terms().Match(isIso ? text[1..].Replace("T", "", StringComparison.OrdinalIgnoreCase) : text);
        if (!match.Success)
        {
            return Form;
        }

        var (numbers, units) = (match.Groups["number"].Captures, match.Groups["unit"].Captures);
        var previous = long.MaxValue;
        for (var i = 0; i < numbers.Count; i++)
        {
            var (digits, name) = (numbers[i].Value, units[i].Value);
            var isBare = name.Length == 0 && text.All(char.IsAsciiDigit);
            if ((isBare ? bareUnit : UnitOf(name)) is not { } unit || unit >= previous)
            {
                return Form;
            }

            if (!decimal.TryParse(digits, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var number)
                || number > long.MaxValue || (sum += number * unit) > mostMs)
            {
                return $"that is too long. Give at most {Format(mostMs)}.";
            }

            // Six minutes of retention in place of six months would delete data.
            if (name == "M" && numbers.Count == 1 && !isIso && number > 0 && number <= (decimal)mostMs / Month)
            {
                return $"M could mean minutes or months. Give {digits}m for minutes, or days such as 30d.";
            }

            previous = unit;
        }

        return decimal.IsInteger(sum) ? null : "give a whole number of milliseconds.";
    }

    // Months and years have no fixed length.
    private static long? UnitOf(string name) => name.ToUpperInvariant() switch
    {
        "MS" or "MSEC" or "MILLIS" or "MILLISECOND" or "MILLISECONDS" => Millisecond,
        "S" or "SEC" or "SECS" or "SECOND" or "SECONDS" => Second,
        "M" or "MIN" or "MINS" or "MINUTE" or "MINUTES" => Minute,
        "H" or "HR" or "HRS" or "HOUR" or "HOURS" => Hour,
        "D" or "DAY" or "DAYS" => Day,
        "W" or "WEEK" or "WEEKS" => Week,
        _ => null,
    };

    [GeneratedRegex(@"^(?>(?<number>[0-9]*\.?[0-9]+)\s*(?<unit>[A-Za-z]*)\s*)+\z", RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex Terms();

    [GeneratedRegex(
        @"^P([0-9]+W)?([0-9]+D)?(T([0-9]+H)?([0-9]+M)?([0-9.]+S)?)?\z",
        RegexOptions.ExplicitCapture | RegexOptions.IgnoreCase | RegexOptions.CultureInvariant,
        Timeout.Infinite)]
    private static partial Regex Iso8601();
}
