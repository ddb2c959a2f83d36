using System.Collections.Concurrent;
using Baton.Node.Cluster;
using Baton.Node.Tests.Harness;
using Microsoft.Extensions.DependencyInjection;

namespace Baton.Node.Tests.Cluster.Leadership;

public sealed class HeartbeatIntervalTests(NodeFixture fixture) : IClassFixture<NodeFixture>
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(100);

    [Fact]
    public async Task After_a_join_or_a_heartbeat_that_took_a_whole_interval_the_next_heartbeat_does_not_wait_for_another()
    {
        var steps = new ConcurrentQueue<DateTimeOffset>();
        await using var plane = await TestControlPlane.StartAsync(fixture);
        var tables = new TableTap { BeforeHeartbeat = TakeAnIntervalAsync };
        plane.Joins.BeforeResponse = TakeAnIntervalAsync;

        await using var node = await TestNode.StartAsync(
            fixture,
            plane,
            "node-1",
            builder => builder.Services.AddSingleton(tables),
            ("Node:HeartbeatIntervalMs", "100"));

        await node.HeartbeatsAsync(3);

        Every.Item(steps.Zip(steps.Skip(1)), pair => Assert.Equal(Interval + EarlyBeat.LeastPause, pair.Second - pair.First));

        Task TakeAnIntervalAsync()
        {
            steps.Enqueue(TestMachine.Time.GetUtcNow());
            return Task.Delay(Interval, TestMachine.Time);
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

        for (var i = 0; i < 8; i++)
        {
            early.Ask();
            await TestMachine.AdvanceAsync(EarlyBeat.LeastPause / 2);
        }

        Assert.Equal(1, await node.CountCallsAsync("heartbeat", "failed"));
    }
}
