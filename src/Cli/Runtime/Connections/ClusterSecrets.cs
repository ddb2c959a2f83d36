using Baton.Cli.Runtime.Text;
using Baton.Core.Runtime.Settings;

namespace Baton.Cli.Runtime.Connections;

/// <summary>What opens a cluster. Comes from a file or from the environment, never from an argument, which others could read.</summary>
/// <param name="FunctionKey">For what looks, and for what any operator may do.</param>
/// <param name="AdminKey">For promotions and for removing nodes. Opens everything that the function key opens.</param>
/// <param name="ClientSecret">For what nodes and the gateway are asked: topics, groups, how far channels are.</param>
/// <param name="ReplicationSecret">What the cluster asks of one that replicates to it. Only a file can say it.</param>
internal sealed record ClusterSecrets(string? FunctionKey, string? AdminKey, string? ClientSecret, string? ReplicationSecret = null)
{
    /// <summary>The environment variables.</summary>
    public const string FunctionKeyVariable = "BATON_FUNCTION_KEY", AdminKeyVariable = "BATON_ADMIN_KEY", ClientSecretVariable =
        "BATON_CLIENT_SECRET";

    /// <summary>The variable with an access token.</summary>
    public const string TokenVariable = "BATON_TOKEN";

    /// <summary>An access token, which takes the place of the client secret and of a missing key. It expires, so no file has it.</summary>
    public static string? Token => Variable(TokenVariable);

    /// <summary>The password of a personal login.</summary>
    public string? Password { get; init; }

    /// <summary>Where they came from, for messages.</summary>
    public string Origin { get; private init; } = $"{FunctionKeyVariable}, {AdminKeyVariable} and {ClientSecretVariable}";

    /// <summary>Those of a profile.</summary>
    /// <exception cref="CannotLookException">Its file cannot be used.</exception>
    public static ClusterSecrets Of(string? file) => file is null
        ? new ClusterSecrets(Variable(FunctionKeyVariable), Variable(AdminKeyVariable), Variable(ClientSecretVariable))
        : Parse(PrivateFile.Read(file), file);

    /// <summary>Those of a secrets file's text.</summary>
    /// <exception cref="CannotLookException">It is invalid.</exception>
    public static ClusterSecrets Parse(string text, string file)
    {
        if (JsonFile.TryParse<ClusterSecrets>(text, out var read, out var problem) && (read.FunctionKey ?? read.AdminKey) is not null)
        {
            return new(Clean(read.FunctionKey), Clean(read.AdminKey), Clean(read.ClientSecret), Clean(read.ReplicationSecret))
            {
                Origin = file,
            };
        }

        throw new CannotLookException(
            Printable.Plain($"{file} is not a valid secrets file: {problem ?? "it has neither functionKey nor adminKey."}"),
            "It must be JSON: {\"functionKey\": \"…\", \"adminKey\": \"…\", \"clientSecret\": \"…\"}.");
    }

    // What comes from a file has a line break behind it.
    private static string? Clean(string? secret) => secret?.Trim() is { Length: > 0 } value ? value : null;

    private static string? Variable(string name) => Clean(Machine.Variable(name));
}
