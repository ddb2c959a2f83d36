using Baton.Cli.Runtime.Connections;

namespace Baton.Cli.Access.Login;

/// <summary>How a person logs in at a cluster. With neither a user nor an application, the token is in <c>BATON_TOKEN</c>.</summary>
/// <param name="User">A Baton user.</param>
/// <param name="Entra">The client id of Baton's application in Entra ID.</param>
/// <param name="PasswordFile">The file in <see cref="SavedPasswords"/>; without one the password comes from the environment.</param>
internal sealed record PersonalLogin(string? User = null, Guid? Entra = null, string? PasswordFile = null)
{
    /// <summary>The cluster's id at the login. With <see cref="Lineage"/> it identifies the cluster while that is down.</summary>
    public string? ClusterId { get; init; }

    /// <summary>See <see cref="Core.Access.LoginView.Lineage"/>.</summary>
    public Guid? Lineage { get; init; }

    /// <summary>Whether both log in as the same person.</summary>
    public bool IsLike(PersonalLogin? other) => other is not null && (User, Entra) == (other.User, other.Entra);

    /// <summary>For the list of clusters.</summary>
    public string Describe() =>
        User is not null ? $"login as user {User}" : $"login with {(Entra is null ? ClusterSecrets.TokenVariable : "Entra ID")}";

    /// <summary>Throws unless a password or a token may be sent to <paramref name="server"/>.</summary>
    public static void RequireTls(Uri server)
    {
        if (server.Scheme != Uri.UriSchemeHttps && !server.IsLoopback)
        {
            throw new CannotLookException(
                $"{server} has no TLS, so no password or access token is sent to it.", "Give its https address.");
        }
    }
}
