using System.Text.Json.Serialization;

namespace Baton.Core.Access;

/// <summary><c>GET /metadata/users</c>: all users with their verifiers, and all ACLs.</summary>
/// <param name="Lsn">Of their last change; 0 if there never was a user or an ACL.</param>
/// <param name="Users">By name.</param>
/// <param name="Acls">By user, resource and name.</param>
public sealed record UsersView(long Lsn, IReadOnlyList<User> Users, IReadOnlyList<Acl> Acls)
{
    /// <summary>The salts and keys are empty, since the caller is not a superuser.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool HidesKeys { get; init; }

    /// <summary>What Kafka's DescribeAcls and DescribeUserScramCredentials show, and which passwords are being rotated.</summary>
    public UsersView WithoutKeys()
    {
        var none = new ScramKeys("", "");
        return new(Lsn, [.. Users.Select(user => new User(user.Name, [.. user.Verifiers.Select(Emptied)]))], Acls) { HidesKeys = true };

        ScramVerifier Emptied(ScramVerifier v) => new(v.Mechanism, v.Iterations, "", none, v.Previous is null ? null : none);
    }
}
