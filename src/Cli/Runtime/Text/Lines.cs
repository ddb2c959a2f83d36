using System.Globalization;
using Spectre.Console;

namespace Baton.Cli.Runtime.Text;

/// <summary>
/// How commands that ask a cluster print: columns without borders, so that a line is a thing, for people and for <c>grep</c>.
/// </summary>
internal static class Lines
{
    /// <summary>A table with these headings; none where there are none.</summary>
    public static Table Columns(params string[] headings)
    {
        var table = new Table().Border(TableBorder.None);
        foreach (var heading in headings)
        {
            table.AddColumn($"[grey]{heading}[/]");
        }

        table.ShowHeaders = headings.Any(h => h.Length > 0);
        return table;
    }

    /// <summary>A span as people say it: 350 ms, 4.2 s, 3 min, 2 h, 5 d.</summary>
    public static string Span(double milliseconds) => milliseconds switch
    {
        < 1_000 => string.Create(CultureInfo.InvariantCulture, $"{Math.Max(0, milliseconds):0} ms"),
        < 120_000 => string.Create(CultureInfo.InvariantCulture, $"{milliseconds / 1_000:0.#} s"),
        < 7_200_000 => string.Create(CultureInfo.InvariantCulture, $"{milliseconds / 60_000:0} min"),
        < 172_800_000 => string.Create(CultureInfo.InvariantCulture, $"{milliseconds / 3_600_000:0} h"),
        _ => string.Create(CultureInfo.InvariantCulture, $"{milliseconds / 86_400_000:0} d"),
    };

    /// <summary>A size as people say it: 512 B, 4.2 KiB, 64 GiB.</summary>
    public static string Bytes(long bytes)
    {
        string[] units = ["B", "KiB", "MiB", "GiB", "TiB", "PiB", "EiB"];
        var unit = bytes < 1 ? 0 : (int)long.Log2(bytes) / 10;
        return string.Create(CultureInfo.InvariantCulture, $"{bytes / Math.Pow(1_024, unit):0.#} {units[unit]}");
    }

    /// <summary>The time since a moment: 4.2 s ago.</summary>
    public static string Ago(DateTimeOffset then, DateTimeOffset now) => $"{Span((now - then).TotalMilliseconds)} ago";

    /// <summary>A number alone.</summary>
    public static string Number(long value) => value.ToString(CultureInfo.InvariantCulture);

    /// <summary>A number with its noun: 1 channel, 2 channels.</summary>
    public static string Count(long number, string noun) =>
        string.Create(CultureInfo.InvariantCulture, $"{number} {noun}{(number == 1 ? "" : "s")}");
}
