using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Text;

namespace Baton.Core.Access;

/// <summary>The 403 of a node or a gateway. It names the missing rights, and the command that grants them.</summary>
public static class Denial
{
    private const int MaxRights = 10;

    /// <summary>Names as many of the rights as fit, since a shortened detail would have a broken command.</summary>
    /// <param name="user">The caller's name in ACLs.</param>
    /// <param name="missing">At least one right.</param>
    /// <param name="rights">What the caller has, if that is known.</param>
    public static ApiError Of(string user, IReadOnlyList<RequiredRight> missing, Rights? rights)
    {
        if (missing.FirstOrDefault(right => right.ReservedAction is not null) is { } reserved)
        {
            return new(ApiErrorCode.Forbidden, $"user {user} may not {reserved.ReservedAction}: no ACL allows that, only a superuser may");
        }

        var named = missing.Distinct().Take(MaxRights).ToList();
        var details = Enumerable.Range(1, named.Count).Select(count => named[..count])
            .Select(some => $"{Needs(user, some)}. {Fix(user, some, rights)}");
        var whole = details.LastOrDefault(detail => detail.Length <= ApiError.MaxDetailLength);
        return new(ApiErrorCode.Forbidden, whole ?? Needs(user, named[..1]));
    }

    private static string Needs(string user, List<RequiredRight> missing) =>
        $"user {user} needs the {(missing.Count == 1 ? "right" : "rights")} {string.Join(", ", missing.Select(right => right.Describe()))}";

    private static string Fix(string user, List<RequiredRight> missing, Rights? rights)
    {
        var acls = missing.Select(right => right.AclFor(user)).OfType<Acl>().ToList();
        if (acls.Count < missing.Count)
        {
            return "An ACL needs the name that Kafka clients use: see `baton users --help`.";
        }

        if (rights is not null && missing.Find(right => right.IsDeniedIn(rights)) is { } denied)
        {
            return $"An ACL denies {denied.Describe()}, and overrides every grant. `baton users show` lists the ACLs.";
        }

        var options = acls.Select(acl => CommandLines.Option("--acl", AclText.Of(acl)));
        return $"An administrator can run `{CommandLines.Of("users grant", user, options)}`.";
    }
}
