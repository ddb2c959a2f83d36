using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Cluster.Tests.Life;
using Baton.Core.Cluster;
using Baton.Core.Pairs.Mirroring;
using Baton.Core.Pairs.Status;
using Baton.Kafka;
using Baton.Kafka.Messages;
using static Baton.Cluster.Tests.Pairs.Clients.ConnectedPair;

namespace Baton.Cluster.Tests.Kafka;

/// <summary>An end offset covers every write that was acknowledged before, or its request fails retriably.</summary>
public sealed class EndOffsetTests
{
    private const long Earliest = -2, MaxTimestamp = -3;

    [Fact]
    public Task A_secondary_lists_its_offsets_only_to_a_tool_that_asks_for_a_followers() => RunAsync(async (cluster, atA, atB) =>
    {
        Faults.SlowDownAppends(cluster, cluster.B.Storage, Long);
        await atA.ProduceAsync(Topic);

        Assert.Equal(NotLeader, (await atB.ListOffsetAsync(Topic)).Error);
        Assert.Equal(NotLeader, (await atB.ListOffsetAsync(Topic, Earliest)).Error);
        Assert.Equal(1, (await atB.ListOffsetAsync(Topic, replicaId: ListOffsetsRequest.DebuggingReplicaId)).Offset);
        Assert.Equal(new ListedOffset(0, KafkaError.None, -1, Offset: 2, LeaderEpoch: -1), await atA.ListOffsetAsync(Topic));
    });

    [Fact]
    public Task A_secondary_that_is_cut_off_serves_what_it_has_and_sends_a_client_that_wants_the_end_to_the_primary() =>
        RunAsync(async (cluster, atA, atB) =>
        {
            cluster.CutOff(cluster.B, Long);
            await atA.ProduceAsync(Topic);
            await cluster.EventuallyAsync("b stands in", async () => await atB.LeadersAsync(Topic) is [B]);

            Assert.False((await atB.FetchAsync(Topic))[0].Records.IsEmpty);
            Assert.Equal((0, 0), ((await atB.ListOffsetAsync(Topic, Earliest)).Offset, (await atB.ListOffsetAsync(Topic, 1)).Offset));
            foreach (var timestamp in (long[])[-1, MaxTimestamp, long.MaxValue])
            {
                Assert.Equal(NotLeader, (await atB.ListOffsetAsync(Topic, timestamp)).Error);
            }

            Assert.Equal([A], await atB.LeadersAsync(Topic));
            await cluster.EventuallyAsync("b stands in again", async () => await atB.LeadersAsync(Topic) is [B]);
        });

    [Fact, Tier(Tier.Nightly)]
    public Task A_gateway_that_has_not_heard_of_a_switchover_gives_no_end() => RunAsync(async (cluster, atA, _) =>
    {
        var (node, role) = (cluster.A.Nodes[0], cluster.A.Role);
        Tap.Rewrite<MirrorRoleView>(node, "GET /metadata/role", (_, _) => role);
        Tap.Rewrite<MirrorHealth>(node, "GET /mirror/health", (_, health) => health with { Role = role });

        await cluster.Pair.SwitchOverAsync();

        Assert.Equal([A], await atA.LeadersAsync(Topic));
        Assert.Equal(NotLeader, (await atA.ListOffsetAsync(Topic)).Error);
    });

    [Fact]
    public Task Under_RPO_0_a_primary_that_has_not_heard_of_a_promotion_gives_its_start_but_no_end() =>
        RunAsync(async (cluster, atA, atB) =>
        {
            await cluster.Operator.InsistAsync("rpo 0 -c a --yes");
            Assert.Equal(1, (await atA.ListOffsetAsync(Topic)).Offset);
            cluster.CutOff(cluster.A, Long);
            await cluster.Pair.PromoteAsync();
            await cluster.EventuallyAsync("b acknowledges", async () => await atB.ProduceAsync(Topic) == KafkaError.None);

            Assert.Equal(KafkaError.RequestTimedOut, (await atA.ListOffsetAsync(Topic)).Error);
            Assert.Equal(0, (await atA.ListOffsetAsync(Topic, Earliest)).Offset);
        });

    [Fact, Tier(Tier.Nightly)]
    public Task Under_RPO_0_the_ends_of_many_partitions_cost_one_call_to_the_secondary() => RunAsync(async (cluster, atA, _) =>
    {
        await cluster.Operator.InsistAsync("topics create wide --partitions 40 -c a");
        await cluster.Operator.InsistAsync("rpo 0 -c a --yes");
        await cluster.AdvanceAsync(ReadLease.OfRole.Duration);
        var calls = Tap.Watch(cluster.B.Nodes[0], "GET /mirror/role");

        ListOffsetsTopic all = new("wide", [.. Enumerable.Range(0, 40).Select(index => new ListOffsetsPartition(index, -1, -1))]);
        Assert.Empty(await atA.ErrorsAsync(new ListOffsetsRequest(-1, 0, [all])));

        Assert.Equal(1, calls.Count);
    });

    [Fact]
    public Task A_leader_that_has_not_heard_of_its_successor_gives_no_end() => TestCluster.RunAsync(new(), async cluster =>
    {
        await cluster.Operator.InsistAsync($"topics create {Topic}");
        using var stale = await cluster.ConnectAsync(cluster.A.Gateways[0]);
        using var current = await cluster.ConnectAsync(cluster.A.Gateways[1]);
        Assert.Equal(0, (await stale.ListOffsetAsync(Topic)).Offset);

        Faults.Inject(cluster, cluster.A, new LifeEvent(0, EventKind.ReplaceLiveLeader, AtSecondary: false, Choice: 0, Long, default));
        Assert.Equal(KafkaError.None, await current.ProduceAsync(Topic));

        Assert.Equal(KafkaError.RequestTimedOut, (await stale.ListOffsetAsync(Topic)).Error);
    });
}
