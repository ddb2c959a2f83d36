using Baton.Core.Access;
using Baton.Core.Coordination.OffsetResets;
using Baton.Core.Metadata;
using Baton.Core.Runtime.Errors;

namespace Baton.Core.Tests.Access;

public sealed class DenialTests
{
    [Theory]
    [InlineData("ann", "billing", "`baton users grant ann --acl allow:Read:Group:Literal:billing`")]
    [InlineData("-a", "x y", "`baton users grant --acl 'allow:Read:Group:Literal:x y' -- -a`")]
    [InlineData("oid:1", "$(x)", "`baton users grant oid:1 --acl 'allow:Read:Group:Literal:$(x)'`")]
    public void The_grant_is_quoted_for_a_shell(string user, string group, string command) =>
        Assert.Contains(command, OnGroup(group).DeniedTo(user).Detail, StringComparison.Ordinal);

    [Fact]
    public void No_grant_is_suggested_that_would_allow_more_or_nothing()
    {
        RequiredRight[] rights =
        [
            OnGroup("*"),
            OnGroup(new string('g', 2_000)),
            RequiredRight.OnTopic(AclOperation.Read, KafkaNames.TopicOf("Orders"), MetadataState.Empty),
            RequiredRight.Reserved("call this route"),
        ];

        Every.Item(rights, right => Assert.DoesNotContain("--acl", right.DeniedTo("ann").Detail, StringComparison.Ordinal));
    }

    [Fact]
    public void Of_many_rights_the_command_has_those_that_fit_whole()
    {
        var denial = Denial.Of("ann", [.. Enumerable.Range(0, 50).Select(i => OnGroup($"{i}{new string('g', 200)}"))], null);

        Assert.Equal(ApiErrorCode.Forbidden, denial.Code);
        var named = denial.Detail.Split('`')[1].Split(" --acl ")[1..].Select(text => AclText.Parse("ann", text)!.Name.Length).ToList();
        Assert.InRange(named.Count, 2, 4);
        Every.Item(named, length => Assert.Equal(201, length));
    }

    [Theory]
    [InlineData(false, false, "Read Group, Read Topic")]
    [InlineData(true, false, "Delete Group, Read Topic")]
    [InlineData(false, true, "Read Group, Delete Group, Read Topic")]
    public void A_reset_needs_what_Kafkas_commit_and_deletion_of_offsets_need(bool deletesAll, bool deletesOne, string expected)
    {
        var request = new OffsetResetRequest("g", [new("t", 0, -1) { Delete = deletesOne }]) { Delete = deletesAll };

        var rights = OffsetResetRights.For(request, MetadataState.Empty).Distinct();

        Assert.Equal(expected, string.Join(", ", rights.Select(right => $"{right.Operation} {right.Resource}")));
    }

    private static RequiredRight OnGroup(string name) => new(AclOperation.Read, AclResource.Group, name);
}
