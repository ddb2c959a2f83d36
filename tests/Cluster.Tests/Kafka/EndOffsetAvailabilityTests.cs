using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Cluster.Tests.Life;
using Baton.Core.Cluster;
using Baton.Kafka;
using Baton.Kafka.Messages;
using Baton.Storage.Cluster;
using static Baton.Cluster.Tests.Pairs.Clients.ConnectedPair;

namespace Baton.Cluster.Tests.Kafka;

/// <summary>An end offset is available whenever a fetch is, and costs few calls.</summary>
public sealed class EndOffsetAvailabilityTests
{
    private const int Lookups = 1_000;

    [Theory, Tier(Tier.Nightly)]
    [InlineData(nameof(EventKind.TableOutage), 30)]
    [InlineData(nameof(EventKind.BlobOutage), 6)] // Then the leader gives up, and serves no fetch either.
    public Task One_storage_service_is_enough(string outage, int seconds) => WithTopicAsync(async (cluster, broker) =>
    {
        Faults.Inject(cluster, cluster.A, Fault(Enum.Parse<EventKind>(outage)));

        for (var i = 0; i < seconds; i++)
        {
            await cluster.AdvanceAsync(TimeSpan.FromSeconds(1));
            Assert.Equal(1, (await broker.ListOffsetAsync(Topic, timeout: TimeSpan.FromMilliseconds(500))).Offset);
        }
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_new_group_starts_without_tables() => WithTopicAsync(async (cluster, broker) =>
    {
        Faults.Inject(cluster, cluster.A, Fault(EventKind.TableOutage));
        var (began, member) = (cluster.Now, new GroupMember(new KafkaClient(cluster, "app", new ClientOptions()), "app", Topic));

        var assigned = await member.JoinAsync();
        Assert.Equal(-1, (await member.FetchOffsetsAsync(assigned))[0]);
        Assert.Equal(KafkaError.None, await member.CommitAsync(0, (await broker.ListOffsetAsync(Topic)).Offset));

        Assert.Equal(1, (await member.FetchOffsetsAsync(assigned))[0]);
        Assert.InRange(cluster.Now - began, TimeSpan.Zero, TimeSpan.FromSeconds(10));
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_chosen_topic_has_an_end_without_the_secondary() => RunAsync(async (cluster, atA, _) =>
    {
        await cluster.Operator.InsistAsync($"rpo 0 --topic {Topic} -c a --yes");
        Assert.Equal(KafkaError.None, await atA.ProduceAsync(Topic));
        cluster.B.Lose(Long, isSilent: true);

        // This one is stored, and neither acknowledged nor visible.
        Assert.NotEqual(KafkaError.None, await atA.ProduceAsync(Topic));

        Assert.Equal(2, (await atA.ListOffsetAsync(Topic, timeout: TimeSpan.FromMilliseconds(500))).Offset);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task Lookups_that_follow_each_other_share_the_table_reads() => WithTopicAsync(async (cluster, _) =>
    {
        var reads = 0;
        cluster.A.Storage.OnServed = (request, _) => reads += IsFor(request, TableNames.ClusterState) ? 1 : 0;

        await LookUpOneByOneAsync(cluster);

        // The heartbeats read the same row.
        Assert.InRange(reads, 1, Lookups / 10);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task Lookups_that_follow_each_other_share_the_calls_to_a_distant_secondary() => RunAsync(async (cluster, _, _) =>
    {
        await cluster.Operator.InsistAsync("rpo 0 -c a --yes");
        cluster.Network.RegionRoundTrip = TimeSpan.FromMilliseconds(70);
        var calls = Tap.Watch(cluster.B.Nodes[0], "GET /mirror/role");

        await LookUpOneByOneAsync(cluster);

        Assert.InRange(calls.Count, 1, Lookups / 50);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task Partitions_without_an_end_share_one_probe() => RunAsync(async (cluster, atA, _) =>
    {
        await cluster.Operator.InsistAsync("topics create wide --partitions 40 -c a");
        await cluster.Operator.InsistAsync("rpo 0 -c a --yes");
        cluster.B.Lose(TimeSpan.FromSeconds(25), isSilent: false);
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(2));
        ListOffsetsTopic wide = new("wide", [.. Enumerable.Range(0, 40).Select(index => new ListOffsetsPartition(index, -1, -1))]);
        var all = new ListOffsetsRequest(-1, 0, [wide]);
        var requests = Tap.Watch(cluster.A.Nodes[0], "POST /channels/offsets");

        Assert.Equal(40, (await atA.ErrorsAsync(all)).Count);
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(10));

        Assert.InRange(requests.Count, 1, 100);
        await cluster.EventuallyAsync("the ends are back", async () => await atA.ErrorsAsync(all) is []);
    });

    [Fact]
    public Task A_successor_in_fast_storage_outlasts_the_previous_leaders_lease() => WithTopicAsync(async (cluster, broker) =>
    {
        var toldAt = TimeSpan.MaxValue;
        cluster.A.Storage.OnServed = (request, _) =>
            toldAt = cluster.Now < toldAt && Writes(request, TableNames.ClusterState) ? cluster.Now : toldAt;
        cluster.A.Storage.Delay = _ => TimeSpan.FromMilliseconds(-3);

        cluster.A.BusiestNode.Kill(Long);
        Assert.Equal(KafkaError.None, await broker.ProduceAsync(Topic));

        Assert.InRange(cluster.Now - toldAt, ReadLease.OfTerm.Wait, TimeSpan.FromSeconds(1));
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_promoted_secondary_outlasts_the_lease_of_a_primary_that_is_still_running() => RunAsync(async (cluster, atA, atB) =>
    {
        await cluster.Operator.InsistAsync("rpo 0 -c a --yes");
        var (acknowledgedAt, lastEndAt) = (TimeSpan.MaxValue, TimeSpan.Zero);

        // The regions part when the promotion is stored, so the primary has the newest possible lease and hears nothing.
        cluster.B.Storage.OnServed = (request, _) =>
        {
            if (Writes(request, TableNames.ReplicateConfig))
            {
                cluster.CutOff(cluster.A, Long);
            }
        };
        await Task.WhenAll(LookUpAsync(), cluster.Pair.PromoteAsync(), WriteAsync());

        Assert.InRange(acknowledgedAt - lastEndAt, TimeSpan.Zero, TimeSpan.FromSeconds(3));

        async Task LookUpAsync()
        {
            for (var askedAt = cluster.Now; (await atA.ListOffsetAsync(Topic)).Error == KafkaError.None; askedAt = cluster.Now)
            {
                lastEndAt = askedAt;
            }
        }

        async Task WriteAsync()
        {
            while (await atB.ProduceAsync(Topic) != KafkaError.None)
            {
                await cluster.AdvanceAsync(TimeSpan.FromMilliseconds(10));
            }

            acknowledgedAt = cluster.Now;
        }
    });

    private static LifeEvent Fault(EventKind kind) => new(0, kind, AtSecondary: false, Choice: 0, Long, default);

    private static bool IsFor(HttpRequestMessage request, string table) =>
        request.RequestUri!.AbsolutePath.Contains(table, StringComparison.Ordinal);

    private static bool Writes(HttpRequestMessage request, string table) => request.Method != HttpMethod.Get && IsFor(request, table);

    private static async Task LookUpOneByOneAsync(TestCluster cluster)
    {
        var exporter = cluster.Network.Spawn($"{cluster.A.Id}-exporter");
        using var broker = await KafkaConnection.OpenAsync(cluster.Network, exporter, cluster.A.Address, new ClientOptions());
        var began = cluster.Now;
        for (var i = 0; i < Lookups; i++)
        {
            Assert.Equal(1, (await broker.ListOffsetAsync(Topic)).Offset);
        }

        Assert.InRange(cluster.Now - began, TimeSpan.Zero, TimeSpan.FromSeconds(5));
    }

    /// <summary>One cluster, whose topic has one message.</summary>
    private static Task WithTopicAsync(Func<TestCluster, KafkaConnection, Task> test) => TestCluster.RunAsync(new(), async cluster =>
    {
        await cluster.Operator.InsistAsync($"topics create {Topic}");
        using var broker = await cluster.ConnectAsync(cluster.A.Gateways[0]);
        Assert.Equal(KafkaError.None, await broker.ProduceAsync(Topic));
        await test(cluster, broker);
    });
}
