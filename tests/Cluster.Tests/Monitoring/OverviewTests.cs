using Baton.Cluster.Tests.Access;
using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Access;
using Baton.Core.Monitoring.Overview;
using Baton.Core.Runtime.Errors;
using static Baton.Cluster.Tests.Access.KafkaUsers;

namespace Baton.Cluster.Tests.Monitoring;

/// <summary>The figures of the status page's routes, and who sees them.</summary>
public sealed class OverviewTests
{
    [Fact, Tier(Tier.Nightly)]
    public Task A_page_that_is_opened_later_has_the_writes_sizes_offsets_and_configs() => KafkaScenario.RunAsync(async s =>
    {
        await s.CreateTopicAsync("Orders", 2, "retention.ms=600000");
        await s.CreateTopicAsync("idle");
        await s.Cluster.ProduceAsync("Orders", 0, 30);
        await s.Cluster.ProduceAsync("Orders", 1, 20);
        await s.Http.AppendAsync("Orders-1", "over HTTP");
        await s.Cluster.AdvanceAsync(PageReads.Step);

        var list = await s.Cluster.A.PageAsync<TopicsReport>("topics");
        var topic = await s.Cluster.A.PageAsync<TopicReport>("topic?name=Orders");

        Assert.Equal(["idle", "Orders"], list.Topics.Select(t => t.Name));
        Assert.Equal((3, 0, 0), (list.Summary.Partitions, list.Summary.OfflinePartitions, list.Summary.UnknownPartitions));
        Assert.Equal((3, 0), (topic.ReplicationFactor, list.Summary.UnderReplicatedPartitions));
        Assert.Equal(0, list.Topics[0].Usage.MessagesPerSecond);
        var (usage, history) = (list.Topics[1].Usage, list.Topics[1].Usage.History!);
        Assert.Equal((51, history.From), (history.Messages.Sum(), history.CompleteFrom));
        Assert.InRange(history.Bytes.Sum()!.Value, 5_000, 6_000);
        Assert.Equal(history.Messages.TakeLast(2).Sum() / 10.0, usage.MessagesPerSecond);
        Assert.InRange(usage.SizeBytes!.Value, 5_000, 10_000);
        Assert.Equal([(0L, 30L), (0L, 21L)], topic.Partitions.Select(p => (p.StartOffset!.Value, p.EndOffset!.Value)));
        Assert.Equal(usage.SizeBytes, topic.Partitions.Sum(p => p.SizeBytes));
        Every.Item(topic.Partitions, p => Assert.Equal([p.Leader!], p.InSyncReplicas));
        Assert.Equal(
            [new EffectiveConfig("retention.bytes", "-1", false, true), new EffectiveConfig("retention.ms", "600000", false, true)],
            topic.Configs!.Where(c => !c.IsDefault));
        Assert.Contains(new EffectiveConfig("cleanup.policy", "delete", true, true), topic.Configs!);

        Assert.Equal(["Orders"], await NamesAsync("sort=rate&max=1"));
        Assert.Equal(["idle"], await NamesAsync("sort=size&skip=1"));
        Assert.Equal(["Orders"], await NamesAsync("search=oRD"));
        Assert.Equal(1, Assert.Single((await s.Http.GetAsync<TopicReport>("api/status/topic?name=Orders&skip=1")).Partitions).Partition);
        (await s.Http.ControlAsync<string>(HttpMethod.Get, "api/status/topic?name=orders")).AssertProblem(ApiErrorCode.NotFound);
        foreach (var bad in (string[])["topics?sort=lag", "groups?max=0", "topics?skip=-1", "topic", "group?name=a&name=b"])
        {
            (await s.Gateway.GetAsync<string>($"status/{bad}")).AssertProblem(ApiErrorCode.InvalidArgument);
        }

        await s.Cluster.AdvanceAsync(PageReads.Step * WriteCounts.Steps);
        Every.Item((await s.Cluster.A.PageAsync<TopicsReport>("topics")).Summary.History!.Messages, count => Assert.Equal(0, count));

        async Task<IEnumerable<string>> NamesAsync(string query) =>
            (await s.Cluster.A.PageAsync<TopicsReport>($"topics?{query}")).Topics.Select(t => t.Name);
    });

