using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Cluster.Tests.Kafka;
using Baton.Cluster.Tests.Kafka.Transactions;
using Baton.Cluster.Tests.Log.Broadcasts;
using Baton.Core.Log.Broadcasts;
using Baton.Core.Metadata;
using Baton.Core.Runtime.Errors;
using Baton.Kafka;
using Baton.Kafka.Messages;
using Baton.Kafka.Records;
using static Baton.Cluster.Tests.Kafka.RecordCalls;
using static Baton.Cluster.Tests.Log.Import.ImportedTopic;

namespace Baton.Cluster.Tests.Log.Import;

/// <summary>What one cluster makes of an importer's writes, and of everybody else's.</summary>
public sealed class ImportWriteTests
{
    private const long Far = 1L << 40;

    [Fact, Tier(Tier.Nightly)]
    public Task Records_land_at_their_offsets_and_producers_continue_at_the_end() => KafkaScenario.RunAsync(async scenario =>
    {
        var topic = await CreateAsync(scenario.Http, "message.timestamp.type=LogAppendTime", "max.message.bytes=100");

        Assert.Equal(new(Far, Far), (await topic.TryWriteAsync(0, Far, start: Far)).Value);
        await topic.AssertHasAsync(Far, Far);
        Assert.Equal(KafkaError.OffsetOutOfRange, (await scenario.Client.ReadAsync(FetchOf(0, At(0, Far - 5))))[0].Error);
        await topic.WriteAsync(Far, Far + 20, Batch([Far - 2, Far, Far + 3]), RecordBatch.Control(Far + 4, 0), Batch([Far + 9]));
        await topic.WriteAsync(Far + 20, 3 * Far, Batch([2 * Far]));

        await topic.AssertHasAsync(Far, 3 * Far, Far, Far + 3, Far + 9, 2 * Far);
        await scenario.Node.RestartAsync();
        await topic.AssertHasAsync(Far, 3 * Far, Far, Far + 3, Far + 9, 2 * Far);
        Assert.Equal(new(Far, 3 * Far), (await topic.ProbeAsync()).Value);

        await topic.FinishAsync();
        await topic.FinishAsync();
        (await topic.TryWriteAsync(3 * Far, 4 * Far, 0)).AssertProblem(ApiErrorCode.Conflict);
        var written = await scenario.Client.WriteAsync(Idempotent(0));
        Assert.Equal((KafkaError.None, 3 * Far), (written.Error, written.BaseOffset));
        var steps = await TransactionSteps.BeginAsync(scenario.Client, 0);
        await TransactionSteps.SucceedAsync(scenario.Client, steps.Produce(0, 0), steps.Commit);
        var appended = (await topic.ReadAsync(isolation: 0)).Records[^1];
        Assert.Equal((3 * Far) + 1, appended.Offset);
        Assert.InRange(scenario.Cluster.Clock.Now.ToUnixTimeMilliseconds() - appended.Timestamp, -2_000, 10_000);
    });

