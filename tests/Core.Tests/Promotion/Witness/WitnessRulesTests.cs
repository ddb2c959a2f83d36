using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Roles;
using Baton.Core.Promotion;
using Baton.Core.Promotion.Witness;
using static Baton.Core.Promotion.Witness.WitnessPhase;
using static Baton.Core.Tests.Promotion.Witness.WitnessPair;

namespace Baton.Core.Tests.Promotion.Witness;

public sealed class WitnessRulesTests
{
    private static readonly DateTimeOffset Noon = new(2026, 1, 1, 12, 0, 0, TimeSpan.Zero);
    private static readonly WitnessEvidence Nothing = new() { Now = Noon };
    private static readonly WitnessEvidence Lost = Nothing with { Peer = new(Now, "silent", IsLossless: true) };
    private static readonly WitnessEvidence Close = Nothing with { Proof = new(Now, IsClose: true, IsInSync: false) };
    private static readonly WitnessEvidence InSync = Nothing with { Proof = new(Now, IsClose: true, IsInSync: true) };
    private static readonly Supersession ByC2 = new("c2", 1, Noon);

    [Theory]
    [InlineData(Unlisted, false)]
    [InlineData(Joining, false)]
    [InlineData(Joining, true)]
    [InlineData(Protected, true)]
    public void A_primary_goes_on_alone_only_after_the_witness_is_fenced_at_its_version(WitnessPhase phase, bool isListed)
    {
        var written = Written(Next(Primary(phase), isListed ? Listing : Empty, Lost));

        Assert.Equal((0, Now, "c1"), (written.InSync.Count, written.Version, written.Primary));
        Assert.Equal(Enter(Alone), Next(Primary(phase), written, Lost));
    }

    [Fact]
    public void A_primary_does_not_go_on_alone_before_its_secondary_knows_the_witness() =>
        Assert.Null(Next(After(null, Witnessed), Empty.Unlisted(Now), Lost));

    [Fact]
    public void A_loss_changes_nothing_on_a_primary_that_does_not_wait()
    {
        Assert.Null(Next(Primary(Alone), Empty, Lost));
        Assert.Null(Next(Primary(Unlisted) with { MaxLagMs = null }, Empty, Lost));
    }

    [Fact]
    public void A_secondary_is_listed_after_the_primary_waits_again_and_has_a_proof()
    {
        Assert.Null(Next(Primary(Alone), Empty, Nothing));
        Assert.Equal(Enter(Joining), Next(Primary(Alone), Empty, InSync));
        Assert.Null(Next(Primary(Joining), Empty, Close));

        var written = Written(Next(Primary(Joining), Empty, InSync));

        Assert.Equal(["c2"], written.InSync);
        Assert.Equal(Enter(Protected), Next(Primary(Joining), written, Nothing));
        Assert.Null(Next(Primary(Protected), written, InSync));
    }

    [Theory]
    [InlineData(Joining)]
    [InlineData(Protected)]
    public void After_an_interrupted_unlisting_the_version_rises_before_the_secondary_is_listed_again(WitnessPhase phase) =>
        Assert.Equal(Enter(Joining), Next(Primary(phase), Listing.Unlisted(Now), InSync));

    [Theory]
    [InlineData(Now - 1)]
    [InlineData(Now + 1)]
    public void Responses_under_another_configuration_version_are_ignored(long version)
    {
        var lost = Lost with { Peer = Lost.Peer! with { Version = version } };

        Assert.Null(Next(Primary(Protected), Listing, lost));
        Assert.Null(Next(Secondary, Listing, lost));
        Assert.Null(Next(Primary(Joining), Empty, InSync with { Proof = InSync.Proof! with { Version = version } }));
    }

    [Fact]
    public void A_secondary_stays_unlisted_while_an_operation_holds_it_or_RPO_0_is_off()
    {
        Assert.Equal(Enter(Joining), Next(Primary(Unlisted), Empty, Close));
        Assert.Null(Next(Primary(Unlisted), Empty, Close with { IsHeld = true }));
        Assert.Null(Next(Primary(Unlisted) with { MaxLagMs = 5_000 }, Empty, Close));
    }

    [Fact]
    public void A_listing_that_an_override_has_left_is_removed() =>
        Assert.Empty(Written(Next(Primary(Unlisted) with { MaxLagMs = null }, Listing, Nothing)).InSync);

    [Fact]
    public void A_primary_copies_its_pause_to_the_witness_but_not_before_it_deals_with_a_loss()
    {
        var until = Noon.AddHours(1);
        var paused = Listing with { PausedUntil = until };

        Assert.Equal(paused, Written(Next(Primary(Protected), Listing, Nothing with { PausedUntil = until })));
        Assert.Equal(Listing, Written(Next(Primary(Protected), paused, Nothing)));
        Assert.Empty(Written(Next(Primary(Protected), Listing, Lost with { PausedUntil = until })).InSync);
    }

    [Fact]
    public void A_listed_secondary_promotes_itself_only_when_it_has_lost_the_primary()
    {
        Assert.IsType<WitnessStep.Promote>(Next(Secondary, Listing, Lost));
        Assert.Null(Next(Secondary, Listing, Nothing));
        Assert.Null(Next(Secondary, Listing, Lost with { Peer = Lost.Peer! with { Loss = null } }));
    }

