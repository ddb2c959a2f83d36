using System.CommandLine;
using System.CommandLine.Parsing;
using Baton.Core.Runtime.Settings;

namespace Baton.DevHost.Commands;

/// <summary>Options that take a duration between two bounds, in the forms of <see cref="DurationText"/>.</summary>
public static class DurationOption
{
    private const string HelpName = "duration";

    /// <summary>An option that is null when it is left out.</summary>
    /// <param name="name">Its name.</param>
    /// <param name="description">Its help, to which the bounds are appended.</param>
    /// <param name="bareUnit">The unit of a number that has none, in milliseconds; null requires a unit.</param>
    /// <param name="leastMs">The shortest duration.</param>
    /// <param name="mostMs">The longest duration.</param>
    public static Option<TimeSpan?> Create(string name, string description, long? bareUnit, long leastMs, long mostMs) => new(name)
    {
        Description = $"{description} {Range(bareUnit, leastMs, mostMs)}",
        HelpName = HelpName,
        CustomParser = given => TimeSpan.FromMilliseconds(Parse(given, name, bareUnit, leastMs, mostMs)),
    };

    /// <summary>An option of 1 to <paramref name="most"/> whole seconds. A number without a unit is seconds.</summary>
    public static Option<int> Seconds(string name, string description, int byDefault, int most) => new(name)
    {
        Description = $"{description} {Range(DurationText.Second, DurationText.Second, most * DurationText.Second)}",
        HelpName = HelpName,
        DefaultValueFactory = _ => byDefault,
        CustomParser = given =>
        {
            var milliseconds = Parse(given, name, DurationText.Second, DurationText.Second, most * DurationText.Second);
            if (milliseconds % DurationText.Second != 0)
            {
                given.AddError(SettingText.Line(name, given.Tokens.Single().Value, "give a whole number of seconds."));
            }

            return (int)(milliseconds / DurationText.Second);
        },
    };

    private static long Parse(ArgumentResult given, string name, long? bareUnit, long leastMs, long mostMs)
    {
        var text = given.Tokens.Single().Value;
        if (DurationText.TryParse(text, bareUnit, out var milliseconds, out _, mostMs) && milliseconds >= leastMs)
        {
            return milliseconds;
        }

        given.AddError(SettingText.Line(name, text, $"give {Range(bareUnit, leastMs, mostMs)}"));
        return 0;
    }

    private static string Range(long? bareUnit, long leastMs, long mostMs) =>
        $"{DurationText.Format(leastMs)} to {DurationText.Format(mostMs)}" + bareUnit switch
        {
            DurationText.Millisecond => "; a number without a unit is milliseconds.",
            DurationText.Second => "; a number without a unit is seconds.",
            DurationText.Minute => "; a number without a unit is minutes.",
            _ => ", with a unit: s, m, h or d.",
        };
}
