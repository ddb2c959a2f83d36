using Baton.Core.Cluster;
using Baton.Core.Metadata;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Roles;
using Baton.Core.Pairs.Status;
using Baton.Core.Promotion.Witness;
using Baton.Core.Tests.Cluster;
using Baton.Core.Tests.Metadata;

namespace Baton.Core.Tests.Pairs.Status;

/// <summary>The primary a mirrors to b. Node n1 leads the metadata, n2 the only partition, and n3 nothing.</summary>
public sealed class MirrorSurveyTests
{
    private const long Version = 5;

    private static readonly ChannelLink Equal = new("b", IsEqual: true, 0, null);

    private readonly Dictionary<string, NodeMirrorStatus?> _nodes = new()
    {
        ["n1"] = new(Version, [new ChannelMirrorStatus(MetadataChannel.Name, 1, 9, 0, [Equal])]),
        ["n2"] = new(Version, [Partition(Equal)]),
        ["n3"] = new(Version, []),
    };

    private StoredRole _mirror = new(TopicFilter.All, null, [new MirrorPeer("b", "http://b", null, null)]);

    [Fact]
    public void A_link_is_equal_and_healthy_where_every_leader_says_so()
    {
        var status = Status();

        Assert.Equal([new MirrorLink("b", IsConnected: true, IsEqual: true, 0, 0)], status.Links);
        Assert.Empty(status.Problems);
        Assert.True(status.TakesWrites);
    }

    [Theory]
    [InlineData("n1")]
    [InlineData("n2")]
    [InlineData("n3")]
    public void A_silent_node_is_a_problem_even_if_it_leads_nothing(string node)
    {
        _nodes[node] = null;

        AssertBroken(node);
    }

    [Theory]
    [InlineData("n2", Version - 1)]
    [InlineData("n2", Version + 1)]
    [InlineData("n3", Version - 1)]
    public void A_node_that_has_heard_another_configuration_counts_as_silent(string node, long version)
    {
        _nodes[node] = _nodes[node]! with { Version = version };

        AssertBroken(node);
    }

    [Theory]
    [InlineData(2)]
    [InlineData(4)]
    public void A_leader_at_another_term_is_not_believed(long term)
    {
        _nodes["n2"] = new(Version, [Partition(Equal) with { Term = term }]);

        AssertBroken("orders-0");
        Assert.Null(Status().Partitions![0].NextOffset);
    }

    [Fact]
    public void A_node_that_does_not_lead_the_partition_is_not_believed()
    {
        (_nodes["n2"], _nodes["n3"]) = (_nodes["n3"], _nodes["n2"]);

        AssertBroken("orders-0");
    }

    [Fact]
    public void A_problem_of_a_partition_or_of_a_channel_without_a_topic_is_named()
    {
        _nodes["n2"] = new(Version, [Partition(Equal with { Problem = "it has diverged" })]);
        AssertBroken("it has diverged");

        _nodes["n2"] = new(Version, [Partition(Equal), Partition(Equal with { Problem = "no sender" }) with { Channel = "a-ch0" }]);
        AssertBroken("a-ch0");
    }

    [Theory]
    [InlineData(PlannedSwitchover.MostLagMs - 1, 0)]
    [InlineData(PlannedSwitchover.MostLagMs, 1)]
    public void A_partition_that_is_behind_is_not_equal_and_a_long_lag_is_a_problem(long lagMs, int problems)
    {
        _nodes["n2"] = new(Version, [Partition(new ChannelLink("b", IsEqual: false, lagMs, null))]);

        Assert.Equal([new MirrorLink("b", IsConnected: true, IsEqual: false, lagMs, 1)], Status().Links);
        Assert.Equal(problems, Status().Problems.Count);
    }

    [Fact]
    public void Under_a_bound_on_lag_a_broken_link_says_how_to_let_writes_go_on()
    {
        (_mirror, _nodes["n2"]) = (_mirror with { MaxLagMs = 0 }, null);

        AssertBroken("baton rpo off");
    }

    [Fact]
    public void A_replaced_primary_does_not_promise_that_its_writes_go_on()
    {
        var witness = new WitnessStanding("", null, 30_000, "") { Phase = WitnessPhase.Replaced };
        (_mirror, _nodes["n2"]) = (_mirror with { MaxLagMs = 0, Witness = witness }, null);

        Assert.DoesNotContain(Status().Problems, p => p.StartsWith("Writes wait", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(null, "`baton rpo off`")]
    [InlineData(WitnessPhase.Protected, "goes on alone")]
    [InlineData(WitnessPhase.Alone, "would time out")]
    public void A_secondary_on_which_writes_time_out_is_named_with_the_next_step_although_its_lag_is_small(WitnessPhase? phase, string next)
    {
        var witness = phase is null ? null : new WitnessStanding("", null, 30_000, "") { Phase = phase.Value, IsShared = true };
        _mirror = _mirror with { MaxLagMs = phase == WitnessPhase.Alone ? null : 0, Witness = witness };
        _nodes["n2"] = new(Version, [Partition(Equal with { TimeoutAgeMs = 4_999 })]);

        var problem = Assert.Single(Status().Problems);
        Assert.StartsWith("Cluster b is slow: writes to orders-0 ", problem, StringComparison.Ordinal);
        Assert.Contains(next, problem, StringComparison.Ordinal);

        _nodes["n2"] = new(Version, [Partition(Equal with { TimeoutAgeMs = 5_000 })]);
        Assert.Empty(Status().Problems);
    }

    [Fact]
    public void A_pause_for_a_switchover_is_reported()
    {
        _mirror = _mirror with { HandingOverTo = "b" };

        Assert.False(Status().TakesWrites);
        Assert.StartsWith("Writes are paused", Assert.Single(Status().Problems), StringComparison.Ordinal);
    }

    private static ChannelMirrorStatus Partition(ChannelLink link) => new("orders-0", 3, 7, 0, [link]);

    private MirrorStatus Status() => new MirrorSurvey(
        new ReplicateStanding(Version, true) { Mirror = _mirror },
        States.Of(
            ["n1", "n2", "n3"],
            (MetadataChannel.Name, States.Led("n1", 1)),
            ("orders-0", States.Led("n2", 3)),
            ("a-ch0", States.Led("n2", 3))),
        Catalogue.Of(new SetMirrorState(new MirrorState(Guid.Empty, "a", ["a", "b"], TopicFilter.All)), new CreateTopic("orders", 1)),
        _nodes).Status(withPartitions: true);

    private void AssertBroken(string named)
    {
        var status = Status();
        Assert.Equal((false, false), (status.Links[0].IsConnected, status.Links[0].IsEqual));
        Assert.Contains(status.Problems, p => p.Contains(named, StringComparison.Ordinal));
    }
}
