using Baton.Node.Tests.Harness;

namespace Baton.Node.Tests.Leadership;

public sealed class HeartbeatIntervalTests(NodeFixture fixture) : IClassFixture<NodeFixture>
{
    private static readonly TimeSpan Interval = TimeSpan.FromMinutes(1);

    [Fact]
    public async Task After_a_join_or_a_heartbeat_that_took_a_whole_interval_the_next_heartbeat_does_not_wait_for_another()
    {
        var time = new SkippingTime();
        await using var plane = await ScriptedControlPlane.StartAsync();
        plane.BeforeResponse = () => time.Skip(Interval);

        await using var node = await TestNode.StartAsync(fixture, plane, "node-1", null, time, ("Node:HeartbeatIntervalMs", "60000"));

        await Eventually.HoldsAsync(() => !plane.Beats.IsEmpty, "a heartbeat follows the slow join");
        await Eventually.HoldsAsync(() => plane.Beats.Count >= 3, "heartbeats follow the slow heartbeats");
    }

    /// <summary>An uptime that the test moves forward. A timer of a whole interval never fires.</summary>
    private sealed class SkippingTime : TimeProvider
    {
        private long _skipped;

        public void Skip(TimeSpan by) => Interlocked.Add(ref _skipped, (long)by.TotalSeconds * TimestampFrequency);

        public override long GetTimestamp() => base.GetTimestamp() + Interlocked.Read(ref _skipped);

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
            base.CreateTimer(callback, state, dueTime >= Interval ? Timeout.InfiniteTimeSpan : dueTime, period);
    }
}
