using System.CommandLine;
using System.Globalization;
using Baton.Core.Runtime.Settings;

namespace Baton.Cli.Runtime.Text;

/// <summary>Options that are whole numbers, and say so in a sentence when they are not.</summary>
internal static class Number
{
    /// <summary>An option from 1 to <paramref name="most"/>.</summary>
    public static Option<int> Option(string name, string description, int byDefault, int most) => new(name)
    {
        Description = $"{description} 1 to {most}.",
        DefaultValueFactory = _ => byDefault,
        CustomParser = given =>
        {
            var text = given.Tokens.Single().Value;
            if (!int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) || number < 1 || number > most)
            {
                given.AddError(SettingText.Line(name, text, $"give a whole number from 1 to {most}."));
            }

            return number;
        },
    };
}
