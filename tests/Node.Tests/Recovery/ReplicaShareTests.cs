using Baton.Core.Cluster;
using Baton.Core.Recovery;
using Baton.Node.Tests.Harness;
using Baton.Storage.Replicas;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;

namespace Baton.Node.Tests.Recovery;

/// <summary>A replica fetches what its disk will keep.</summary>
public sealed class ReplicaShareTests(NodeFixture fixture) : IClassFixture<NodeFixture>
{
    private const long Budget = 1024 * 1024;

    private static readonly (string, string) SmallBudget = ("Replicas:MaxBytes", "1048576");

    [Fact]
    public async Task Empty_replicas_of_long_logs_share_the_disk_and_a_short_log_is_replicated_whole()
    {
        await using var scene = await ReplicaScene.StartAsync(fixture);
        await using var leader = await scene.LeadAsync();
        string[] channels = [scene.Channel, .. Enumerable.Range(0, 3).Select(_ => NodeFixture.NewChannel())];
        scene.Plane.Assign(leader.Id, term: 1, channels);
        foreach (var channel in channels)
        {
            await leader.LeadsAsync(channel, 1);
            await WriteAsync(leader, channel, channel == scene.Channel ? 2 : 40);
        }

        scene.Plane.AssignReplicas(ReplicaScene.Follower, ReplicaMode.Sync, channels);
        await using var follower = await scene.StartFollowerAsync(SmallBudget);

        var store = follower.Services.GetRequiredService<ReplicaStore>();
        await Eventually.HoldsAsync(() => store.Logs.Sum(log => log.LastLsn) == 2 * (2 + (3 * 40)), "all have caught up");
        Every.Item(channels[1..], channel => Assert.InRange(store.Log(channel).FirstLsn, 63, 69));
        Assert.Equal(await scene.StoredAsync(), await scene.OnDiskAsync());
    }

    [Fact, Tier(Tier.Gate)]
    public async Task A_session_fetches_only_the_share_of_a_replica_that_is_far_behind_or_rebuilt()
    {
        await using var scene = await ReplicaScene.StartAsync(fixture);
        await using var leader = await scene.LeadAsync();
        scene.AssignFollower();
        await using var follower = await scene.StartFollowerAsync(SmallBudget);
        await scene.FollowsAsync(follower, await WriteAsync(leader, scene.Channel, 1));
        await StepAsync<ReplicaConnectResponse>("connect", new ReplicaConnectRequest(1, 1));
        var last = await WriteAsync(leader, scene.Channel, 150);

        var caughtUp = await StepAsync<ReplicaCatchUpResponse>("catch-up", new ReplicaCatchUpRequest(1, last, 30_000));
        var rebuilt = await StepAsync<ReplicaRebuildResponse>(
            "rebuild", new ReplicaRebuildRequest(1, ReplicaRebuildRequest.FullBase, last, 30_000));

        Assert.True(caughtUp.Done && rebuilt.Done);
        Every.Item([caughtUp.Bytes, rebuilt.Bytes], bytes => Assert.InRange(bytes, Budget / 2, Budget * 11 / 10));
        var kept = await scene.OnDiskAsync();
        Assert.Equal(await scene.StoredAsync(kept[0].Lsn), kept);

        Task<T> StepAsync<T>(string step, object body) =>
            TestNode.OkAsync<T>(follower.PostAsync($"replicas/{scene.Channel}/{step}", body, follower.Control));
    }

    [Fact]
    public async Task Tiny_batches_are_fetched_only_as_far_as_the_index_holds_them()
    {
        await using var scene = await ReplicaScene.StartAsync(fixture);
        await using var leader = await scene.LeadAsync();
        var last = await WriteAsync(leader, scene.Channel, 300, messageBytes: 100);
        using var disk = new ModelReplicaDisk();
        using var store = new ReplicaStore(disk, new ReplicaLogOptions(), TestMachine.Time, NullLogger.Instance) { MaxBatches = 40 };
        scene.AssignFollower();

        await using var follower = await scene.StartFollowerWithAsync(store);

        await scene.FollowsAsync(follower, last);
        Assert.InRange(disk.List().Values.Sum(), 40 * 200, 80 * 400);
    }

    // Two messages in each batch.
    private static async Task<long> WriteAsync(TestNode leader, string channel, int batches, int messageBytes = 16_000)
    {
        var last = 0L;
        for (var i = 0; i < batches; i++)
        {
            last = (await leader.AppendAsync(channel, new string('a', messageBytes), new string('b', messageBytes))).LastLsn;
        }

        return last;
    }
}
