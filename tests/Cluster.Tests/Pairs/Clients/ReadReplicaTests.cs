using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Cluster.Tests.Kafka;
using Baton.Core.Pairs.Status;
using Baton.Kafka;
using Baton.Kafka.Messages;
using static Baton.Cluster.Tests.Pairs.Clients.ConnectedPair;

namespace Baton.Cluster.Tests.Pairs.Clients;

/// <summary>A consumer reads at the secondary if its <c>client.rack</c> names that (KIP-392).</summary>
public sealed class ReadReplicaTests
{
    [Fact, Tier(Tier.Nightly)]
    public Task Only_a_consumer_in_the_secondarys_rack_is_sent_there_also_after_a_switchover() => RunAsync(async (cluster, atA, atB) =>
    {
        var referral = await UntilReferredAsync(cluster, atA, "b");
        Assert.Equal((B, 0, 1), (referral.PreferredReadReplica, referral.Records.Length, referral.HighWatermark));
        Assert.True(await IsServedAsync(atB, "b"));
        foreach (var rack in (string[])["", "a", "westeurope-1"])
        {
            using var other = await cluster.ConnectAsync(cluster.A);
            Assert.True(await IsServedAsync(other, rack));
        }

        await cluster.Pair.SwitchOverAsync();

        Assert.Equal(A, (await UntilReferredAsync(cluster, atB, "a")).PreferredReadReplica);
        Assert.True(await IsServedAsync(atB, "b"));
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_consumer_without_the_rack_gets_records_at_the_secondary_but_is_never_told_that_it_has_all() =>
        RunAsync(async (_, _, atB) =>
        {
            Assert.True(await IsServedAsync(atB, ""));
            Assert.Equal(NotLeader, (await atB.FetchAsync(Topic, offset: 1))[0].Error);
            Assert.Equal(KafkaError.None, (await atB.FetchAsync(Topic, rack: "b", offset: 1))[0].Error);
        });

    [Fact, Tier(Tier.Nightly)]
    public Task Only_the_primary_resets_a_consumer() => RunAsync(async (cluster, atA, atB) =>
    {
        Assert.Empty(await atA.ErrorsAsync(new DeleteRecordsRequest([new(Topic, [new(0, 1)])], 10_000)));
        await cluster.Operator.InsistAsync("verify a b");

        Assert.Equal(NotLeader, (await atB.FetchAsync(Topic, rack: "b"))[0].Error);
        var fetched = (await atA.FetchAsync(Topic, rack: "b"))[0];
        Assert.Equal((KafkaError.OffsetOutOfRange, -1), (fetched.Error, fetched.PreferredReadReplica));
    });

    [Theory, Tier(Tier.Nightly)]
    [ExtraData("deleted")]
    [InlineData("lagging")]
    public Task A_consumer_that_stays_at_its_read_replica_after_an_error_is_referred_back_to_the_primary(string cause) =>
        RunAsync(async (cluster, atA, atB) =>
        {
            if (cause == "deleted")
            {
                Assert.Empty(await atA.ErrorsAsync(new DeleteRecordsRequest([new(Topic, [new(0, 1)])], 10_000)));
            }
            else
            {
                Tap.Rewrite<MirrorHealth>(cluster.B.Nodes[0], "GET /mirror/health", (_, health) => health with { Lag = new(["t-0"]) });
            }

            await cluster.EventuallyAsync("b refuses", async () => (await FetchAsync("b")).Error == NotLeader);

            // A consumer without the rack takes the secondary for the leader, and needs the error.
            Assert.Equal(NotLeader, (await FetchAsync("")).Error);
            var referral = await FetchAsync("b");
            Assert.Equal((KafkaError.None, A), (referral.Error, referral.PreferredReadReplica));
            Assert.Equal((0, -1), (referral.Records.Length, referral.HighWatermark));
            Assert.Equal(NotLeader, (await FetchAsync("b")).Error);

            async Task<FetchedPartition> FetchAsync(string rack) => (await atB.FetchAsync(Topic, rack: rack))[0];
        });

    [Fact, Tier(Tier.Nightly)]
    public Task A_consumer_that_returns_early_from_the_secondary_is_served_for_a_minute_and_one_whose_lease_ended_is_sent_back() =>
        RunAsync(async (cluster, atA, _) =>
        {
            await UntilReferredAsync(cluster, atA, "b");

            Assert.True(await IsServedAsync(atA, "b"));
            await cluster.AdvanceAsync(TimeSpan.FromSeconds(55));
            Assert.Equal(-1, (await atA.FetchAsync(Topic, rack: "b", offset: 1))[0].PreferredReadReplica);
            await cluster.AdvanceAsync(TimeSpan.FromSeconds(5));
            Assert.Equal(B, (await atA.FetchAsync(Topic, rack: "b"))[0].PreferredReadReplica);
            Assert.Equal(-1, (await atA.FetchAsync(Topic, rack: "b", offset: 1))[0].PreferredReadReplica);

            await cluster.AdvanceAsync(TimeSpan.FromMinutes(1));
            Assert.Equal(B, (await atA.FetchAsync(Topic, rack: "b"))[0].PreferredReadReplica);
            await cluster.AdvanceAsync(TimeSpan.FromMinutes(5));
            Assert.Equal(B, (await atA.FetchAsync(Topic, rack: "b", offset: 1))[0].PreferredReadReplica);
        });

    [Fact, Tier(Tier.Nightly)]
    public Task No_consumer_is_sent_to_a_secondary_without_gateways() => RunAsync(async (cluster, atA, _) =>
    {
        await UntilReferredAsync(cluster, atA, "b");

        cluster.B.Gateways[0].KillForNow();
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(16));

        using var next = await cluster.ConnectAsync(cluster.A);
        await next.MetadataAsync(Topic);
        Assert.True(await IsServedAsync(next, "b"));
    });

    [Fact, Tier(Tier.Nightly)]
    public Task No_consumer_is_sent_to_a_secondary_that_is_away() => RunAsync(async (cluster, atA, _) =>
    {
        await UntilReferredAsync(cluster, atA, "b");

        cluster.CutOff(cluster.B, Long);
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(8));

        using var next = await cluster.ConnectAsync(cluster.A);
        Assert.True(await IsServedAsync(next, "b"));
    });

