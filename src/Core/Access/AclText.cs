namespace Baton.Core.Access;

/// <summary>An ACL without its user as one argument of a command, such as <c>deny:Read:Topic:Prefixed:orders</c>.</summary>
public static class AclText
{
    /// <summary>The text of an ACL.</summary>
    public static string Of(Acl acl)
    {
        ArgumentNullException.ThrowIfNull(acl);
        return $"{(acl.Deny ? "deny" : "allow")}:{acl.Operation}:{acl.Resource}:{acl.Pattern}:{acl.Name}";
    }

    /// <summary>The ACL of a text; null if that is malformed.</summary>
    public static Acl? Parse(string user, string text) =>
        text?.Split(':', 5) is [("allow" or "deny") and var effect, var operation, var resource, var pattern, var name]
        && (Named<AclResource>(resource), Named<AclPattern>(pattern), Named<AclOperation>(operation)) is ({ } kind, { } match, { } action)
            ? new Acl(user, kind, name, match, action, effect == "deny")
            : null;

    private static T? Named<T>(string name)
        where T : struct, Enum =>
        Enum.GetNames<T>().Contains(name, StringComparer.OrdinalIgnoreCase) ? Enum.Parse<T>(name, ignoreCase: true) : null;
}
