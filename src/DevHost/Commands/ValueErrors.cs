using System.CommandLine;
using System.CommandLine.Parsing;
using Baton.Core.Runtime.Settings;

namespace Baton.DevHost.Commands;

/// <summary>Errors for the values that the parser converts itself. Its own would name a .NET type, or an unexpected argument.</summary>
internal static class ValueErrors
{
    private const string Boolean = "give true or false.";

    /// <summary>The error's text, with the name, the value and what is expected.</summary>
    public static string TextOf(ParseError error)
    {
        Symbol? symbol = error.SymbolResult switch
        {
            OptionResult result => result.Option,
            ArgumentResult { Parent: OptionResult result } => result.Option,
            ArgumentResult result => result.Argument,
            _ => null,
        };
        return symbol is not null && error.SymbolResult!.Tokens is [var token] && Expected(symbol) is { } fix
            ? SettingText.Line(symbol.Name, token.Value, fix)
            : error.Message;
    }

    /// <summary>The error for a flag whose value is no boolean. The parser takes <c>--yes=no</c> for the flag and an argument.</summary>
    public static string? OfFlag(ParseResult parsed, IEnumerable<string> optionWords)
    {
        foreach (var word in optionWords)
        {
            if (word.Split(['=', ':'], 2) is [var name, var value] && !bool.TryParse(value, out _)
                && OptionNamed(parsed, name) is Option<bool> or Option<bool?>)
            {
                return SettingText.Line(name, value, Boolean);
            }
        }

        // Only an option with a third state is documented with a value.
        return parsed.Tokens.Zip(parsed.Tokens.Skip(1))
            .Where(pair => pair.First.Type == TokenType.Option && OptionNamed(parsed, pair.First.Value) is Option<bool?>
                && !bool.TryParse(pair.Second.Value, out _) && !pair.Second.Value.StartsWith('-'))
            .Select(pair => SettingText.Line(pair.First.Value, pair.Second.Value, Boolean))
            .FirstOrDefault();
    }

    private static Option? OptionNamed(ParseResult parsed, string name) =>
        TypedLine.OptionsInScope(parsed.CommandResult).Find(o => o.Name == name || o.Aliases.Contains(name, StringComparer.Ordinal));

    private static string? Expected(Symbol symbol) =>
        IsConverted<int>(symbol) ? "give a whole number of at most 9 digits, without separators."
        : IsConverted<long>(symbol) ? "give a whole number of at most 18 digits, without separators."
        : null;

    private static bool IsConverted<T>(Symbol symbol)
        where T : struct =>
        symbol is Option<T> { CustomParser: null } or Option<T?> { CustomParser: null }
            or Argument<T> { CustomParser: null } or Argument<T?> { CustomParser: null };
}
