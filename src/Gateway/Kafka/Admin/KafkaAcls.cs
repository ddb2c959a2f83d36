using Baton.Core.Access;
using Baton.Core.Runtime.Text;
using Baton.Kafka;
using Baton.Kafka.Messages;

namespace Baton.Gateway.Kafka.Admin;

/// <summary>Translates between Kafka's ACLs and Baton's. Version 0 of each request has no pattern type, and means LITERAL.</summary>
internal static class KafkaAcls
{
    private const string UserPrefix = "User:";
    private const string AnyHost = "*";

    // Kafka's numbers. 0 is UNKNOWN in each of its enums, and 1 is ANY.
    private const sbyte Any = 1;
    private const sbyte MatchPattern = 2;
    private const sbyte Deny = 2;
    private const sbyte Allow = 3;
    private const sbyte LastResource = 7;
    private const sbyte LastOperation = 14;

    public static AdminResult InvalidFilter { get; } =
        new(KafkaError.InvalidRequest, "The filter has an unknown resource type, pattern type, operation or permission type.");

    private static sbyte PermissionOf(Acl acl) => acl.Deny ? Deny : Allow;

    public static AclEntry EntryOf(Acl acl) => new(UserPrefix + acl.User, AnyHost, (sbyte)acl.Operation, PermissionOf(acl));

    public static DeletedAcl Deleted(Acl a) => new(
        KafkaError.None,
        null,
        (sbyte)a.Resource,
        a.Name,
        (sbyte)a.Pattern,
        UserPrefix + a.User,
        AnyHost,
        (sbyte)a.Operation,
        PermissionOf(a));

    private static string? UserOf(string principal) =>
        principal.StartsWith(UserPrefix, StringComparison.Ordinal) ? principal[UserPrefix.Length..] : null;

    public static (Acl Acl, string? Problem) Parse(AclCreation c, short version)
    {
        var user = UserOf(c.Principal);
        var pattern = version == 0 ? AclPattern.Literal : (AclPattern)c.PatternType;
        var acl = new Acl(user ?? "", (AclResource)c.ResourceType, c.Name, pattern, (AclOperation)c.Operation, c.Permission == Deny);
        var problem = c switch
        {
            _ when user is null => $"Invalid principal '{Names.Shown(c.Principal)}': give User:<name>, or User:* for every user.",
            { Host: not AnyHost } => $"Invalid host '{Names.Shown(c.Host)}': Baton has no ACLs by host, so give *.",
            { Permission: not (Allow or Deny) } => "Invalid permission type: give ALLOW or DENY.",
            _ => UserForms.Check(acl),
        };
        return (acl, problem);
    }

    /// <summary>Null if the filter is invalid.</summary>
    public static Func<Acl, bool>? Matcher(AclFilter f, short version)
    {
        var pattern = version == 0 ? (sbyte)AclPattern.Literal : f.PatternType;
        if (f.ResourceType is < Any or > LastResource || pattern is < Any or > (sbyte)AclPattern.Prefixed
            || f.Operation is < Any or > LastOperation || f.Permission is < Any or > Allow)
        {
            return null;
        }

        var user = f.Principal is null ? null : UserOf(f.Principal);
        return acl => (f.ResourceType == Any || f.ResourceType == (sbyte)acl.Resource)
            && (pattern is Any or MatchPattern || pattern == (sbyte)acl.Pattern)
            && (f.Name is null || (pattern == MatchPattern ? acl.Matches(acl.Resource, f.Name) : f.Name == acl.Name))
            && (f.Principal is null || user == acl.User)
            && f.Host is null or AnyHost
            && (f.Operation == Any || f.Operation == (sbyte)acl.Operation)
            && (f.Permission == Any || f.Permission == PermissionOf(acl));
    }
}
