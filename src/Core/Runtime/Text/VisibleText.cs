using System.Globalization;
using System.Text;

namespace Baton.Core.Runtime.Text;

/// <summary>Text that others chose, with every character that is not plainly visible written as <c>\uXXXX</c>.</summary>
public static class VisibleText
{
    /// <summary>The text on one line.</summary>
    public static string Of(string text)
    {
        if (!text.AsSpan().ContainsAnyExceptInRange(' ', '~'))
        {
            return text;
        }

        var escaped = new StringBuilder(text.Length);
        for (var i = 0; i < text.Length; i++)
        {
            if (char.IsSurrogatePair(text, i) && IsVisible(CharUnicodeInfo.GetUnicodeCategory(text, i)))
            {
                escaped.Append(text[i]).Append(text[++i]);
            }
            else if (IsVisible(CharUnicodeInfo.GetUnicodeCategory(text[i])))
            {
                escaped.Append(text[i]);
            }
            else
            {
                escaped.Append(CultureInfo.InvariantCulture, $"\\u{(int)text[i]:X4}");
            }
        }

        return escaped.ToString();
    }

    // Format characters turn text around, and separators break lines.
    private static bool IsVisible(UnicodeCategory category) => category is not (UnicodeCategory.Control or UnicodeCategory.Format
        or UnicodeCategory.LineSeparator or UnicodeCategory.ParagraphSeparator or UnicodeCategory.Surrogate or UnicodeCategory.PrivateUse
        or UnicodeCategory.OtherNotAssigned);
}
