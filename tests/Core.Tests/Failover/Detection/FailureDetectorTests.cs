using Baton.Core.Cluster;
using Baton.Core.Cluster.Balancing;
using Baton.Core.Failover;
using Baton.Core.Failover.Detection;
using Baton.Core.Tests.Cluster;

namespace Baton.Core.Tests.Failover.Detection;

/// <summary>Whose heartbeats an observer polls, and what it reports. Node <c>a</c> leads the metadata.</summary>
public sealed class FailureDetectorTests
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);
    private static readonly DateTimeOffset Now = DateTimeOffset.UnixEpoch;
    private static readonly ClusterState State = States.Of(["a", "b", "c"], (MetadataChannel.Name, States.Led("a", 1)));

    [Theory]
    [InlineData("a", "b c")]
    [InlineData("b", "a")]
    public void The_metadata_leader_reports_any_silent_node_and_other_nodes_only_that_leader(
        string observer, string expected)
    {
        var check = PollForFiveSeconds(observer, State);

        Assert.Equal(expected.Split(' '), check.Reports.Select(r => r.NodeId).Order(StringComparer.Ordinal));
        Every.Item(check.Reports, r => Assert.Equal($"silent-1-{r.NodeId}", r.Request.EventId));
        Every.Item(check.Reports, r => Assert.Equal(FailureDetector.HeartbeatReporter, r.Request.ObservedBy));
    }

    [Fact]
    public void A_failover_that_a_pause_defers_is_reported_again_only_after_the_pause()
    {
        var paused = State with { Pause = new FailoverPause(Now, Now + (60 * Second)) };
        var deferred = HeldFailovers.Note(paused, "b", new HeldFailover(Now, "no heartbeat", IsSilent: true));

        Assert.Equal(["c"], PollForFiveSeconds("a", deferred).Reports.Select(r => r.NodeId));
        Assert.Equal(2, PollForFiveSeconds("a", deferred, after: 60 * Second).Reports.Count);
    }

    [Fact]
    public void A_node_that_has_failed_over_is_not_reported_again()
    {
        var evidence = new FailureEvidence("b", FailureEvidenceKind.HeartbeatLost, 1);
        var failed = FailoverPlanner.Plan(State, evidence, 30 * Second, Now, LeaderPolicy.Spread).State;

        Assert.Equal(["c"], PollForFiveSeconds("a", failed).Reports.Select(r => r.NodeId));
    }

    // Only the observer sends heartbeats, and the timeout is 3 s.
    private static HeartbeatCheck PollForFiveSeconds(string observer, ClusterState state, TimeSpan after = default)
    {
        var detector = new FailureDetector(observer);
        var silent = state.Nodes.Keys.Where(n => n != observer).Select(n => new SeenBeat(n, Now, "last")).ToList();
        var checks = Enumerable.Range(0, 5).Select(i => detector.Polled(
            state, [.. silent, new SeenBeat(observer, Now + (i * Second), $"{i}")], 3 * Second, Second, i * Second, Now + after));
        return checks.ToList()[^1];
    }
}
