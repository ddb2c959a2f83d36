using System.Text.RegularExpressions;

namespace Baton.Cli.Kafka;

/// <summary>Reads <c>sasl.jaas.config</c>: a login module, a flag, options, and a semicolon.</summary>
internal static partial class JaasConfig
{
    private const string Example =
        "Write org.apache.kafka.common.security.scram.ScramLoginModule required username=\"…\" password=\"…\"; with straight quotes, "
        + "and end each line but the last with a backslash.";

    /// <summary>The login that it describes. No error shows any of its text.</summary>
    /// <exception cref="CannotLookException">It is malformed, or for another kind of login.</exception>
    public static SaslLogin Read(Property property, string mechanism)
    {
        var tokens = Token().Matches(property.Value).Where(token => !token.Groups["comment"].Success).ToList();
        if (tokens is [.., { Value: ";" }])
        {
            tokens.RemoveAt(tokens.Count - 1);
        }

        if (tokens is not [var module, var flag, .. var rest]
            || flag.Value.ToUpperInvariant() is not ("REQUIRED" or "REQUISITE" or "SUFFICIENT" or "OPTIONAL"))
        {
            throw property.Invalid("does not begin with a login module and 'required'", Example);
        }

        // The package differs where Kafka's client is shaded, as in Flink and Databricks.
        if (module.Value.Split('.')[^1] is not ("PlainLoginModule" or "ScramLoginModule"))
        {
            throw property.Invalid("has a login module that is not supported", "Use PlainLoginModule or ScramLoginModule.");
        }

        var options = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var option in rest.Chunk(3))
        {
            if (option is not [var name, { Value: "=" }, var value] || TextOf(name) is not { } key || TextOf(value) is not { } text)
            {
                throw property.Invalid("has an option that is not name=\"value\"", Example);
            }

            options[key] = text;
        }

        if (options.GetValueOrDefault("username", "") is not { Length: > 0 } user || !options.TryGetValue("password", out var password))
        {
            throw property.Invalid("lacks the username or the password", Example);
        }

        return new SaslLogin(mechanism, user, password)
        {
            IsDelegationToken = string.Equals(options.GetValueOrDefault("tokenauth"), "true", StringComparison.OrdinalIgnoreCase),
        };
    }

    private static string? TextOf(Match token)
    {
        if (token.Groups["quoted"] is { Success: true } quoted)
        {
            return Escape().Replace(quoted.Value, escape => Unescaped(escape.Value[1..]).ToString());
        }

        return token.Groups["word"].Success ? token.Value : null;
    }

    // The escapes of Java's StreamTokenizer, with which Kafka reads the value.
    private static char Unescaped(string escape) => escape[0] switch
    {
        >= '0' and <= '7' => (char)Convert.ToInt32(escape, 8),
        'a' => '\a',
        'b' => '\b',
        'f' => '\f',
        'n' => '\n',
        'r' => '\r',
        't' => '\t',
        'v' => '\v',
        var other => other,
    };

    // Comments that never close take quadratic time.
    [GeneratedRegex(
        """(?<comment>//[^\n]*|/\*.*?\*/)|"(?<quoted>(\\.|[^"\\])*)"|'(?<quoted>(\\.|[^'\\])*)'|(?<word>[^\s=;"'“”„‘’]+)|\S""",
        RegexOptions.ExplicitCapture | RegexOptions.Singleline,
        matchTimeoutMilliseconds: 5_000)]
    private static partial Regex Token();

    [GeneratedRegex(
        @"\\([0-3][0-7]{2}|[0-7]{1,2}|.)", RegexOptions.ExplicitCapture | RegexOptions.Singleline, Timeout.Infinite)]
    private static partial Regex Escape();
}
