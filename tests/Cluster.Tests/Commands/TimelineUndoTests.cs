using Baton.Cluster.Tests.Cluster;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Cluster.Tests.Kafka;
using Baton.Cluster.Tests.Restore;
using Baton.Core.Metadata;
using Baton.Core.Monitoring.Audit;
using Baton.Kafka.Messages;
using Baton.Node.Cluster;

namespace Baton.Cluster.Tests.Commands;

/// <summary>What the timeline says about the mistakes of Kafka clients.</summary>
public sealed class TimelineUndoTests
{
    private const string Prefix = "Undo: baton ";
    private const string Late = "Last, when you need no more restores: baton ";
    private const string Acl = "allow:Read:Topic:Literal:orders";

    [Fact]
    public Task The_printed_commands_bring_back_configs_a_topic_a_user_and_its_acls() => KafkaScenario.RunAsync(async s =>
    {
        await s.CreateTopicAsync("-Table", 1, "cleanup.policy=compact");
        Assert.Empty(await s.Client.ErrorsAsync(new AlterConfigsRequest([new(2, "-Table", [new("retention.ms", "5000")])], false)));
        await UndoAsync(s.Cluster, "topics alter");
        await s.Cluster.ExpectAsync("timeline", 0, "Was: -Table (cleanup.policy=compact, retention.ms unset)");
        await s.Http.UntilTimelineSaysAsync("-Table (cleanup.policy=compact, retention.ms removed)");

        await s.Cluster.ExpectAsync("topics delete --yes -- -Table");
        await UndoAsync(s.Cluster, "topics restore --cluster a --id");
        await s.Http.UntilTimelineSaysAsync("Restored topic -Table");

        await s.Cluster.ExpectAsync($"groups alter G --config {GroupConfig.SessionTimeout}=50000");
        await UndoAsync(s.Cluster, "groups alter");
        await s.Http.UntilTimelineSaysAsync($"G ({GroupConfig.SessionTimeout} removed)");

        await s.Cluster.ExpectAsync("users add ann");
        await s.Cluster.ExpectAsync("users grant ann --acl deny:Read", 2, "--acl");
        await s.Cluster.ExpectAsync("users grant ann --acl deny:Describe:Group:Prefixed:a:b");
        await s.Cluster.ExpectAsync("users remove ann --yes");
        await UndoAsync(s.Cluster, "users add");
        await UndoAsync(s.Cluster, "users grant");
        await s.Cluster.ExpectAsync("users revoke ann --acl deny:Describe:Group:Prefixed:a:b", 0, "deny Describe");
    });

    [Theory]
    [InlineData("max.compaction.lag.ms=20000", false)]
    [ExtraData("max.compaction.lag.ms=20000", true)]
    [ExtraData("file.delete.delay.ms=20000", false)]
    [ExtraData("file.delete.delay.ms=20000", true)]
    public Task The_commands_for_an_expired_table_bring_its_rows_back_in_either_order(string config, bool isReversed) =>
        KafkaScenario.RunAsync(async s =>
        {
            var orders = await Orders.CreateAsync(s.Cluster, "cleanup.policy=compact", config);
            Assert.Empty(await s.Client.ErrorsAsync(new AlterConfigsRequest([new(2, "orders", [new("retention.ms", "3000")])], false)));
            await s.Cluster.AdvanceAsync(TimeSpan.FromMinutes(1));
            Assert.Equal("", await orders.ReadAsync("orders"));
            var (stop, restore) = await NewestUndoAsync(s) is [var first, var second] ? (first, second) : default;
            var alter = (await s.Cluster.Operator.RunAsync("timeline")).Row(Late)[Late.Length..];
            string[] lines = isReversed ? [alter, restore, stop] : [stop, restore, alter];

            foreach (var line in lines.Concat(lines))
            {
                // Too early, a deadline is no deadline yet, and the command that makes it one asks instead.
                var result = await s.Cluster.Operator.RunAsync(line);
                Assert.True(result.Succeeded || (line != restore && result.Output.Contains("Use --yes", StringComparison.Ordinal)));
                await s.Cluster.AdvanceAsync(TimeSpan.FromSeconds(10));
            }

            await s.Cluster.ExpectAsync($"{stop} --yes");
            await s.Cluster.ExpectAsync($"{alter} --yes");
            await s.Http.UntilTimelineSaysAsync(" be restored");
            await s.Cluster.AdvanceAsync(TimeSpan.FromMinutes(1));
            Assert.Equal("0:a 1:b 2:c", await orders.ReadAsync(restore.Split(' ')[^1]));
            var isKept = config.StartsWith("max.", StringComparison.Ordinal);
            await s.Cluster.ExpectAsync($"{restore}-2", isKept ? 0 : 1);
        });