    [Fact, Tier(Tier.Nightly)]
    public Task No_consumer_is_sent_for_a_topic_that_is_not_mirrored() => RunAsync(async (cluster, atA, _) =>
    {
        await cluster.Pair.AttachAndVerifyAsync("--exclude own");
        await cluster.Operator.InsistAsync("topics create own -c a");
        await UntilReferredAsync(cluster, atA, "b");

        Assert.Equal(-1, (await atA.FetchAsync("own", rack: "b"))[0].PreferredReadReplica);
        Assert.DoesNotContain(B, (await atA.MetadataAsync("own")).Topics[0].Partitions[0].Replicas);
    });

    [Fact]
    public Task An_incremental_fetch_carries_the_referral_of_an_idle_partition() => RunAsync(async (cluster, atA, _) =>
    {
        await UntilReferredAsync(cluster, atA, "b");
        using var next = await cluster.ConnectAsync(cluster.A);
        var full = new FetchRequest(-1, 0, 1, 1_000, 0, 0, 0, [new(Topic, [new(0, -1, 1, -1, -1, 1_000)])], [], "");
        var session = (await next.CallAsync<FetchResponse>(full, version: 12)).SessionId;

        var incremental = full with { SessionId = session, SessionEpoch = 1, Topics = [], RackId = "b" };

        var response = await next.CallAsync<FetchResponse>(incremental, version: 12);
        Assert.Equal(B, response.Topics.Single().Partitions[0].PreferredReadReplica);
    });

    private static async Task<bool> IsServedAsync(KafkaConnection broker, string rack) =>
        await broker.FetchAsync(Topic, rack: rack) is [{ Error: KafkaError.None, PreferredReadReplica: -1, Records.IsEmpty: false }];

    private static async Task<FetchedPartition> UntilReferredAsync(TestCluster cluster, KafkaConnection primary, string rack)
    {
        FetchedPartition? fetched = null;
        await cluster.EventuallyAsync(
            $"the consumer is sent to {rack}",
            async () => (fetched = (await primary.FetchAsync(Topic, rack: rack))[0]).PreferredReadReplica >= 0);
        return fetched!;
    }
}
