using Baton.Core.Cluster;
using Baton.Core.Http.Messages;
using Baton.Core.Pairs.Cdc;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Tests.Cluster;

namespace Baton.Core.Tests.Pairs.Configuration;

public sealed class PlannedSwitchoverTests
{
    private static readonly ClusterState State = States.Of(["n1"], ("x", States.Led("n1", 1)));
    private static readonly TargetStanding Shipping = new("c", CdcPhase.Shipping, 40);
    private static readonly ReplicateConfiguration Configuration = new(
        [new("b", "http://b.example", ["x"]), new("c", "http://c.example", ["y"]), new("d", "http://d.example", ["z"])],
        new ReplicateTopology([new("b", "c"), new("b", "d")]));

    [Fact]
    public void The_secondary_becomes_the_source_of_all_others() =>
        Assert.Equal([new ReplicateEdge("c", "b"), new ReplicateEdge("c", "d")], PlannedSwitchover.Turned(Configuration, "c").Edges);

    [Fact]
    public void Where_all_is_as_it_must_be_everything_passes() =>
        Every.Item(PlannedSwitchover.Check(State, Configuration, null, Shipping, "c"), p => Assert.True(p.Passed, p.Detail));

    [Fact]
    public void What_is_not_as_it_must_be_is_named()
    {
        const string lag = "^c is replicating.* 10 s";
        Assert.Matches(lag, Assert.Single(Failed(State, Shipping with { LagMs = 10_000 })));
        Assert.Matches(lag, Assert.Single(Failed(State, new("c", CdcPhase.Connecting, 5, "nobody answers"))));
        Assert.Matches(lag, Assert.Single(Failed(State, null)));
        Assert.Equal(["every channel has a leader"], Failed(States.Of(["n1"], ("x", States.Led(null, 1))), Shipping));
    }

    [Fact]
    public void Only_a_primary_hands_over_and_only_to_one_that_follows_it()
    {
        Assert.Equal(["e is its secondary"], Failed(PlannedSwitchover.Check(State, Configuration, null, null, "e")));
        Assert.Equal(
            ["b is the primary", "b is its secondary"],
            Failed(PlannedSwitchover.Check(State, PlannedSwitchover.Turned(Configuration, "c"), null, null, "b")));
    }

    private static IEnumerable<string> Failed(ClusterState state, TargetStanding? target) =>
        Failed(PlannedSwitchover.Check(state, Configuration, null, target, "c"));

    private static IEnumerable<string> Failed(IEnumerable<Precondition> preconditions) =>
        preconditions.Where(p => !p.Passed).Select(p => p.What);
}