    [Theory, Tier(Tier.Nightly)]
    [InlineData("file.delete.delay.ms=1m")]
    [ExtraData("cleanup.policy=compact --config max.compaction.lag.ms=1h")]
    public Task A_script_may_shorten_a_window_that_keeps_nothing_and_a_terminal_is_asked(string config) => KafkaScenario.RunAsync(async s =>
    {
        await Orders.CreateAsync(s.Cluster);
        s.Cluster.Operator.Typed = "";
        await s.Cluster.ExpectAsync($"topics alter orders --config {config}", 1, "Type orders");
        s.Cluster.Operator.Typed = null;

        await s.Cluster.ExpectAsync($"topics alter orders --config {config}", 0, "Warning: topic orders: this change");
    });

    /// <summary>A second paste may be refused, but changes nothing.</summary>
    [Theory, Tier(Tier.Nightly)]
    [InlineData("topics alter orders --config max.message.bytes=9", "topics alter")]
    [InlineData("topics alter orders --replication-factor 1", "topics alter")]
    [InlineData("topics delete orders --yes", "topics restore")]
    [InlineData($"groups alter billing --config {GroupConfig.SessionTimeout}=50000", "groups alter")]
    [InlineData("groups reset billing --topic orders --to-earliest --yes", "groups reset")]
    [InlineData("groups delete-offsets billing --topic orders --yes", "groups reset")]
    [InlineData("groups delete billing --yes", "groups reset")]
    [InlineData("groups reset billing --topic other --to-latest --yes", "groups delete-offsets")]
    [InlineData("users remove bob --yes", "users add")]
    [InlineData($"users revoke ann --acl {Acl}", "users grant")]
    [InlineData("users grant ann --acl deny:Read:Topic:Literal:other", "users revoke")]
    [InlineData("users quota ann --produce 5000", "users quota")]
    public Task Each_kind_of_undo_can_be_pasted_once_and_twice(string mistake, string undo) =>
        KafkaScenario.RunAsync(KafkaScenario.Smallest with { Nodes = 2 }, async s =>
        {
            var orders = await Orders.CreateAsync(s.Cluster);
            foreach (var command in (string[])["topics create other", "users add ann", "users add bob", $"users grant ann --acl {Acl}"])
            {
                await s.Cluster.ExpectAsync(command);
            }

            var before = await StateAsync();
            await s.Cluster.AdvanceAsync(TimeSpan.FromSeconds(3));
            await s.Cluster.ExpectAsync(mistake);
            await s.Cluster.ExpectEventuallyAsync("timeline", 0, Prefix + undo);
            var line = Assert.Single(await NewestUndoAsync(s));
            s.Cluster.Operator.Typed = "billing\n";

            await s.Cluster.ExpectAsync(line);
            Assert.Equal(before, await StateAsync());
            await s.Cluster.Operator.RunAsync(line);
            Assert.Equal(before, await StateAsync());

            async Task<string> StateAsync()
            {
                var state = s.Cluster.A.Nodes.Select(node => node.Service<MetadataCopy>().State).MaxBy(copy => copy.LastLsn)!;
                var topics = state.Topics.Values
                    .Select(t => $"{t.Name} {t.ReplicationFactor} {string.Join(' ', t.Config.Remove("baton.restored.by"))}");
                var offsets = from each in state.Groups.Values
                              from topic in each.Offsets
                              from offset in topic.Value
                              where CommittedOffset.Of(offset.Value) is not null
                              select $"{each.GroupId} {topic.Key} {offset.Key} {offset.Value.Offset}";
                string[] parts =
                [
                    .. topics,
                    .. offsets,
                    $"{state.ConfigOfGroup("billing").ValueOf(GroupConfig.SessionTimeout)}",
                    await orders.ReadAsync("orders"),
                    await s.Cluster.ExpectAsync("users"),
                    await s.Cluster.ExpectAsync("users show ann"),
                    await s.Cluster.ExpectAsync("users quotas"),
                ];
                return string.Join('\n', parts);
            }
        });

