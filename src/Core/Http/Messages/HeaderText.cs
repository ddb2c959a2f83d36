namespace Baton.Core.Http.Messages;

/// <summary>
/// Text that people write, as a header can carry it: as it is where it is plain ASCII, else in the form of RFC 8187
/// (<c>UTF-8''J%C3%BCrgen</c>). Not everybody between a client and Baton passes on other characters.
/// </summary>
public static class HeaderText
{
    private const string Mark = "UTF-8''";

    /// <summary>The header's value.</summary>
    public static string Of(string text)
    {
        ArgumentNullException.ThrowIfNull(text);
        return text.All(c => c is >= ' ' and <= '~') && text.Trim().Length == text.Length && !IsMarked(text)
            ? text
            : Mark + Uri.EscapeDataString(text);
    }

    /// <summary>The text of a header's value.</summary>
    public static string Read(string value)
    {
        ArgumentNullException.ThrowIfNull(value);
        return IsMarked(value) ? Uri.UnescapeDataString(value[Mark.Length..]) : value;
    }

    private static bool IsMarked(string value) => value.StartsWith(Mark, StringComparison.OrdinalIgnoreCase);
}
