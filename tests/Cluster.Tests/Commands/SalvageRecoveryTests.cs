using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Cluster.Tests.Pairs.Mirroring;
using Baton.Core.Http.Messages;
using Baton.Core.Metadata;
using Baton.Core.Runtime.Json;
using Baton.Kafka.Messages;

namespace Baton.Cluster.Tests.Commands;

/// <summary>Which lost records <c>salvage --records | topics produce --json</c> puts back.</summary>
public sealed class SalvageRecoveryTests
{
    private const string Lost = "plain manual, http manual, derived reprocessed, original manual";

    [Theory]
    [InlineData(1_000_000)]
    [InlineData(100)]
    public Task The_pipe_puts_back_all_but_the_output_of_rewound_consumers(int snapshotEvery) =>
        Pair.RunAsync(Pair.Plan with { Settings = [$"Node:SnapshotEveryRecords={snapshotEvery}"] }, async pair =>
        {
            var cluster = pair.Cluster;
            await LoseAsync(pair);

            var listed = await cluster.Operator.RunAsync("salvage -c a");
            Assert.EndsWith(" 3 1 0", listed.Row("out out-0 b 4 "), StringComparison.Ordinal);
            Assert.DoesNotContain("a-ch0", listed.Output, StringComparison.Ordinal);
            await cluster.ExpectAsync("salvage -c a --json", 1, """{"manual":3,"reprocessed":1,"unknown":0}""");
            Assert.Equal(Lost, await PipeAsync(cluster));
            await cluster.ExpectAsync("topics produce --json", 0, "Skipped 1 record of transactions whose application");
            Assert.Equal("plain http original", await pair.Primary.TextsAsync("out-0"));

            await pair.AttachAndVerifyAsync();
            Assert.Equal(Lost, await PipeAsync(cluster));
            await pair.SwitchOverAsync();
            Assert.Equal(Lost, await PipeAsync(cluster));
        });

    [Fact]
    public Task After_a_second_promotion_the_pipe_skips_the_first_loss() => Pair.RunAsync(Pair.Plan, async pair =>
    {
        const string Both = "first earlier, second manual";
        var cluster = pair.Cluster;
        await pair.Primary.RunAsync(new CreateTopic("out", 1));
        await LoseTextAsync("first");
        await pair.AttachAndVerifyAsync();
        await pair.SwitchOverAsync();

        await LoseTextAsync("second");

        Assert.Equal("first second", await pair.Primary.TextsAsync("out-0"));
        Assert.Equal(Both, await PipeAsync(cluster));
        await cluster.ExpectAsync("salvage -c a", 1, "Earlier: ");
        await pair.AttachAndVerifyAsync();
        Assert.Equal(Both, await PipeAsync(cluster));

        async Task LoseTextAsync(string text)
        {
            await cluster.ExpectEventuallyAsync("verify b -c a", 0, "are equal");
            cluster.B.KillForNow();
            await pair.Primary.AppendAsync("out-0", text);
            await PromoteAsync(pair);
            await PipeAsync(cluster);
            await cluster.ExpectAsync("topics produce --json", 0, """{"messages":1,""");
        }
    });

    [Fact]
    public Task Without_the_promoted_cluster_a_consumers_output_is_unknown_and_needs_a_flag() => Pair.RunAsync(Pair.Plan, async pair =>
    {
        var cluster = pair.Cluster;
        await LoseAsync(pair);
        await cluster.ExpectAsync("clusters --forget b");

        await cluster.ExpectAsync("salvage -c a", 1, "may write again. Cluster b at");
        Assert.Equal(Lost.Replace("reprocessed", "unknown", StringComparison.Ordinal), await PipeAsync(cluster));

        await cluster.Operator.ConnectAsync(cluster.B, mustBeHealthy: false);
        await cluster.ExpectAsync("topics produce --json", 1, "--recovery unknown");
        await cluster.ExpectAsync("topics produce --json --recovery unknown");
        Assert.Equal("plain http original derived", await pair.Primary.TextsAsync("out-0"));
    });

