using System.Globalization;
using Baton.Core.Cluster;
using Baton.Core.Http.Messages;
using Baton.Core.Runtime.Errors;
using Baton.Node.Tests.Harness;

namespace Baton.Node.Tests.Recovery;

/// <summary>A whole node whose channels hold more than its disk budget.</summary>
public sealed class DiskBudgetTests(NodeFixture fixture) : IClassFixture<NodeFixture>
{
    private const long Budget = 1024 * 1024;

    private static readonly (string, string) SmallBudget = ("Replicas:MaxBytes", Budget.ToString(CultureInfo.InvariantCulture));

    [Fact, Tier(Tier.Gate)]
    public async Task Replicas_follow_within_the_budget_and_then_lead_with_every_message()
    {
        await using var scene = await ReplicaScene.StartAsync(fixture);
        await using var leader = await scene.LeadAsync();
        string[] channels = [scene.Channel, .. Enumerable.Range(0, 7).Select(_ => NodeFixture.NewChannel())];
        scene.Plane.Assign(leader.Id, term: 1, channels);
        scene.Plane.AssignReplicas(ReplicaScene.Follower, ReplicaMode.Sync, channels);
        await using var follower = await scene.StartFollowerAsync(SmallBudget);
        string[] messages = [.. Enumerable.Range(0, 12).Select(i => new string((char)('a' + i), 30_000))];

        await Task.WhenAll(channels.Select(async channel =>
        {
            await leader.LeadsAsync(channel, 1);
            var lastLsn = 0L;
            foreach (var message in messages)
            {
                lastLsn = (await leader.AppendAsync(channel, message)).LastLsn;
            }

            await Eventually.HoldsAsync(
                async () => await follower.StatusAsync(channel) is { Following: FollowState.Following } s && s.LastLsn == lastLsn,
                $"the replica of {channel} has caught up");
        }));

        // More than the budget, so that the first channel's first batch is evicted in whatever order they were written.
        var endLsn = 0L;
        for (var i = 0; i < 4; i++)
        {
            messages = [.. messages, new string('z', 40_000)];
            endLsn = (await Task.WhenAll(channels.Select(c => leader.AppendAsync(c, messages[^1]))))[0].LastLsn;
        }

        foreach (var channel in channels)
        {
            await Eventually.HoldsAsync(async () => (await follower.StatusAsync(channel)).LastLsn == endLsn, "it has the rest");
        }

        var onDisk = new DirectoryInfo(scene.Folder).EnumerateFiles("*", SearchOption.AllDirectories).Sum(f => f.Length);
        Assert.InRange(onDisk, Budget / 4, Budget);
        Assert.Equal(Budget, await GaugeAsync(follower, "baton_replica_disk_budget_bytes"));
        Assert.InRange(await GaugeAsync(follower, "baton_replica_disk_bytes"), Budget / 4, Budget);
        var local = follower.Client.GetAsync($"channels/{scene.Channel}/messages?local=true&from=1");
        await TestNode.ProblemAsync(local, ApiErrorCode.RangeNotSatisfiable);

        scene.Plane.Assign(follower.Id, term: 2, channels);
        foreach (var channel in channels)
        {
            await follower.LeadsAsync(channel, 2);
            Assert.Equal(messages, await follower.TextsAsync(channel));
        }
    }

    [Fact]
    public async Task A_replica_that_cannot_store_a_batch_reports_disconnected_and_only_what_it_has()
    {
        await using var scene = await ReplicaScene.StartAsync(fixture);
        await using var leader = await scene.LeadAsync();
        scene.AssignFollower();
        await using var follower = await scene.StartFollowerAsync(SmallBudget);
        var stored = (await leader.AppendAsync(scene.Channel, "small")).LastLsn;
        await scene.FollowsAsync(follower, stored);

        await leader.AppendAsync(scene.Channel, new string('x', 600_000), new string('y', 600_000));

        await Eventually.HoldsAsync(
            () => scene.Plane.Heartbeats.GetValueOrDefault(follower.Id)?.Channels is [{ State: FollowState.Disconnected } replica]
                && replica.FlushedLsn == stored,
            "a heartbeat reports it");
        Assert.Equal(stored, (await follower.StatusAsync(scene.Channel)).LastLsn);
    }

    private static async Task<double> GaugeAsync(TestNode node, string name)
    {
        var lines = (await node.Client.GetStringAsync("metrics")).Split('\n');
        var line = lines.Single(l => l.StartsWith(name + " ", StringComparison.Ordinal));
        return double.Parse(line[name.Length..], CultureInfo.InvariantCulture);
    }
}
