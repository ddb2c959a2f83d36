using System.Collections.Concurrent;
using System.Collections.Frozen;

namespace Baton.Core.Access;

/// <summary>A named user. It exists while it has a verifier.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Verifiers">At most one for each mechanism.</param>
public sealed record User(string Name, IReadOnlyList<ScramVerifier> Verifiers);

/// <summary>A cluster's users and ACLs at one moment, indexed for the checks of every request. Immutable.</summary>
public sealed class UserDirectory(IEnumerable<User> users, IEnumerable<Acl> acls)
{
    private readonly ILookup<string, Acl> _acls = acls.ToLookup(a => a.User, StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, Rights> _rights = new(StringComparer.Ordinal);

    /// <summary>No users and no ACLs.</summary>
    public static UserDirectory Empty { get; } = new([], []);

    /// <summary>The users by name.</summary>
    public IReadOnlyDictionary<string, User> Users { get; } = users.ToFrozenDictionary(u => u.Name, StringComparer.Ordinal);

    /// <summary>All ACLs.</summary>
    public IEnumerable<Acl> Acls => _acls.SelectMany(ofUser => ofUser);

    /// <summary>
    /// The rights of a user who has authenticated with <paramref name="keys"/>. Null once that password is no longer accepted: the user was
    /// removed, or the password was replaced.
    /// </summary>
    public Rights? RightsOf(string user, ScramKeys keys)
    {
        // A null, as from a failed ScramVerifier.Match, would equal a verifier's missing previous keys.
        ArgumentNullException.ThrowIfNull(keys);
        if (!Users.TryGetValue(user, out var known))
        {
            return null;
        }

        foreach (var verifier in known.Verifiers)
        {
            if (verifier.Current == keys || verifier.Previous == keys)
            {
                return RightsOfKnown(user);
            }
        }

        return null;
    }

    /// <summary>
    /// The rights of a token with these <see cref="TokenNames"/>. Any application of a tenant can get a token, so an ACL for every user
    /// applies only if it denies. A user that took such a name in an earlier version keeps its ACLs to itself.
    /// </summary>
    public Rights RightsOfToken(IEnumerable<string> names) =>
        new(names.Where(name => !Users.ContainsKey(name)).SelectMany(name => _acls[name]).Concat(_acls[Acl.Wildcard].Where(a => a.Deny)));

    /// <summary>As <see cref="RightsOf"/>, but a password that has taken the session over counts too. On null it must end.</summary>
    internal Rights? RightsOfSession(string user, ScramKeys keys, string sessionId)
    {
        foreach (var verifier in Users.GetValueOrDefault(user)?.Verifiers ?? [])
        {
            if (Keeps(verifier.Current) || Keeps(verifier.Previous))
            {
                return RightsOfKnown(user);
            }
        }

        return null;

        bool Keeps(ScramKeys? accepted) =>
            accepted?.StoredKey == keys.StoredKey || accepted?.SessionIds?.Contains(sessionId, StringComparison.Ordinal) == true;
    }

    private Rights RightsOfKnown(string user) =>
        _rights.GetOrAdd(user, static (name, all) => new Rights(all[name].Concat(all[Acl.Wildcard])), _acls);
}
