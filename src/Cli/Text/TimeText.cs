using System.Globalization;
using Baton.Core.Settings;

namespace Baton.Cli.Text;

/// <summary>The times that options take. A time without a zone is UTC, and one without a date is today in its zone.</summary>
internal static class TimeText
{
    private static readonly string[] Formats = ["yyyy-MM-dd", "yyyy-MM-dd'T'H:mmK", "yyyy-MM-dd'T'H:mm:ss.FFFFFFFK"];

    /// <summary>Parses the value of <paramref name="option"/>.</summary>
    /// <exception cref="CannotLookException">It is no time.</exception>
    public static DateTimeOffset Parse(string option, string text)
    {
        // A space may stand for the T, as in the times that baton prints.
        var iso = text.Trim().Replace(' ', 'T');
        if (TryParse(iso, out var time))
        {
            return time;
        }

        // Not "the last such time": a local time that was given without its zone would silently become yesterday's.
        return TryParse($"2000-01-01T{iso}", out time)
            ? new DateTimeOffset(Machine.Time.GetUtcNow().ToOffset(time.Offset).Date + time.TimeOfDay, time.Offset)
            : throw new CannotLookException(
                SettingText.Line(option, text, "give a time such as 10:30, 2026-12-24T08:00 or 2026-12-24T09:00:00.000+01:00."),
                "See --help.");
    }

    /// <summary>In UTC, to the millisecond.</summary>
    public static string Exact(DateTimeOffset time) =>
        time.UtcDateTime.ToString("yyyy-MM-dd'T'HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture);

    private static bool TryParse(string text, out DateTimeOffset time) =>
        DateTimeOffset.TryParseExact(text, Formats, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out time);
}
