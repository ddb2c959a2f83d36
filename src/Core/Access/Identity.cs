namespace Baton.Core.Access;

/// <summary>An authenticated caller, and what its rights follow from. Only <see cref="IsSuperuser"/> exempts a caller from ACLs.</summary>
public sealed class Identity
{
    private readonly Func<UserDirectory, Rights?> _rightsIn;

    // Every request asks, and the directory seldom changes.
    private volatile Resolved? _last;

    private Identity(PrincipalKind kind, string name, Func<UserDirectory, Rights?> rightsIn, bool isSuperuser = false) =>
        (Principal, _rightsIn, IsSuperuser) = (new Principal(kind, name), rightsIn, isSuperuser);

    /// <summary>A caller that has not authenticated. It has no right.</summary>
    public static Identity Nobody { get; } = new(PrincipalKind.Nobody, "nobody", _ => new Rights([]));

    /// <summary>A holder of one of the cluster's secrets.</summary>
    public static Identity Superuser { get; } = new(PrincipalKind.Superuser, "superuser", _ => Rights.Superuser, isSuperuser: true);

    /// <summary>Who it is.</summary>
    public Principal Principal { get; }

    /// <summary>Its name in messages.</summary>
    public string Name => Principal.Name;

    /// <summary>Whether it has every right, whatever the ACLs say.</summary>
    public bool IsSuperuser { get; }

    /// <summary>The names by which ACLs apply to it: a user's name, or a token's object id and roles.</summary>
    public IReadOnlyList<string> AclNames { get => field ?? [Name]; private init; }

    /// <summary>When its token expires; null if it has none.</summary>
    public DateTimeOffset? ExpiresAt { get; private init; }

    /// <summary>The person to whom its token was issued, if the token says so. It may change, so no right follows from it.</summary>
    public string? SignInName { get; private init; }

    /// <summary>A named user whose password has matched <paramref name="keys"/>.</summary>
    public static Identity OfUser(string name, ScramKeys keys)
    {
        ArgumentNullException.ThrowIfNull(keys);
        var sessionId = keys.Sessions()[0];
        return new(PrincipalKind.User, name, users => users.RightsOfSession(name, keys, sessionId));
    }

    /// <summary>The bearer of a valid token.</summary>
    /// <param name="id">Its object id.</param>
    /// <param name="roles">Its app roles.</param>
    /// <param name="expiresAt">When the token expires.</param>
    /// <param name="superusers">The <see cref="TokenNames"/> that have every right.</param>
    /// <param name="signInName">See <see cref="SignInName"/>.</param>
    public static Identity OfToken(
        string id, IEnumerable<string> roles, DateTimeOffset expiresAt, IEnumerable<string> superusers, string? signInName = null)
    {
        string[] names = [TokenNames.OfId(id), .. roles.Select(TokenNames.OfRole)];
        var isSuperuser = names.Intersect(superusers, StringComparer.Ordinal).Any();
        return new(PrincipalKind.Token, names[0], users => isSuperuser ? Rights.Superuser : users.RightsOfToken(names), isSuperuser)
        {
            AclNames = names,
            ExpiresAt = expiresAt,
            SignInName = signInName,
        };
    }

    /// <summary>Its rights by these users and ACLs. Null once the user is removed, or its password is revoked.</summary>
    public Rights? RightsIn(UserDirectory users)
    {
        if (Principal.Kind != PrincipalKind.Token)
        {
            return _rightsIn(users);
        }

        return (_last is { } last && ReferenceEquals(last.Users, users) ? last : _last = new Resolved(users, _rightsIn(users))).Rights;
    }

    private sealed record Resolved(UserDirectory Users, Rights? Rights);
}