    [Theory, Tier(Tier.Nightly)]
    [InlineData("delete", true, false)]
    [InlineData("compact", false, true)]
    [InlineData("compact,delete", true, true)]
    public Task A_config_that_the_cleanup_policy_ignores_has_no_effect(string policy, bool expires, bool compacts) =>
        KafkaScenario.RunAsync(async s =>
        {
            await s.CreateTopicAsync("prices", 1, $"cleanup.policy={policy}");

            var topic = await s.Cluster.A.PageAsync<TopicReport>("topic?name=prices");

            var effects = topic.Configs!.ToDictionary(c => c.Name, c => c.HasEffect, StringComparer.Ordinal);
            Assert.Equal((expires, expires), (effects["retention.ms"], effects["retention.bytes"]));
            Assert.Equal(compacts, effects["max.compaction.lag.ms"]);
        });

    [Theory]
    [ExtraData("classic", "Billing Service/../EU")]
    [InlineData("consumer", "..")]
    public Task A_group_shows_its_members_partitions_and_Kafkas_offsets(string type, string name) => KafkaScenario.RunAsync(async s =>
    {
        await s.CreateTopicAsync("Orders", 2);
        await s.Cluster.ProduceAsync("Orders", 0, 30);
        await s.Cluster.ProduceAsync("Orders", 1, 5);
        var client = new KafkaClient(s.Cluster, "reader", new ClientOptions { UsesConsumerProtocol = type == "consumer" });
        var member = new GroupMember(client, name, "Orders");
        await member.JoinAsync();
        await s.CommitAsync(name, "Orders", 0, 10, member);

        var group = await s.Cluster.A.PageAsync<GroupReport>($"group?name={Uri.EscapeDataString(name)}");

        Assert.Equal((name, type, "Stable", 1), (group.Group.Name, group.Type, group.Group.State, group.Group.Members));
        var assigned = Assert.Single(Assert.Single(group.Members).Assignment!);
        Assert.Equal("Orders: 0 1", $"{assigned.Topic}: {string.Join(' ', assigned.Partitions)}");
        Assert.Equal(
            ["Orders-0 10 30 20", "Orders-1  5 5"],
            group.Partitions.Select(p => $"{p.Topic}-{p.Partition} {p.CommittedOffset} {p.EndOffset} {p.Lag?.Messages}"));
        Every.Item(group.Partitions, p => Assert.Equal(member.Id, p.MemberId));
        var listed = Assert.Single((await s.Cluster.A.PageAsync<GroupsReport>("groups")).Groups);
        var reader = Assert.Single((await s.Cluster.A.PageAsync<TopicReport>("topic?name=Orders")).Groups);
        Every.Item([group.Group, listed, reader], g => Assert.Equal((name, 25), (g.Name, g.Lag!.Messages)));
    });

    [Fact]
    public Task A_group_is_shown_during_its_first_rebalance() => KafkaScenario.RunAsync(["Metadata:GroupDelayMs=3000"], async s =>
    {
        await s.CreateTopicAsync("orders");
        var joining = new GroupMember(new KafkaClient(s.Cluster, "reader", new ClientOptions()), "New", "orders").JoinAsync();
        await s.Cluster.AdvanceAsync(TimeSpan.FromSeconds(1));

        var group = await s.Cluster.A.PageAsync<GroupReport>("group?name=New");

        Assert.Equal(new GroupSummary("New", "PreparingRebalance", 1, 0, null, 0), group.Group);
        Assert.Equal([group.Group], (await s.Cluster.A.PageAsync<GroupsReport>("groups")).Groups);
        await joining;
    });

