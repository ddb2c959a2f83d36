using Baton.Core.Access;
using Baton.Kafka.Messages;

namespace Baton.Cli.Log.Import;

/// <summary>A source's ACLs as Baton can hold them. Where it cannot hold one exactly, the result allows less, never more.</summary>
/// <param name="Acls">Those that deny come first, so that a copy which is interrupted allows nothing that the source denies.</param>
/// <param name="Problems">Each ACL that is left out or made stricter, with the reason.</param>
internal sealed record ImportedAcls(IReadOnlyList<Acl> Acls, IReadOnlyList<string> Problems)
{
    private const string UserPrefix = "User:", AnyHost = "*";
    private const sbyte Allow = 3;

    /// <summary>Translates ACLs.</summary>
    /// <param name="source">All of the source.</param>
    /// <param name="topics">An ACL that allows something on topics must match one of these. Null selects all.</param>
    public static ImportedAcls Of(IEnumerable<AclCreation> source, IReadOnlyList<string>? topics)
    {
        var (acls, problems, lostDenies) = (new List<Acl>(), new List<string>(), new List<(Acl Acl, string Text)>());
        foreach (var entry in source.OrderBy(entry => entry.Permission == Allow).ThenBy(TextOf, StringComparer.Ordinal))
        {
            var acl = AclOf(entry);
            if (acl is { Deny: false, Resource: AclResource.Topic } && topics?.Any(name => acl.Matches(acl.Resource, name)) == false)
            {
                continue;
            }

            if (ProblemOf(entry, acl) is { } problem)
            {
                problems.Add($"ACL \"{TextOf(entry)}\" is not copied: {problem}");
                lostDenies.AddRange(acl.Deny ? [(acl, TextOf(entry))] : []);
            }
            else if (!acl.Deny && lostDenies.Find(deny => Restricts(deny.Acl, acl)).Text is { } lost)
            {
                problems.Add($"ACL \"{TextOf(entry)}\" is not copied: it would allow more without \"{lost}\"");
            }
            else
            {
                acls.Add(acl);
                problems.AddRange(entry.Host == AnyHost ? [] : [$"ACL \"{TextOf(entry)}\" applies to every host in Baton"]);
            }
        }

        return new([.. acls.Distinct()], problems);
    }

    /// <summary>The user that an ACL names. A principal of another type, such as a group, may stand for any user.</summary>
    public static string UserOf(AclCreation entry) => IsForUser(entry) ? entry.Principal[UserPrefix.Length..] : Acl.Wildcard;

    public static string TextOf(Acl acl) => TextOf(acl, UserPrefix + acl.User);

    private static string TextOf(AclCreation entry) =>
        TextOf(AclOf(entry), entry.Host == AnyHost ? entry.Principal : $"{entry.Principal} from {entry.Host}");

    private static string TextOf(Acl acl, string principal)
    {
        var resource = (int)acl.Resource switch { 6 => "DelegationToken", 7 => "User", _ => acl.Resource.ToString() };
        var operation = (int)acl.Operation switch
        {
            13 => "CreateTokens",
            14 => "DescribeTokens",
            15 => "TwoPhaseCommit",
            _ => acl.Operation.ToString(),
        };
        var name = acl.Pattern == AclPattern.Prefixed ? $"prefix {acl.Name}" : acl.Name;
        return $"{(acl.Deny ? "deny" : "allow")} {principal} {operation} on {resource} {name}";
    }

    private static bool IsForUser(AclCreation entry) => entry.Principal.StartsWith(UserPrefix, StringComparison.Ordinal);

    private static Acl AclOf(AclCreation e) => new(
        UserOf(e), (AclResource)e.ResourceType, e.Name, (AclPattern)e.PatternType, (AclOperation)e.Operation, Deny: e.Permission != Allow);

    private static string? ProblemOf(AclCreation entry, Acl acl) => acl switch
    {
        _ when !IsForUser(entry) => "Baton has only principals of type User",
        _ when !Enum.IsDefined(acl.Resource) || !Enum.IsDefined(acl.Operation) => "Baton has no such resource or operation",

        // One user can be denied on every host instead. For all users, that would lock out those that Baton has already.
        { Deny: false } or { User: Acl.Wildcard } when entry.Host != AnyHost => "Baton has no ACLs by host",
        { Deny: false } when TokenNames.IsReserved(acl.User) => "in Baton that name stands for Entra ID tokens",
        _ => UserForms.Check(acl)?.TrimEnd('.'),
    };

    /// <summary>Whether some request matches both.</summary>
    private static bool Restricts(Acl deny, Acl allow) =>
        deny.Resource == allow.Resource
        && (deny.User == allow.User || deny.User == Acl.Wildcard || allow.User == Acl.Wildcard)
        && (!Enum.IsDefined(deny.Pattern) || deny.Matches(allow.Resource, allow.Name) || allow.Matches(deny.Resource, deny.Name))
        && Enum.GetValues<AclOperation>().Any(operation => deny.Covers(operation) && allow.Covers(operation));
}
