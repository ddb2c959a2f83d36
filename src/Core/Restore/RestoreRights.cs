using Baton.Core.Access;
using Baton.Core.Metadata;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Text;

namespace Baton.Core.Restore;

/// <summary>
/// Who may read a topic that is restored under another name. ACLs match names, so the write that creates the copy also denies its name to
/// everyone who is denied the original. A restore grants nothing: it only reports who gains or loses the right to read.
/// </summary>
/// <param name="users">The users and ACLs before the restore.</param>
/// <param name="source">The original's Kafka name.</param>
/// <param name="target">The copy's Kafka name.</param>
public sealed class RestoreRights(UserDirectory users, string source, string target)
{
    /// <summary>The deny ACLs that the copy's name lacks.</summary>
    public IReadOnlyList<Acl> Denies { get; } =
    [
        .. DeniedOn(users, source).Except(DeniedOn(users, target), StringComparer.Ordinal).Order(StringComparer.Ordinal)
            .Select(user => new Acl(user, AclResource.Topic, target, AclPattern.Literal, AclOperation.Read, Deny: true)),
    ];

    /// <summary>
    /// Why a channel cannot be read; null if it can. An unfinished copy is incomplete, and no ACL of the original covers its temporary
    /// name. That holds for its channels too while this node does not know their topic.
    /// </summary>
    public static ApiError? CheckRead(MetadataState state, string channel)
    {
        var topic = state.FindPartition(channel)?.Topic;
        if (topic is not null && topic.Lifecycle.UnfinishedRun is null)
        {
            return null;
        }

        var name = topic is null ? PartitionChannels.OwnerOf(channel)?.Topic : topic.KafkaName;
        if (name is not null && RestoreRun.IsStagingName(name))
        {
            return ApiError.Conflict($"topic {name} is the temporary copy of a restore, and cannot be read");
        }

        return topic is null ? null : new ApiError(ApiErrorCode.Unavailable, $"topic {name} is being restored: retry after that");
    }

    /// <summary>The commands that create <see cref="Denies"/>.</summary>
    public IEnumerable<MetadataCommand> Commands() => Denies.Chunk(MetadataLimits.MaxAclsPerCommand).Select(acls => new CreateAcls(acls));

    /// <summary>The command lines that create them, each in backticks.</summary>
    public string DenyLines() =>
        InWords.Few([.. Denies.Select(acl => $"`{CommandLines.Of("users grant", acl.User, $"--acl {AclText.Of(acl)}")}`")]);

    /// <summary>How the right to read the copy differs from the right to read the original.</summary>
    public IEnumerable<string> Warnings()
    {
        if (Denies.Count > 0)
        {
            var denied = Denies.Select(acl => acl.User == Acl.Wildcard ? "every user" : acl.User);
            yield return $"Denied {source}, so an ACL denies them {target} too: {InWords.Few([.. denied])}.";
        }

        var changes = ChangedReaders();
        if (changes[true].ToList() is [_, ..] gaining)
        {
            yield return $"These cannot read {source}, but have the rights to read {target}: {InWords.Few(gaining)}. "
                + "To prevent that, choose a name that their ACLs do not match.";
        }

        if (changes[false].ToList() is [_, ..] losing)
        {
            var deniedCopy = DeniedOn(users, target).ToList();
            var grants = losing.Where(name => !deniedCopy.Contains(name) && !deniedCopy.Contains(Acl.Wildcard))
                .Select(name => $"`{CommandLines.Of("users grant", name, "--read", CommandLines.Option("--topic", target))}`").ToList();
            yield return $"These can read {source}, but lack the rights to read {target}: {InWords.Few(losing)}. "
                + (grants.Count > 0 ? $"To grant them, run {InWords.Few(grants)}." : "An ACL denies them that name.");
        }
    }

    private static IEnumerable<string> DeniedOn(UserDirectory users, string topic) => users.Acls
        .Where(acl => acl.Deny && acl.Covers(AclOperation.Read) && acl.Matches(AclResource.Topic, topic)).Select(acl => acl.User);

    /// <summary>The users, object ids and roles that can read only one of the two, by whether that is the copy.</summary>
    private ILookup<bool, string> ChangedReaders()
    {
        var acls = users.Acls.Concat(Denies).Where(acl => acl.Matches(AclResource.Topic, source) || acl.Matches(AclResource.Topic, target))
            .ToList();
        var names = users.Users.Keys.Union(acls.Select(acl => acl.User).Where(TokenNames.IsReserved), StringComparer.Ordinal);
        return (from name in names.Order(StringComparer.Ordinal)
                let rights = new Rights(acls.Where(acl => acl.AppliesTo(name)))
                let readsCopy = rights.Allow(AclOperation.Read, AclResource.Topic, target)
                where readsCopy != rights.Allow(AclOperation.Read, AclResource.Topic, source)
                select (Name: name, ReadsCopy: readsCopy)).ToLookup(reader => reader.ReadsCopy, reader => reader.Name);
    }
}
