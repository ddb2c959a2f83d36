using System.Text.Json.Nodes;
using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Cluster.Tests.Kafka;
using Baton.Core.Coordination.OffsetResets;
using Baton.Kafka.Messages;

namespace Baton.Cluster.Tests.Commands;

/// <summary><c>baton groups</c>. Partition 0 of the topic has ten messages, and partition 1 none.</summary>
public sealed class GroupCommandTests
{
    private const string Topic = "Orders", Group = "Billing", Resets = "POST /metadata/reset-offsets";

    [Theory]
    [InlineData(false, "classic")]
    [ExtraData(true, "consumer")]
    public Task A_group_shows_its_kafka_names_offsets_and_partitions_and_is_not_changed_while_it_has_a_member(
        bool usesConsumerProtocol, string protocol) => RunAsync(async cluster =>
    {
        await CommitAsync(cluster, 4);
        var member = MemberOf(cluster, new() { UsesConsumerProtocol = usesConsumerProtocol });
        await member.JoinAsync();

        var shown = await cluster.Operator.RunAsync("groups Billing");
        var listed = await cluster.Operator.RunAsync("groups");
        var json = JsonNode.Parse(await cluster.ExpectAsync("groups Billing --json"))!;

        Assert.EndsWith(" Orders:0,1", shown.Row($"member {member.Id} "), StringComparison.Ordinal);
        shown.Row("Orders 0 4 10 6 ");
        shown.Row("Orders 1 - 0 0 - -");
        Assert.EndsWith($" {protocol}", listed.Row($"Billing Stable 1 {member.Generation} "), StringComparison.Ordinal);
        var offset = json["offsets"]![0]!;
        Assert.Equal(
            "Billing Orders 5 4 10 6",
            $"{json["kafkaName"]} {offset["kafkaTopic"]} {offset["offset"]} {offset["kafkaOffset"]} {offset["endOffset"]} {offset["lag"]}");
        Assert.Matches(@"no group billing\b.*'Billing'", await cluster.ExpectAsync("groups billing", 1));
        await cluster.ExpectAsync("groups reset Billing --to-latest --yes", 1, "Group 'Billing' has 1 active member");
        await cluster.ExpectAsync("groups delete Billing --yes", 1, "Group 'Billing' has 1 active member");
        Assert.Equal(4, await OffsetAsync(cluster));

        await member.LeaveAsync();
        await cluster.ExpectAsync("groups delete Billing --yes --reason unused", 0, "Deleted group Billing.");
        await cluster.ExpectAsync("groups", 0, "No group.");
        await cluster.ExpectEventuallyAsync("timeline", 0, "Deleted group Billing. By the client secret");
    });

