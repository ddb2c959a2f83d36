using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Cluster.Tests.Kafka;
using Baton.Core.Pairs.Mirroring;
using Baton.Core.Pairs.Status;
using Baton.Kafka;
using Baton.Kafka.Messages;
using static Baton.Cluster.Tests.Pairs.Clients.ConnectedPair;

namespace Baton.Cluster.Tests.Pairs.Clients;

/// <summary>A consumer that has not asked for a secondary's copy never learns that copy's end from a fetch.</summary>
public sealed class FalseEndTests
{
    private static readonly (KafkaError, long, long) Redirected = (NotLeader, -1, -1), ServedWithoutEnd = (KafkaError.None, -1, -1);

    [Theory, Tier(Tier.Nightly)]
    [InlineData(false)]
    [InlineData(true)]
    public Task A_secondary_gives_its_records_but_no_end_and_no_reset_beyond_it(bool isCutOff) => RunAsync(async (cluster, atA, atB) =>
    {
        if (isCutOff)
        {
            await CutOffAsync(cluster, atB);
        }

        await atA.ProduceAsync(Topic);
        var end = isCutOff ? 1 : 2;
        await cluster.EventuallyAsync("b has its records", async () => !(await atB.FetchAsync(Topic, offset: end - 1))[0].Records.IsEmpty);

        Assert.Equal(ServedWithoutEnd, await FetchAsync(atB, offset: 0));

        // librdkafka reports the end of a partition whenever the high watermark equals its position, whatever the error.
        Assert.Equal(Redirected, await FetchAsync(atB, end));
        Assert.Equal(Redirected, await FetchAsync(atB, end + 1));
        Assert.NotEqual(KafkaError.OffsetOutOfRange, (await atB.FetchAsync(Topic, rack: "b", offset: end + 1))[0].Error);
        Assert.Equal((KafkaError.None, end, end), await FetchAsync(atB, end, rack: "b"));
    });

    [Fact, Tier(Tier.Nightly)]
    public Task Only_the_partition_that_is_read_to_its_end_tries_the_primary_and_then_follows_the_promotion() =>
        RunAsync(async (cluster, atA, atB) =>
        {
            Assert.Empty(await atA.ErrorsAsync(new CreatePartitionsRequest([new(Topic, 2, null)], 10_000, false)));
            await cluster.Operator.InsistAsync("verify a b");
            cluster.A.Lose(Long, isSilent: false);
            await cluster.EventuallyAsync("b stands in", async () => await atB.LeadersAsync(Topic) is [B, B]);

            Assert.Equal([KafkaError.None, NotLeader], (await atB.FetchAsync(Topic, partitions: 2)).Select(p => p.Error));

            Assert.Equal([B, A], await atB.LeadersAsync(Topic));
            await cluster.Pair.PromoteAsync();
            Assert.Equal([B, B], await atB.LeadersAsync(Topic));
            Every.Item(await atB.FetchAsync(Topic, partitions: 2), p => Assert.True(p is { Error: KafkaError.None, HighWatermark: >= 0 }));
        });

