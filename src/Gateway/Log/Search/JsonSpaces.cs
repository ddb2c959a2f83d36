using System.Buffers;
using System.Text;

namespace Baton.Gateway.Log.Search;

/// <summary>Producers and the page put different spaces between JSON's tokens. So JSON is compared without them.</summary>
internal static class JsonSpaces
{
    private const string Punctuation = "{}[]:,";

    /// <summary>What JSON has outside its strings, beside spaces.</summary>
    private static readonly SearchValues<char> Tokens = SearchValues.Create($"{Punctuation}0123456789+-.Etruefalsn");

    public static bool LooksLikeJson(string text) => text.AsSpan().TrimStart(" \t\r\n\uFEFF") is ['{' or '[' or '"', ..];

    /// <summary>Whole JSON without the spaces outside its strings. Other text stays as it is.</summary>
    public static string Compact(string json) => json.Contains(' ', StringComparison.Ordinal) ? Compact(json, false) ?? json : json;

    /// <summary>
    /// How a piece of JSON may look in its compact form. The piece does not say whether it begins outside a string, inside one, or inside
    /// an escape. It may also be the unescaped content of a string.
    /// </summary>
    public static IEnumerable<string> FormsOf(string piece)
    {
        string?[] forms =
        [
            piece,
            Compact(piece, isInString: false),
            Compact(piece, isInString: true),
            piece is ['\\', .. var rest] && Compact(rest, isInString: true) is { } compact ? $"\\{compact}" : null,
            piece.Replace(@"\", @"\\", StringComparison.Ordinal).Replace("\"", "\\\"", StringComparison.Ordinal),
        ];
        return forms.OfType<string>().Where(form => form.Length > 0);
    }

    /// <summary>What a text must contain for its compact form to contain this piece. Spaces are dropped only beside punctuation.</summary>
    public static string[] UnbrokenPartsOf(string piece) => piece.Split([.. Punctuation], StringSplitOptions.RemoveEmptyEntries);

    /// <summary>Null if what would lie outside the strings is no JSON.</summary>
    private static string? Compact(string text, bool isInString)
    {
        var (compact, isEscaped, isAfterSpace) = (new StringBuilder(text.Length), false, false);
        foreach (var character in text.AsSpan().TrimStart('\uFEFF'))
        {
            if (isInString)
            {
                isInString = isEscaped || character != '"';
                isEscaped = !isEscaped && character == '\\';
            }
            else if (character is ' ' or '\t' or '\r' or '\n')
            {
                isAfterSpace = true;
                continue;
            }
            else if ((character != '"' && !Tokens.Contains(character)) || JoinsValues(character))
            {
                return null;
            }
            else
            {
                (isInString, isAfterSpace) = (character == '"', false);
            }

            compact.Append(character);
        }

        return compact.ToString();

        bool JoinsValues(char next) => isAfterSpace && compact.Length > 0
            && !Punctuation.Contains(compact[^1], StringComparison.Ordinal) && !Punctuation.Contains(next, StringComparison.Ordinal);
    }
}
