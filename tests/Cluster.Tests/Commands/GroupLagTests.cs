using System.Text.Json.Nodes;
using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Cluster.Tests.Kafka;
using Baton.Kafka.Messages;

namespace Baton.Cluster.Tests.Commands;

/// <summary>What counts as a group's lag. The topic has two partitions with three messages each.</summary>
public sealed class GroupLagTests
{
    private const string Topic = "Orders", Group = "Billing";
    private const long Latest = -1, Earliest = -2;

    [Theory, Tier(Tier.Nightly)]
    [InlineData(false)]
    [InlineData(true)]
    public Task A_group_counts_from_where_it_began_also_when_scaled_to_zero(bool isModern) => RunAsync(new(), async cluster =>
    {
        var member = MemberOf(cluster, isModern);
        await member.JoinAsync();
        Assert.Equal("Orders 6", await LagAsync(cluster));

        await StartAsync(cluster, Latest);
        Assert.Equal("Orders 0", await LagAsync(cluster));
        Every.Item(await member.FetchCommitsAsync([0, 1]), o => Assert.Equal((-1, ""), (o.Offset, o.Metadata)));

        await member.LeaveAsync();
        await cluster.ExpectAsync("topics produce Orders wake -p 1");
        (await cluster.Operator.RunAsync("groups Billing")).Row("Orders 1 - 4 1 ");

        await StartAsync(cluster, Latest);
        Assert.Equal("Orders 0", await LagAsync(cluster));
    });

