using System.Text;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Recovery;

namespace Baton.Cluster.Tests.Recovery;

/// <content>Files that are damaged while their node runs, sessions with nothing to fetch, unwanted replicas and small disks.</content>
public sealed partial class RecoverySessionTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task A_replica_whose_files_are_deleted_or_changed_while_its_node_runs_is_whole_again(bool isChanged) => RunAsync(async channel =>
    {
        await channel.UntilFollowedAsync(await channel.WriteAsync(20));
        var node = (await channel.ReplicasAsync())[0];
        var disk = ReplicatedChannel.DiskOf(node);
        if (isChanged)
        {
            var (file, offset) = disk.Find(Encoding.UTF8.GetBytes(ReplicatedChannel.Text(19)))!.Value;
            disk.Write(file, offset, ["?"u8.ToArray()]);
        }
        else
        {
            disk.List().Keys.ToList().ForEach(disk.Delete);
        }

        Assert.False(await channel.HoldsAsync(node, 20));
        var last = await channel.WriteAsync(3);

        await channel.Cluster.EventuallyAsync("the replica is whole again", () => channel.HoldsAsync(node, last));
        await channel.UntilInSyncAsync();
        await channel.AssertCopyAsync(node, last);
    });

    // An empty channel, and one of a single batch that a snapshot covers.
    [Theory, Tier(Tier.Nightly)]
    [InlineData(0)]
    [ExtraData(1_000)]
    public Task An_ordered_session_of_any_kind_ends_in_sync_if_the_replica_lacks_nothing(int records) => RunAsync(async channel =>
    {
        var last = await channel.WriteAsync(records);
        var node = (await channel.ReplicasAsync())[0];
        foreach (var kind in (SessionKind[])[SessionKind.Rebuild, SessionKind.Bootstrap, SessionKind.Catchup, SessionKind.Reassign])
        {
            var before = await channel.LastSessionAsync(node);

            await channel.OrderAsync(node, kind);

            Assert.Contains(await channel.EndedAfterAsync(before, node), e => e.Event is "completed" or "rebuild_completed");
            await channel.UntilInSyncAsync();
        }

        await channel.UntilFollowedAsync(last);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task The_replica_of_a_channel_that_has_moved_away_is_deleted() => TestCluster.RunAsync(Plan, async cluster =>
    {
        var channel = await ReplicatedChannel.CreateAsync(cluster, "a-moving", copies: 2);
        var last = await channel.WriteAsync(5);
        var (leader, replica) = (await channel.LeaderAsync(), (await channel.ReplicasAsync())[0]);
        await cluster.EventuallyAsync("the replica exists", () => channel.HoldsAsync(replica, last));

        await channel.Region.MoveAsync(channel.Name, replica);
        await channel.Region.MoveAsync(channel.Name, cluster.A.Nodes.Single(node => node != leader && node != replica));

        await cluster.EventuallyAsync("the replica is gone", async () => !await channel.HoldsAsync(replica, last));
        foreach (var node in await channel.ReplicasAsync())
        {
            await cluster.EventuallyAsync($"{node} has it", () => channel.HoldsAsync(node, last));
        }
    });

    [Fact, Tier(Tier.Nightly)]
    public Task Replicas_on_a_disk_that_holds_less_than_a_batch_of_each_get_in_sync_after_a_failover_a_restart_and_a_rebuild()
    {
        const long BudgetBytes = 1024 * 1024;
        return TestCluster.RunAsync(Plan with { Settings = [.. Plan.Settings, $"Replicas:MaxBytes={BudgetBytes}"] }, async cluster =>
        {
            var channels = new List<ReplicatedChannel>();
            for (var number = 0; number < 6; number++)
            {
                channels.Add(await ReplicatedChannel.CreateAsync(cluster, $"a-ch{number}", copies: 3));
            }

            var first = channels[0];
            await WriteToAllAsync();
            using var store = await first.SnapshotOfAsync(cluster.A.Nodes[1]);
            Assert.Contains(store.Logs, log => log.LastLsn > 0 && log.FirstLsn > log.LastLsn);

            cluster.A.Nodes[0].KillForNow();
            await first.WriteAsync(1);
            await first.Region.StartNodeAsync(cluster.A.Nodes[0]);
            await Task.WhenAll(channels.Select(channel => channel.UntilInSyncAsync()));
            await WriteToAllAsync();

            var rebuilt = (await first.ReplicasAsync())[0];
            var session = await first.LastSessionAsync(rebuilt);
            await first.OrderAsync(rebuilt, SessionKind.Rebuild);
            Assert.Contains(await first.EndedAfterAsync(session, rebuilt), e => e.Event == "rebuild_completed");
            await Task.WhenAll(channels.Select(channel => channel.UntilInSyncAsync()));
            Every.Item(cluster.A.Nodes, node => Assert.InRange(ReplicatedChannel.DiskOf(node).List().Values.Sum(), 1, BudgetBytes));

            async Task WriteToAllAsync()
            {
                foreach (var channel in channels)
                {
                    await channel.UntilFollowedAsync(await channel.WriteAsync(4, bytes: 100_000));
                }
            }
        });
    }

    [Fact, Tier(Tier.Nightly)]
    public Task Replicas_follow_under_load_while_a_node_is_killed_and_returns_and_another_leaves() =>
        TestCluster.RunAsync(Plan, async cluster =>
        {
            ReplicatedChannel[] channels =
                [await ReplicatedChannel.CreateAsync(cluster, "a-ch0", 3), await ReplicatedChannel.CreateAsync(cluster, "a-ch1", 3)];
            var (a, killed) = (channels[0].Region, await channels[0].LeaderAsync());
            var load = await HttpLoad.StartAsync(a, channels.Select(channel => channel.Name));
            await AssertFollowedAsync(replicas: 2);

            killed.KillForNow();
            await a.UntilReplacedAsync(killed);
            await AssertFollowedAsync(replicas: 1);

            await a.StartNodeAsync(killed);
            await AssertFollowedAsync(replicas: 2);

            Assert.Equal(0, await (await channels[0].LeaderAsync()).TerminateForNowAsync());
            await AssertFollowedAsync(replicas: 1);
            await load.AssertExactAsync();

            async Task AssertFollowedAsync(int replicas)
            {
                await load.MoreAsync();
                foreach (var channel in channels)
                {
                    var last = await channel.WriteAsync(1);
                    List<Server> live = [];
                    await cluster.EventuallyAsync(
                        $"{channel.Name} has {replicas} live replicas",
                        async () => (live = (await channel.ReplicasAsync()).FindAll(node => node.IsStarted)).Count == replicas);
                    foreach (var node in live)
                    {
                        await cluster.EventuallyAsync($"{node} has LSN {last}", () => channel.HoldsAsync(node, last));
                        await channel.AssertCopyAsync(node, last);
                    }
                }
            }
        });
}
