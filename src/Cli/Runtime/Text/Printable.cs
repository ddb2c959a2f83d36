using System.Text;
using Baton.Core.Runtime.Text;
using Spectre.Console;

namespace Baton.Cli.Runtime.Text;

/// <summary>Texts that others chose, made safe for a terminal: no line of output and no escape sequence can be forged by them.</summary>
internal static class Printable
{
    /// <summary>In double quotes, with everything that is not plainly visible written as <c>\uXXXX</c>.</summary>
    public static string Quote(string? text) => text is null ? "-" : $"\"{Escape(text)}\"";

    /// <summary>The bytes as text in quotes; <c>…</c> follows when there are more than <paramref name="mostChars"/> characters.</summary>
    public static string Quote(ReadOnlySpan<byte> utf8, int mostChars)
    {
        // Four bytes a character at most: more need not be looked at.
        var text = Encoding.UTF8.GetString(utf8[..Math.Min(utf8.Length, mostChars * 4)]);
        var cut = text.Length > mostChars || utf8.Length > mostChars * 4;
        var end = Math.Min(text.Length, mostChars);
        end -= end > 0 && char.IsHighSurrogate(text[end - 1]) ? 1 : 0;
        return $"\"{Escape(text[..end])}\"{(cut ? "…" : string.Empty)}";
    }

    /// <summary>Without quotes: for names in sentences.</summary>
    public static string Escape(string text) =>
        VisibleText.Of(text.Replace(@"\", @"\\", StringComparison.Ordinal).Replace("\"", "\\\"", StringComparison.Ordinal));

    /// <summary>As a sentence of its own, on one line, in which quotes stay as they are.</summary>
    public static string Plain(string text) => VisibleText.Of(text);

    /// <summary>As a cell of a table: what looks like markup is text.</summary>
    public static string Cell(string text) => Markup.Escape(Plain(text));
}
