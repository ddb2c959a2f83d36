using System.Globalization;

namespace Baton.Node.Tests.Runtime.Settings;

/// <summary>A row of a table in docs/reference/settings.md.</summary>
internal sealed record SettingRow(string Name, string Default, string Range, string Meaning)
{
    private const string ZeroOr = "0, or ";

    public bool IsRequired => Default == "required";

    /// <summary>The default as a user would set it, or null if there is none.</summary>
    public string? DefaultValue => Default switch
    {
        "none" or "required" => null,
        ['`', .. var text, '`'] => text,
        _ => Number(Default).ToString(CultureInfo.InvariantCulture),
    };

    public bool HasNumericRange => char.IsAsciiDigit(Range[0]);

    /// <summary>The values of a range that lists them.</summary>
    public string[] Choices => Range[0] == '`' ? Range.Replace("`", "", StringComparison.Ordinal).Split(", ") : [];

    public static async Task<List<SettingRow>> ReadAllAsync()
    {
        var page = await DocsPage.ReadAsync("reference/settings.md");
        return [.. page[..page.IndexOf("## Local clusters", StringComparison.Ordinal)].Split('\n')
            .Where(line => line.StartsWith("| `", StringComparison.Ordinal))
            .Select(line => line.Split('|', StringSplitOptions.TrimEntries))
            .Select(cells => new SettingRow(cells[1].Trim('`'), cells[2], cells[3], cells[4]))];
    }

    /// <summary>The ends of a numeric range, and the values just beyond them.</summary>
    public IEnumerable<(string Value, bool IsValid)> Edges()
    {
        var allowsZero = Range.StartsWith(ZeroOr, StringComparison.Ordinal);
        var ends = Range[(allowsZero ? ZeroOr.Length : 0)..].Split([" to ", " or "], StringSplitOptions.None);
        var min = Number(ends[0]);
        var max = ends[1] == "more" ? long.MaxValue : Number(ends[1]);
        decimal[] values = [min, max, min - 1, max + 1, 0, -1];
        return values.Select(value => (value.ToString(CultureInfo.InvariantCulture), IsValid(value)));

        bool IsValid(decimal value) => (value >= min && value <= max) || (allowsZero && value == 0);
    }

    private static decimal Number(string text)
    {
        var words = text.Split(' ', 2);
        var unit = words.ElementAtOrDefault(1) switch
        {
            null => 1L,
            "KiB" => 1L << 10,
            "MiB" => 1L << 20,
            "GiB" => 1L << 30,
            "TiB" => 1L << 40,
            "hour" or "hours" => TimeSpan.MillisecondsPerHour,
            "day" or "days" => TimeSpan.MillisecondsPerDay,
            _ => throw new FormatException($"'{text}' has an unknown unit."),
        };
        return decimal.Parse(words[0], CultureInfo.InvariantCulture) * unit;
    }
}
