using System.Diagnostics;
using Baton.Node.Cluster;
using Baton.Node.Tests.Harness;
using Microsoft.Extensions.DependencyInjection;

namespace Baton.Node.Tests.Leadership;

public sealed class HeartbeatIntervalTests(NodeFixture fixture) : IClassFixture<NodeFixture>
{
    private static readonly TimeSpan Interval = TimeSpan.FromMinutes(1);

    [Fact]
    public async Task After_a_join_or_a_heartbeat_that_took_a_whole_interval_the_next_heartbeat_does_not_wait_for_another()
    {
        var time = new ShiftedTime { HoldsTimersFrom = Interval };
        await using var plane = await TestControlPlane.StartAsync(fixture);
        var tables = new TableTap { BeforeHeartbeat = TakeAnIntervalAsync };
        plane.Joins.BeforeResponse = TakeAnIntervalAsync;

        await using var node = await TestNode.StartAsync(
            fixture,
            plane,
            "node-1",
            builder => builder.Services.AddSingleton<TimeProvider>(time).AddSingleton(tables),
            ("Node:HeartbeatIntervalMs", "60000"));

        await Eventually.HoldsAsync(() => tables.Heartbeats > 0, "a heartbeat follows the slow join");
        await Eventually.HoldsAsync(() => tables.Heartbeats >= 3, "heartbeats follow the slow heartbeats");

        Task TakeAnIntervalAsync()
        {
            time.Skip(Interval);
            return Task.CompletedTask;
        }
    }

    [Fact]
    public async Task After_a_failed_heartbeat_nobody_brings_the_next_one_forward()
    {
        await using var plane = await TestControlPlane.StartAsync(fixture);
        await using var node = await TestNode.StartAsync(fixture, plane, "node-1", ("Node:HeartbeatIntervalMs", "60000"));
        await node.CalledAsync("assignments", 1);
        var early = node.Services.GetRequiredService<EarlyBeat>();
        node.Tables.IsDown = true;
        early.Ask();
        await node.CalledAsync("heartbeat", 1, "failed");

        for (var since = Stopwatch.GetTimestamp(); Stopwatch.GetElapsedTime(since) < 4 * EarlyBeat.LeastPause;)
        {
            early.Ask();
            using var response = await node.Anonymous.GetAsync("health");
        }

        Assert.Equal(1, await node.CountCallsAsync("heartbeat", "failed"));
    }
}