    [Theory]
    [ExtraData(Latest, "Orders 0")]
    [InlineData(Earliest, "Orders 3")]
    public Task A_manual_assigner_shows_from_its_first_commit(long reset, string lag) => RunAsync(KafkaScenario.Smallest, async cluster =>
    {
        await StartAsync(cluster, reset);
        await cluster.ExpectAsync("groups", 0, "No group.");

        await CommitAsync(cluster, Topic, 3);

        Assert.Equal(lag, await LagAsync(cluster));
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_stuck_group_is_not_hidden_by_another_with_the_same_client_id() => RunAsync(KafkaScenario.Smallest, async cluster =>
    {
        await MemberOf(cluster, isModern: true).JoinAsync();
        await LookUpAsync(cluster, Group);
        await LookUpAsync(cluster, "other");

        foreach (var reset in (long[])[Latest, Earliest, Latest])
        {
            await FetchAsync(cluster, reset);
            Assert.Equal("Orders 6", await LagAsync(cluster));
        }
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_late_report_of_a_start_replaces_no_commit() => RunAsync(KafkaScenario.Smallest, async cluster =>
    {
        await LookUpAsync(cluster, Group);
        await CommitAsync(cluster, Topic, 1);

        await FetchAsync(cluster, Latest);

        Assert.Equal("Orders 2", await LagAsync(cluster));
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_start_survives_a_failover_and_a_promotion() => RunAsync(Pair.Plan with { Nodes = 2 }, async cluster =>
    {
        await cluster.Pair.AttachAsync();
        await MemberOf(cluster, isModern: false).JoinAsync();
        await StartAsync(cluster, Latest);

        foreach (var node in cluster.A.Nodes)
        {
            var release = node.KillUntilReleased();
            await cluster.AdvanceAsync(TimeSpan.FromSeconds(30));
            Assert.Equal("Orders 0", await LagAsync(cluster));
            release();
            await cluster.AdvanceAsync(TimeSpan.FromSeconds(30));
        }

        await cluster.Pair.UntilEqualAsync();
        await cluster.Pair.SupersedeAsync();
        await cluster.Operator.InsistAsync("topics produce Orders wake -p 1 -c b");
        Assert.Equal("Orders 1", await LagAsync(cluster, "b"));
    });

    [Theory, Tier(Tier.Nightly)]
    [ExtraData(false)]
    [InlineData(true)]
    public Task A_topic_that_was_left_is_no_lag_and_its_offsets_can_be_deleted(bool isModern) => RunAsync(new(), async cluster =>
    {
        await CommitOnBothAsync(cluster);
        var member = MemberOf(cluster, isModern);
        await member.JoinAsync();
        Assert.Equal("Orders 5", await LagAsync(cluster));
        (await cluster.Operator.RunAsync("groups Billing")).Row("Old 0 0 1 - - ");

        await cluster.ExpectAsync("groups delete-offsets Billing --topic Orders --yes", 1, "subscribes to topic 'Orders'");
        await cluster.ExpectAsync("groups delete-offsets Billing --topic Old --yes", 0, "Deleted the offsets of group Billing in Old.");

        await member.LeaveAsync();
        Assert.Equal("Orders 5", await LagAsync(cluster));
        await cluster.ExpectEventuallyAsync("timeline", 0, "Old-0 from 0 to none");
    });

    [Theory]
    [ExtraData("classic")]
    [ExtraData("consumer")]
    [InlineData("manual")]
    public Task Only_the_offsets_of_a_topic_that_was_left_expire(string kind) =>
        RunAsync(KafkaScenario.Smallest with { Settings = ["Metadata:OffsetsRetentionMinutes=1"] }, async cluster =>
        {
            await CommitOnBothAsync(cluster);
            var member = kind == "manual" ? null : MemberOf(cluster, kind == "consumer");
            await (member?.JoinAsync() ?? Task.CompletedTask);

            for (var seconds = 0; seconds < 130; seconds += 5)
            {
                await cluster.AdvanceAsync(TimeSpan.FromSeconds(5));
                await (member?.HeartbeatAsync() ?? CommitAsync(cluster, Topic, 1));
            }

            await (member?.LeaveAsync() ?? Task.CompletedTask);
            Assert.Equal("Orders 5", await LagAsync(cluster));
        });

    private static GroupMember MemberOf(TestCluster cluster, bool isModern) =>
        new(new KafkaClient(cluster, "member", new() { UsesConsumerProtocol = isModern }), Group, Topic);

    private static async Task<string> LagAsync(TestCluster cluster, string at = "a")
    {
        var topics = JsonNode.Parse(await cluster.ExpectAsync($"groups Billing --json -c {at}"))!["lag"]!.AsArray();
        return string.Join(", ", topics.Select(t => $"{t!["topic"]} {t["lag"]?["messages"]}"));
    }

    private static async Task StartAsync(TestCluster cluster, long reset)
    {
        await LookUpAsync(cluster, Group);
        await FetchAsync(cluster, reset);
    }

    private static async Task LookUpAsync(TestCluster cluster, string group)
    {
        using var client = await cluster.ConnectAsync(cluster.A);
        Assert.Empty(await client.ErrorsAsync(new OffsetFetchRequest("", null, [new(group, [new(Topic, [0, 1])])], false)));
    }

    private static async Task FetchAsync(TestCluster cluster, long reset)
    {
        using var client = await cluster.ConnectAsync(cluster.A);
        var list = new ListOffsetsRequest(-1, 0, [new(Topic, [new(0, -1, reset), new(1, -1, reset)])]);
        var starts = (await client.CallAsync<ListOffsetsResponse>(list)).Topics[0].Partitions
            .Select(p => new FetchPartition(p.Index, -1, p.Offset, -1, -1, 1_000));
        var fetch = new FetchRequest(-1, 0, 1, 1_000, 0, 0, -1, [new(Topic, [.. starts])], [], "");
        Assert.Empty(await client.ErrorsAsync(fetch, FetchTopic.FirstVersionById - 1));
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(1));
    }

    private static async Task CommitAsync(TestCluster cluster, string topic, long offset)
    {
        using var client = await cluster.ConnectAsync(cluster.A);
        Assert.Empty(await client.ErrorsAsync(new OffsetCommitRequest(Group, -1, "", null, -1, [new(topic, [new(0, offset)])])));
    }

    private static async Task CommitOnBothAsync(TestCluster cluster)
    {
        await cluster.ExpectAsync("topics create Old");
        await cluster.ExpectAsync("topics produce Old a");
        await CommitAsync(cluster, "Old", 0);
        await CommitAsync(cluster, Topic, 1);
        Assert.Equal("Old 1, Orders 5", await LagAsync(cluster));
    }

    private static Task RunAsync(ClusterPlan plan, Func<TestCluster, Task> test) => TestCluster.RunAsync(plan, async cluster =>
    {
        await cluster.Operator.InsistAsync("topics create Orders --partitions 2 -c a");
        await cluster.ExpectAsync("topics produce Orders a b c -p 0 -c a");
        await cluster.ExpectAsync("topics produce Orders a b c -p 1 -c a");
        await test(cluster);
    });
}
