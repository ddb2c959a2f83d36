using Baton.Core.Access;

namespace Baton.Core.Tests.Access;

/// <summary>ACLs are written as text: a leading ! denies, and a trailing ~ makes the name a prefix.</summary>
public sealed class RightsTests
{
    [Theory]
    [InlineData("", "orders", false)]
    [InlineData("orders", "orders", true)]
    [InlineData("orders", "Orders", false)]
    [InlineData("orders", "orders2", false)]
    [InlineData("*", "orders", true)]
    [InlineData("ord*", "orders", false)]
    [InlineData("ord~", "orders", true)]
    [InlineData("orders~", "orders", true)]
    [InlineData("orders.~", "orders", false)]
    [InlineData("*~", "orders", false)]
    [InlineData("orders !*", "orders", false)]
    [InlineData("!o~ orders", "orders", false)]
    [InlineData("* !orders", "orders", false)]
    [InlineData("* !orders", "prices", true)]
    [InlineData("!orders", "prices", false)]
    public void A_name_needs_an_ACL_that_allows_it_and_none_that_denies_it(string acls, string topic, bool allowed) =>
        Assert.Equal(allowed, Of(acls).Allow(AclOperation.Write, AclResource.Topic, topic));

    [Theory]
    [InlineData(AclOperation.Read, "Read Describe")]
    [InlineData(AclOperation.Write, "Write Describe")]
    [InlineData(AclOperation.Delete, "Delete Describe")]
    [InlineData(AclOperation.Alter, "Alter Describe")]
    [InlineData(AclOperation.AlterConfigs, "DescribeConfigs AlterConfigs")]
    [InlineData(AclOperation.Create, "Create")]
    [InlineData(AclOperation.Describe, "Describe")]
    [InlineData(AclOperation.DescribeConfigs, "DescribeConfigs")]
    [InlineData(AclOperation.All, "Read Write Create Delete Alter Describe ClusterAction DescribeConfigs AlterConfigs IdempotentWrite")]
    public void Allowing_an_operation_implies_what_it_does_in_Kafka(AclOperation operation, string allowed) =>
        Assert.Equal(allowed, string.Join(' ', Allowed(new Rights([Parse("t", operation)]))));

    [Fact]
    public void Denying_an_operation_denies_no_other_unless_it_is_All()
    {
        var all = Parse("t", AclOperation.All);

        Assert.Equal([AclOperation.Read], Allowed(Rights.Superuser).Except(Allowed(new Rights([all, Parse("!t", AclOperation.Read)]))));
        Assert.Equal([AclOperation.Read], Allowed(new Rights([Parse("t", AclOperation.Read), Parse("!t", AclOperation.Describe)])));
        Assert.Empty(Allowed(new Rights([Parse("t", AclOperation.Read), Parse("!t", AclOperation.All)])));
    }

    [Fact]
    public void An_ACL_is_about_one_kind_of_resource()
    {
        var onTopics = new Rights([Parse("*", AclOperation.All)]);
        var onCluster = new Rights([Parse(Acl.ClusterName, AclOperation.All) with { Resource = AclResource.Cluster }]);

        Assert.False(onTopics.Allow(AclOperation.Read, AclResource.Group, "t"));
        Assert.False(onTopics.AllowOnAny(AclOperation.Read, AclResource.Group));
        Assert.False(onTopics.AllowOnCluster(AclOperation.Alter));
        Assert.True(onCluster.AllowOnCluster(AclOperation.Alter));
        Assert.Empty(Allowed(onCluster));
    }

    [Theory]
    [InlineData("", false)]
    [InlineData("orders", true)]
    [InlineData("orders !orders", false)]
    [InlineData("orders !ord~", false)]
    [InlineData("orders prices !ord~", true)]
    [InlineData("ord~ !ord", true)]
    [InlineData("ord~ !orders~", true)]
    [InlineData("ord~ !ord~", false)]
    [InlineData("ord~ !o~", false)]
    [InlineData("ord~ !*", false)]
    [InlineData("* !o~", true)]
    [InlineData("* !*~", true)]
    [InlineData("* !*", false)]
    public void Something_is_allowed_unless_all_that_is_allowed_is_denied(string acls, bool allowed) =>
        Assert.Equal(allowed, Of(acls).AllowOnAny(AclOperation.Write, AclResource.Topic));

    [Fact]
    public void Only_the_superuser_needs_no_ACL()
    {
        Assert.True(Rights.Superuser.AllowOnCluster(AclOperation.Alter));
        Assert.True(Rights.Superuser.AllowOnAny(AclOperation.Write, AclResource.Topic));
        Assert.False(new Rights([]).IsSuperuser);
    }

    [Fact]
    public void A_user_has_its_own_ACLs_and_those_of_all_users()
    {
        var verifier = SampleUsers.Verifier(1);
        Acl[] acls = [SampleUsers.Reads("ann", "own"), SampleUsers.Reads("*", "shared"), SampleUsers.Reads("bob", "other")];

        var rights = new UserDirectory([new User("ann", [verifier])], acls).RightsOf("ann", verifier.Current)!;

        Assert.Equal(["own", "shared"], acls.Select(a => a.Name).Where(t => rights.Allow(AclOperation.Read, AclResource.Topic, t)));
    }

    private static IEnumerable<AclOperation> Allowed(Rights rights) =>
        Enum.GetValues<AclOperation>().Where(o => o != AclOperation.All && rights.Allow(o, AclResource.Topic, "t"));

    private static Rights Of(string acls) =>
        new(acls.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(acl => Parse(acl, AclOperation.Write)));

    private static Acl Parse(string acl, AclOperation operation) => new(
        "ann",
        AclResource.Topic,
        acl.Trim('!', '~'),
        acl.EndsWith('~') ? AclPattern.Prefixed : AclPattern.Literal,
        operation,
        Deny: acl[0] == '!');
}