    [Theory]
    [InlineData("My-App-by-key-repartition", 0)]
    [ExtraData("queue", 3)]
    public Task Routine_purges_do_not_hide_a_wrong_deletion_by_the_same_client(string topic, int shown) => KafkaScenario.RunAsync(async s =>
    {
        await s.CreateTopicAsync(topic);
        await s.Cluster.ExpectAsync($"topics produce {topic} {string.Join(' ', Enumerable.Range(0, 30))}");
        for (var offset = 1; offset <= 20; offset++)
        {
            Assert.Empty(await s.Client.ErrorsAsync(Commit("My-App", topic, offset)));
            Assert.Empty(await s.Client.ErrorsAsync(new DeleteRecordsRequest([new(topic, [new(0, offset)])], 10_000)));
        }

        Assert.NotEmpty(await s.Client.ErrorsAsync(new DeleteRecordsRequest([new(topic, [new(0, 99)])], 10_000)));
        Assert.Empty(await s.Client.ErrorsAsync(new DeleteRecordsRequest([new(topic, [new(0, -1)])], 10_000)));

        await s.Http.UntilTimelineSaysAsync($"Deleted records of partition {topic}-0 (start from 20 to 30).");
        Assert.Equal(shown + 1, (await s.Http.GetAsync<List<ChangeEntry>>("api/timeline")).Sum(e => e.Was?.Count ?? 0));
    });

    [Fact, Tier(Tier.Nightly)]
    public Task Both_clusters_show_deleted_records_offsets_and_groups() => Pair.RunAsync(Pair.Plan, async pair =>
    {
        var cluster = pair.Cluster;
        await cluster.ExpectAsync("topics create Orders --partitions 2 -c a");
        await cluster.ExpectAsync("topics produce Orders x y z -p 0 -c a");
        await cluster.ExpectAsync("topics produce Orders deleted y z -p 1 -c a");
        using var client = await cluster.ConnectAsync(cluster.A);
        client.ClientId = "tool";
        Assert.Empty(await client.ErrorsAsync(Commit("G", "Orders", 3)));
        Assert.Empty(await client.ErrorsAsync(Commit("H", "Orders", 3)));
        await cluster.ExpectEventuallyAsync("groups H -c b", 0, "Orders");
        await pair.UntilEqualAsync();
        (object Request, string Summary, string Undo)[] mistakes =
        [
            (Commit("G", "Orders", 1), "Reset group G (Orders-0 from 3 to 1)", "groups reset G --as-of"),
            (new OffsetDeleteRequest("G", [new("Orders", [0])]), "Reset group G (Orders-0 from 1 to none)", "groups reset G --as-of"),
            (new DeleteGroupsRequest(["H"]), "Deleted group H", "groups reset H --as-of"),
            (new DeleteRecordsRequest([new("Orders", [new(0, 2), new(1, 2)])], 10_000), "of 2 partitions", "topics restore Orders --at"),
        ];

        foreach (var (request, summary, undo) in mistakes)
        {
            Assert.Empty(await client.ErrorsAsync(request));
            foreach (var region in (RegionClient[])[pair.Primary, pair.Secondary])
            {
                await region.UntilTimelineSaysAsync(summary);
                var entry = (await region.GetAsync<List<ChangeEntry>>("api/timeline")).First(e => e.Undo is not null);
                Assert.StartsWith($"baton {undo} ", Assert.Single(entry.Undo!), StringComparison.Ordinal);
                Assert.EndsWith($"(client: tool){(region == pair.Primary ? "" : " at cluster a")}", entry.By, StringComparison.Ordinal);
            }
        }

        await pair.PromoteAsync();
        var line = (await cluster.Operator.RunAsync("timeline -c b")).Row($"{Prefix}groups reset H");
        await cluster.ExpectAsync($"{line[Prefix.Length..]} --yes", 0, "Reset 1 offset of group H");
        line = (await cluster.Operator.RunAsync("timeline -c b")).Row($"{Prefix}topics restore");
        await cluster.ExpectAsync(line[Prefix.Length..]);
        await cluster.ExpectAsync(line[Prefix.Length..]);
        await cluster.ExpectAsync($"topics tail {line.Split(' ')[^3]} -p 1 -c b", 0, "deleted");
    });

    private static OffsetCommitRequest Commit(string group, string topic, long offset) =>
        new(group, -1, "", null, -1, [new(topic, [new(0, offset)])]);

    /// <summary>The commands of the last entry that has any, as the timeline prints them.</summary>
    private static async Task<List<string>> NewestUndoAsync(KafkaScenario s) =>
    [
        .. (await s.Cluster.ExpectAsync("timeline")).Split('\n').Select(line => line.Trim()).Reverse()
            .SkipWhile(line => !line.StartsWith(Prefix, StringComparison.Ordinal))
            .TakeWhile(line => line.StartsWith(Prefix, StringComparison.Ordinal))
            .Reverse().Select(line => line[Prefix.Length..]),
    ];

    private static async Task UndoAsync(TestCluster cluster, string command)
    {
        await cluster.ExpectEventuallyAsync("timeline -c a", 0, Prefix + command);
        await cluster.ExpectAsync((await cluster.Operator.RunAsync("timeline -c a")).Row(Prefix + command)[Prefix.Length..]);
    }
}
