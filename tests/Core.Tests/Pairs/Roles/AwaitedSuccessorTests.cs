using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Roles;
using static Baton.Core.Tests.Promotion.Witness.WitnessPair;

namespace Baton.Core.Tests.Pairs.Roles;

/// <summary>Primary c1 becomes the secondary of c2, and still has its own metadata.</summary>
public sealed class AwaitedSuccessorTests
{
    private static readonly MirrorState Own = new(Guid.Empty, "c1", ["c1", "c2"], TopicFilter.All);
    private static readonly StoredRole Leading = After(null, Unwitnessed);
    private static readonly ReplicateConfiguration Turned = PlannedSwitchover.Turned(Unwitnessed, "c2");

    [Fact]
    public void A_replaced_primary_awaits_its_successor_until_it_has_its_metadata_or_is_promoted()
    {
        var following = After(Leading, Turned);

        Assert.Equal("c2", Awaited(following, Own));
        Assert.Null(Awaited(following, Own.FollowedBy(Own, "c2", Now)));
        Assert.Null(Awaited(After(following, new PairEvent.Forced(null, 1, null, null, false)), Own));
    }

    [Fact]
    public void Metadata_that_was_copied_before_the_cluster_was_last_the_primary_does_not_count()
    {
        var following = After(Leading with { PrimarySince = 5 }, Turned);

        Assert.Equal("c2", Awaited(following, Own.FollowedBy(Own, "c2", 4)));
    }

    [Theory]
    [InlineData(false, null)]
    [InlineData(true, "c2")]
    public void A_switchover_leaves_nothing_to_await_unless_a_promotion_overtook_it(bool wasSuperseded, string? awaited)
    {
        var paused = new ReplicateStanding(Now, true, wasSuperseded ? new("c2", 1, default) : null)
        {
            Mirror = Leading with { HandingOverTo = "c2" },
        };
        var following = paused.After(PairEvent.Of(Turned, "c1")).Mirror!;

        Assert.Equal(awaited, Awaited(following, Own));
        Assert.Equal(awaited, Awaited(After(following, Turned with { MaxLagMs = null }), Own));
    }

    [Fact]
    public void An_earlier_switchover_says_nothing_about_a_later_return()
    {
        var handedOver = After(Leading with { HandingOverTo = "c2" }, Turned);
        var leadingAgain = After(handedOver, Unwitnessed);

        Assert.Equal("c2", Awaited(After(leadingAgain, Turned), Own));
    }

    [Fact]
    public void A_cluster_that_was_detached_or_never_had_a_secondary_awaits_nothing()
    {
        var following = After(Leading, Turned);

        Assert.Null(Awaited(following with { DetachedFrom = "c2" }, Own));
        Assert.Null(Awaited(following, Own with { Slots = ["c1"] }));
        Assert.Null(Awaited(following, null));
    }

    private static string? Awaited(StoredRole row, MirrorState? state) => MirrorAccess.AwaitedSuccessor(row.ToRole(), state);
}
