using Baton.Core.Access;
using Baton.Core.Restore;

namespace Baton.Core.Tests.Restore;

/// <summary>Topic <c>payroll</c> is restored as <c>old</c>. An ACL is written as its user, a space, and its text.</summary>
public sealed class RestoreRightsTests
{
    [Theory]
    [InlineData("ann", "ann deny:Read:Topic:Literal:payroll")]
    [InlineData("ann", "ann deny:All:Topic:Prefixed:pay", "ann deny:Read:Topic:Literal:payroll")]
    [InlineData("* role:audit", "* deny:Read:Topic:Literal:payroll", "role:audit deny:Read:Topic:Prefixed:p")]
    [InlineData("", "ann deny:Read:Topic:Literal:*")]
    [InlineData("", "ann deny:Read:Topic:Literal:payroll", "ann deny:All:Topic:Prefixed:o")]
    [InlineData("", "ann deny:Write:Topic:Literal:payroll", "ann deny:Read:Group:Literal:payroll", "ann allow:Read:Topic:Literal:payroll")]
    public void The_new_name_is_denied_to_all_who_are_denied_the_original(string denied, params string[] acls)
    {
        var denies = RightsOf(acls).Denies;

        Assert.Equal(denied, string.Join(' ', denies.Select(acl => acl.User)));
        Assert.DoesNotContain(denies, acl => AclText.Of(acl) != "deny:Read:Topic:Literal:old");
    }

    [Theory]
    [InlineData("have the rights to read old: ann.", "ann allow:Read:Topic:Prefixed:o")]
    [InlineData("have the rights to read old: ann, bob.", "* allow:Read:Topic:Literal:old")]
    [InlineData("`baton users grant role:pay --read --topic old`", "role:pay allow:All:Topic:Prefixed:pay")]
    [InlineData("old: ann. An ACL denies", "ann allow:Read:Topic:Literal:*", "ann deny:Read:Topic:Literal:old")]
    [InlineData("denies them old too: bob.", "* allow:Read:Topic:Literal:*", "bob deny:Read:Topic:Literal:payroll")]
    public void A_warning_names_who_gains_or_loses_the_right_to_read(string warning, params string[] acls) =>
        Assert.Contains(warning, Assert.Single(RightsOf(acls).Warnings()), StringComparison.Ordinal);

    [Fact]
    public void Nothing_is_said_if_both_names_have_the_same_readers() =>
        Assert.Empty(RightsOf("ann allow:Read:Topic:Literal:*").Warnings());

    private static RestoreRights RightsOf(params string[] acls) => new(
        new UserDirectory([new("ann", []), new("bob", [])], acls.Select(acl => AclText.Parse(acl.Split(' ')[0], acl.Split(' ')[1])!)),
        "payroll",
        "old");
}
