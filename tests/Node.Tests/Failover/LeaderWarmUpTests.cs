using Baton.Core.Cluster;
using Baton.Edge.Jobs;
using Baton.Node.Failover.WarmUp;
using Baton.Node.Log.Channels;
using Baton.Node.Tests.Harness;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Baton.Node.Tests.Failover;

public sealed class LeaderWarmUpTests(NodeFixture fixture) : IClassFixture<NodeFixture>, IDisposable
{
    private readonly LogLines _log = new();

    public void Dispose() => _log.Dispose();

    [Fact, Tier(Tier.Gate)]
    public async Task The_load_takes_every_partition_over_from_a_state_that_has_records()
    {
        using var limit = new CancellationTokenSource(TimeSpan.FromMinutes(1), TestMachine.Time);
        await using var node = new ScratchNode(_log.CreateLogger(typeof(LeaderWarmUp).FullName!), TestMachine.Time);

        await new WarmUpLoad(node, limit.Token).RunAsync();

        Assert.Equal(WarmUpLoad.Terms, node.Channels.Led(MetadataChannel.Name).Term);
        var opened = $"opened at term {WarmUpLoad.Terms} with last offset {((WarmUpLoad.Terms - 1) * WarmUpLoad.BlocksPerTerm) - 1},";
        Assert.Equal(WarmUpLoad.Partitions, _log.Of<LeaderWarmUp>().Count(line =>
            line.Contains(opened, StringComparison.Ordinal) && !line.Contains("snapshot at offset -1 ", StringComparison.Ordinal)));
    }

    [Theory, Tier(Tier.Gate)]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_node_warms_up_if_it_is_set_to_and_shows_no_other_sign_of_it(bool isSet)
    {
        await using var plane = await TestControlPlane.StartAsync(fixture);
        await using var node = await TestNode.StartAsync(
            fixture, plane, "node-1", builder => builder.Logging.AddProvider(_log), ("Node:RehearseOpening", $"{isSet}"),
            ("Logging:LogLevel:Baton", "Information"));

        await (isSet ? node.Services.GetRequiredService<RunningJobs>()["warm-up"].Completion : Task.CompletedTask);

        Assert.Equal(isSet ? ["Warmed up"] : [], _log.Of<LeaderWarmUp>().Select(line => line[.."Warmed up".Length]));
        Assert.DoesNotContain("scratch", await node.Control.GetStringAsync("metrics"), StringComparison.Ordinal);
        Assert.False(node.Services.GetRequiredService<ChannelTable>().HasLed);
        await node.JoinedAsync();
        Assert.Single(plane.Joins);
        Assert.Empty(plane.Queue.Reports);
    }

    [Fact, Tier(Tier.Gate)]
    public async Task A_leader_warms_up_only_when_it_no_longer_leads()
    {
        await using var plane = await TestControlPlane.StartAsync(fixture);
        await using var node = await TestNode.LeadingAsync(
            fixture, plane, NodeFixture.NewChannel(), settings: [("Node:RehearseOpening", "true"), ("Node:HeartbeatIntervalMs", "500")]);
        var warmUp = node.Services.GetRequiredService<RunningJobs>()["warm-up"].Completion;

        await Eventually.HoldsAsync(() => node.Tables.Heartbeats >= 10, "the node has led for longer than a warm-up takes");
        await TestMachine.UntilIdleAsync();
        Assert.False(warmUp.IsCompleted);

        plane.Unassign(node.Id);
        await warmUp.WaitAsync(TimeSpan.FromMinutes(2), TestMachine.Time);
    }
}
