using Baton.Core.Access;
using Baton.Core.Metadata;

namespace Baton.Core.Pairs.Mirroring;

/// <summary>The commands that give a secondary exactly the users and ACLs of its primary.</summary>
internal static class UserSync
{
    /// <summary>Removals come first, so that no limit is exceeded on the way. ACLs that deny are created before those that allow.</summary>
    public static IEnumerable<MetadataCommand> Commands(UserTable own, UsersView primary)
    {
        var gone = own.Users.Keys.Except(primary.Users.Select(u => u.Name), StringComparer.Ordinal).ToHashSet(StringComparer.Ordinal);

        // DeleteUser takes the user's ACLs along. The primary may have kept them.
        var kept = own.Acls.Where(a => !gone.Contains(a.User)).ToList();
        return
        [
            .. gone.Select(name => new DeleteUser(name)),
            .. kept.Except(primary.Acls).OrderBy(a => a.Deny).Chunk(MetadataLimits.MaxAclsPerCommand).Select(acls => new DeleteAcls(acls)),
            .. primary.Users.SelectMany(user => Updates(own.Users.GetValueOrDefault(user.Name)?.Verifiers ?? [], user)),
            .. primary.Acls.Except(kept).OrderBy(a => !a.Deny).Chunk(MetadataLimits.MaxAclsPerCommand).Select(acls => new CreateAcls(acls)),
        ];
    }

    private static IEnumerable<MetadataCommand> Updates(IReadOnlyList<ScramVerifier> own, User theirs)
    {
        if (theirs.Verifiers.Except(own).Any())
        {
            yield return new PutUser(theirs.Name, theirs.Verifiers);
        }

        foreach (var mechanism in own.Select(v => v.Mechanism).Except(theirs.Verifiers.Select(v => v.Mechanism)))
        {
            yield return new DeleteUser(theirs.Name, mechanism);
        }
    }
}
