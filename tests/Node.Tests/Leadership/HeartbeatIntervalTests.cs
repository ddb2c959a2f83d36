using System.Diagnostics;
using Baton.Node.Leadership;
using Baton.Node.Tests.Harness;
using Baton.Testing;
using Microsoft.Extensions.DependencyInjection;

namespace Baton.Node.Tests.Leadership;

public sealed class HeartbeatIntervalTests(NodeFixture fixture) : IClassFixture<NodeFixture>
{
    private static readonly TimeSpan Interval = TimeSpan.FromMinutes(1);

    [Fact]
    public async Task After_a_join_or_a_heartbeat_that_took_a_whole_interval_the_next_heartbeat_does_not_wait_for_another()
    {
        var time = new ShiftedTime { HoldsTimersFrom = Interval };
        await using var plane = await ScriptedControlPlane.StartAsync();
        plane.BeforeResponse = () => time.Skip(Interval);

        await using var node = await TestNode.StartAsync(fixture, plane, "node-1", null, time, ("Node:HeartbeatIntervalMs", "60000"));

        await Eventually.HoldsAsync(() => !plane.Beats.IsEmpty, "a heartbeat follows the slow join");
        await Eventually.HoldsAsync(() => plane.Beats.Count >= 3, "heartbeats follow the slow heartbeats");
    }

    [Fact]
    public async Task After_a_failed_heartbeat_nobody_brings_the_next_one_forward()
    {
        await using var plane = await ScriptedControlPlane.StartAsync();
        await using var node = await TestNode.StartAsync(fixture, plane, "node-1", ("Node:HeartbeatIntervalMs", "60000"));
        await Eventually.HoldsAsync(() => plane.Reads == 1, "it has joined");
        var early = node.Services.GetRequiredService<EarlyBeat>();
        plane.TakesHeartbeats = false;
        early.Ask();
        await Eventually.HoldsAsync(() => plane.Refused == 1, "a heartbeat fails");

        for (var since = Stopwatch.GetTimestamp(); Stopwatch.GetElapsedTime(since) < 4 * EarlyBeat.LeastPause;)
        {
            early.Ask();
            using var response = await node.Anonymous.GetAsync("health");
        }

        Assert.Equal(1, plane.Refused);
    }
}