    [Fact, Tier(Tier.Nightly)]
    public Task A_partition_whose_records_do_not_fit_into_the_response_stays_at_the_secondary() => RunAsync(async (cluster, atA, atB) =>
    {
        await cluster.Operator.InsistAsync("topics create other -c a");
        await atA.ProduceAsync("other");
        await cluster.Operator.InsistAsync("verify a b");
        await CutOffAsync(cluster, atB);
        FetchPartition[] first = [new(0, -1, 0, -1, -1, 1_000)];
        var request = new FetchRequest(-1, 0, 1, MaxBytes: 1, 0, 0, -1, [new(Topic, first), new("other", first)], [], "");

        var fetched = (await atB.CallAsync<FetchResponse>(request, version: 12)).Topics.Select(topic => topic.Partitions[0]).ToList();

        Assert.Single(fetched, partition => partition.Records.IsEmpty);
        Every.Item(fetched, partition => Assert.Equal(ServedWithoutEnd, EndsOf(partition)));
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_consumer_below_the_start_is_reset_while_the_primary_is_unreachable() => RunAsync(async (cluster, atA, atB) =>
    {
        Assert.Empty(await atA.ErrorsAsync(new DeleteRecordsRequest([new(Topic, [new(0, 1)])], 10_000)));
        await cluster.Operator.InsistAsync("verify a b");
        await CutOffAsync(cluster, atB);

        Assert.Equal((KafkaError.OffsetOutOfRange, -1, -1), await FetchAsync(atB, offset: 0));
    });

    [Fact, Tier(Tier.Nightly)]
    public Task The_first_fetch_after_an_attach_resets_no_consumer() => TestCluster.RunAsync(Pair.Plan, async cluster =>
    {
        await cluster.Operator.InsistAsync($"topics create {Topic} -c a");
        using var atB = await cluster.ConnectAsync(cluster.B);
        var alone = cluster.B.Role;
        Tap.Rewrite<MirrorHealth>(cluster.B.Nodes[0], "GET /mirror/health", (_, health) => health with { Role = alone });

        await cluster.Pair.AttachAndVerifyAsync();

        Assert.Equal(Redirected, await FetchAsync(atB, offset: 5));
    });

    [Fact]
    public Task A_primary_that_may_have_been_replaced_gives_no_end_and_no_reset_beyond_it() => RunAsync(async (cluster, atA, _) =>
    {
        Tap.Rewrite<MirrorRoleView>(cluster.A.Nodes[0], "GET /metadata/role", (_, role) => role with { IsAttaching = true });
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(1));

        Assert.Equal(Redirected, await FetchAsync(atA, offset: 5));
        Assert.Equal(ServedWithoutEnd, await FetchAsync(atA, offset: 1));
    });

    [Theory, Tier(Tier.Nightly)]
    [InlineData(0)]
    [InlineData(250)]
    [InlineData(500)]
    [InlineData(750)]
    public Task A_consumer_that_waits_through_a_switchover_is_not_told_the_former_primarys_end(int delayMs) =>
        RunAsync(async (cluster, atA, atB) =>
        {
            var request = new FetchRequest(-1, MaxWaitMs: 100, 1, 1_000, 0, 0, -1, [new(Topic, [new(0, -1, 1, -1, -1, 1_000)])], [], "");
            await atA.CallAsync<FetchResponse>(request, version: 12);
            var switchover = SwitchOverAndWriteAsync();

            // The last fetch begins after the new primary has acknowledged a write.
            FetchedPartition fetched;
            bool isAcknowledged;
            do
            {
                isAcknowledged = switchover.IsCompleted;
                fetched = (await atA.CallAsync<FetchResponse>(request, version: 12)).Topics[0].Partitions[0];
            }
            while (!isAcknowledged && fetched.HighWatermark == 1);

            Assert.NotEqual(1, fetched.HighWatermark);
            await await switchover;

            async Task<Task> SwitchOverAndWriteAsync()
            {
                await cluster.AdvanceAsync(TimeSpan.FromMilliseconds(delayMs));
                var command = cluster.Pair.SwitchOverAsync();
                await cluster.EventuallyAsync("b acknowledges", async () => await atB.ProduceAsync(Topic) == KafkaError.None);
                return command;
            }
        });

    [Fact, Tier(Tier.Nightly)]
    public Task A_secondary_describes_no_group_and_no_transaction() => RunAsync(async (_, _, atB) =>
    {
        object[] requests =
            [new DescribeGroupsRequest(["g"]), new ConsumerGroupDescribeRequest(["g"], false), new DescribeTransactionsRequest(["app"])];

        foreach (var request in requests)
        {
            Assert.Equal([KafkaError.NotCoordinator], await atB.ErrorsAsync(request));
        }
    });

    private static Task CutOffAsync(TestCluster cluster, KafkaConnection atB)
    {
        cluster.CutOff(cluster.B, Long);
        return cluster.EventuallyAsync("b stands in", async () => await atB.LeadersAsync(Topic) is [B]);
    }

    private static (KafkaError, long, long) EndsOf(FetchedPartition fetched) =>
        (fetched.Error, fetched.HighWatermark, fetched.LastStableOffset);

    private static async Task<(KafkaError, long, long)> FetchAsync(KafkaConnection broker, long offset, string rack = "") =>
        EndsOf((await broker.FetchAsync(Topic, rack: rack, offset: offset))[0]);
}
