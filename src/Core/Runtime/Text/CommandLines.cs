using System.Text;

namespace Baton.Core.Runtime.Text;

/// <summary>Command lines of <c>baton</c>, quoted for bash and zsh. Clients choose the names in them.</summary>
public static class CommandLines
{
    /// <summary>A command of two words, such as <c>topics alter</c>, for the resource <paramref name="name"/>.</summary>
    public static string Of(string command, string name, params IEnumerable<string> options) => string.Join(
        ' ', name is ['-', ..] ? ["baton", command, .. options, "--", Quote(name)] : (string[])["baton", command, Quote(name), .. options]);

    /// <summary>An option with its value.</summary>
    public static string Option(string option, string value) => $"{option}{(value is ['-', ..] ? '=' : ' ')}{Quote(value)}";

    private static string Quote(string word)
    {
        if (word is [not '=', ..] && word.All(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '_' or '-' or ':' or ',' or '=' or '/'))
        {
            return word;
        }

        // Any other character may be invisible, or end the line.
        return word.All(c => c is >= ' ' and <= '~' || char.IsLetterOrDigit(c))
            ? $"'{word.Replace("'", @"'\''", StringComparison.Ordinal)}'"
            : $"$'{string.Concat(Encoding.UTF8.GetBytes(word).Select(Escaped))}'";

        static string Escaped(byte b) => char.IsAsciiLetterOrDigit((char)b) ? $"{(char)b}" : $"\\x{b:x2}";
    }
}
