using Baton.Core.Metadata;

namespace Baton.Core.Access;

/// <summary>
/// <c>baton users</c> stores one password as two verifiers, the twins. A write that revokes it for one mechanism must revoke it for both.
/// Verifiers cannot be compared across mechanisms, so each may be a twin unless it is <see cref="ScramVerifier.IsIndependent"/>.
/// </summary>
/// <remarks>
/// The salt does not tell: a rotation makes twins of any two verifiers, and keeps their salts. The rule adds plain commands to a write, so
/// stored logs replay as they did, and a secondary needs no rule.
/// </remarks>
public static class PasswordTwins
{
    /// <summary>The commands of one write, with the removal of each twin that they would leave behind.</summary>
    public static IReadOnlyList<MetadataCommand> Complete(
        IReadOnlyDictionary<string, User> users, IReadOnlyList<MetadataCommand> commands)
    {
        var changesByUser = commands.Where(command => UserOf(command) is not null).ToLookup(UserOf, StringComparer.Ordinal);
        if (changesByUser.Count == 0)
        {
            return commands;
        }

        var (completed, removals) = (new List<MetadataCommand>(), new List<DeleteUser>());
        foreach (var command in commands)
        {
            if (UserOf(command) is not { } name || !users.TryGetValue(name, out var user)
                || user.Verifiers.FirstOrDefault(v => !v.IsIndependent() && !changesByUser[name].Any(c => Changes(c, v))) is not { } twin)
            {
                completed.Add(command);
                continue;
            }

            var old = user.Verifiers.FirstOrDefault(v => v.Mechanism != twin.Mechanism);
            var (changed, revokes) = command switch
            {
                PutUser { Verifiers: [{ } added] } put when old is null && added.IsIndependent() =>
                    (put with { Verifiers = [added, twin.AsIndependent()] }, false),
                PutUser { Verifiers: [{ } next] } put when old is not null && !next.AcceptsPasswordsOf(old) =>
                    (put with { Verifiers = [next.KeepsSessionOf(old) ? next.AlsoKeepingSessionsOf(twin) : next] }, true),
                _ => (command, old is not null && command is DeleteUser),
            };
            completed.Add(changed);
            if (revokes)
            {
                removals.Add(new DeleteUser(name, twin.Mechanism));
            }
        }

        return [.. completed, .. removals.Distinct()];
    }

    /// <summary>The same for a state. A malformed command stays as it is, since the log rejects it.</summary>
    public static IReadOnlyList<MetadataCommand> Complete(MetadataState state, IReadOnlyList<MetadataCommand> commands) =>
        commands.OfType<PutUser>().Any(put => UserForms.Check(put) is not null) ? commands : Complete(state.UserTable.Users, commands);

    private static string? UserOf(MetadataCommand command) => command switch
    {
        PutUser put => put.Name,
        DeleteUser delete => delete.Name,
        _ => null,
    };

    private static bool Changes(MetadataCommand command, ScramVerifier verifier) => command switch
    {
        PutUser put => put.Verifiers.Any(v => v.Mechanism == verifier.Mechanism),
        DeleteUser delete => delete.Mechanism is null || delete.Mechanism == verifier.Mechanism,
        _ => false,
    };
}
