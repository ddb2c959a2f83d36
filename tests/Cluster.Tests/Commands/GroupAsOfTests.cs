using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Cluster.Tests.Kafka;
using Baton.Core.Coordination.OffsetResets;
using Baton.Kafka.Messages;

namespace Baton.Cluster.Tests.Commands;

/// <summary><c>baton groups reset --as-of</c>. Partition 0 has ten messages, and the group has committed 4 there.</summary>
public sealed class GroupAsOfTests
{
    private const string Topic = "Orders", Group = "Billing", Reads = "POST /metadata/past-offsets";

    [Theory, Tier(Tier.Nightly)]
    [InlineData("groups reset Billing --to-latest --yes", " Orders-1=0 ()")]
    [InlineData("groups delete Billing --yes", "")]
    [InlineData("groups delete-offsets Billing --topic Orders --yes", "")]
    public Task A_mistake_is_undone_and_a_later_offset_becomes_the_start(string mistake, string later) => RunAsync(async (cluster, reset) =>
    {
        await cluster.ExpectAsync(mistake);
        var mistaken = await OffsetsAsync(cluster);

        await cluster.ExpectAsync($"{reset} --dry-run", 0, "exact to the millisecond");
        Assert.Equal(mistaken, await OffsetsAsync(cluster));
        await cluster.ExpectAsync(reset, 0, "of group Billing.");

        Assert.Equal($"Orders-0=4 (at 4){later}", await OffsetsAsync(cluster));
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_transactions_offset_counts_from_its_commit() => RunAsync(async (cluster, _) =>
    {
        var id = (await Producer.InitAsync(new KafkaClient(cluster, "copier", new()), "copier")).Item2;
        using var client = await cluster.ConnectAsync(cluster.A);
        Assert.Empty(await client.ErrorsAsync(new AddOffsetsToTxnRequest("copier", id.Id, id.Epoch, Group)));
        var commit = new TxnOffsetCommitRequest("copier", Group, id.Id, id.Epoch, -1, "", null, [new(Topic, [new(0, 8)])]);
        Assert.Empty(await client.ErrorsAsync(commit));
        var whileOpen = await ResetToNowAsync(cluster);
        Assert.Empty(await client.ErrorsAsync(new EndTxnRequest("copier", id.Id, id.Epoch, true)));
        var committed = await ResetToNowAsync(cluster);

        (await cluster.Operator.RunAsync(whileOpen)).Row("Orders 0 8 4 ");
        (await cluster.Operator.RunAsync(committed)).Row("Orders 0 4 8 ");
    });

    [Fact]
    public Task Offsets_follow_their_messages_and_not_the_topics_name() => RunAsync(async (cluster, reset) =>
    {
        await CommitAsync(cluster, 9);
        await cluster.ExpectAsync("topics delete Orders --yes");
        await cluster.ExpectAsync(reset, 1, "Orders is left out: it was deleted since");
        await FillAsync(cluster);
        await CommitAsync(cluster, 7);
        await cluster.ExpectAsync($"{reset} --topic Orders", 1, "deleted and created again");
        await cluster.ExpectAsync("topics restore Orders --as Before");

        await cluster.ExpectAsync(reset, 0, "Orders is left out: it was deleted and created again");

        Assert.Equal("Before-0=4 (at 4) Before-1=0 () Orders-0=7 (at 7)", await OffsetsAsync(cluster));
    });

    [Fact, Tier(Tier.Nightly)]
    public Task Only_named_partitions_change_and_a_deleted_offset_is_raised() => RunAsync(async (cluster, reset) =>
    {
        await cluster.ExpectAsync("groups reset Billing --to-latest --yes");
        using var admin = await cluster.ConnectAsync(cluster.A);
        Assert.Empty(await admin.ErrorsAsync(new DeleteRecordsRequest([new(Topic, [new(0, 6)])], 10_000)));

        await cluster.ExpectAsync($"{reset} --topic Orders:0", 0, "was 4, raised to the earliest offset");

        Assert.Equal("Orders-0=6 (at 4) Orders-1=0 ()", await OffsetsAsync(cluster));
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_time_of_day_is_today_in_its_zone() => RunAsync(async (cluster, _) =>
    {
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(61));
        var now = cluster.Test.GetUtcNow();
        var (east, west) = (now.ToOffset(TimeSpan.FromHours(14)), now.ToOffset(TimeSpan.FromHours(-12)));

        foreach (var time in (string[])[$"{now:HH:mm}", $"{now:H:mm}:00.000Z", $"{east:HH:mmzzz}", $"{west:HH:mmzzz}"])
        {
            await cluster.ExpectAsync($"groups reset Billing --as-of {time} --dry-run", 0, $"{now:yyyy-MM-ddTHH:mm}:00.000Z");
        }
    });

    [Fact]
    public Task A_refusal_says_why() => RunAsync(async (cluster, reset) =>
    {
        await cluster.ExpectAsync("groups reset Billing --as-of 2999-01-01 --yes", 1, "is in the future");
        await cluster.ExpectAsync("groups reset Billing --as-of 1900-01-01 --yes", 1, "The earliest possible time is 20");
        await cluster.ExpectAsync("groups reset Billing --as-of 25:00 --yes", 2, "give a time such as");
        await cluster.ExpectAsync($"{reset} --to-latest", 2, "exactly one target");
        await cluster.ExpectAsync($"{reset} --topic Orders:1", 1, "no offset in these partitions");
        await cluster.ExpectAsync(reset.Replace(Group, "Biling", StringComparison.Ordinal), 1, "had no committed offsets");
        await new GroupMember(new KafkaClient(cluster, "member", new()), Group, Topic).JoinAsync();
        await cluster.ExpectAsync(reset, 1, "has 1 active member");
    });

    [Fact]
    public Task The_command_waits_for_a_replay_that_is_slower_than_a_request() =>
        TestCluster.RunAsync(KafkaScenario.Smallest with { Settings = ["Node:SlowReadMs=10"] }, async cluster =>
        {
            await FillAsync(cluster);
            var unfinished = 0;
            Tap.Rewrite<PastOffsetsResponse>(cluster.A.Nodes[0], Reads, (_, response) =>
            {
                unfinished += response.Topics is null ? 1 : 0;
                return response;
            });

            (await cluster.Operator.RunAsync(await ResetToNowAsync(cluster))).Row("Orders 0 4 4 ");

            Assert.NotEqual(0, unfinished);
        });

    [Fact, Tier(Tier.Nightly)]
    public Task Each_survivor_of_a_promotion_has_its_own_history() => Pair.RunAsync(Pair.Plan, async pair =>
    {
        var cluster = pair.Cluster;
        await FillAsync(cluster);
        await cluster.Operator.InsistAsync("verify a b");
        await cluster.ExpectAsync($"{await ResetToNowAsync(cluster)} -c b", 1, "Cluster a is the primary");
        cluster.CutOff(cluster.A, TimeSpan.FromSeconds(30));
        await cluster.A.Client.AppendAsync("Orders-0", "lost");
        await CommitAsync(cluster, 11);
        var reset = await ResetToNowAsync(cluster);
        await pair.PromoteAsync();
        await cluster.B.Client.AppendAsync("Orders-0", "new");
        await cluster.ExpectAsync("groups delete Billing --yes -c b");

        var promoted = await cluster.Operator.RunAsync($"{reset} -c b");
        await pair.AttachAndVerifyAsync();
        await pair.SwitchOverAsync();
        var former = await cluster.Operator.RunAsync($"{reset} -c a");

        promoted.Row("Orders 0 - 4 ");
        Assert.Contains("may be older than those of cluster a", promoted.Printed, StringComparison.Ordinal);
        Assert.EndsWith(" 1 in a gap: continues with the next message", former.Row("Orders 0 4 11 "), StringComparison.Ordinal);
    });

    private static async Task<string> ResetToNowAsync(TestCluster cluster)
    {
        var command = $"groups reset Billing --yes --as-of {cluster.Test.GetUtcNow():yyyy-MM-ddTHH:mm:ss.fff}Z";
        await cluster.AdvanceAsync(TimeSpan.FromMilliseconds(1));
        return command;
    }

    private static async Task CommitAsync(TestCluster cluster, long offset)
    {
        using var client = await cluster.ConnectAsync(cluster.A);
        var commit = new OffsetCommitRequest(Group, -1, "", null, -1, [new(Topic, [new(0, offset, Metadata: $"at {offset}")])]);
        Assert.Empty(await client.ErrorsAsync(commit));
    }

    private static async Task<string> OffsetsAsync(TestCluster cluster)
    {
        using var client = await cluster.ConnectAsync(cluster.A);
        var response = await client.CallAsync<OffsetFetchResponse>(new OffsetFetchRequest("", null, [new(Group, null)], false));
        var offsets = response.Groups[0].Topics.SelectMany(t => t.Partitions, (t, p) => $"{t.Name}-{p.Index}={p.Offset} ({p.Metadata})");
        return string.Join(' ', offsets.Order(StringComparer.Ordinal));
    }

    private static async Task FillAsync(TestCluster cluster)
    {
        var client = new KafkaClient(cluster, "producer", new());
        await new AdminClient(client).CreateTopicAsync(Topic, 2);
        var (producer, _) = await Producer.InitAsync(client);
        await producer.SendAsync(Topic, 0, [.. Enumerable.Range(0, 10).Select(i => new Message(-1, "k", $"m{i}"))]);
        await CommitAsync(cluster, 4);
    }

    private static Task RunAsync(Func<TestCluster, string, Task> test) => TestCluster.RunAsync(KafkaScenario.Smallest, async cluster =>
    {
        await FillAsync(cluster);
        await test(cluster, await ResetToNowAsync(cluster));
    });
}
