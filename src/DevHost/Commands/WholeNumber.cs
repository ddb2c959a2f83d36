using System.CommandLine;
using System.CommandLine.Parsing;
using System.Globalization;
using Baton.Core.Runtime.Settings;

namespace Baton.DevHost.Commands;

/// <summary>Options that take a whole number between two bounds, and name both where they are given something else.</summary>
internal static class WholeNumber
{
    /// <summary>An option that has a default.</summary>
    public static Option<int> Option(string name, string description, int byDefault, int least, int most) => new(name)
    {
        Description = description,
        DefaultValueFactory = _ => byDefault,
        CustomParser = given => Parse(given, name, least, most),
    };

    /// <summary>An option that is null when it is left out.</summary>
    public static Option<int?> Optional(string name, string description, int least = int.MinValue, int most = int.MaxValue) => new(name)
    {
        Description = description,
        CustomParser = given => Parse(given, name, least, most),
    };

    private static int Parse(ArgumentResult given, string name, int least, int most)
    {
        var text = given.Tokens.Single().Value;
        if (!int.TryParse(text, NumberStyles.Integer, CultureInfo.InvariantCulture, out var number) || number < least || number > most)
        {
            given.AddError(SettingText.Line(name, text, $"give a whole number from {least} to {most}."));
        }

        return number;
    }
}
