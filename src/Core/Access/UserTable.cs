using System.Collections.Immutable;

namespace Baton.Core.Access;

/// <summary>
/// The users and ACLs of the metadata, sorted so that equal states have equal snapshots. Immutable: a command that changes nothing returns
/// the same object.
/// </summary>
internal sealed class UserTable
{
    // Built on first use: a replay passes through many tables that nobody reads.
    private readonly Lazy<UserDirectory> _directory;

    private UserTable(long lsn, ImmutableSortedDictionary<string, User> users, ImmutableSortedSet<Acl> acls)
    {
        (Lsn, Users, Acls) = (lsn, users, acls);
        _directory = new(() => lsn == 0 ? UserDirectory.Empty : new UserDirectory(users.Values, acls));
    }

    public static UserTable Empty { get; } = new(
        0,
        ImmutableSortedDictionary.Create<string, User>(StringComparer.Ordinal),
        ImmutableSortedSet<Acl>.Empty.WithComparer(Comparer<Acl>.Create(Compare)));

    /// <summary>The LSN of the last change; 0 before the first.</summary>
    public long Lsn { get; }

    /// <summary>The users by name, each with its verifiers in the order of their mechanisms.</summary>
    public ImmutableSortedDictionary<string, User> Users { get; }

    public ImmutableSortedSet<Acl> Acls { get; }

    public UserDirectory Directory => _directory.Value;

    public static UserTable Of(UsersView view) =>
        new(view.Lsn, Empty.Users.SetItems(view.Users.Select(u => KeyValuePair.Create(u.Name, u))), Empty.Acls.Union(view.Acls));

    public UsersView ToView() => new(Lsn, [.. Users.Values], [.. Acls]);

    public UserTable Put(long lsn, PutUser command)
    {
        var old = Users.GetValueOrDefault(command.Name)?.Verifiers ?? [];
        ScramVerifier[] verifiers = [.. command.Verifiers.UnionBy(old, v => v.Mechanism).OrderBy(v => v.Mechanism)];
        return verifiers.SequenceEqual(old) ? this : new(lsn, Users.SetItem(command.Name, new User(command.Name, verifiers)), Acls);
    }

    public UserTable Delete(long lsn, DeleteUser command)
    {
        if (command.Mechanism is null)
        {
            return new(lsn, Users.Remove(command.Name), Acls.Except(Acls.Where(a => a.User == command.Name)));
        }

        ScramVerifier[] left = [.. Users[command.Name].Verifiers.Where(v => v.Mechanism != command.Mechanism)];
        return new(lsn, left.Length == 0 ? Users.Remove(command.Name) : Users.SetItem(command.Name, new User(command.Name, left)), Acls);
    }

    public UserTable Add(long lsn, IReadOnlyList<Acl> acls) => acls.All(Acls.Contains) ? this : new(lsn, Users, Acls.Union(acls));

    public UserTable Remove(long lsn, IReadOnlyList<Acl> acls) => acls.Any(Acls.Contains) ? new(lsn, Users, Acls.Except(acls)) : this;

    private static int Compare(Acl a, Acl b) =>
        string.CompareOrdinal(a.User, b.User) is not 0 and var byUser ? byUser
        : a.Resource != b.Resource ? a.Resource - b.Resource
        : string.CompareOrdinal(a.Name, b.Name) is not 0 and var byName ? byName
        : (a.Pattern, a.Operation, a.Deny).CompareTo((b.Pattern, b.Operation, b.Deny));
}
