using Baton.Cluster.Tests.Cluster;
using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Edge.Fetch;
using Baton.Gateway.Failover.Forwarding;
using Baton.Kafka;
using static Baton.Cluster.Tests.Kafka.RecordCalls;

namespace Baton.Cluster.Tests.Kafka.Fetch;

/// <summary>What fetches cost between a gateway and its nodes, and that the saving hides nothing from a client.</summary>
public sealed class FetchTests
{
    private const int LongMs = 30_000;
    private const int BudgetBytes = 16 * 1024 * 1024;

    private static readonly string[] Budget = [$"Gateway:MaxAnswerBytesInFlight={BudgetBytes}"];

    [Fact, Tier(Tier.Nightly)]
    public Task One_active_partition_of_a_hundred_moves_as_few_bytes_as_one_of_five_in_any_order() => KafkaScenario.RunAsync(async s =>
    {
        var bytes = 0;
        LinkTap.Fetches(s.Node, async (request, node) =>
        {
            var response = await node();
            bytes += FetchMessages.Write(request).Concat(FetchMessages.Write(response)).Sum(piece => piece.Length);
            return response;
        });
        var few = await MeasureAsync("few", 5);

        Assert.InRange(await MeasureAsync("all", 100), 1, few * 3 / 2);
        Assert.Equal(1, s.Node.Links.Opened);

        async Task<int> MeasureAsync(string topic, int count)
        {
            await s.CreateTopicAsync(topic, count);
            await s.Client.ReadAsync(FetchOf(topic, 0, [.. Enumerable.Range(0, count).Select(partition => At(partition))]));
            bytes = 0;
            for (var offset = 0; offset < 5; offset++)
            {
                await s.Client.WriteAsync(Plain(), 0, topic);
                var others = Enumerable.Range(1, count - 1).ToArray();
                new Random(offset).Shuffle(others);
                var asked = others.Skip(offset % 2).Select(p => At(p)).Append(At(0, offset));
                Assert.Single(await s.Client.ReadAsync(FetchOf(topic, 0, [.. asked])), partition => !partition.Records.IsEmpty);
            }

            return bytes;
        }
    });

