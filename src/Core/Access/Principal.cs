namespace Baton.Core.Access;

/// <summary>How a caller has authenticated.</summary>
public enum PrincipalKind
{
    /// <summary>It has not.</summary>
    Nobody,

    /// <summary>With one of the cluster's secrets, or on a listener that takes anonymous clients.</summary>
    Superuser,

    /// <summary>With a named user's password.</summary>
    User,

    /// <summary>With an access token.</summary>
    Token,
}

/// <summary>Who a caller is, whichever of its credentials it has used. Callers of different kinds are never equal.</summary>
/// <param name="Kind">How it has authenticated.</param>
/// <param name="Name">A user's name, or a token's <see cref="TokenNames.OfId"/>.</param>
public readonly record struct Principal(PrincipalKind Kind, string Name)
{
    /// <summary>As messages name it.</summary>
    public override string ToString() => Kind switch
    {
        PrincipalKind.Superuser => "superuser",
        PrincipalKind.User => $"user '{Name}'",
        PrincipalKind.Token => $"token of {Name}",
        _ => "nobody",
    };
}
