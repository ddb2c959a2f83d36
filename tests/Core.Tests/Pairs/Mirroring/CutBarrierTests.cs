using Baton.Core.Cluster;
using Baton.Core.Metadata;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Mirroring;
using Baton.Core.Pairs.Protection;
using Baton.Core.Pairs.Roles;
using Baton.Core.Restore;
using Baton.Core.Tests.Cluster;
using Baton.Core.Tests.Metadata;

namespace Baton.Core.Tests.Pairs.Mirroring;

/// <summary>Topic <c>placed</c> has a leader at term 2, <c>new</c> has none yet, and <c>local</c> is not mirrored.</summary>
public sealed class CutBarrierTests
{
    private static readonly MirrorState Mirror = new(Guid.Empty, "a", ["a", "b"], new TopicFilter(["*"], ["local"]));

    private static readonly MetadataState State = Catalogue.Of(
        new SetMirrorState(Mirror),
        new CreateTopic("local", 1, 1),
        new CreateTopic("new", 1, 1),
        new CreateTopic("placed", 1, 1),
        Catalogue.Assign("placed", 0, "n1", 2, "n1"));

    private static readonly ChannelState OfTopic = States.Led("n1", 2) with { TopicId = 1 };
    private static readonly ClusterState Cluster = States.Of(["n1"], ("placed-0", OfTopic), ("plain", States.Led("n1", 1)));

    [Fact]
    public void A_cut_waits_for_the_mirrored_topics_except_those_that_are_being_added()
    {
        var adding = State.With(new SetMirrorState(Mirror with { Added = new(Copying: ["new"], Joining: ["placed"]) }));

        Assert.Equal("new-0 placed-0", Left(CutBarrier.OfCut(State)));
        Assert.Equal("placed-0", Left(CutBarrier.OfCut(adding)));
    }

    [Theory]
    [InlineData(false, SyncPhase.Off, false)]
    [InlineData(true, SyncPhase.Off, true)]
    [InlineData(false, SyncPhase.On, true)]
    public void A_cut_waits_for_an_import_only_in_its_cutover_or_under_RPO_0(bool isEnding, SyncPhase phase, bool waits)
    {
        var config = new Dictionary<string, string>(StringComparer.Ordinal) { ["baton.import"] = "source" };
        var state = State.With(new SetMirrorState(Mirror with { Sync = new(phase, 0) }), new CreateTopic("imported", 1, 1, config));
        var topic = state.Topics["imported"];

        var barrier = CutBarrier.OfCut(isEnding ? state.With(TopicImport.BeginEnding(topic)) : state);

        Assert.Equal(waits, barrier.WaitsFor(topic));
    }

    [Fact]
    public void The_wait_for_everything_includes_the_metadata_and_channels_without_a_topic()
    {
        var adding = State.With(new SetMirrorState(Mirror with { Added = new(Copying: ["new"], Joining: []) }));

        Assert.Equal($"{MetadataChannel.Name} placed-0 plain", Left(CutBarrier.OfAll(adding, Cluster)));
    }

    [Fact]
    public void A_state_cannot_become_a_cut_once_a_mirrored_topic_is_deleted_or_the_pair_has_changed()
    {
        Assert.True(CutBarrier.CanPass(State, State.With(new DeleteTopic("local"))));
        Assert.False(CutBarrier.CanPass(State, State.With(new DeleteTopic("new"))));
        Assert.False(CutBarrier.CanPass(State, State.With(new SetMirrorState(Mirror with { Topics = TopicFilter.All }))));
    }

    [Theory]
    [InlineData("placed-0", 2, true, "")]
    [InlineData("placed-0", 2, false, "placed-0:7")]
    [InlineData("placed-0", 1, true, "placed-0")]
    [InlineData("placed-0", 1, false, "placed-0")]
    [InlineData("plain", 1, false, "placed-0")]
    public void Only_the_present_leader_passes_a_channel_or_fixes_its_LSN(string channel, long term, bool isReached, string left)
    {
        var barrier = CutBarrier.Of(State, topic => topic.Name == "placed");

        barrier.Take([new BarrierPart(channel, term, Lsn: 7, isReached)], Cluster);

        Assert.Equal(left, Left(barrier));
    }

    [Fact]
    public void Only_a_new_partition_passes_by_having_no_channel()
    {
        var (missing, created) = (CutBarrier.Of(State), CutBarrier.Of(State));

        missing.Take([], States.Of(["n1"]));
        created.Take([], States.Of(["n1"], ("new-0", OfTopic)));

        Assert.Equal("placed-0", Left(missing));
        Assert.Equal("new-0 placed-0", Left(created));
    }

    [Fact]
    public void A_restored_partition_has_records_even_before_it_has_a_channel()
    {
        var topicId = State.Topics["placed"].TopicId;
        var restored = State.With(new SoftDeleteTopic("placed", "a", topicId), new RestoreTopic("placed", topicId));
        var barrier = CutBarrier.Of(restored);

        barrier.Take([], States.Of(["n1"]));

        Assert.True(barrier.WaitsFor(restored.Topics["placed"]));
    }

    private static string Left(CutBarrier barrier) =>
        string.Join(' ', barrier.Left.Select(c => c.Value is null ? c.Key : $"{c.Key}:{c.Value}").Order(StringComparer.Ordinal));
}
