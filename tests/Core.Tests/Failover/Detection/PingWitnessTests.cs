using Baton.Core.Failover.Detection;

namespace Baton.Core.Tests.Failover.Detection;

public sealed class PingWitnessTests
{
    private const string Node = "n1";

    private readonly PingWitness _detector = new();
    private readonly List<string> _pings = [];
    private readonly List<Probe> _probes = [];
    private TimeSpan _now;

    [Fact]
    public void A_node_that_keeps_responding_is_never_pinged()
    {
        for (var tick = 0; tick < 100; tick++)
        {
            _detector.Heard(Node);
            Pass(50);
        }

        Assert.Equal((0, 0), (_pings.Count, _probes.Count));
    }

    [Fact]
    public void A_silent_node_gets_one_ping_and_one_probe_and_is_reported_when_a_witness_agrees()
    {
        Pass(150);
        var probe = Assert.Single(_probes);
        Pass(200);

        Assert.Equal((1, 1, Ms(200)), (_pings.Count, _probes.Count, probe.Timeout));
        Assert.Equal(Ms(300), _detector.Confirms(probe, ProbeResult.Unreachable, _now));
    }

    [Theory]
    [InlineData(ProbeResult.Reachable)]
    [InlineData(ProbeResult.Unknown)]
    public void Without_a_witness_a_node_is_never_reported_and_the_witnesses_are_asked_once_per_timeout(ProbeResult result)
    {
        for (var tick = 0; tick < 200; tick++)
        {
            Pass(50);
            Assert.DoesNotContain(_probes, probe => _detector.Confirms(probe, result, _now) is not null);
        }

        Assert.Equal(50, _probes.Count);
    }

    [Fact]
    public void A_response_voids_the_probe_in_flight_although_a_new_silence_follows()
    {
        Pass(150);
        _detector.Heard(Node);
        Pass(1_000);

        Assert.Null(_detector.Confirms(_probes.Single(), ProbeResult.Unreachable, _now));
    }

    [Fact]
    public void A_witness_that_fails_at_once_does_not_shorten_the_timeout()
    {
        Pass(150);

        Assert.Null(_detector.Confirms(_probes.Single(), ProbeResult.Unreachable, _now));
    }

    [Fact]
    public void An_observer_that_stood_still_counts_no_silence_for_it_and_waits_longer()
    {
        Pass(150);
        _now += Ms(2_000);
        _detector.Tick(_now, Ms(2_000), [Node]);

        Assert.Null(_detector.Confirms(_probes.Single(), ProbeResult.Unreachable, _now));
        Assert.Equal(PingWitness.MaxTimeout, _detector.TimeoutAt(_now));
    }

    [Fact]
    public void A_slow_ping_raises_the_timeout_which_then_decays()
    {
        Pass(100);
        _now += Ms(100);
        _detector.PingEnded(Node, _now, hasResponded: true);

        Assert.Equal((Ms(600), Ms(400)), (_detector.TimeoutAt(_now), _detector.TimeoutAt(_now + Ms(5_000))));
    }

    [Fact]
    public void The_late_response_of_a_failed_node_changes_nothing()
    {
        Pass(150);
        _detector.Forget(Node);
        _detector.PingEnded(Node, _now + Ms(2_000), hasResponded: true);

        Assert.Equal(PingWitness.MinTimeout, _detector.TimeoutAt(_now + Ms(2_000)));
        Assert.Null(_detector.Confirms(_probes.Single(), ProbeResult.Unreachable, _now));
    }

    [Fact]
    public void Without_requests_in_flight_it_comes_to_rest()
    {
        Pass(100);
        _detector.PingEnded(Node, _now, hasResponded: false);

        Assert.Empty(_detector.Tick(_now + Ms(50), Ms(50), []).Pings);
        Assert.False(_detector.IsBusy);
    }

    [Theory]
    [InlineData(200, 0, 12, null)]
    [InlineData(200, 200, 12, 212)]
    [InlineData(900, 200, 12, 900)]
    [InlineData(200, 1_000, 12, 1_012)]
    [InlineData(200, 200, 5_000, 3_000)]
    public void A_witness_waits_for_the_longer_of_both_timeouts(int asked, int configured, int channels, int? waits) =>
        Assert.Equal(waits, PingWitness.WitnessTimeout(Ms(asked), configured, channels)?.TotalMilliseconds);

    [Theory]
    [InlineData(210, ProbeResult.Unreachable)]
    [InlineData(300, ProbeResult.Unknown)]
    public void A_witness_whose_timer_is_late_does_not_judge(int elapsed, ProbeResult result) =>
        Assert.Equal(result, PingWitness.TimedOut(Ms(200), Ms(elapsed)));

    private static TimeSpan Ms(int milliseconds) => TimeSpan.FromMilliseconds(milliseconds);

    private void Pass(int milliseconds)
    {
        for (var end = _now + Ms(milliseconds); _now < end;)
        {
            _now += PingWitness.Interval;
            var actions = _detector.Tick(_now, PingWitness.Interval, [Node]);
            _pings.AddRange(actions.Pings);
            _probes.AddRange(actions.Probes);
        }
    }
}
