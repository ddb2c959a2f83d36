using Baton.Core.Access;

namespace Baton.Core.Tests.Access;

public sealed class ClusterStatusRightsTests
{
    private static readonly Acl[] All = [.. RequiredRight.ToSeeCluster.Select(r => Allow(r.Resource, r.Name, r.Operation))];

    [Fact]
    public void Each_right_is_needed()
    {
        Assert.True(Sees(All));
        Every.Item(All, missing => Assert.False(Sees(All.Where(acl => acl != missing))));
    }

    [Theory]
    [InlineData(AclOperation.Describe, false)]
    [InlineData(AclOperation.DescribeConfigs, false)]
    [InlineData(AclOperation.All, false)]
    [InlineData(AclOperation.Read, true)]
    public void One_hidden_topic_hides_the_clusters_status(AclOperation denied, bool sees) =>
        Assert.Equal(sees, Sees([.. All, Allow(AclResource.Topic, "salaries", denied) with { Deny = true }]));

    [Fact]
    public void A_prefix_of_an_asterisk_is_not_every_name() =>
        Assert.False(Sees(All.Select(acl => acl.Resource == AclResource.Group ? acl with { Pattern = AclPattern.Prefixed } : acl)));

    private static Acl Allow(AclResource resource, string name, AclOperation operation) =>
        new("alice", resource, name, AclPattern.Literal, operation);

    private static bool Sees(IEnumerable<Acl> acls) => RequiredRight.ToSeeCluster.All(right => right.IsIn(new Rights(acls)));
}
