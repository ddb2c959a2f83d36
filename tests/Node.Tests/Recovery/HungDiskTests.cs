using Baton.Core.Http.Messages;
using Baton.Node.Tests.Harness;
using Baton.Storage.Disks;
using Baton.Storage.Replicas;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Baton.Node.Tests.Recovery;

/// <summary>A node whose disk stops responding.</summary>
public sealed class HungDiskTests(NodeFixture fixture) : IClassFixture<NodeFixture>
{
    [Fact]
    public async Task A_follower_whose_disk_hangs_takes_over_serves_from_storage_and_warns()
    {
        using var disk = new ModelReplicaDisk();
        using var lines = new LogLines();
        var back = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var scene = await ReplicaScene.StartAsync(fixture);
        await using var leader = await scene.LeadAsync();
        await using var next = await TestNode.StartAsync(
            fixture,
            scene.Plane,
            ReplicaScene.Follower,
            builder => builder.Services.AddSingleton<IReplicaDisk>(disk).AddSingleton<ILoggerProvider>(lines));
        var lsn = (await leader.AppendAsync(scene.Channel, "a")).LastLsn;
        await leader.FlushAsync();
        await leader.CheckpointAsync();
        scene.AssignFollower();
        await scene.FollowsAsync(next, lsn);

        disk.Gate = back.Task;
        leader.Tables.IsDown = true;
        scene.Plane.Assign(next.Id, term: 2, scene.Channel);
        await next.LeadsAsync(scene.Channel, 2);

        Assert.Equal(["a"], await next.TextsAsync(scene.Channel));
        Assert.Contains(lines.Of<ReplicaStore>(), line => line.Contains("has not responded", StringComparison.Ordinal));
        back.SetResult();
        await Eventually.HoldsAsync(
            () => lines.Of<ReplicaStore>().Any(line => line.Contains("responds again", StringComparison.Ordinal)), "the disk is back");
    }

    [Fact, Tier(Tier.Nightly)]
    public async Task A_follower_whose_write_hangs_is_disconnected_catches_up_afterwards_and_can_stop()
    {
        using var disk = new ModelReplicaDisk();
        var back = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var scene = await ReplicaScene.StartAsync(fixture);
        await using var leader = await scene.LeadAsync();
        scene.AssignFollower();
        var follower = await scene.StartFollowerWithAsync<IReplicaDisk>(disk);
        await scene.FollowsAsync(follower, 0);

        disk.Gate = back.Task;
        await leader.AppendAsync(scene.Channel, "a");
        await scene.IsAsync(follower, FollowState.Disconnected);
        var lsn = (await leader.AppendAsync(scene.Channel, "b")).LastLsn;
        back.SetResult();
        await scene.FollowsAsync(follower, lsn);

        disk.Gate = new TaskCompletionSource().Task;
        await leader.AppendAsync(scene.Channel, "c");
        await follower.DisposeAsync().AsTask().WaitAsync(TimeSpan.FromMinutes(1), TestMachine.Time);
    }
}