    [Theory, Tier(Tier.Nightly)]
    [ExtraData(false, "PreparingRebalance")]
    [InlineData(true, "Reconciling")]
    public Task A_rebalance_that_waits_for_a_member_is_shown(bool usesConsumerProtocol, string state) => RunAsync(async cluster =>
    {
        var options = new ClientOptions { UsesConsumerProtocol = usesConsumerProtocol };
        var slow = MemberOf(cluster, options);
        await slow.JoinAsync();
        var joining = new GroupMember(new KafkaClient(cluster, "newcomer", options), Group, Topic).JoinAsync();
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(2));

        var shown = await cluster.Operator.RunAsync("groups Billing");

        shown.Row($"Billing {state}, ");
        Assert.Equal(2, shown.Rows.Count(row => row.StartsWith("member ", StringComparison.Ordinal)));
        (await cluster.Operator.RunAsync("groups")).Row($"Billing {state} 2 ");
        await Task.WhenAll(slow.JoinAsync(), joining);
    });

    [Fact]
    public Task A_group_is_shown_before_it_is_stored() => RunAsync(async cluster =>
    {
        using var client = await cluster.ConnectAsync(cluster.A);
        Assert.Empty(await client.ErrorsAsync(new JoinGroupRequest(Group, 30_000, 20_000, "", "one", "consumer", [new("a", new byte[1])])));

        Assert.DoesNotContain("unknown", await cluster.ExpectAsync("groups Billing", 0, "CompletingRebalance"), StringComparison.Ordinal);
        (await cluster.Operator.RunAsync("groups")).Row("Billing CompletingRebalance 1 ");
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_state_that_no_coordinator_has_given_is_marked_as_stored() => TestCluster.RunAsync(Pair.Plan, async cluster =>
    {
        await cluster.Operator.InsistAsync("topics create Orders -c a");
        await CommitAsync(cluster, 0);
        await cluster.Pair.AttachAsync();

        foreach (var command in (string[])["groups", "groups Billing"])
        {
            await cluster.ExpectEventuallyAsync($"{command} -c b", 0, "as last stored");
            Assert.DoesNotContain("as last stored", await cluster.ExpectAsync($"{command} -c a"), StringComparison.Ordinal);
        }

        Assert.False((bool?)JsonNode.Parse(await cluster.ExpectAsync("groups Billing -c b --json"))!["isLive"]);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task Offset_end_and_lag_agree_although_clients_go_on_between_the_reads() => RunAsync(async cluster =>
    {
        await CommitAsync(cluster, 4);
        Tap.Intercept(cluster.A.Gateways[0], "GET /status/lag", async (http, next) =>
        {
            await CommitAsync(cluster, 7);
            await next(http);
        });
        Tap.Intercept(cluster.A.Gateways[0], "GET /metadata/topics", async (http, next) =>
        {
            await cluster.A.Client.AppendAsync("Orders-0", "later");
            await next(http);
        });

        (await cluster.Operator.RunAsync("groups Billing")).Row("Orders 0 7 10 3 ");
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_consumer_continues_from_the_reset_offset_and_the_timeline_says_who_reset_it() => RunAsync(async cluster =>
    {
        await CommitAsync(cluster, 9);

        var run = await cluster.Operator.RunAsync("groups reset Billing --shift-by -2 --yes --reason replay");

        Assert.Equal(["Orders 0 9 7 10 3", "Reset 1 offset of group Billing."], run.Rows.Skip(1));
        var client = new KafkaClient(cluster, "consumer", new());
        var member = new GroupMember(client, Group, Topic);
        var partitions = await member.JoinAsync();
        var consumer = new Consumer(client) { Positions = { [partitions[0]] = (await member.FetchOffsetsAsync(partitions))[0] } };
        var polled = await consumer.PollAsync([partitions[0]], TimeSpan.Zero);
        Assert.Equal(["m7", "m8", "m9"], polled[0].Messages.Select(m => m.Value));
        await cluster.ExpectEventuallyAsync("timeline", 0, "Reset group Billing (Orders-0 from 9 to 7). By the client secret");
        await cluster.ExpectAsync("timeline", 0, $"{Environment.UserName}@{Environment.MachineName}). Reason: replay");
    });

    [Fact, Tier(Tier.Nightly)]
    public Task Each_target_is_limited_to_the_log_and_a_dry_run_changes_nothing() => RunAsync(async cluster =>
    {
        await CommitAsync(cluster, 4);
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(20));
        var client = new KafkaClient(cluster, "late", new());
        var between = client.Process.GetUtcNow() - TimeSpan.FromSeconds(5);
        await (await Producer.InitAsync(client)).Producer.SendAsync(Topic, 0, new Message(-1, "k", "m10"));
        using var admin = await cluster.ConnectAsync(cluster.A);
        Assert.Empty(await admin.ErrorsAsync(new DeleteRecordsRequest([new(Topic, [new(0, 2)])], 10_000)));
        (string Target, string Row)[] cases =
        [
            ("--to-earliest", "2 11 9"),
            ("--to-latest", "11 11 0"),
            ("--to-offset 6", "6 11 5"),
            ("--to-offset 0", "2 11 9 raised to the earliest offset"),
            ("--shift-by 3", "7 11 4"),
            ($"--shift-by {long.MaxValue}", "11 11 0 lowered to the end"),
            ("--by-duration 10s", "10 11 1"),
            ("--by-duration PT1H", "2 11 9"),
            ($"--to-datetime {between.UtcDateTime:s}", "10 11 1"),
            ($"--to-datetime {between.ToOffset(TimeSpan.FromHours(2)):o}", "10 11 1"),
            ("--to-datetime 1900-01-01", "2 11 9"),
            ("--to-datetime 2999-01-01T00:00Z", "11 11 0 no message from that time on"),
        ];

        foreach (var (target, row) in cases)
        {
            var run = await cluster.Operator.RunAsync($"groups reset Billing {target} --dry-run");
            Assert.Equal((target, $"Orders 0 4 {row}"), (target, run.Row("Orders 0 ")));
        }

        Assert.Equal(4, await OffsetAsync(cluster));
    });

    [Fact, Tier(Tier.Nightly)]
    public Task The_preview_counts_and_shows_the_messages_that_a_reset_skips() => RunAsync(async cluster =>
    {
        await CommitAsync(cluster, 2);

        var one = await cluster.Operator.RunAsync("groups reset Billing --shift-by 1");
        var all = await cluster.Operator.RunAsync("groups reset Billing --to-latest --dry-run");
        var back = await cluster.Operator.RunAsync("groups reset Billing --to-earliest --dry-run");
        var json = await cluster.ExpectAsync("groups reset Billing --to-offset 5 --topic Orders-0 --dry-run --json");

        Assert.Matches(@"^This skips 1 message of Orders-0, at offset 2\.\n  2 .* k  m2\n.*Type Billing", one.Error);
        Assert.Matches(@"^This skips 8 messages of Orders-0, at offsets 2 to 9\.(\n  [2-6] .* m[2-6]){5}\n  …$", all.Error);
        Assert.Empty(back.Error);
        Assert.Equal(3, (int?)JsonNode.Parse(json)!["offsets"]![0]!["maxSkipped"]);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task Deleted_and_aborted_records_and_markers_are_not_counted_as_skipped() => RunAsync(async cluster =>
    {
        await CommitAsync(cluster, 2);
        using var admin = await cluster.ConnectAsync(cluster.A);
        Assert.Empty(await admin.ErrorsAsync(new DeleteRecordsRequest([new(Topic, [new(0, 8)])], 10_000)));
        var (producer, id) = await Producer.InitAsync(new KafkaClient(cluster, "aborter", new()), "aborter");
        Assert.Empty(await admin.ErrorsAsync(new AddPartitionsToTxnRequest("aborter", id.Id, id.Epoch, [new(Topic, [0])])));
        await producer.SendAsync(Topic, 0, new Message(-1, "k", "aborted"));
        Assert.Empty(await admin.ErrorsAsync(new EndTxnRequest("aborter", id.Id, id.Epoch, false)));

        await cluster.ExpectEventuallyAsync("groups reset Billing --to-latest --dry-run", 0, "2 messages of Orders-0, at offsets 8 to 11");
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_confirmed_reset_reads_no_message_and_one_that_may_not_read_them_goes_on() => RunAsync(async cluster =>
    {
        await CommitAsync(cluster, 2);
        var reads = Tap.Reject(cluster.A.Gateways[0], "GET /topics/Orders/partitions/0/messages", 403);

        await cluster.ExpectAsync("groups reset Billing --topic Orders-0 --to-offset 4 --yes", 0, "skips up to 2 messages of Orders-0");
        Assert.Empty(reads.Requests);

        cluster.Operator.Typed = Group;
        var printed = await cluster.ExpectAsync("groups reset Billing --topic Orders-0 --to-offset 7", 0, "skips up to 3 messages");
        Assert.Contains("They cannot be shown", printed, StringComparison.Ordinal);
        Assert.Equal(7, await OffsetAsync(cluster));
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_group_that_was_given_the_start_of_an_added_partition_skips_from_there() => RunAsync(async cluster =>
    {
        await CommitAsync(cluster, 10);
        await cluster.ExpectAsync("topics alter Orders --partitions 3");
        await cluster.ExpectAsync("topics produce Orders a b -p 2");

        await cluster.ExpectAsync("groups reset Billing --to-latest --dry-run", 0, "skips 2 messages of Orders-2, at offsets 0 to 1");
    });

    [Fact, Tier(Tier.Nightly)]
    public Task Beyond_the_first_partitions_the_skipped_messages_are_added_up() => RunAsync(async cluster =>
    {
        await cluster.ExpectAsync("topics create Wide --partitions 7");
        await cluster.ExpectAsync("groups reset Billing --topic Wide --to-earliest --yes");
        for (var partition = 0; partition < 7; partition++)
        {
            await cluster.ExpectAsync($"topics produce Wide a b -p {partition}");
        }

        await cluster.ExpectAsync("groups reset Billing --to-latest --dry-run", 0, "skips up to 4 messages of 2 more partitions");
    });

    [Fact]
    public Task A_mistaken_or_unconfirmed_change_says_why_and_changes_nothing() => RunAsync(async cluster =>
    {
        await CommitAsync(cluster, 4);

        await cluster.ExpectAsync("groups reset Billing --to-latest", 1, "Type Billing to go on");
        await cluster.ExpectAsync("groups delete Billing", 1, "Type Billing to go on");
        await cluster.ExpectAsync("groups delete Billing missing --yes", 1, "there is no group missing");
        await cluster.ExpectAsync("groups reset Biling --to-latest --yes", 1, "Did you mean 'Billing'?");
        await cluster.ExpectAsync("groups reset Billing --to-latest --topic orders --yes", 1, "Did you mean 'Orders'?");
        await cluster.ExpectAsync("groups reset Billing --to-latest --topic Orders:0,2 --yes", 1, "no partition '2': give 0 to 1");
        await cluster.ExpectAsync("groups reset Billing --shift-by 1 --topic Orders --yes", 1, "no offset in Orders-1");
        await cluster.ExpectAsync("groups reset Billing --yes", 2, "exactly one target");
        await cluster.ExpectAsync("groups reset Billing --to-latest --to-offset 1 --yes", 2, "exactly one target");
        await cluster.ExpectAsync("groups reset Billing --to-datetime 12/01/2026 --yes", 2, "give a time such as");
        await cluster.ExpectAsync("groups Billing reset --to-latest --yes", 2, "Usage: baton groups reset GROUP");
        OffsetReset[] invalid = [new(Topic, 0, -1), new(Topic, 2, 0), new("missing", 0, 0), new(Topic, 0, 0, TopicId: 999)];
        foreach (var offset in invalid)
        {
            var request = new OffsetResetRequest(Group, [new(Topic, 0, 1), offset]);
            Assert.Equal(400, (await cluster.A.Client.SendAsync<OffsetResetResponse>("metadata/reset-offsets", request)).Status);
        }

        Assert.Equal(4, await OffsetAsync(cluster));
    });

    [Theory, Tier(Tier.Nightly)]
    [ExtraData("classic", "has 1 active member", 4)]
    [InlineData("consumer", "has 1 active member", 4)]
    [InlineData("commit", "in Orders-0 has changed from 4 to 6", 6)]
    public Task What_a_client_does_after_the_preview_wins(string act, string refusal, long offset) => RunAsync(async cluster =>
    {
        await CommitAsync(cluster, 4);
        var calls = 0;
        Tap.Intercept(cluster.A.Gateways[0], Resets, async (http, next) =>
        {
            if (++calls == 2)
            {
                await ActAsync();
            }

            await next(http);
        });

        await cluster.ExpectAsync("groups reset Billing --to-earliest --yes", 1, refusal);

        await cluster.ExpectAsync("groups Billing --json", 0, $"\"kafkaOffset\":{offset},");

        Task ActAsync() => act switch
        {
            "commit" => CommitAsync(cluster, 6),
            _ => MemberOf(cluster, new() { UsesConsumerProtocol = act == "consumer" }).JoinAsync(),
        };
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_member_that_is_still_joining_keeps_its_group_from_being_reset_or_deleted() => RunAsync(async cluster =>
    {
        await CommitAsync(cluster, 4);
        using var client = await cluster.ConnectAsync(cluster.A);
        var join = new JoinGroupRequest(Group, 30_000, 20_000, "", "one", "consumer", [new("range", new byte[1])]);
        Assert.Empty(await client.ErrorsAsync(join));

        // Until it has synced, only the coordinator's memory has the member.
        (await cluster.Operator.RunAsync("groups")).Row("Billing CompletingRebalance 1 ");
        await cluster.ExpectAsync("groups reset Billing --to-latest --yes", 1, "has 1 active member");
        await cluster.ExpectAsync("groups delete Billing --yes", 1, "has 1 active member");
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_group_that_is_named_like_a_subcommand_is_created_shown_and_deleted() => RunAsync(async cluster =>
    {
        await cluster.ExpectAsync("groups delete", 1, "Usage: baton groups delete GROUP");
        await cluster.ExpectAsync("groups list", 0, "No group.");

        foreach (var name in (string[])["reset", "delete", "list", "describe"])
        {
            await cluster.ExpectAsync($"groups reset {name} --topic Orders-0 --to-offset 3 --yes", 0, "does not exist yet");
            (await cluster.Operator.RunAsync($"groups {name}")).Row($"{name} Empty, ");
            (await cluster.Operator.RunAsync($"groups describe {name}")).Row("Orders 0 3 10 7 ");
        }

        await cluster.ExpectAsync("groups delete --yes", 2, "No group is named.");
        await cluster.ExpectAsync("groups delete delete list reset --yes", 0, "Deleted groups delete, list, reset.");
        (await cluster.Operator.RunAsync("groups list")).Row("describe Empty 0 ");
    });

    [Fact, Tier(Tier.Nightly)]
    public Task Under_rpo_0_a_reset_is_on_the_secondary_when_it_returns_and_the_secondary_names_the_primary() =>
        Pair.RunAsync(Pair.Plan, async pair =>
        {
            var cluster = pair.Cluster;
            await cluster.ExpectAsync("rpo 0 --yes -c a");
            await FillAsync(cluster);

            await cluster.ExpectAsync("groups reset Billing --topic Orders --to-offset 3 --yes -c a");

            (await cluster.Operator.RunAsync("groups Billing -c b")).Row("Orders 0 3 ");
            await cluster.ExpectAsync("groups reset Billing --to-latest --yes -c b", 1, "Cluster a is the primary");
            await cluster.ExpectAsync("groups delete Billing --yes -c b", 1, "Cluster a is the primary");
            await cluster.ExpectAsync("groups delete Billing --yes -c a");
            await cluster.ExpectAsync("groups -c b", 0, "No group.");
        });

    private static GroupMember MemberOf(TestCluster cluster, ClientOptions options) =>
        new(new KafkaClient(cluster, "member", options), Group, Topic);

    private static async Task CommitAsync(TestCluster cluster, long offset)
    {
        using var client = await cluster.ConnectAsync(cluster.A);
        Assert.Empty(await client.ErrorsAsync(new OffsetCommitRequest(Group, -1, "", null, -1, [new(Topic, [new(0, offset)])])));
    }

    private static async Task<long> OffsetAsync(TestCluster cluster)
    {
        var reader = new GroupMember(new KafkaClient(cluster, "reader", new()), Group, Topic);
        return (await reader.FetchOffsetsAsync([new Partition(Guid.Empty, Topic, 0)]))[0];
    }

    private static async Task FillAsync(TestCluster cluster)
    {
        var client = new KafkaClient(cluster, "producer", new());
        await new AdminClient(client).CreateTopicAsync(Topic, 2);
        var (producer, _) = await Producer.InitAsync(client);
        await producer.SendAsync(Topic, 0, [.. Enumerable.Range(0, 10).Select(i => new Message(-1, "k", $"m{i}"))]);
    }

    private static Task RunAsync(Func<TestCluster, Task> test) => TestCluster.RunAsync(KafkaScenario.Smallest, async cluster =>
    {
        await FillAsync(cluster);
        await test(cluster);
    });
}
