using Baton.Core.Failover.Detection;

namespace Baton.Core.Tests.Failover.Detection;

/// <summary>Who has fallen silent, as one observer sees it, whatever clocks and the storage do meanwhile.</summary>
public sealed class HeartbeatWitnessTests
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    [Fact]
    public void A_node_that_stops_beating_is_reported_one_timeout_after_its_last_beat_and_no_other_is()
    {
        var scene = new Scene();
        scene.Pass(10);
        Assert.Empty(scene.Silent);
        scene.Dead.Add("b");
        scene.Pass(2);
        Assert.Empty(scene.Silent);
        scene.Pass(2);
        Assert.Equal("b", Assert.Single(scene.Silent).NodeId);
    }

    [Fact]
    public void The_next_look_is_due_when_the_first_silence_would_be_too_long()
    {
        var scene = new Scene();
        scene.Pass(3);
        Assert.Equal(Timeout, scene.Watch.NextDue(["a", "b", "c"]));
        scene.Dead.Add("b");
        scene.Pass(2);
        Assert.Equal(TimeSpan.FromSeconds(1), scene.Watch.NextDue(["a", "b", "c"]));
        Assert.Equal(Timeout, scene.Watch.NextDue(["a", "c"]));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void An_outage_of_the_storage_blames_nobody_and_who_died_in_it_is_found_one_timeout_after_it(bool readable)
    {
        var scene = new Scene();
        scene.Pass(5);
        scene.Dead.Add("b");
        scene.TakesBeats = false;
        for (var second = 0; second < 60; second++)
        {
            if (readable)
            {
                scene.Pass(1);
                Assert.Empty(scene.Silent);
            }
            else
            {
                scene.Now += Interval;
            }
        }

        scene.TakesBeats = true;
        scene.Pass(1);
        Assert.Empty(scene.Silent);
        scene.Pass(4);
        Assert.Equal("b", Assert.Single(scene.Silent).NodeId);
    }

    [Fact]
    public void After_a_slow_poll_a_node_has_twice_the_timeout_because_its_heartbeats_meet_the_same_storage()
    {
        var scene = new Scene();
        scene.Pass(5);
        scene.Late.Add("b");
        scene.Now += Interval;
        scene.Pass(4);
        Assert.Empty(scene.Silent);
        Assert.Equal(Interval, scene.Watch.NextDue(["b"]));
        scene.Pass(1);
        Assert.Equal("b", Assert.Single(scene.Silent).NodeId);
    }

    [Fact]
    public void A_dead_node_is_found_though_every_poll_is_slow_and_the_usual_timeout_returns_with_quick_polls()
    {
        var scene = new Scene();
        scene.Pass(5);
        scene.Dead.Add("b");
        for (var poll = 0; poll < 3; poll++)
        {
            scene.Now += Interval;
            scene.Pass(1);
        }

        Assert.Equal("b", Assert.Single(scene.Silent).NodeId);
        scene.Dead.Clear();
        scene.Pass(7);
        scene.Dead.Add("c");
        scene.Pass(3);
        Assert.Equal("c", Assert.Single(scene.Silent).NodeId);
    }

    [Fact]
    public void An_observer_that_stood_still_blames_nobody_for_that()
    {
        var scene = new Scene();
        scene.Pass(5);
        scene.Now += TimeSpan.FromMinutes(5);

        // The others' beats came meanwhile, but one: its row is as it was.
        scene.Late.Add("c");
        scene.Pass(1);
        Assert.Empty(scene.Silent);
        scene.Late.Clear();
        scene.Pass(5);
        Assert.Empty(scene.Silent);
    }

    [Theory]
    [InlineData(-3_600)]
    [InlineData(3_600)]
    public void A_jump_of_the_storage_services_clock_neither_blames_the_living_nor_hides_a_dead_one(int seconds)
    {
        var scene = new Scene();
        scene.Pass(5);
        scene.Dead.Add("b");
        scene.Pass(1);
        scene.ClockOff += TimeSpan.FromSeconds(seconds);
        scene.Pass(1);
        Assert.Empty(scene.Silent);
        scene.Pass(2);
        Assert.Equal("b", Assert.Single(scene.Silent).NodeId);
    }

    [Fact]
    public void A_node_that_is_gone_from_the_rows_is_forgotten_and_begins_anew_when_it_is_back()
    {
        var scene = new Scene();
        scene.Pass(3);
        scene.Dead.Add("b");
        scene.Pass(2);
        scene.Gone.Add("b");
        scene.Pass(5);
        Assert.Empty(scene.Silent);
        scene.Gone.Clear();
        scene.Pass(2);
        Assert.Empty(scene.Silent);
    }

    /// <summary>Node a looks once a second, right after all who live have beaten.</summary>
    private sealed class Scene
    {
        private static readonly string[] Nodes = ["a", "b", "c"];

        private readonly Dictionary<string, SeenBeat> _rows = new(StringComparer.Ordinal);
        private int _beats;

        public HeartbeatWitness Watch { get; } = new("a", Timeout, Interval);

        public HashSet<string> Dead { get; } = [];

        /// <summary>They live, and their next beat has not come yet.</summary>
        public HashSet<string> Late { get; } = [];

        public HashSet<string> Gone { get; } = [];

        public bool TakesBeats { get; set; } = true;

        public TimeSpan Now { get; set; }

        public TimeSpan ClockOff { get; set; }

        public IReadOnlyList<Silence> Silent { get; private set; } = [];

        public void Pass(int seconds)
        {
            for (var second = 0; second < seconds; second++)
            {
                Now += Interval;
                foreach (var nodeId in Nodes.Where(n => TakesBeats && !Dead.Contains(n) && !Late.Contains(n)))
                {
                    _rows[nodeId] = new SeenBeat(nodeId, DateTimeOffset.UnixEpoch + Now + ClockOff, $"{_beats++}");
                }

                Silent = Watch.Look(Now, [.. _rows.Values.Where(r => !Gone.Contains(r.NodeId))]);
            }
        }
    }
}
