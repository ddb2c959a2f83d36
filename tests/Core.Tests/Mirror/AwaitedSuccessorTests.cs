using Baton.Core.Mirror;
using Baton.Core.Replication;
using static Baton.Core.Tests.Witness.WitnessPair;

namespace Baton.Core.Tests.Mirror;

/// <summary>Primary c1 becomes the secondary of c2, and still has its own metadata.</summary>
public sealed class AwaitedSuccessorTests
{
    private static readonly MirrorState Own = new(Guid.Empty, "c1", ["c1", "c2"], TopicFilter.All);
    private static readonly MirrorStanding Leading = After(null, null, Unwitnessed);
    private static readonly ReplicateConfiguration Turned = PlannedSwitchover.Turned(Unwitnessed, "c2");

    [Fact]
    public void A_replaced_primary_awaits_its_successor_until_it_has_its_metadata_or_is_promoted()
    {
        var following = After(Leading, Unwitnessed, Turned);

        Assert.Equal("c2", MirrorAccess.AwaitedSuccessor(following, Own));
        Assert.Null(MirrorAccess.AwaitedSuccessor(following, Own.FollowedBy(Own, "c2", Now)));
        Assert.Null(MirrorAccess.AwaitedSuccessor(After(following, Turned, new([Turned.Find("c1")])), Own));
    }

    [Fact]
    public void Metadata_that_was_copied_before_the_cluster_was_last_the_primary_does_not_count()
    {
        var following = After(Leading with { PrimarySince = 5 }, Unwitnessed, Turned);

        Assert.Equal("c2", MirrorAccess.AwaitedSuccessor(following, Own.FollowedBy(Own, "c2", 4)));
    }

    [Theory]
    [InlineData(false, null)]
    [InlineData(true, "c2")]
    public void A_switchover_leaves_nothing_to_await_unless_a_promotion_overtook_it(bool wasSuperseded, string? awaited)
    {
        var paused = Leading with { HandingOverTo = "c2" };
        var following = MirrorStanding.After(paused, Unwitnessed, new(Turned, Now, false, null), "c1", wasSuperseded);

        Assert.Equal(awaited, MirrorAccess.AwaitedSuccessor(following, Own));
        Assert.Equal(awaited, MirrorAccess.AwaitedSuccessor(After(following, Turned, Turned with { MaxLagMs = null }), Own));
    }

    [Fact]
    public void An_earlier_switchover_says_nothing_about_a_later_return()
    {
        var handedOver = After(Leading with { HandingOverTo = "c2" }, Unwitnessed, Turned);
        var leadingAgain = After(handedOver, Turned, Unwitnessed);

        Assert.Equal("c2", MirrorAccess.AwaitedSuccessor(After(leadingAgain, Unwitnessed, Turned), Own));
    }

    [Fact]
    public void A_cluster_that_was_detached_or_never_had_a_secondary_awaits_nothing()
    {
        var following = After(Leading, Unwitnessed, Turned);

        Assert.Null(MirrorAccess.AwaitedSuccessor(following with { DetachedFrom = "c2" }, Own));
        Assert.Null(MirrorAccess.AwaitedSuccessor(following, Own with { Slots = ["c1"] }));
        Assert.Null(MirrorAccess.AwaitedSuccessor(following, null));
    }
}
