using System.Text.RegularExpressions;

namespace Baton.Edge.Hosting;

/// <summary>Text for people to read, in which callers' own words may be.</summary>
public static partial class OneLine
{
    /// <summary>
    /// <paramref name="text"/> on one line: a space stands for line ends and control characters. What follows one could pass for an entry
    /// of its own, or change what a terminal shows.
    /// </summary>
    public static string Of(string text) => Breaks().Replace(text, " ");

    [GeneratedRegex(@"[\p{Cc}\u2028\u2029]+", RegexOptions.None, Timeout.Infinite)]
    private static partial Regex Breaks();
}