    [Fact]
    public Task A_user_gets_no_name_and_no_figure_of_what_it_may_not_describe() => KafkaScenario.RunAsync(async s =>
    {
        await s.CreateTopicAsync("Orders");
        await s.CreateTopicAsync("Secret", 2);
        await s.Cluster.ProduceAsync("Orders", 0, 3);
        await s.Cluster.ProduceAsync("Secret", 0, 700);
        await s.CommitAsync("Billing", "Orders", 0, 1);
        await s.CommitAsync("Billing", "Secret", 0, 1);
        await s.CommitAsync("SecretReaders", "Orders", 0, 0);
        await s.AddUserAsync("alice", OnTopic("alice", AclOperation.Describe, "Orders"), OnGroup("alice", AclOperation.Read, "Billing"));
        var everything = RequiredRight.ToSeeCluster.Select(r => new Acl("auditor", r.Resource, r.Name, AclPattern.Literal, r.Operation));
        await s.AddUserAsync("auditor", [.. everything]);
        await s.Cluster.AdvanceAsync(PageReads.Step);
        var options = new ClientOptions { UsesConsumerProtocol = true };
        await new GroupMember(new KafkaClient(s.Cluster, "one", options), "Billing", "Secret").JoinAsync();
        await new GroupMember(new KafkaClient(s.Cluster, "two", options), "Billing", "Orders").JoinAsync();

        // The superuser's surveys are the ones that the user's requests share.
        Assert.Equal(703, (await s.Cluster.A.PageAsync<TopicsReport>("topics")).Summary.History!.Messages.Sum());
        Assert.Equal(701, (await s.Cluster.A.PageAsync<GroupReport>("group?name=Billing")).Group.Lag!.Messages);
        var topics = await AllowedAsync<TopicsReport>("topics");
        var topic = await AllowedAsync<TopicReport>("topic?name=Orders");
        var groups = await AllowedAsync<GroupsReport>("groups");
        var group = await AllowedAsync<GroupReport>("group?name=Billing");

        Assert.Equal(new ReportReader("alice", SeesCluster: false), topics.Reader);
        Assert.Equal((1, 1, 3), (topics.Total, topics.Summary.Partitions, topics.Summary.History!.Messages.Sum()));
        Assert.Equal(topic.Usage.SizeBytes, topics.Summary.SizeBytes);
        Assert.Equal((null, false, 1), (topic.Configs, topic.MayRead, topic.GroupCount));
        Assert.Equal((1, 1), (groups.Total, group.PartitionCount));
        Every.Item([group.Group, groups.Groups[0], topic.Groups[0]], g => Assert.Equal((1, 2), (g.Topics, g.Lag!.Messages)));
        string[] denied =
        [
            "topic?name=Secret", "topic?name=absent", $"topic?name={Core.Metadata.KafkaNames.TopicOf("Secret")}",
            "group?name=SecretReaders", "cluster", "service", "lag",
        ];
        foreach (var path in denied)
        {
            (await AsAsync<string>("alice", path)).AssertProblem(ApiErrorCode.Forbidden);
        }

        Assert.True((await AsAsync<TopicsReport>("auditor", "topics")).Value.Reader.SeesCluster);
        Assert.NotNull((await AsAsync<TopicReport>("auditor", "topic?name=Secret")).Value.Configs);
        Assert.True((await AsAsync<string>("auditor", "cluster")).IsSuccess);
        Assert.True((await AsAsync<string>("auditor", "service")).IsSuccess);

        Task<Response<T>> AsAsync<T>(string user, string path) => s.Http.ExchangeAsync<T>(
            HttpMethod.Get, s.Gateway.Host, $"status/{path}", null, h => h.Add("Authorization", TestUsers.Basic(user, Password)));

        async Task<T> AllowedAsync<T>(string path)
        {
            var response = await AsAsync<T>("alice", path);
            Assert.DoesNotContain("secret", response.Text, StringComparison.OrdinalIgnoreCase);
            return response.Value;
        }
    });
}
