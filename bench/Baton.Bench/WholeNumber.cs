using System.CommandLine;
using Baton.Core.Runtime.Settings;

namespace Baton.Bench;

/// <summary>Options that are whole numbers with bounds, which their descriptions say.</summary>
internal static class WholeNumber
{
    /// <summary>An option of <paramref name="least"/> to <paramref name="most"/>.</summary>
    public static Option<int> Option(string name, string description, int least, int most, Func<int> otherwise) =>
        DevHost.Commands.WholeNumber.Option(name, $"{description}, {least} to {most}.", otherwise(), least, most);

    /// <summary>An option that takes one or more such numbers.</summary>
    public static Option<int[]> List(string name, string description, int least, int most, int[] otherwise)
    {
        var option = new Option<int[]>(name)
        {
            Description = $"{description}, {least} to {most}.",
            DefaultValueFactory = _ => otherwise,
            AllowMultipleArgumentsPerToken = true,
        };
        option.Validators.Add(given =>
        {
            foreach (var wrong in given.Tokens.Where(t => !int.TryParse(t.Value, out var number) || number < least || number > most))
            {
                given.AddError(SettingText.Line(name, wrong.Value, $"give whole numbers from {least} to {most}."));
            }
        });
        return option;
    }
}
