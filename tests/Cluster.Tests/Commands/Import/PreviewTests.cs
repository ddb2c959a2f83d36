using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Access;
using Baton.Core.Http.Messages;
using Baton.Core.Metadata;
using Baton.Kafka.Messages;

namespace Baton.Cluster.Tests.Commands.Import;

/// <summary><c>baton import --dry-run</c>, and what it announces besides records.</summary>
public sealed class PreviewTests
{
    private const string Topic = "orders";

    private static readonly Acl Read = new("billing", AclResource.Topic, Topic, AclPattern.Literal, AclOperation.Read);

    [Fact]
    public Task Users_and_group_configs_are_named_and_acls_are_copied_only_on_request() => Move.RunAsync(async move =>
    {
        Acl[] acls = [Read, Read with { User = "audit", Deny = true }, Read with { Name = "other" }];
        await move.Admin.CreateTopicAsync(Topic, 1);
        await move.Admin.SetPasswordAsync("shop", "a password");
        await move.Admin.CreateAclsAsync(acls);
        await move.CallAsync(new IncrementalAlterConfigsRequest([new(32, "slow", [new(GroupConfig.SessionTimeout, 0, "50000")])], false));

        var preview = await move.ExpectAsync("--dry-run", 0, "for: audit, billing, shop.", "lacks 3 ACLs", "=50000 of group slow");
        Assert.DoesNotContain("Could not check", preview.Output, StringComparison.Ordinal);
        await move.ExpectAsync("--once");
        await move.ExpectAsync("acls --dry-run", 0, "+ allow User:billing Read on Topic orders", "would copy 3 ACLs");
        await move.ExpectAsync("acls", 1, "Nothing was done");
        Assert.Empty(await CopiedAsync());

        await move.ExpectAsync($"acls --yes --include {Topic}", 0, "Copied 2 ACLs.");
        await move.ExpectAsync("acls --yes", 0, "Copied 1 ACL.");
        Assert.Equal(acls.ToHashSet(), await CopiedAsync());

        await move.Admin.DeleteAclsAsync([Read]);
        await move.ExpectAsync("acls", 0, "Copied 0 ACLs.", "earlier copy: allow User:billing Read on Topic orders.");

        async Task<HashSet<Acl>> CopiedAsync() => [.. (await move.Target.Client.SendAsync<UsersView>("metadata/users")).Value.Acls];
    });

    [Fact]
    public Task A_preview_needs_the_rights_of_the_copy_and_says_what_it_may_not_see() => Move.RunAsync(async move =>
    {
        await move.Admin.CreateTopicAsync(Topic, 1);
        await move.Admin.SetPasswordAsync("billing", "password");
        await move.Admin.CreateAclsAsync(
            [Read with { Operation = AclOperation.Describe }, Read with { Operation = AclOperation.DescribeConfigs }]);
        var options = $"--dry-run -c a {Move.OptionFor(move.Cluster, move.Source, "billing", "password")}";

        await move.Cluster.ExpectAsync($"import {options}", 2, "the ACL Read on the topic");

        await move.Admin.CreateAclsAsync([Read]);
        var preview = await move.Cluster.Operator.RunAsync($"import {options}");
        Move.Check(preview, 0, "Could not check SCRAM users", "Could not check ACLs", "Could not check quotas", "there are more groups");
        await move.Cluster.ExpectAsync($"import acls {options}", 2, "the ACL Describe on the cluster");
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_write_between_two_reads_of_the_end_is_no_open_transaction() => Move.RunAsync(async move =>
    {
        await move.Admin.CreateTopicAsync(Topic, 1);
        await move.WriteAsync(Topic, 0, 1);
        var lookups = Tap.Intercept(move.Source.Nodes[0], "POST /channels/offsets", async (http, next) =>
        {
            await move.WriteAsync(Topic, 0, 1);
            await next(http);
        });

        var preview = await move.ExpectAsync("--dry-run");

        Assert.NotEmpty(lookups.Requests);
        Assert.DoesNotContain("transaction is open", preview.Output, StringComparison.Ordinal);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task The_replication_factor_is_copied() => Move.RunAsync(async move =>
    {
        await move.Source.Client.RunAsync(new CreateTopic(Topic, 1, ReplicationFactor: 2));
        await move.WriteAsync(Topic, 0, 1);

        await move.ExpectAsync("--dry-run", 0, "orders: the replication factor is 2", "kept for another 7 d");
        await move.ExpectAsync("--once");

        Assert.Equal(2, (await move.Target.Client.TopicsAsync()).Single().ReplicationFactor);
    });

    [Fact]
    public Task A_preview_finds_a_topic_that_Baton_would_not_create() => Move.RunAsync(async move =>
    {
        await move.Admin.CreateTopicAsync(Topic, 1);
        var channel = (await move.Source.Client.TopicsAsync()).Single().Partitions[0].Channel;
        await move.Target.Client.ControlAsync<ChannelView>(HttpMethod.Put, $"api/channels/{channel}", new CreateChannelRequest());

        await move.ExpectAsync("--dry-run", 1, "belongs to no topic");
        await move.ExpectAsync("--once", 1, "belongs to no topic");
    });
}
