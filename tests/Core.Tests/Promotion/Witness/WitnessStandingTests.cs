using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Protection;
using Baton.Core.Pairs.Roles;
using Baton.Core.Promotion.Witness;
using static Baton.Core.Promotion.Witness.WitnessPhase;
using static Baton.Core.Tests.Promotion.Witness.WitnessPair;

namespace Baton.Core.Tests.Promotion.Witness;

public sealed class WitnessStandingTests
{
    private static readonly ReplicateConfiguration Slower = Witnessed with { Witness = Witnessed.Witness! with { DelayMs = 60_000 } };
    private static readonly ReplicateConfiguration Reversed = PlannedSwitchover.Turned(Witnessed, "c2");
    private static readonly PairEvent.Forced Forced = new(null, BroadcastId: 1, Mode: null, WonBy: null, SkippedWitness: false);

    [Fact]
    public void A_new_witness_begins_unlisted_with_the_default_delay()
    {
        var first = After(After(null, Unwitnessed), Witnessed);
        var replaced = After(Primary(Protected), Witnessed with { Witness = new(Address + "2") });

        Assert.Equal((Unlisted, 30_000, 0), (first.Witness!.Phase, first.Witness.DelayMs, first.MaxLagMs));
        Assert.Equal(Unlisted, replaced.Witness!.Phase);
    }

    [Theory]
    [InlineData(Unlisted, 0L)]
    [InlineData(Joining, 0L)]
    [InlineData(Protected, 0L)]
    [InlineData(Alone, null)]
    public void Writes_wait_in_every_phase_but_alone_and_another_delay_keeps_the_phase(WitnessPhase phase, long? maxLagMs)
    {
        var standing = Primary(phase);
        var slower = After(standing, Slower);

        Assert.Equal((maxLagMs, true), (standing.MaxLagMs, standing.ToRole().WantsRpoZero));
        Assert.Equal((phase, maxLagMs, 60_000), (slower.Witness!.Phase, slower.MaxLagMs, slower.Witness.DelayMs));
    }

    [Fact]
    public void A_witness_is_shared_from_the_first_joining_until_it_is_replaced_and_always_on_a_secondary()
    {
        Assert.False(After(null, Witnessed).Witness!.IsShared);
        Assert.True(After(Primary(Alone), Witnessed with { MaxLagMs = null }).Witness!.IsShared);
        Assert.False(After(Primary(Protected), Witnessed with { Witness = new(Address + "2") }).Witness!.IsShared);
        Assert.True(After(Secondary, Reversed, "c2").Witness!.IsShared);
    }

    [Fact]
    public void A_lag_limit_ends_the_phase_alone_and_no_phase_turns_it_into_RPO_0()
    {
        var limited = After(Primary(Alone), Witnessed with { MaxLagMs = 5_000 });

        Assert.Equal((Unlisted, 5_000, false), (limited.Witness!.Phase, limited.MaxLagMs, limited.ToRole().WantsRpoZero));
        Assert.Equal(5_000, After(limited, new PairEvent.PhaseEntered(Diverged)).MaxLagMs);
    }

    [Fact]
    public void A_primary_that_was_alone_waits_again_without_its_witness()
    {
        var standing = After(Primary(Alone), Unwitnessed);

        Assert.Equal((null, 0), (standing.Witness, standing.MaxLagMs));
    }

    [Theory]
    [InlineData(Protected)]
    [InlineData(Alone)]
    [InlineData(Replaced)]
    public void A_primary_that_becomes_the_secondary_forgets_its_phase(WitnessPhase phase)
    {
        var standing = After(Primary(phase), Reversed);

        Assert.Equal(("c2", Unlisted, 0), (standing.Source, standing.Witness!.Phase, standing.MaxLagMs));
    }

    [Fact]
    public void The_next_configuration_ends_the_hold_of_an_operation()
    {
        var held = Primary(Unlisted) with { Witness = Primary(Unlisted).Witness! with { HeldBy = "operation" } };

        Assert.Equal("operation", After(held, new PairEvent.PhaseEntered(Alone)).Witness!.HeldBy);
        Assert.Null(After(held, Slower).Witness!.HeldBy);
    }

    [Fact]
    public void A_promotion_that_has_won_the_witness_keeps_it_and_goes_on_alone_with_the_former_primary_as_secondary()
    {
        var won = Secondary.Witness! with { Phase = Alone, PromotionId = "promotion" };

        var promoted = After(Secondary, Forced with { WonBy = "promotion" });
        var paired = After(promoted, Reversed, "c2");

        Assert.Equal((won, null), (promoted.Witness, promoted.Redacted().MaxLagMs));
        Assert.Equal((Alone, null, null), (paired.Witness!.Phase, paired.Witness.PromotionId, paired.MaxLagMs));
    }

    [Fact]
    public void A_promotion_that_has_not_won_the_witness_ends_it() => Assert.Null(After(Secondary, Forced).Witness);

    [Fact]
    public void A_redacted_standing_has_no_signature_and_lets_no_node_go_on_alone()
    {
        var redacted = Primary(Alone).Redacted();

        Assert.Equal("sig=secret", Primary(Alone).Witness!.Token);
        Assert.Equal((null, 0), (redacted.Witness!.Token, redacted.MaxLagMs));
    }

    [Fact]
    public void Standings_differ_by_their_phase()
    {
        Assert.Equal(Primary(Joining), Primary(Joining));
        Assert.NotEqual(Primary(Joining), Primary(Protected));
    }

    [Theory]
    [InlineData(SyncPhase.On, SyncPhase.Unlisted)]
    [InlineData(SyncPhase.Ending, SyncPhase.Unlisted)]
    [InlineData(SyncPhase.Unconfirmed, SyncPhase.Unlisted)]
    [InlineData(SyncPhase.Unlisted, SyncPhase.Unlisted)]
    [InlineData(SyncPhase.Off, SyncPhase.Off)]
    public void A_primary_that_is_alone_ends_its_promise_at_once_and_fences_no_transaction(SyncPhase phase, SyncPhase expected)
    {
        var next = new SyncState(phase).Next(isWanted: false, isKnown: false, isOverdue: false, nextId: 9, isAlone: true);

        Assert.Equal((expected, false, false, false), (next.Phase, next.Waits, next.MayBeReliedOn, next.Fences(1)));
    }

    [Theory]
    [InlineData(false, SyncPhase.Unlisted)]
    [InlineData(true, SyncPhase.Off)]
    public void RPO_0_is_promised_again_only_after_the_secondary_has_heard_that_it_had_ended(bool isKnown, SyncPhase expected) =>
        Assert.Equal(expected, new SyncState(SyncPhase.Unlisted).Next(isWanted: true, isKnown, isOverdue: true, nextId: 9).Phase);
}
