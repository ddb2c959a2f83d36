using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Platform;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Metadata;
using Baton.Core.Pairs.Mirroring;

namespace Baton.Cluster.Tests.Pairs.Mirroring;

/// <summary>Times here are virtual, so they count waits and no processing.</summary>
public sealed class MirrorStreamTests(ITestOutputHelper output)
{
    private const int Partitions = 8, WriteMs = 10;
    private const string RpoZero = "rpo 0 --yes -c a";

    private static readonly TimeSpan AWhile = TimeSpan.FromSeconds(5);

    /// <summary>The deployed pace of one leader, without the savings of the set-up.</summary>
    private static ClusterPlan NoSavings => Pair.Plan with { Settings = [.. Pair.Plan.Settings, "Wal:PaceMs=33"] };

    [Theory, Tier(Tier.Nightly)]
    [InlineData(0)]
    [InlineData(70)]
    [InlineData(200)]
    public Task Rpo_0_adds_one_round_trip_and_one_write_at_the_secondarys_pace(int roundTripMs) => RunAsync(NoSavings, async cluster =>
    {
        cluster.Network.RegionRoundTrip = TimeSpan.FromMilliseconds(roundTripMs);
        cluster.A.Storage.Delay = cluster.B.Storage.Delay = _ => TimeSpan.FromMilliseconds(WriteMs);
        var asynchronous = await WriteAsync(cluster, "before");
        await cluster.ExpectAsync(RpoZero);
        var (appends, began) = (0, cluster.Now);
        cluster.B.Storage.OnServed = (request, _) => appends += StorageService.IsAppend(request) ? 1 : 0;

        var synchronous = await WriteAsync(cluster, "after");

        var appendsPerSecond = appends / (cluster.Now - began).TotalSeconds;
        output.WriteLine($"{asynchronous.LatencyMs(0.5):0} ms, {synchronous.LatencyMs(0.5):0} ms, {appendsPerSecond:0.0} appends a second");
        Assert.InRange(synchronous.LatencyMs(0.5) - asynchronous.LatencyMs(0.5) - roundTripMs, WriteMs / 2, 2.5 * WriteMs);
        Assert.InRange(appendsPerSecond, 10, 31);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_lightly_loaded_asynchronous_secondary_writes_once_in_a_round_trip() => RunAsync(async cluster =>
    {
        cluster.Network.RegionRoundTrip = TimeSpan.FromMilliseconds(100);
        var (appends, began) = (0, cluster.Now);
        cluster.B.Storage.OnServed = (request, _) => appends += StorageService.IsAppend(request) ? 1 : 0;

        await WriteAsync(cluster, "writer");

        Assert.InRange(appends / (cluster.Now - began).TotalSeconds, 5, 10.5);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task Acknowledgements_may_be_lost_or_overtake_each_other() => RunAsync(async cluster =>
    {
        await cluster.ExpectAsync(RpoZero);
        var tap = await MirrorTap.InterceptAsync(cluster.A.Nodes[0], async (http, next) =>
        {
            var sequence = MirrorTap.RequestOf(http).Ack?.Sequence;
            await cluster.AdvanceAsync(TimeSpan.FromMilliseconds(cluster.Random.Next(200)));
            await (sequence % 20 == 0 ? ResponseFaults.LoseRequestAsync(http, next) : next(http));
        });

        var writer = await WriteAsync(cluster, "writer");

        Assert.InRange(writer.LatencyMs(1), 0, 1_500);
        Assert.Equal(1, Streams(tap));
        await cluster.ExpectEventuallyAsync("verify a b", 0, "are equal");
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_position_beyond_what_was_sent_confirms_nothing() => RunAsync(async cluster =>
    {
        await cluster.ExpectAsync(RpoZero);
        var tap = Tap.Intercept(cluster.A.Nodes[0], MirrorTap.Route, (http, next) => MirrorTap.RequestOf(http).Ack is null
            ? ResponseFaults.LoseRequestAsync(http, next)
            : MirrorTap.Change(ack => ack with { Topics = [.. ack.Topics.Select(Ahead)] })(http, next));

        Assert.Equal(503, (await cluster.A.Client.AppendOnceAsync("orders-0", "unconfirmed", cluster.A.Nodes[0].Host)).Status);
        Assert.Equal(1, Streams(tap));

        static TopicPositions Ahead(TopicPositions topic) =>
            topic with { Partitions = [.. topic.Partitions.Select(p => p with { End = p.End with { Lsn = 9 }, DurableLsn = 9 })] };
    });

    [Fact, Tier(Tier.Nightly)]
    public Task New_topics_and_a_stalled_one_cost_the_others_no_more_than_round_trips() => RunAsync(async cluster =>
    {
        cluster.Network.RegionRoundTrip = TimeSpan.FromMilliseconds(70);
        await cluster.ExpectAsync(RpoZero);
        await MirrorTap.InterceptAsync(cluster.A.Nodes[0], MirrorTap.Hide("stalled"));
        var writing = WriteAsync(cluster, "writer");

        await cluster.A.Client.RunAsync(new CreateTopic("stalled", 1), new CreateTopic("new", 1));
        await cluster.A.Client.AppendAsync("new-0", "joined");

        Assert.InRange((await writing).LatencyMs(0.95), 70, 350);
    });

    [Fact]
    public Task A_partition_that_is_added_or_replaced_joins_at_once_and_survives_a_promotion() => RunAsync(async cluster =>
    {
        await cluster.ExpectAsync(RpoZero);
        var admin = new AdminClient(new KafkaClient(cluster, "admin", new()));

        await admin.GrowTopicAsync("orders", Partitions + 1);
        await WriteAtOnceAsync("orders", Partitions, "grown");
        var id = await admin.CreateTopicAsync("new", 1);
        await WriteAtOnceAsync("new", 0, "deleted");
        await admin.DeleteTopicAsync(id!.Value);
        await admin.CreateTopicAsync("new", 1);
        await WriteAtOnceAsync("new", 0, "replacing");
        cluster.A.KillForNow();
        await cluster.Pair.PromoteAsync();

        Assert.Equal(("grown", "replacing"), (await ReadAsync("orders", Partitions), await ReadAsync("new", 0)));

        async Task WriteAtOnceAsync(string topic, int partition, string value)
        {
            var began = cluster.Now;
            await new Producer(new KafkaClient(cluster, value, new()), null).SendAsync(topic, partition, new Message(-1, "key", value));
            Assert.InRange(cluster.Now - began, TimeSpan.Zero, AWhile);
        }

        async Task<string> ReadAsync(string topic, int index)
        {
            var client = new KafkaClient(cluster, $"{topic}-reader", new() { PinnedTo = cluster.B });
            var partition = Partition.Of(await client.RetryAsync(() => client.TopicAsync(topic))).Single(p => p.Index == index);
            return Assert.Single((await Consumer.ReadAllAsync(client, partition)).Messages).Value;
        }
    });

    [Fact, Tier(Tier.Nightly)]
    public Task An_idle_stream_is_renewed_each_minute_and_keeps_the_pair_connected() => RunAsync(async cluster =>
    {
        var tap = await MirrorTap.InterceptAsync(cluster.A.Nodes[0], (http, next) => next(http));

        await cluster.AdvanceAsync(TimeSpan.FromSeconds(100));

        Assert.Equal(2, Streams(tap));
        Assert.InRange(tap.Count, 190, 210);
        Assert.True(Assert.Single((await cluster.B.Client.MirrorAsync()).Links).IsEqual);
    });

    private static int Streams(Tap tap) => tap.Requests.Count(request => request.BodyAs<MirrorFetchRequest>().Ack is null);

    private static Task<SteadyWriter> WriteAsync(TestCluster cluster, string name) =>
        new SteadyWriter(cluster, name, "orders", 100) { Partitions = Partitions, InFlight = 4 * Partitions }.RunAsync(AWhile);

    private static Task RunAsync(Func<TestCluster, Task> test) => RunAsync(Pair.Plan, test);

    private static Task RunAsync(ClusterPlan plan, Func<TestCluster, Task> test) => Pair.RunAsync(plan, async pair =>
    {
        await pair.Primary.RunAsync(new CreateTopic("orders", Partitions));
        await pair.UntilEqualAsync();
        await test(pair.Cluster);
    });
}
