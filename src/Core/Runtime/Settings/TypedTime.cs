using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Text.RegularExpressions;

namespace Baton.Core.Runtime.Settings;

/// <summary>A moment that a person has typed, in the CLI or the status page. docs/reference/times.md lists the spellings.</summary>
/// <param name="At">The moment, to the millisecond, with the offset in which it was given.</param>
public sealed partial record TypedTime(DateTimeOffset At)
{
    private const string Forms = "give a time such as 10:30, 2026-12-24T08:00 or 2026-12-24T09:00+01:00, or an age such as 5m.";
    private const long MaxAgeMs = 50 * 365 * DurationText.Day;
    private const RegexOptions Options = RegexOptions.ExplicitCapture | RegexOptions.IgnoreCase | RegexOptions.CultureInvariant;

    /// <summary>The same text means another moment later: it is an age, or lacks its date.</summary>
    public bool IsRelative { get; init; }

    /// <summary>It is a date or a time of day without a zone, so one was assumed.</summary>
    public bool LacksZone { get; init; }

    /// <summary>It is a time of day, which was taken for today's.</summary>
    public bool LacksDay { get; init; }

    /// <summary>Parses what was typed.</summary>
    /// <param name="text">The text.</param>
    /// <param name="context">What the text does not say.</param>
    /// <param name="time">The moment.</param>
    /// <param name="fix">What to type instead, for <see cref="SettingText.Line"/>.</param>
    public static bool TryParse(
        string text, TimeContext context, [NotNullWhen(true)] out TypedTime? time, [NotNullWhen(false)] out string? fix)
    {
        ArgumentNullException.ThrowIfNull(text);
        ArgumentNullException.ThrowIfNull(context);
        text = DirectionMarks().Replace(text, "");
        text = string.Join(' ', text.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries));
        var problem = Forms;
        try
        {
            time = ParseUnixTime(text) ?? ParseAge(text, context.Now, ref problem) ?? ParseDate(text, context, ref problem);
        }
        catch (ArgumentException)
        {
            // An offset of over 14 hours, or a moment outside the years 1 to 9999.
            time = null;
        }

