using Baton.Core.Access;

namespace Baton.Core.Monitoring.Audit;

/// <summary>Who made a change.</summary>
/// <param name="Principal">The authenticated caller. Anything that the caller says of itself follows in parentheses.</param>
/// <param name="Reason">Why, if that is known.</param>
public sealed record Author(string Principal, string? Reason = null)
{
    /// <summary>The reason for a topic that a client created by using it. The metadata leader may refuse that.</summary>
    public const string AutoCreation = "auto-creation";

    /// <summary>A secondary that follows <paramref name="primary"/>, and does not know who made the change there.</summary>
    public static Author Mirroring(string primary) => new($"mirroring from cluster {primary}");

    /// <summary>The author of a mirrored change, as <paramref name="primary"/> has named it.</summary>
    public static Author AtPrimary(string principal, string primary) => new($"{principal} at cluster {primary}");

    /// <summary>A client of <paramref name="protocol"/> that has logged in. A client's only secret is the client secret.</summary>
    public static string Client(Principal principal, string protocol) => principal.Kind switch
    {
        PrincipalKind.Superuser => $"the client secret over {protocol}",

        // A quote in a name must not end it.
        PrincipalKind.User => $"user '{Escaped(principal.Name)}' over {protocol}",
        _ => $"{principal} over {protocol}",
    };

    /// <summary>
    /// What a caller says of itself, as one word. Every principal has a space, and the word can close no parenthesis and open no quote.
    /// </summary>
    public static string Claim(string text) => string.Concat(
        text.Select(c => (char.IsLetterOrDigit(c) && !LooksLikePunctuation(c)) || "@.,:/+=#-".Contains(c) ? c : '_'));

    // Unicode counts some apostrophes and the blank Hangul fillers as letters.
    private static bool LooksLikePunctuation(char c) =>
        c is (>= '\u02B0' and <= '\u02FF') or '\u115F' or '\u1160' or '\u3164' or '\uFFA0';

    private static string Escaped(string name) =>
        name.Replace(@"\", @"\\", StringComparison.Ordinal).Replace("'", @"\'", StringComparison.Ordinal);
}