    [Fact]
    public Task Output_is_put_back_if_the_promotion_has_kept_its_offsets() => TestCluster.RunAsync(Pair.Plan, async cluster =>
    {
        await cluster.A.Client.RunAsync(new CreateTopic("in", 1), new CreateTopic("out", 1));
        await cluster.Pair.AttachAndVerifyAsync("--exclude out");
        await cluster.A.Client.AppendAsync("out-0", "plain");
        await KeptCutTests.StallTopicAsync(cluster.A, "out");
        await cluster.ExpectAsync("attach b --include * --yes -c a");
        await TransactAsync(cluster, "kept", offset: 1);
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(15));

        cluster.B.KillForNow();
        await TransactAsync(cluster, "rewound", offset: 2);
        await PromoteAsync(cluster.Pair);

        Assert.Equal("plain manual, kept manual, rewound reprocessed", await PipeAsync(cluster));
    });

    [Fact]
    public Task Keys_headers_and_tombstones_return_and_a_record_without_a_topic_is_reported() => Pair.RunAsync(Pair.Plan, async pair =>
    {
        var cluster = pair.Cluster;
        const string Messages = "topics/out/partitions/1/messages";
        await pair.Primary.RunAsync(new CreateTopic("out", 2));
        await cluster.ExpectEventuallyAsync("verify b -c a", 0, "are equal");
        cluster.B.KillForNow();
        var request = new ProduceMessagesRequest(
            [new([0xff], [0xff, 0], [new("é", [1]), new("é")]), new(null, "ü€"u8.ToArray()), new([], [])]);
        Assert.True((await cluster.A.Gateways[0].PostAsync<ProducedMessages>(Messages, request)).IsSuccess);
        await pair.Primary.AppendAsync("a-ch0", "channel");
        var before = await ReadAsync(cluster.A);
        await PromoteAsync(pair);

        await PipeAsync(cluster);

        Assert.True(Ascii.IsValid(cluster.Operator.Input));
        await cluster.ExpectAsync("topics produce --json", 1, "\"unsupported\":1");
        Assert.Equal(before, await ReadAsync(cluster.B));

        static async Task<string> ReadAsync(Region region) => JsonSerializer.Serialize(
            (await region.Gateways[0].GetAsync<MessagePage>($"{Messages}?offset=-3")).Value.Messages.Select(m => m with { Offset = 0 }),
            BatonJson.Options);
    });

    private static async Task LoseAsync(Pair pair)
    {
        var (cluster, a) = (pair.Cluster, pair.Primary);
        await a.RunAsync(new CreateTopic("in", 1), new CreateTopic("out", 1));
        await a.AppendAsync("in-0", "input");
        await cluster.ExpectEventuallyAsync("verify b -c a", 0, "are equal");
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(5));

        cluster.B.KillForNow();
        await a.AppendAsync("out-0", "plain");
        await a.CommitAsync("out-0", await a.BeginAsync("out-0", "http"));
        await TransactAsync(cluster, "aborted", offset: null, commits: false);
        await TransactAsync(cluster, "derived", offset: 1);
        await GrowMetadataAsync(a);
        await TransactAsync(cluster, "original", offset: null);
        await PromoteAsync(pair);
        await GrowMetadataAsync(pair.Primary);
    }

    /// <summary>Where snapshots are frequent, the newest ones are then too late for a replay.</summary>
    private static async Task GrowMetadataAsync(RegionClient region)
    {
        foreach (var numbers in Enumerable.Range(0, 300).Chunk(100))
        {
            await region.RunAsync([.. numbers.Select(number => new CreateConsumerGroup($"{region.Id}{number}"))]);
            await region.Cluster.AdvanceAsync(TimeSpan.FromSeconds(5));
        }
    }

    /// <summary>Kills <c>a</c>, starts and promotes <c>b</c>, and waits until <c>a</c> has counted its loss.</summary>
    private static async Task PromoteAsync(Pair pair)
    {
        var cluster = pair.Cluster;
        cluster.A.KillForNow();
        await cluster.B.StartAsync();
        await pair.PromoteAsync();
        await cluster.A.StartAsync();
        await cluster.EventuallyAsync(
            "a has counted",
            async () => (await cluster.Operator.RunAsync("salvage -c a")).Output is var list
                && list.Contains("--records prints", StringComparison.Ordinal) && !list.Contains("Not known", StringComparison.Ordinal));
    }

    private static async Task TransactAsync(TestCluster cluster, string text, long? offset, bool commits = true)
    {
        var producer = await TransactionalProducer.InitAsync(new KafkaClient(cluster, text, new() { PinnedTo = cluster.A }), text);
        await producer.AddPartitionsAsync(new TopicPartitions("out", [0]));
        await producer.SendAsync("out", 0, new Message(-1, "key", text));
        if (offset is not null)
        {
            await producer.SendOffsetsAsync(new GroupMetadata("app"), "in", new TxnOffsetCommitPartition(0, offset.Value));
        }

        await producer.EndAsync(commits);
    }

    /// <summary>Makes the salvaged records the next command's input, and returns their values and recoveries.</summary>
    private static async Task<string> PipeAsync(TestCluster cluster)
    {
        var run = await cluster.Operator.RunAsync("salvage --records -c a");
        cluster.Operator.Input = Encoding.UTF8.GetBytes(run.Printed);
        return string.Join(", ", run.Rows.Select(row => JsonNode.Parse(row)!).Select(
            record => $"{Encoding.UTF8.GetString(Convert.FromBase64String((string)record["message"]!["payload"]!))} {record["recovery"]}"));
    }
}
