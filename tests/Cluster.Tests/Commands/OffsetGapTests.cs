using System.Text.Json.Nodes;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Cluster.Tests.Kafka;
using Baton.Cluster.Tests.Kafka.Transactions;
using Baton.Cluster.Tests.Log.Aged;
using Baton.Cluster.Tests.Log.Import;
using Baton.Cluster.Tests.Recovery;
using Baton.Core.Http.Messages;
using Baton.Kafka.Messages;

namespace Baton.Cluster.Tests.Commands;

/// <summary>Commands and routes count messages where offsets are not consecutive.</summary>
public sealed class OffsetGapTests
{
    private const string Messages = "topics/t/partitions/0/messages";

    [Theory, Tier(Tier.Nightly)]
    [InlineData(false)]
    [InlineData(true)]
    public Task The_gap_of_a_promotion_does_not_count(bool isLossless) => Pair.RunAsync(Pair.Plan, async pair =>
    {
        var cluster = pair.Cluster;
        if (isLossless)
        {
            await cluster.ExpectAsync("rpo 0 --yes -c a");
        }

        await cluster.ExpectAsync("topics produce t 0 1 2 3 4 5 6 7 8 -c a");
        await pair.UntilEqualAsync();
        await pair.SupersedeAsync();
        Assert.Equal((7, null), await ShiftAsync(cluster, cluster.B, 500, -2));
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(40));
        await cluster.ExpectAsync("topics produce t 9 10 11 -c b");

        await cluster.ExpectAsync("topics alter t --config retention.ms=30s --dry-run -c b", 0, "about 9 of 12 records");
        await AssertCountsAsync(cluster, cluster.B, 12);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task Void_records_and_adjacent_gaps_do_not_count() => Pair.RunAsync(Pair.Plan, async pair =>
    {
        var cluster = pair.Cluster;
        await cluster.ExpectAsync("topics produce t 0 1 2 -c a");
        await pair.UntilEqualAsync();
        var unmirrored = Tap.Reject(cluster.A.Nodes[0], "POST /mirror/fetch", 503);
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(30));
        await cluster.ExpectAsync("topics produce t lost lost -c a");
        await pair.SupersedeAsync();
        unmirrored.Remove();
        await pair.AttachAndVerifyAsync();
        await pair.SupersedeAsync();
        await cluster.ExpectAsync("topics produce t 3 4 -c a");

        await AssertCountsAsync(cluster, cluster.A, 5);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_gap_before_the_start_does_not_count_but_deleted_messages_do() => Pair.RunAsync(Pair.Plan, async pair =>
    {
        var cluster = pair.Cluster;
        await pair.SupersedeAsync();
        await cluster.ExpectAsync("topics produce t 0 1 2 3 -c b");
        var offsets = await AssertCountsAsync(cluster, cluster.B, 4);

        using var admin = await cluster.ConnectAsync(cluster.B);
        Assert.Empty(await admin.ErrorsAsync(new DeleteRecordsRequest([new("t", [new(0, offsets[2])])], 10_000)));

        Assert.Equal((offsets[2], "raised to the earliest offset"), await ShiftAsync(cluster, cluster.B, 0, 1));
        Assert.Equal((offsets[3], null), await ShiftAsync(cluster, cluster.B, 0, 3));
    });

    [Fact]
    public Task The_holes_gaps_and_compacted_batches_of_an_import_do_not_count() => KafkaScenario.RunAsync(async s =>
    {
        // A search that steps through so many offsets never ends. The preview of a reset also searches for the lag.
        const long Far = 1L << 48;
        var topic = await ImportedTopic.CreateAsync(s.Http);
        long[][] batches = [[2, 5, 6], [50_000, 50_009], [Far], [2 * Far, (2 * Far) + 3]];
        await topic.WriteAsync(0, 3 * Far, [.. batches.Select(offsets => ImportedTopic.Batch(offsets))]);
        await topic.FinishAsync();
        await s.Node.RestartAsync();

        await AssertCountsAsync(s.Cluster, s.Cluster.A, 8);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task Markers_and_aborted_messages_do_not_count_but_those_of_an_open_transaction_do() => KafkaScenario.RunAsync(async s =>
    {
        await s.Cluster.ExpectAsync("topics produce t 0");
        var steps = await TransactionSteps.InitAsync(s.Client);
        await TransactionSteps.SucceedAsync(s.Client, steps.Add(0), steps.ProduceMany(0, 2), steps.Commit);
        await TransactionSteps.SucceedAsync(s.Client, steps.Add(0), steps.ProduceMany(2, 50), steps.Abort);
        await TransactionSteps.SucceedAsync(s.Client, steps.Add(0), steps.ProduceMany(52, 2), steps.Commit);
        var offsets = await AssertCountsAsync(s.Cluster, s.Cluster.A, 5);

        await TransactionSteps.SucceedAsync(s.Client, steps.Add(0), steps.ProduceMany(54, 3));

        Assert.Equal((offsets[^1] + 3, null), await ShiftAsync(s.Cluster, s.Cluster.A, offsets[^1], 2));
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_shift_in_a_huge_log_reads_only_so_much_and_says_so() => KafkaScenario.RunAsync(async s =>
    {
        const long From = 5_000_000;
        await AgedTopic.CreateAsync(s.Cluster, LogHistory.OfSize(1L << 50, LogHistory.ThreeYears));
        var reads = Tap.Watch(s.Node, $"GET /channels/{AgedTopic.Channel}/records");

        Assert.Equal((From - 20, null), await ShiftByAsync(-20));
        Assert.Equal((2 * From, "counted in offsets: too far to read"), await ShiftByAsync(From));
        Assert.Equal((0, "raised to the earliest offset"), await ShiftByAsync(long.MinValue));
        Assert.Equal(1, reads.Count);
        Assert.Equal((From + 900_000, "counted in offsets: too far to read"), await ShiftByAsync(900_000));
        Assert.Equal(9, reads.Count);

        Task<(long, string?)> ShiftByAsync(long count) => ShiftAsync(s.Cluster, s.Cluster.A, From, count, AgedTopic.Name);
    });

    [Fact]
    public Task A_shift_passes_damage_and_says_so() => KafkaScenario.RunAsync(LogDamage.Settings, async s =>
    {
        await s.Cluster.ExpectAsync("topics produce t broken");
        await s.Cluster.ExpectAsync("topics produce t intact");
        await s.Cluster.FlushJournalsAsync();
        s.Cluster.DamageMessage("t-0", "broken");

        Assert.Equal((1, "counted in offsets: the log is damaged"), await ShiftAsync(s.Cluster, s.Cluster.A, 0, 1));
    });

    [Fact]
    public Task A_shift_needs_no_gateway() => KafkaScenario.RunAsync(async s =>
    {
        await s.Cluster.ExpectAsync("topics produce t 0 1 2");
        var profiles = JsonNode.Parse(File.ReadAllText(s.Cluster.Operator.ProfilesFile))!;
        Assert.True(profiles["clusters"]!["a"]!.AsObject().Remove("gateway"));
        File.WriteAllText(s.Cluster.Operator.ProfilesFile, profiles.ToJsonString());

        Assert.Equal((2, null), await ShiftAsync(s.Cluster, s.Cluster.A, 1, 1));
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_leader_reports_the_lag_of_a_replica_without_the_gap() => Pair.RunAsync(Pair.Plan with { Nodes = 2 }, async pair =>
    {
        var (cluster, disk) = (pair.Cluster, new TaskCompletionSource());
        await cluster.ExpectAsync("topics produce t 0 -c a");
        await pair.UntilEqualAsync();
        var leader = await cluster.B.Client.LeaderAsync("t-0");
        await cluster.AdvanceAsync(TimeSpan.FromMinutes(1));
        Assert.Equal(1, Assert.Single(await ReplicasAsync()).FlushedLsn);
        ReplicatedChannel.DiskOf(cluster.B.Nodes.Single(node => node != leader)).Gate = disk.Task;

        cluster.CutOff(cluster.A, Pair.PromotionTime);
        await pair.PromoteAsync();
        await cluster.ExpectAsync("topics produce t 1 2 -c b");

        Assert.Equal(2, Assert.Single(await ReplicasAsync()).LagRecords);
        disk.SetResult();

        async Task<IReadOnlyList<ReplicaStatus>> ReplicasAsync() =>
            (await leader.GetAsync<ChannelStatus>("channels/t-0/status")).Value.Replicas ?? [];
    });

    /// <summary>Compares the tail, and shifts from around each message, with a read from the start. Returns that read's offsets.</summary>
    private static async Task<long[]> AssertCountsAsync(TestCluster cluster, Region region, int messages)
    {
        var all = await TailAsync("--from earliest");
        Assert.Equal(messages, all.Length);
        Assert.Equal(all.TakeLast(10), await TailAsync("-n 10"));
        foreach (var from in all.SelectMany(offset => (long[])[0, offset / 2, offset, offset + 1]).Distinct())
        {
            var before = all.Count(offset => offset < from);
            foreach (var count in (int[])[-4, -1, 1, 3])
            {
                var (offset, note) = await ShiftAsync(cluster, region, from, count);
                var wanted = Math.Clamp(before + count, 0, messages);
                Assert.Equal((from, count, wanted, wanted == before + count), (from, count, all.Count(o => o < offset), note is null));
            }

            var older = (await region.Gateways[0].GetAsync<MessagePage>($"{Messages}?offset={from}&shift=-3&max=3")).Value;
            Assert.Equal(all.Skip(before - 3).Take(3), older.Messages.Select(message => message.Offset));
        }

        return all;

        async Task<long[]> TailAsync(string options)
        {
            var run = await cluster.Operator.RunAsync($"topics tail t {options} --json -c {region.Client}");
            Assert.Equal("", run.Error);
            return [.. run.Rows.Select(row => (long)JsonNode.Parse(row)!["offset"]!)];
        }
    }

    private static async Task<(long Offset, string? Note)> ShiftAsync(
        TestCluster cluster, Region region, long from, long count, string topic = "t")
    {
        using var client = await cluster.ConnectAsync(region);
        Assert.Empty(await client.ErrorsAsync(new OffsetCommitRequest("g", -1, "", null, -1, [new(topic, [new(0, from)])])));
        var run = await cluster.Operator.RunAsync($"groups reset g --shift-by {count} --dry-run --json -c {region.Client}");
        Assert.True(run.ExitCode == 0, run.Error);
        var row = JsonNode.Parse(run.Printed)!["offsets"]![0]!;
        return ((long)row["newOffset"]!, (string?)row["note"]);
    }
}
