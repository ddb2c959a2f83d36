using Baton.Core.Metadata;

namespace Baton.Core.Access;

/// <summary>
/// The names by which ACLs apply to access tokens: <c>oid:ID</c> and <c>role:NAME</c>. They are stored and mirrored like the names of
/// users, so earlier versions keep them too. No new user may take one.
/// </summary>
public static class TokenNames
{
    private const string IdPrefix = "oid:";
    private const string RolePrefix = "role:";

    /// <summary>The name of the caller with this object id.</summary>
    public static string OfId(string id) => IdPrefix + id;

    /// <summary>The name of all callers with this app role.</summary>
    public static string OfRole(string role) => RolePrefix + role;

    /// <summary>Whether it names a role.</summary>
    public static bool IsRole(string name) => name.StartsWith(RolePrefix, StringComparison.Ordinal);

    /// <summary>Whether the name begins like one of these.</summary>
    public static bool IsReserved(string? name) =>
        name is not null && (name.StartsWith(IdPrefix, StringComparison.Ordinal) || name.StartsWith(RolePrefix, StringComparison.Ordinal));

    /// <summary>Whether a token can have this name, and an ACL too.</summary>
    public static bool IsValid(string name) =>
        IsReserved(name) && name is not (IdPrefix or RolePrefix) && UserForms.CheckName(name) is null;

    /// <summary>The problem with a command that gives a new user such a name, or null.</summary>
    public static string? CheckNewUser(MetadataCommand command, UserDirectory directory)
    {
        ArgumentNullException.ThrowIfNull(directory);
        return command is PutUser { Name: var name } && IsReserved(name) && !directory.Users.ContainsKey(name)
            ? $"A user's name cannot start with '{IdPrefix}' or '{RolePrefix}': in an ACL those name access tokens."
            : null;
    }
}
