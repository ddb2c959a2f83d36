using Baton.Cluster.Tests.Clusters;
using Baton.Cluster.Tests.Gateways;
using Baton.Cluster.Tests.Scenarios;
using Baton.Core.Audit;
using Baton.Core.Metadata;
using Baton.Kafka.Messages;

namespace Baton.Cluster.Tests.Commands;

/// <summary>What the timeline says about the mistakes of Kafka clients.</summary>
public sealed class TimelineUndoTests
{
    private const string Prefix = "Undo: baton ";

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
    [InlineData("My-App-by-key-repartition", 0)]
    [InlineData("queue", 3)]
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

    [Fact]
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
                Assert.Contains(region == pair.Primary ? "(client: tool)" : "cluster a", entry.By, StringComparison.Ordinal);
            }
        }

        await pair.PromoteAsync();
        var line = (await cluster.Operator.RunAsync("timeline -c b")).Row($"{Prefix}groups reset H");
        await cluster.ExpectAsync($"{line[Prefix.Length..]} --yes", 0, "Reset 1 offset of group H");
        line = (await cluster.Operator.RunAsync("timeline -c b")).Row($"{Prefix}topics restore");
        await cluster.ExpectAsync(line[Prefix.Length..]);
        await cluster.ExpectAsync($"topics tail {line.Split(' ')[^3]} -p 1 -c b", 0, "deleted");
    });

    private static OffsetCommitRequest Commit(string group, string topic, long offset) =>
        new(group, -1, "", null, -1, [new(topic, [new(0, offset)])]);

    private static async Task UndoAsync(TestCluster cluster, string command)
    {
        await cluster.ExpectEventuallyAsync("timeline -c a", 0, Prefix + command);
        await cluster.ExpectAsync((await cluster.Operator.RunAsync("timeline -c a")).Row(Prefix + command)[Prefix.Length..]);
    }
}
