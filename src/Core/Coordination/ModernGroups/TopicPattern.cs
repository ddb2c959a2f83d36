using System.Text;
using System.Text.RegularExpressions;

namespace Baton.Core.Coordination.ModernGroups;

/// <summary>
/// Compiles the RE2 pattern of a subscription, which must match a whole topic name. .NET's non-backtracking engine matches in linear time,
/// rejects backreferences and lookarounds as RE2 does, and bounds the automaton's size. What RE2 spells differently is rewritten first.
/// </summary>
internal static class TopicPattern
{
    private const RegexOptions Options = RegexOptions.NonBacktracking | RegexOptions.CultureInvariant | RegexOptions.ExplicitCapture;

    /// <summary>The regex, or why there is none.</summary>
    public static (Regex? Regex, string? Problem) Compile(string pattern)
    {
        try
        {
            // Parsed alone first: inside the anchors' group, "a)(b" would be valid.
            var rewritten = Rewrite(pattern);
            _ = new Regex(rewritten, RegexOptions.None, Regex.InfiniteMatchTimeout);
            return (new Regex($@"\A(?:{rewritten})\z", Options, Regex.InfiniteMatchTimeout), null);
        }
        catch (RegexParseException e)
        {
            return (null, $"it is not valid RE2 ({e.Error}).");
        }
        catch (NotSupportedException)
        {
            return (null, "it has a backreference, a lookaround or an atomic group, or its repetitions are too large.");
        }
    }

    private static string Rewrite(string pattern)
    {
        var result = new StringBuilder();
        var classBegan = -1;
        for (var i = 0; i < pattern.Length;)
        {
            var rest = pattern.AsSpan(i);
            var inClass = classBegan >= 0;
            var (length, text) = rest switch
            {
                ['\\', 'Q', .. var quoted] => quoted.IndexOf(@"\E", StringComparison.Ordinal) is >= 0 and var end
                    ? (end + 4, Regex.Escape(quoted[..end].ToString()))
                    : (rest.Length, Regex.Escape(quoted.ToString())),
                ['\\', 'p' or 'P', not '{', ..] => (3, $@"\{rest[1]}{{{rest[2]}}}"),
                ['\\', '_', ..] => (2, "_"),
                ['\\', _, ..] => (2, rest[..2].ToString()),
                ['[', ':', .. var name] when inClass && name.IndexOf(":]", StringComparison.Ordinal) is > 0 and var end
                    && PosixClass(name[..end]) is { } members => (end + 4, members),
                ['[', ..] when inClass => (1, @"\["),
                ['(', '?', 'P', '<', ..] when !inClass => (3, "(?"),
                _ => (1, rest[..1].ToString()),
            };

            // A bracket that comes first in a class is one of its members.
            classBegan = !inClass && rest[0] == '[' ? i + (rest is [_, '^', ..] ? 2 : 1)
                : inClass && rest[0] == ']' && i > classBegan ? -1
                : classBegan;
            result.Append(text);
            i += length;
        }

        return result.ToString();
    }

    // Only the characters of topic names matter.
    private static string? PosixClass(ReadOnlySpan<char> name) => name switch
    {
        "alnum" => "0-9A-Za-z",
        "alpha" => "A-Za-z",
        "digit" => "0-9",
        "lower" => "a-z",
        "upper" => "A-Z",
        "word" => "0-9A-Za-z_",
        "xdigit" => "0-9A-Fa-f",
        "punct" => @"._\-",
        "ascii" or "graph" or "print" => "!-~",
        "blank" or "cntrl" or "space" => @"\t",
        _ => null,
    };
}
