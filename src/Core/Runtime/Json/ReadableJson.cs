using System.Globalization;
using System.Text.Json;
using System.Text.RegularExpressions;

namespace Baton.Core.Runtime.Json;

/// <summary>A message's JSON as people read it. Serializers escape umlauts, apostrophes and emoji, which JSON does not require.</summary>
internal static partial class ReadableJson
{
    /// <summary>Whether the bytes are one JSON object, array or string.</summary>
    public static bool IsJson(ReadOnlySpan<byte> utf8)
    {
        utf8 = utf8.StartsWith("\uFEFF"u8) ? utf8[3..] : utf8;
        if (utf8.TrimStart(" \t\r\n"u8) is not [(byte)'{' or (byte)'[' or (byte)'"', ..])
        {
            return false;
        }

        try
        {
            var reader = new Utf8JsonReader(utf8);
            return reader.Read() && reader.TrySkip() && !reader.Read();
        }
        catch (JsonException)
        {
            return false;
        }
    }

    /// <summary>Equivalent JSON on one line, with only the escapes that it needs. The text may be cut off anywhere.</summary>
    public static string Of(string json) => EscapeOrLineBreak().Replace(json, found => found.Value switch
    {
        ['\\', 'u', ..] escapes => Unescape(escapes),
        @"\/" => "/",
        ['\\', _] escape => escape,
        _ => "",
    });

    private static string Unescape(string escapes)
    {
        var text = string.Concat(escapes.Split(@"\u")[1..].Select(code => (char)int.Parse(code, NumberStyles.HexNumber, null)));
        return text switch
        {
            "\"" or "\\" => $"\\{text}",
            [var single] when single < ' ' || char.IsSurrogate(single) => escapes,
            _ => text,
        };
    }

    // A string of valid JSON has neither line breaks nor tabs.
    [GeneratedRegex(
        @"\\u[dD][89abAB][0-9a-fA-F]{2}\\u[dD][c-fC-F][0-9a-fA-F]{2}|\\u[0-9a-fA-F]{4}|\\.|[\t\r\n][ \t\r\n]*",
        RegexOptions.None,
        Timeout.Infinite)]
    private static partial Regex EscapeOrLineBreak();
}