    [Fact]
    public Task Writes_may_overtake_overlap_and_repeat() => KafkaScenario.RunAsync(async scenario =>
    {
        var topic = await CreateAsync(scenario.Http);
        (await topic.TryWriteAsync(10, 20, 0, Batch([15]))).AssertProblem(ApiErrorCode.OutOfOrderSequence);
        Assert.Equal(new(0, 0), (await topic.ProbeAsync()).Value);

        Task[] overtaking = [topic.WriteAsync(20, 30, Batch([29])), topic.WriteAsync(10, 20, Batch([15]))];
        await scenario.Cluster.AdvanceAsync(Moment);
        await topic.WriteAsync(0, 10, Batch([0, 1]));
        await Task.WhenAll(overtaking);

        Assert.Equal(new(0, 30), await topic.WriteAsync(0, 10, Batch([0, 1])));
        Assert.Equal(new(0, 33), await topic.WriteAsync(15, 33, Batch([15]), Batch([29, 30, 32])));
        var damaged = Batch([41]);
        damaged[^1] ^= 1;
        var problem = (await topic.TryWriteAsync(33, 50, 0, Batch([40]), damaged)).AssertProblem(ApiErrorCode.CorruptMessage);
        Assert.Contains("offset 41", problem.Detail, StringComparison.Ordinal);
        await topic.AssertHasAsync(0, 33, 0, 1, 15, 29, 30, 32);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task One_write_takes_a_full_body_of_tiny_batches() => KafkaScenario.RunAsync(async scenario =>
    {
        var topic = await CreateAsync(scenario.Http);
        byte[][] batches = [.. Enumerable.Range(0, 90_000).Select(i => Batch([i * 3L]))];

        Assert.Equal(new(0, 270_000), await topic.WriteAsync(0, 270_000, batches));

        var fetched = (await scenario.Client.ReadAsync(FetchOf(0, At(0, 269_995))))[0];
        Assert.Equal([269_997, 269_999], BatchesOf(fetched).Select(batch => batch.BaseOffset));
    });

    [Fact]
    public Task Nobody_else_takes_an_offset_or_ends_the_import() => KafkaScenario.RunAsync(async scenario =>
    {
        var (topic, client, http) = (await CreateAsync(scenario.Http), scenario.Client, scenario.Http);
        await topic.WriteAsync(0, 1, Batch([0]));

        var rejected = await client.WriteAsync(Plain());
        Assert.Equal(KafkaError.PolicyViolation, rejected.Error);
        Assert.Contains("baton import cutover", rejected.ErrorMessage, StringComparison.Ordinal);
        var steps = await TransactionSteps.BeginAsync(client, 0);
        Assert.Equal([KafkaError.PolicyViolation], await client.ErrorsAsync(steps.Produce(0, 0)));
        await TransactionSteps.SucceedAsync(client, steps.Abort);
        Assert.Equal([KafkaError.PolicyViolation], await client.ErrorsAsync(new DeleteRecordsRequest([new("t", [new(0, 1)])], 5_000)));
        (await http.AppendOnceAsync("t-0")).AssertProblem(ApiErrorCode.Conflict);
        (await http.SendAsync<object>("channels/t-0/transactions", new { })).AssertProblem(ApiErrorCode.Conflict);
        (await http.TryAsync(new GrowTopic("t", 2))).AssertProblem(ApiErrorCode.Conflict);
        (await http.TryAsync(TopicImport.Finish("t", topic.TopicId) with { ImportId = null })).AssertProblem(ApiErrorCode.InvalidArgument);
        Assert.Empty(await client.ErrorsAsync(new AlterConfigsRequest([new(2, "t", [new("retention.ms", "1")])], ValidateOnly: false)));
        await scenario.Cluster.A.BroadcastAsync(new BroadcastMessage("drop", ["t-0_v1"], [], [1]));
        await scenario.Cluster.AdvanceAsync(TimeSpan.FromSeconds(15));

        await scenario.Cluster.ExpectAsync("topics", 0, "read-only until `baton import cutover`: t");
        await topic.WriteAsync(1, 2, Batch([1]));
        await topic.AssertHasAsync(0, 2, 0, 1);
    });

    [Fact]
    public Task Compaction_and_retention_begin_after_the_cutover_and_keep_the_end() => KafkaScenario.RunAsync(async scenario =>
    {
        var topic = await CreateAsync(scenario.Http, "cleanup.policy=compact", "max.compaction.lag.ms=1000");
        await topic.WriteAsync(0, Far + 5, Batch([3], key: "k"), Batch([5]));
        await topic.WriteAsync(Far + 5, 2 * Far, Batch([Far + 5, Far + 7], key: "k"));
        await scenario.Cluster.AdvanceAsync(TimeSpan.FromSeconds(15));
        await topic.AssertHasAsync(0, 2 * Far, 3, 5, Far + 5, Far + 7);

        await topic.FinishAsync();

        await scenario.Cluster.EventuallyAsync("t is compacted", async () => (await topic.ReadAsync(isolation: 0)).Records.Count == 2);
        await scenario.Node.RestartAsync();
        await topic.AssertHasAsync(0, 2 * Far, 5, Far + 7);
        await scenario.Cluster.ExpectAsync("topics alter t --config cleanup.policy=delete --config retention.ms=1000");
        await scenario.Cluster.AdvanceAsync(TimeSpan.FromSeconds(15));
        await topic.AssertHasAsync(2 * Far, 2 * Far);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task An_import_continues_when_its_leader_is_killed_with_writes_in_flight() => TestCluster.RunAsync(new(), async cluster =>
    {
        var topic = await CreateAsync(cluster.A.Client);
        await topic.WriteAsync(0, 10, Batch([2]));
        var writes = Enumerable.Range(1, 4).Select(i => topic.TryWriteAsync(i * 10, (i + 1) * 10, 0, Batch([(i * 10) + 2]))).ToList();
        await cluster.AdvanceAsync(TimeSpan.FromMilliseconds(30));

        (await topic.Http.LeaderAsync(topic.Channel)).KillForNow();

        var acknowledged = (await Task.WhenAll(writes)).Where(write => write.IsSuccess).Select(write => write.Value.EndOffset).Append(10);
        var end = (await topic.ProbeAsync()).Value.EndOffset;
        Assert.InRange(end, acknowledged.Max(), 50);
        (await topic.Http.SendAsync<object>("channels/t-0/messages", RegionClient.Messages("m"))).AssertProblem(ApiErrorCode.Conflict);
        await topic.WriteAsync(end, 50, Batch([12, 22, 32, 42]));
        await topic.AssertHasAsync(0, 50, 2, 12, 22, 32, 42);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_leader_that_has_missed_the_cutover_accepts_no_import_and_rejects_no_producer_for_good() =>
        TestCluster.RunAsync(new() { Nodes = 2, Gateways = 1 }, async cluster =>
        {
            var (http, topic) = (cluster.A.Client, await CreateAsync(cluster.A.Client));
            var coordinator = await http.LeaderAsync("__metadata");
            var leader = cluster.A.Nodes.Single(node => node != coordinator);
            await http.UntilReplicatedAsync(topic.Channel);
            if (await http.LeaderAsync(topic.Channel) != leader)
            {
                await http.MoveAsync(topic.Channel, leader);
            }

            await topic.WriteAsync(0, 1, Batch([0]));
            string[] hosts = [coordinator.Host, leader.Host];
            cluster.Network.Cut((from, to) => from != to && hosts.Contains(from.Host) && hosts.Contains(to.Host), TimeSpan.FromSeconds(2));
            await topic.FinishAsync();

            var late = topic.TryWriteAsync(1, 2, 0, Batch([1]));
            var appended = await http.AppendAsync(topic.Channel, "mine");

            (await late).AssertProblem(ApiErrorCode.Conflict);
            Assert.Equal(2, appended.LastLsn);
        });

    [Fact, Tier(Tier.Nightly)]
    public Task A_repair_that_loses_records_stops_the_import() => KafkaScenario.RunAsync(LogDamage.Settings, async scenario =>
    {
        var topic = await CreateAsync(scenario.Http);
        for (var offset = 0; offset < 3; offset++)
        {
            await topic.WriteAsync(offset, offset + 1, Batch([offset]));
        }

        await scenario.Cluster.FlushJournalsAsync();
        scenario.Cluster.DamageMessage(topic.Channel, "value 0");
        await scenario.Cluster.ExpectAsync("repair --yes");

        Assert.Contains("a repair", (await topic.ProbeAsync()).AssertProblem(ApiErrorCode.Conflict).Detail, StringComparison.Ordinal);
    });
}
