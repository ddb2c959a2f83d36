using System.Text;

namespace Baton.Core.Runtime.Text;

/// <summary>The notation of a message's key. No two keys look the same, so a key as it is shown can be typed again.</summary>
public static class KeyText
{
    /// <summary>What stands for a key or value that is null, and for one without bytes.</summary>
    public const string Null = "(null)", Empty = "(empty)";

    /// <summary>Stands for a space at the start or the end. Quotes would not do: a key that is a JSON string has them already.</summary>
    private const char Padding = '␣';

    /// <summary>Letters and symbols that are drawn as a blank: Hangul's fillers, the empty Braille cell and the grapheme joiner.</summary>
    private const string Blanks = "\u115F\u1160\u3164\uFFA0\u2800\u034F";

    /// <summary>
    /// Plain text as it is, with its padding marked, and anything else in hex. Text that looks like a key in hex is in double quotes.
    /// </summary>
    public static string Of(byte[]? key)
    {
        if (key is not [_, ..])
        {
            return key is null ? Null : Empty;
        }

        var text = Encoding.UTF8.GetString(key);
        if (NeedsHex(key))
        {
            return PayloadText.Hex(key);
        }

        return IsKeyInHex(text) ? $"\"{text}\"" : ReplaceAtEnds(text, ' ', Padding);
    }

    /// <summary>The key that <see cref="Of"/> shows like this. Any other text stands for itself.</summary>
    public static byte[]? Parse(string text) => text switch
    {
        Null => null,
        Empty => [],
        ['"', .. var quoted, '"'] when IsKeyInHex(quoted) => Encoding.UTF8.GetBytes(quoted),
        _ => IsKeyInHex(text) ? PayloadText.ParseHex(text) : Encoding.UTF8.GetBytes(ReplaceAtEnds(text, Padding, ' ')),
    };

    private static string ReplaceAtEnds(string text, char old, char replacement)
    {
        var start = text.TrimEnd(old);
        return start.TrimStart(old).PadLeft(start.Length, replacement).PadRight(text.Length, replacement);
    }

    private static bool LooksLikePadding(char character) =>
        char.IsWhiteSpace(character) || character == Padding || Blanks.Contains(character, StringComparison.Ordinal);

    private static bool IsKeyInHex(string text) => PayloadText.ParseHex(text) is { } bytes && NeedsHex(bytes);

    private static bool NeedsHex(byte[] key)
    {
        if (PayloadText.IsBinary(key))
        {
            return true;
        }

        var text = Encoding.UTF8.GetString(key);
        if (text.Trim(' ') is [_, ..] inner && (LooksLikePadding(inner[0]) || LooksLikePadding(inner[^1])))
        {
            return true;
        }

        return VisibleText.Of(text) != text || text is Null or Empty || (text is ['"', .. var quoted, '"'] && IsKeyInHex(quoted));
    }
}
