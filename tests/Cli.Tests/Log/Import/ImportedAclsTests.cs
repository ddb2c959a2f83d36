extern alias cli;

using Baton.Core.Access;
using Baton.Kafka.Messages;
using cli::Baton.Cli.Log.Import;

namespace Baton.Cli.Tests.Log.Import;

public sealed class ImportedAclsTests
{
    private const sbyte Topic = 2, Literal = 3, Prefixed = 4, All = 2, Read = 3, Describe = 8, Deny = 2, Allow = 3;
    private const string Host = "192.0.2.1";

    private static readonly AclCreation Grant = new(Topic, "ab", Literal, "User:ann", "*", Read, Allow);

    [Fact, Tier(Tier.Gate)]
    public void No_pair_of_acls_allows_more_in_Baton_than_at_the_source()
    {
        AclCreation[] all =
        [
            .. from principal in (string[])["User:ann", "User:*", "Group:staff"]
               from host in (string[])["*", Host]
               from name in (string[])["*", "a", "ab"]
               from pattern in (sbyte[])[Literal, Prefixed]
               from operation in (sbyte[])[All, Read, Describe]
               select new AclCreation(Topic, name, pattern, principal, host, operation, Allow),
        ];

        var widened =
            from allow in all
            from deny in all
            let source = new[] { allow, deny with { Permission = Deny } }
            let baton = new Rights(ImportedAcls.Of(source, null).Acls)
            from host in (string[])[Host, "192.0.2.2"]
            let kafka = new Rights(source.Where(acl => acl.Host == "*" || acl.Host == host).Select(OfAnn))
            from topic in (string[])["a", "ab", "abc", "b"]
            from operation in (AclOperation[])[AclOperation.Read, AclOperation.Write, AclOperation.Describe]
            where baton.Allow(operation, AclResource.Topic, topic) && !kafka.Allow(operation, AclResource.Topic, topic)
            select (allow, deny);

        Assert.Empty(widened);

        static Acl OfAnn(AclCreation a) =>
            new("ann", AclResource.Topic, a.Name, (AclPattern)a.PatternType, (AclOperation)a.Operation, a.Permission == Deny);
    }

    [Fact]
    public void A_deny_for_one_host_is_copied_for_all_and_before_any_allow()
    {
        var imported = ImportedAcls.Of([Grant, Grant with { Host = Host, Permission = Deny }], null);

        Assert.Equal([true, false], imported.Acls.Select(acl => acl.Deny));
        Assert.EndsWith("applies to every host in Baton", Assert.Single(imported.Problems), StringComparison.Ordinal);
    }

    [Fact]
    public void A_deny_that_is_left_out_takes_only_the_allows_with_it_that_it_restricts()
    {
        var deny = Grant with { Principal = "User:*", Host = Host, Permission = Deny };

        var imported = ImportedAcls.Of([Grant, Grant with { Name = "other" }, deny], null);

        Assert.Equal(("other", 2), (Assert.Single(imported.Acls).Name, imported.Problems.Count));
    }

    [Theory]
    [InlineData("User:role:admin", Topic)]
    [InlineData("Group:staff", Topic)]
    [InlineData("User:ann", 6)]
    public void An_allow_without_the_same_meaning_in_Baton_is_named_and_left_out(string principal, int resource)
    {
        var imported = ImportedAcls.Of([Grant with { Principal = principal, ResourceType = (sbyte)resource }], null);

        Assert.Empty(imported.Acls);
        Assert.Contains(principal, Assert.Single(imported.Problems), StringComparison.Ordinal);
    }
}
