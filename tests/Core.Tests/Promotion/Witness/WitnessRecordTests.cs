using static Baton.Core.Tests.Promotion.Witness.WitnessPair;

namespace Baton.Core.Tests.Promotion.Witness;

public sealed class WitnessRecordTests
{
    [Fact]
    public void A_claim_begins_the_next_epoch_without_a_secondary_or_a_pause()
    {
        var claimed = (Listing with { PausedUntil = DateTimeOffset.MaxValue }).ClaimedBy("c2", "c1", 4)!;

        Assert.Equal((4, "c2", 4, "c1"), (claimed.Epoch, claimed.Primary, claimed.Version, claimed.FormerPrimary));
        Assert.Null(claimed.PausedUntil);
        Assert.Empty(claimed.InSync);
    }

    [Fact]
    public void Only_a_listed_secondary_of_the_named_primary_can_claim()
    {
        Assert.Null(Listing.Unlisted(Now).ClaimedBy("c2", "c1", 4));
        Assert.Null(Listing.ClaimedBy("c3", "c1", 4));
        Assert.Null(Listing.ClaimedBy("c2", "c3", 4));
        Assert.Null(Claimed.ClaimedBy("c1", "c2", Now));
    }

    [Fact]
    public void A_repeated_claim_changes_nothing() => Assert.Same(Claimed, Claimed.ClaimedBy("c2", "c1", 5));

    [Fact]
    public void A_claim_is_remembered_until_the_former_primary_is_listed_or_named_as_successor()
    {
        Assert.True(Claimed.Unlisted(5).IsClaimedBy("c2", "c1"));
        Assert.False(Claimed.Listed("c1", 5).IsClaimedBy("c2", "c1"));
        Assert.False(Claimed.HandedOver("c1", 5).IsClaimedBy("c2", "c1"));
    }

    [Fact]
    public void A_successor_stays_listed_and_its_name_ends_with_the_next_listing_or_unlisting()
    {
        var handedOver = Listing.HandedOver("c2", Now);

        Assert.NotNull(handedOver.ClaimedBy("c2", "c1", 4));
        Assert.Null(handedOver.Unlisted(Now + 1).Successor);
        Assert.Null(handedOver.Listed("c2", Now + 1).Successor);
    }

    [Fact]
    public void An_unlisting_fences_its_own_version_and_older_ones()
    {
        var unlisted = Listing.Unlisted(Now);

        Assert.Equal((true, true, false), (unlisted.IsFencedAt(Now - 1), unlisted.IsFencedAt(Now), unlisted.IsFencedAt(Now + 1)));
        Assert.False(Listing.IsFencedAt(Listing.Version));
    }
}
