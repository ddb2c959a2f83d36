using Baton.Core.Access;
using Baton.Core.Coordination.ModernGroups;

namespace Baton.Core.Tests.Coordination.ModernGroups;

public sealed class TopicPatternTests
{
    private static readonly string[] Topics = ["Orders", "a.b", "aXb", "orders", "orders-1", "x_y"];

    private readonly TopicCatalog _catalog = new(
        Topics.Select((name, i) => new CatalogTopic(name, new Guid(i, 0, 0, new byte[8]), 1)),
        new UserDirectory(
            [],
            [
                new("ann", AclResource.Topic, "orders", AclPattern.Prefixed, AclOperation.Read),
                new("role", AclResource.Topic, "x_y", AclPattern.Literal, AclOperation.Describe),
                new("*", AclResource.Topic, "orders-1", AclPattern.Literal, AclOperation.All, Deny: true),
            ]));

    [Theory]
    [InlineData("orders", "orders")]
    [InlineData("rder", "")]
    [InlineData("(^orders-.*)|(^a.b$)", "a.b aXb orders-1")]
    [InlineData("(?i)ORDERS", "Orders orders")]
    [InlineData(@"(?P<name>orders)-[[:digit:]]+", "orders-1")]
    [InlineData(@"\Qa.b\E|x\_y", "a.b x_y")]
    [InlineData(@"\pL+", "Orders aXb orders")]
    [InlineData("[]a]X[^]c]", "aXb")]
    [InlineData("(.*)*(.*)*z", "")]
    public void A_pattern_in_RE2_syntax_matches_whole_names(string pattern, string matches) =>
        Assert.Equal((null, matches), (_catalog.CheckPattern(pattern), Resolve(new([], pattern))));

    [Theory]
    [InlineData("[")]
    [InlineData("a)(b")]
    [InlineData("*")]
    [InlineData(@"a\")]
    [InlineData(@"(a)\1")]
    [InlineData("(?!a).*")]
    [InlineData("((a{1000}){1000}){1000}")]
    public void A_pattern_that_RE2_rejects_is_rejected(string pattern) => Assert.NotNull(_catalog.CheckPattern(pattern));

    [Fact]
    public void A_token_s_pattern_matches_by_its_roles_and_not_by_grants_to_every_user()
    {
        Acl[] acls =
        [
            new(Acl.Wildcard, AclResource.Topic, "public", AclPattern.Literal, AclOperation.Read),
            new("role:Orders", AclResource.Topic, "orders", AclPattern.Literal, AclOperation.Read),
        ];
        var catalog = new TopicCatalog([new("public", Guid.NewGuid(), 1), new("orders", Guid.NewGuid(), 1)], new([], acls));
        var subscription = new Subscription([], ".*", Identity.OfToken("app", ["Orders"], DateTimeOffset.MaxValue, []).AclNames);

        Assert.Equal(["orders"], catalog.Resolve(subscription.Key(), subscription).Topics.Select(t => t.Name));
    }

    [Fact]
    public void A_pattern_matches_only_what_its_principals_may_describe()
    {
        Assert.Equal("orders x_y", Resolve(new([], ".*", ["ann", "role"])));
        Assert.Equal("a.b", Resolve(new(["a.b", "missing"], ".*", ["bob"])));
    }

    private string Resolve(Subscription subscription) =>
        string.Join(' ', _catalog.Resolve(subscription.Key(), subscription).Topics.Select(t => t.Name));
}