        time = time is null ? null : time with { At = time.At.AddTicks(-(time.At.Ticks % TimeSpan.TicksPerMillisecond)) };
        fix = time is null ? problem : null;
        return time is not null;
    }

    private static TypedTime? ParseUnixTime(string text) =>
        text.Length is 10 or 13 && long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number)
            ? new(DateTimeOffset.FromUnixTimeMilliseconds(text.Length == 10 ? number * 1_000 : number))
            : null;

    private static TypedTime? ParseAge(string text, DateTimeOffset now, ref string problem)
    {
        if (text.Equals("now", StringComparison.OrdinalIgnoreCase))
        {
            return new(now) { IsRelative = true };
        }

        var age = Age().Match(text);
        var duration = age.Groups["duration"].Value;
        if (DurationText.TryParse(duration, null, out var ms, out var fix, MaxAgeMs))
        {
            return new(now.AddMilliseconds(age.Groups["ahead"].Success ? ms : -ms)) { IsRelative = true };
        }

        // It is a duration, but an ambiguous or too long one.
        problem = DurationText.TryParse(duration.ToLowerInvariant(), null, out _, out _) ? fix : problem;
        return null;
    }

    private static TypedTime? ParseDate(string text, TimeContext context, ref string problem)
    {
        var (zoneText, day) = (Zone().Match(text), Day().Match(text));
        var zone = zoneText.Success ? ZoneOf(zoneText, context.LocalZone) : context.AssumedZone;
        var today = TimeZoneInfo.ConvertTime(context.Now, zone).Date;
        var rest = Day().Replace(Zone().Replace(text, " ", count: 1), " ", count: 1).Trim();
        if (WithYearFirst(rest, context) is not { } ordered)
        {
            problem = "its day and month could be swapped, so give a time such as 2026-12-24T08:00.";
            return null;
        }

        rest = ordered;
        var isTimeOfDay = TimeOfDay().IsMatch(rest);
        var lacksYear = !Year().IsMatch(rest);
        if (day.Success || isTimeOfDay)
        {
            var days = day.Groups["yesterday"].Success ? -1 : day.Groups["tomorrow"].Success ? 1 : 0;
            rest = isTimeOfDay || rest.Length == 0 ? FormattableString.Invariant($"{today.AddDays(days):yyyy-MM-dd} {rest}") : "";
        }
        else if (lacksYear)
        {
            // Without a month's name, a mistyped age such as 1.5 would pass for a date.
            rest = Month().IsMatch(rest) ? FormattableString.Invariant($"{today.Year} {rest}") : "";
        }

        // After a T, .NET demands two digits for the hour. Browsers print September as Sept.
        rest = IsoSeparator().Replace(rest, " ").Replace("Sept ", "Sep ", StringComparison.OrdinalIgnoreCase);
        return TryParseWithoutZone(rest, out var wall)
            ? new(new DateTimeOffset(wall, zone.GetUtcOffset(wall)))
            {
                IsRelative = lacksYear,
                LacksZone = !zoneText.Success,
                LacksDay = isTimeOfDay && !day.Success,
            }
            : null;
    }

    /// <summary>Rewrites a date in numbers that has its year last. Null if its day and month could be swapped.</summary>
    private static string? WithYearFirst(string text, TimeContext context)
    {
        var date = YearLastDate().Match(text);
        if (!date.Success)
        {
            return text;
        }

        var first = int.Parse(date.Groups["first"].Value, CultureInfo.InvariantCulture);
        var second = int.Parse(date.Groups["second"].Value, CultureInfo.InvariantCulture);
        var isAmbiguous = first <= 12 && second <= 12 && first != second;
        if (isAmbiguous && !context.IsMonthFirst && !InvariantDateTime().IsMatch(text))
        {
            return null;
        }

        var order = first > 12 ? "${year}-${second}-${first}" : "${year}-${first}-${second}";
        return YearLastDate().Replace(text, order, count: 1);
    }

    // The second form is that of Unix's `date`.
    private static bool TryParseWithoutZone(string text, out DateTime wall) =>
        DateTime.TryParse(text, CultureInfo.InvariantCulture, DateTimeStyles.AdjustToUniversal, out wall)
            ? wall.Kind == DateTimeKind.Unspecified
            : DateTime.TryParseExact(
                text, "ddd MMM d HH:mm:ss yyyy", CultureInfo.InvariantCulture, DateTimeStyles.AllowInnerWhite, out wall);

    private static TimeZoneInfo ZoneOf(Match zone, TimeZoneInfo local)
    {
        var offset = new TimeSpan(NumberOf("hours"), NumberOf("minutes"), 0);
        return zone.Groups["local"].Success ? local : TimeContext.ZoneAt(zone.Groups["sign"].Value == "-" ? -offset : offset);

        int NumberOf(string name) => int.Parse($"0{zone.Groups[name].Value}", CultureInfo.InvariantCulture);
    }

    [GeneratedRegex(
        @"^((?<ahead>in |(now ?)?\+)(?<duration>.+)|(now ?)?-(?<duration>.+)|(?<duration>.+?)( ago)?)\z", Options, Timeout.Infinite)]
    private static partial Regex Age();

    // A bare offset must follow a time or a whole date. `baton wal dump` prints a tick's counter after the Z.
    [GeneratedRegex(
        @"(?<local>\blocal( time)?\b)|(?<![a-z])(Z(\+[0-9]+)?|UTC|GMT)(?![a-z]| ?[+-])"
            + @"|((?<![a-z])(UTC|GMT)|(?<=:[0-9]{2}([.,][0-9]+)?|[0-9] ?[ap]m|^[0-9]{4}-[0-9]{2}-[0-9]{2}))"
            + @" ?(?<sign>[+-])(?<hours>[0-9]{1,2})(:?(?<minutes>[0-5][0-9]))?( UTC)?(?= |\z)",
        Options,
        Timeout.Infinite)]
    private static partial Regex Zone();

    [GeneratedRegex(@"\b((?<yesterday>yesterday)|today|(?<tomorrow>tomorrow))\b,?( at\b)?", Options, Timeout.Infinite)]
    private static partial Regex Day();

    [GeneratedRegex(@"^[0-9]{1,2}((:[0-9]{2}){1,2}([.,][0-9]+)?( ?[ap]m)?| ?[ap]m)\z", Options, Timeout.Infinite)]
    private static partial Regex TimeOfDay();

    [GeneratedRegex(@"(?<![0-9.,])[0-9]{4}(?![0-9])", Options, Timeout.Infinite)]
    private static partial Regex Year();

    [GeneratedRegex("(?<=[0-9])T(?=[0-9])", Options, Timeout.Infinite)]
    private static partial Regex IsoSeparator();

    [GeneratedRegex(@"\b(jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec)", Options, Timeout.Infinite)]
    private static partial Regex Month();

    [GeneratedRegex(
        @"(?<=^|[ ,])(?<first>[0-9]{1,2})(\. |[/. -])(?<second>[0-9]{1,2})(\. |[/. -])(?<year>[0-9]{4})(?![0-9])",
        Options,
        Timeout.Infinite)]
    private static partial Regex YearLastDate();

    // What .NET prints in the invariant and US cultures, with the month first.
    [GeneratedRegex("^[0-9]{1,2}/[0-9]{1,2}/[0-9]{4} [0-9]{1,2}:[0-9]{2}:[0-9]{2}", Options, Timeout.Infinite)]
    private static partial Regex InvariantDateTime();

    // Windows puts these invisible characters into the dates that it displays.
    [GeneratedRegex(@"[\u200E\u200F\u202A-\u202E]", Options, Timeout.Infinite)]
    private static partial Regex DirectionMarks();
}