    [Fact]
    public Task A_fetch_collects_its_minimum_from_several_leaders() => WithTwoLeadersAsync(async (s, _) =>
    {
        using var consumer = await s.ConnectAsync();
        var size = Plain().Length;
        await s.Client.WriteAsync(Plain(1), 1);
        var fetching = consumer.ReadAsync(FetchOf(LongMs, At(0, 0), At(1, 0)) with { MinBytes = 3 * size });
        await s.Cluster.UntilAsync("the first batch is read", () => TakenBytes(s) == size);
        await s.Client.WriteAsync(Plain(2), 1);
        await s.Cluster.UntilAsync("the second batch is read", () => TakenBytes(s) == 2 * size);
        await s.Client.WriteAsync(Plain(3), 0);

        var fetched = await fetching;

        Assert.Equal([3, 1, 2], fetched.SelectMany(BatchesOf).Select(NumberOf));
        Assert.Equal([1, 2], fetched.Select(partition => partition.HighWatermark));
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_fetch_with_records_of_one_leader_does_not_report_an_old_end_of_another() => WithTwoLeadersAsync(async (s, _) =>
    {
        await s.Client.ReadAsync(FetchOf(0, At(1)));
        await s.Client.WriteAsync(Plain(), 1);
        await s.Client.WriteAsync(Plain(), 0);

        Assert.Equal([1, 1], (await s.Client.ReadAsync(FetchOf(LongMs, At(0), At(1)))).Select(partition => partition.HighWatermark));
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_waiting_fetch_follows_a_new_link_and_a_new_leader() => WithTwoLeadersAsync(async (s, other) =>
    {
        using var consumer = await s.ConnectAsync();
        var queue = new UrgentQueue(s.Cluster.A);
        var fetching = consumer.ReadAsync(FetchOf(LongMs, At(1)));
        await s.Cluster.AdvanceAsync(Moment);
        other.Links.Reset();
        await other.AppendAsync("t-1");
        Assert.False((await fetching)[0].Records.IsEmpty);
        await s.Cluster.UntilAsync("the node is reported", () => queue.ReportsOf(s.Gateway).Exists(report => report.NodeId == other.Host));

        LinkTap.Fetches(other, (_, _) => new TaskCompletionSource<SessionResponse>().Task);
        fetching = consumer.ReadAsync(FetchOf(LongMs, At(1, offset: 1)));
        await s.Cluster.AdvanceAsync(TimeSpan.FromSeconds(1));
        await other.AppendAsync("t-1");
        await s.Cluster.AdvanceAsync(Moment);
        Assert.False(fetching.IsCompleted);
        await s.LeadAsync("t-1", s.Cluster.A.OtherThan(other));
        Assert.False((await fetching)[0].Records.IsEmpty);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task Idle_fetches_hold_no_memory_and_a_batch_that_wakes_them_all_stays_within_the_budget() =>
        KafkaScenario.RunAsync(Budget, async s =>
        {
            await s.CreateTopicAsync("t");
            var (count, batch, mostTaken) = (Sampled.Count(200, 2_000), Large(300_000), 0L);
            var calls = LinkTap.Fetches(s.Node, (_, node) =>
            {
                mostTaken = Math.Max(mostTaken, TakenBytes(s));
                return node();
            });
            await s.Client.ReadAsync(FetchOf(0, At(0)));
            var consumers = await Task.WhenAll(Enumerable.Range(0, count).Select(_ => s.ConnectAsync()));
            var lengths = Task.WhenAll(consumers.Select(FetchOnceAsync));
            await s.Cluster.AdvanceAsync(Moment);
            Assert.Equal(0, TakenBytes(s));
            Assert.Single(calls.Requests, call => call.Fetch.Channels!.Count > 0);
            mostTaken = 0;

            await s.Client.WriteAsync(batch);

            Every.Item(await lengths, length => Assert.Equal(batch.Length, length));
            Assert.InRange(mostTaken, batch.Length, BudgetBytes + (count * 4_096));
            await s.Cluster.UntilAsync("all memory is back", () => TakenBytes(s) == 0);

            static async Task<int> FetchOnceAsync(KafkaConnection consumer)
            {
                using (consumer)
                {
                    return (await consumer.ReadAsync(FetchOf(LongMs, At(0))))[0].Records.Length;
                }
            }
        });

    [Fact, Tier(Tier.Nightly)]
    public Task A_consumer_that_does_not_read_holds_one_response_and_delays_nobody() => KafkaScenario.RunAsync(Budget, async s =>
    {
        var batch = Large(900_000);
        await s.CreateTopicAsync("t", 2);
        await s.Client.WriteAsync(batch);
        using var stalled = await s.ConnectAsync();
        stalled.StopReading();
        for (var i = 0; i < 200; i++)
        {
            stalled.Send(FetchOf(0, At(0)), FetchByName);
        }

        for (var i = 0; i < 20; i++)
        {
            Assert.Equal(KafkaError.None, (await s.Client.WriteAsync(Plain(), 1)).Error);
            Assert.Equal(batch.Length, (await s.Client.ReadAsync(FetchOf(0, At(0))))[0].Records.Length);
        }

        await s.Cluster.AdvanceAsync(Moment);
        Assert.Equal(batch.Length, TakenBytes(s));
    });

    private static long TakenBytes(KafkaScenario s) => s.Gateway.Service<AnswerMemory>().TakenBytes;

    /// <summary>The test gets the leader of <c>t-1</c>. The other node leads <c>t-0</c>.</summary>
    private static Task WithTwoLeadersAsync(Func<KafkaScenario, Server, Task> test) =>
        KafkaScenario.RunAsync(KafkaScenario.Smallest with { Nodes = 2, Settings = ["Placement:AutoRebalance=false"] }, async s =>
        {
            await s.CreateTopicAsync("t", 2);
            var other = s.Cluster.A.OtherThan(await s.Http.LeaderAsync("t-0"));
            await s.LeadAsync("t-1", other);
            await test(s, other);
        });
}
