using System.Globalization;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Cluster;

namespace Baton.Cluster.Tests.Recovery;

/// <summary>
/// Recovery of a replica, also across crashes: it ends in sync, its records match the log's, and no session pins the log.
/// </summary>
public sealed partial class RecoverySessionTests
{
    private const int SnapshotEvery = 100;

    private static readonly ClusterPlan Plan = new()
    {
        Gateways = 1,
        Settings = ["Placement:LeaderPolicy=Spread", "Placement:AutoRebalance=false", $"Node:SnapshotEveryRecords={SnapshotEvery}"],
    };

    [Fact, Tier(Tier.Nightly)]
    public Task Every_replica_of_a_new_channel_becomes_in_sync_without_a_session() => RunAsync(async channel =>
    {
        var last = await channel.WriteAsync(20);

        await channel.UntilFollowedAsync(last);
        foreach (var replica in await channel.ReplicasAsync())
        {
            await channel.AssertCopyAsync(replica, last);
            Assert.Equal([new RecoveryEvent(0, "completed", "zero_gap")], await channel.EventsAsync(replica));
        }
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_failover_takes_no_surviving_replica_out_of_sync() => RunAsync(async channel =>
    {
        for (var failover = 0; failover < 2; failover++)
        {
            await channel.UntilFollowedAsync(await channel.WriteAsync(20));
            var leader = await channel.LeaderAsync();
            leader.KillForNow();
            for (var poll = 0; poll < 100; poll++)
            {
                await channel.Cluster.AdvanceAsync(TimeSpan.FromMilliseconds(200));
                var replicas = (await channel.Region.ChannelAsync(channel.Name)).Replicas;
                Every.Item(replicas.Where(r => r.NodeId != leader.Host), r => Assert.Equal(ReplicaProgress.InSync, r.State));
            }

            Assert.NotEqual(leader, await channel.LeaderAsync());
            await channel.Region.StartNodeAsync(leader);
            await channel.UntilInSyncAsync();
        }

        Assert.DoesNotContain(channel.Cluster.A.Engine.InstanceIds, id => id.StartsWith("recovery-", StringComparison.Ordinal));
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_replica_that_is_cut_off_while_no_sweep_runs_is_out_of_sync_until_it_follows_again() => RunAsync(async channel =>
    {
        var (cluster, leader, node) = (channel.Cluster, await channel.LeaderAsync(), (await channel.ReplicasAsync())[0]);
        await cluster.AdvanceAsync(TimeSpan.FromMinutes(1));

        cluster.Network.Cut((from, to) => from == node.Process && to == leader.Process, TimeSpan.FromSeconds(45));
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(40));

        var replicas = (await channel.Region.ChannelAsync(channel.Name)).Replicas;
        Assert.Equal([node.Host], replicas.Where(r => r.State != ReplicaProgress.InSync).Select(r => r.NodeId));
        await channel.UntilInSyncAsync();
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_replica_that_missed_thousands_of_records_has_them_when_it_is_in_sync() => RunAsync(async channel =>
    {
        await channel.UntilFollowedAsync(await channel.WriteAsync(10));

        var events = await AfterAbsenceAsync(channel, _ => channel.WriteAsync(5_000));

        Assert.DoesNotContain(events, e => e.Event is "truncation_recorded" or "rebuild_source_selected");
    });

    [Theory, Tier(Tier.Nightly)]
    [InlineData(0)]
    [InlineData(5_000)]
    public Task A_replica_with_records_that_the_log_lacks_is_truncated_and_fetches_what_follows(int writtenMeanwhile) =>
        RunAsync(async channel =>
        {
            await channel.UntilFollowedAsync(await channel.WriteAsync(10));
            var (common, last) = (0L, 0L);

            var events = await AfterAbsenceAsync(channel, async node =>
            {
                common = await channel.AddForeignRecordsAsync(node, 30);
                return last = writtenMeanwhile == 0 ? common : await channel.WriteAsync(writtenMeanwhile);
            });

            Assert.Equal($"truncated_to={common}", events.Single(e => e.Event == "truncation_recorded").Detail);
            var started = events.Single(e => e.Event == "catchup_started");
            Assert.Equal(common, Number(started.Detail, "start="));
            Assert.InRange(Number(started.Detail, "target="), last, long.MaxValue);
            Assert.Equal(writtenMeanwhile > 0, events.Exists(e => e.Event == "history_pinned"));
        });

    [Fact]
    public Task A_replica_that_lacks_deleted_records_gets_a_new_copy_behind_the_snapshot() => RunAsync(
        async channel =>
        {
            await channel.UntilFollowedAsync(await channel.WriteAsync(10));

            var events = await AfterAbsenceAsync(channel, async _ =>
            {
                var last = await channel.WriteAsync(1);
                var lacks = last;
                await channel.Cluster.EventuallyAsync("what it lacks is deleted", async () =>
                {
                    last = await channel.WriteAsync(SnapshotEvery, bytes: 2 * 1024);
                    return (await channel.ManifestAsync()).FirstLsn > lacks;
                });
                return last;
            });

            Assert.Contains(events, e => e is { Event: "rebuild_source_selected", Detail: "kind=snapshot_tail" });
            Assert.Contains(events, e => e.Event == "rebuild_completed");
        },
        "Wal:WritesPerSecond=0",
        "Wal:MaxSegmentBlocks=3",
        "Wal:RetainMs=0");

    [Fact, Tier(Tier.Nightly)]
    public Task A_replica_with_nothing_in_common_gets_the_whole_log_if_there_is_no_snapshot() => RunAsync(async channel =>
    {
        var last = await channel.WriteAsync(40);
        Assert.Equal(0, (await channel.ManifestAsync()).SnapshotLsn);

        var events = await AfterAbsenceAsync(channel, async node =>
        {
            await channel.AddForeignRecordsAsync(node, 10, insteadFrom: last - 20);
            return last;
        });

        Assert.Contains(events, e => e is { Event: "rebuild_source_selected", Detail: "kind=full_base" });
        Assert.Contains(events, e => e.Event == "rebuild_completed");
    });

    private static Task RunAsync(Func<ReplicatedChannel, Task> test, params string[] settings) => TestCluster.RunAsync(
        Plan with { Settings = [.. Plan.Settings, .. settings] },
        async cluster => await test(await ReplicatedChannel.CreateAsync(cluster, "a-ch0", copies: 3)));

    /// <summary>Kills a replica's node and starts it again. Returns the events of its recovery.</summary>
    /// <param name="channel">The channel.</param>
    /// <param name="meanwhile">Runs while the node is down. Returns the LSN that the replica must have in the end.</param>
    private static async Task<List<RecoveryEvent>> AfterAbsenceAsync(ReplicatedChannel channel, Func<Server, Task<long>> meanwhile)
    {
        var node = (await channel.ReplicasAsync())[0];
        var session = await channel.LastSessionAsync(node);
        node.KillForNow();
        var through = await meanwhile(node);

        await channel.Region.StartNodeAsync(node);

        await channel.UntilInSyncAsync();
        await channel.AssertCopyAsync(node, through);
        return await channel.EndedAfterAsync(session, node);
    }

    private static long Number(string detail, string after) => long.Parse(
        detail.Split(' ').Single(part => part.StartsWith(after, StringComparison.Ordinal))[after.Length..], CultureInfo.InvariantCulture);
}