    [Fact]
    public void A_secondary_says_why_it_does_not_promote_itself()
    {
        var later = Noon.AddSeconds(1);

        AssertRefused("does not list c2", Empty, Lost);
        AssertRefused("does not list c2", Empty.HandedOver("c2", Now), Lost);
        AssertRefused("paused on c1", Listing with { PausedUntil = later }, Lost);
        AssertRefused("paused on c2", Listing, Lost with { PausedUntil = later });
        AssertRefused("no synchronous cut", Listing, Lost with { Peer = Lost.Peer! with { IsLossless = false } });

        static void AssertRefused(string reason, WitnessRecord record, WitnessEvidence evidence) =>
            Assert.Contains(reason, Assert.IsType<WitnessStep.Refuse>(Next(Secondary, record, evidence)).Reason, StringComparison.Ordinal);
    }

    [Fact]
    public void The_pause_of_a_lost_primary_ends_by_itself() =>
        Assert.IsType<WitnessStep.Promote>(Next(Secondary, Listing with { PausedUntil = Noon }, Lost));

    [Fact]
    public void A_secondary_that_has_claimed_the_witness_is_promoted_without_a_loss_and_in_a_pause() =>
        Assert.IsType<WitnessStep.Promote>(Next(Secondary, Claimed, Nothing with { PausedUntil = Noon.AddHours(1) }));

    [Fact]
    public void A_former_primary_serves_while_the_claimant_still_confirms()
    {
        Assert.Null(Next(Primary(Protected), Claimed, Nothing));
        Assert.Equal(Enter(Replaced), Next(Primary(Protected), Claimed, Lost));
        Assert.Equal(Enter(Replaced), Next(Primary(Joining), Claimed, Nothing, ByC2));
    }

    [Fact]
    public void A_replaced_primary_follows_once_it_has_reached_the_promoted_cluster()
    {
        Assert.Null(Next(Primary(Replaced), Claimed, Lost));
        Assert.IsType<WitnessStep.Follow>(Next(Primary(Replaced), Claimed, Nothing, ByC2));
    }

    [Fact]
    public void A_primary_that_may_have_writes_of_its_own_diverges_and_never_follows()
    {
        Assert.Equal(Enter(Diverged), Next(Primary(Protected), Listing.TakenBy("c2", 4), Nothing));
        Assert.Equal(Enter(Diverged), Next(Primary(Alone), Claimed, Nothing));
        Assert.Null(Next(Primary(Diverged), Claimed, Lost, ByC2));
    }

    [Theory]
    [InlineData(Replaced)]
    [InlineData(Diverged)]
    public void A_primary_that_has_lost_stays_out_although_the_witness_names_it_again(WitnessPhase phase) =>
        Assert.Null(Next(Primary(phase), Empty.Unlisted(Now), Lost));

    [Fact]
    public void A_primary_that_is_superseded_or_in_a_switchover_does_not_go_on_alone()
    {
        Assert.Null(Next(Primary(Protected), Listing, Lost, ByC2));
        Assert.Null(Next(Primary(Protected) with { HandingOverTo = "c2" }, Listing, Lost));
    }

    [Fact]
    public void A_successor_takes_the_witness_once_it_is_the_primary()
    {
        var handedOver = Listing.HandedOver("c2", Now);
        var successor = After(Secondary, PlannedSwitchover.Turned(Witnessed, "c2"), "c2");

        var taken = Written(WitnessRules.Next("c2", new(Now, Replicates: true) { Mirror = successor }, handedOver, Nothing));

        Assert.Equal((4, "c2", 0, null), (taken.Epoch, taken.Primary, taken.InSync.Count, taken.Successor));
        Assert.Null(Next(Secondary, handedOver, Nothing));
        Assert.Null(WitnessRules.OwnedBy(taken, "c1", Now));
    }

    [Fact]
    public void Another_lag_limit_filter_or_witness_needs_a_release_and_another_delay_or_token_does_not()
    {
        ReplicateConfiguration[] releasing =
        [
            Unwitnessed,
            Witnessed with { MaxLagMs = null },
            Witnessed with { MaxLagMs = 1 },
            Witnessed with { Topics = new TopicFilter(["*"], ["x"]) },
            Witnessed with { Witness = new(Address + "2") },
        ];

        var listing = Primary(Protected).ToRole();

        Every.Item(releasing, wanted => Assert.True(WitnessChange.MustRelease(listing, wanted)));
        Assert.False(WitnessChange.MustRelease(listing, Witnessed with { Witness = new(Address) { DelayMs = 60_000 } }));
        Assert.False(WitnessChange.MustRelease(listing, PlannedSwitchover.Turned(Witnessed, "c2")));
        Assert.False(WitnessChange.MustRelease(After(null, Unwitnessed).ToRole(), Witnessed));
    }

    private static WitnessStep? Next(StoredRole mirror, WitnessRecord record, WitnessEvidence evidence, Supersession? by = null) =>
        WitnessRules.Next(mirror.Source is null ? "c1" : "c2", new(Now, Replicates: true, by) { Mirror = mirror }, record, evidence);

    private static WitnessRecord Written(WitnessStep? step) => Assert.IsType<WitnessStep.Write>(step).Record;
}
