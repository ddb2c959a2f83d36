using System.Globalization;
using Baton.Core.Runtime.Settings;

namespace Baton.Cli.Runtime.Text;

/// <summary>Parses the options that take a moment, and says on standard error what it has understood. Without a zone, it is UTC.</summary>
internal static class TimeText
{
    /// <summary>For an option's description.</summary>
    public const string Examples = "such as 5m, 10:30, 'yesterday 23:50' or 2026-12-24T08:00. UTC, unless it has a zone.";

    /// <summary>Parses an option that is about the past.</summary>
    /// <remarks>A time in the future gets a hint, but is returned: this machine's clock may be behind the cluster's.</remarks>
    /// <param name="option">Its name.</param>
    /// <param name="text">Its value.</param>
    /// <param name="now">The present, if not by this machine's clock.</param>
    /// <exception cref="CannotLookException">It is no time.</exception>
    public static DateTimeOffset Parse(string option, string text, DateTimeOffset? now = null)
    {
        var context = ContextAt(now ?? Machine.Time.GetUtcNow());
        var time = Read(option, text, context);
        Say(option, text, time.At, FutureHint(time, context) ?? (time.IsRelative ? RepeatHint(option, time.At) : null));
        return time.At;
    }

    /// <summary>Parses the time for which something is scheduled. Released versions take <c>12/01/2026</c> there as December 1.</summary>
    /// <exception cref="CannotLookException">It is no time.</exception>
    public static DateTimeOffset ParseScheduled(string option, string text)
    {
        var context = ContextAt(Machine.Time.GetUtcNow()) with { IsMonthFirst = true };
        var at = Read(option, text, context).At;
        Say(option, text, at, at > context.Now ? null : "That is in the past. Give a time such as 'in 2h' or 'tomorrow 03:00'.");
        return at;
    }

    public static TimeContext ContextAt(DateTimeOffset now) => new(now, TimeZoneInfo.Utc, Machine.Time.LocalTimeZone);

    /// <summary>What may have been meant by a time in the future; null for any other.</summary>
    public static string? FutureHint(TypedTime time, TimeContext context)
    {
        if (time.At <= context.Now)
        {
            return null;
        }

        var hint = $"That is {Lines.Span((time.At - context.Now).TotalMilliseconds)} in the future.";
        if (time.LacksZone)
        {
            // West of UTC, the local day may be the one before.
            var offset = context.LocalZone.GetUtcOffset(time.At.DateTime);
            var local = new DateTimeOffset(time.At.DateTime, offset).AddDays(time.LacksDay && offset < TimeSpan.Zero ? -1 : 0);
            hint += local <= context.Now
                ? $" If you meant local time, give {Shortest(local)}."
                : " A time without a zone is UTC.";
        }

        return time.LacksDay ? $"{hint} If you meant yesterday, give {Shortest(time.At.AddDays(-1))}." : hint;
    }

    /// <summary>In UTC, to the millisecond.</summary>
    public static string Exact(DateTimeOffset time) =>
        time.UtcDateTime.ToString("yyyy-MM-dd'T'HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture);

    public static string RepeatHint(string option, DateTimeOffset at) => $"To repeat it with the same time, give {option} {Exact(at)}";

    /// <summary>Says which moment an option's value stands for.</summary>
    public static void Say(string option, string text, DateTimeOffset at, string? hint)
    {
        var local = TimeZoneInfo.ConvertTime(at, Machine.Time.LocalTimeZone);
        var moment = FormattableString.Invariant(
            $"{at.UtcDateTime:yyyy-MM-dd HH:mm:ss.FFF} UTC (local: {local:yyyy-MM-dd HH:mm:ss.FFF zzz})");
        Machine.Error.WriteLine($"{option} {Printable.Plain(text)} is {moment}. {hint}".TrimEnd());
    }

    private static TypedTime Read(string option, string text, TimeContext context) =>
        TypedTime.TryParse(text, context, out var time, out var fix)
            ? time
            : throw new CannotLookException(SettingText.Line(option, text, fix), "See --help.");

    private static string Shortest(DateTimeOffset time) => time.ToString(
        time.Offset == TimeSpan.Zero ? "yyyy-MM-dd'T'HH:mm:ss.FFF'Z'" : "yyyy-MM-dd'T'HH:mm:ss.FFFzzz", CultureInfo.InvariantCulture);
}
