using System.CommandLine;
using System.Globalization;
using Baton.Core.Settings;

namespace Baton.Cli.Mirror;

/// <summary><c>--since</c>: a moment in the past, as an age or a time.</summary>
internal static class SinceOption
{
    private const string Name = "--since";
    private const string Forms = "an age such as 1h or 7d, or a past time such as 2026-12-24T18:00Z.";
    private const long MaxAgeMs = 50 * 365 * DurationText.Day;

    /// <summary>An option whose value needs the present time, so that an age can count by the cluster's clock.</summary>
    public static Option<Func<DateTimeOffset, DateTimeOffset>?> Create(string description) => new(Name)
    {
        Description = $"{description} Give {Forms}",
        HelpName = "time",
        CustomParser = given =>
        {
            var text = given.Tokens.Single().Value;
            if (DurationText.TryParse(text, null, out var ageMs, out _, MaxAgeMs) && ageMs > 0)
            {
                return now => now.AddMilliseconds(-ageMs);
            }

            // Without its year, a mistyped age such as 1.5 would pass for a date.
            if (text is [_, _, _, _, '-', ..]
                && DateTimeOffset.TryParse(text, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var at)
                && at <= Machine.Time.GetUtcNow())
            {
                return _ => at;
            }

            given.AddError(SettingText.Line(Name, text, $"give {Forms}"));
            return null;
        },
    };
}
