using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Mirroring;
using Baton.Core.Pairs.Roles;

namespace Baton.Core.Tests.Promotion;

/// <summary>When cluster a, configured as the secondary of b, begins to send its clients there.</summary>
public sealed class FormerPrimaryTests
{
    private static readonly MirrorState AsPrimary = new(Guid.Empty, "a", ["a", "b"], TopicFilter.All);

    private static readonly ReplicateStanding Secondary = new(2, Replicates: true)
    {
        Mirror = new StoredRole(TopicFilter.All, Source: "b", []),
    };

    [Fact]
    public void After_a_switchover_it_holds_clients_until_it_has_copied_metadata_from_its_successor()
    {
        var handedOver = Secondary with { Mirror = Secondary.Mirror! with { HandedOver = true } };

        Assert.Equal(MirrorAccess.Changing, MirrorAccess.CheckWrite(handedOver.Role, AsPrimary));
        Assert.Equal("b", MirrorAccess.CheckWrite(handedOver.Role, AsPrimary with { Source = "b" })?.Primary);
    }

    [Fact]
    public void After_a_promotion_it_names_its_successor_at_once() =>
        Assert.Equal("b", MirrorAccess.CheckWrite(Secondary.Role, AsPrimary)?.Primary);

    [Theory]
    [InlineData("a", 0, true)]
    [InlineData("a", 1, false)]
    [InlineData("a", 8, false)]
    [InlineData("c", 0, false)]
    public void A_promotion_counts_only_against_a_primary_of_an_earlier_epoch(string primary, long epoch, bool isReplaced)
    {
        var view = new MirrorRoleView("b", "a", 2, "b", []) { PromotedFrom = "a", Epoch = 1 };
        var role = new StoredRole(TopicFilter.All, null, []).ToRole();

        Assert.Equal(isReplaced, view.HasReplaced(primary, role, AsPrimary with { Epoch = epoch }));
    }

    [Fact]
    public void A_new_secondary_names_its_primary_at_once()
    {
        Assert.Equal("b", MirrorAccess.CheckWrite(Secondary.Role, null)?.Primary);
        Assert.Equal("b", MirrorAccess.CheckWrite(Secondary.Role, AsPrimary with { Slots = ["a"] })?.Primary);
    }

    [Fact]
    public void A_cluster_that_has_yet_to_begin_its_epoch_is_not_replaced_by_the_one_that_it_replaces()
    {
        var view = new MirrorRoleView("b", "a", 2, "b", []) { PromotedFrom = "a", Epoch = 1, Lineage = AsPrimary.Lineage };
        var role = new StoredRole(TopicFilter.All, null, []);

        Assert.True(view.HasReplaced("a", role.ToRole(), AsPrimary));
        Assert.False(view.HasReplaced("a", (role with { PrimarySince = 5 }).ToRole(), AsPrimary));
    }

    [Fact]
    public void A_secondary_that_was_promoted_before_its_first_metadata_counts_whatever_its_epoch()
    {
        var view = new MirrorRoleView("b", "b", 1, "b", []) { PromotedFrom = "a", Epoch = 8, Lineage = Guid.AllBitsSet };
        var role = new StoredRole(TopicFilter.All, null, [new("b", "https://b.example", null, null)]);

        Assert.True(view.HasReplaced("a", role.ToRole(), AsPrimary with { Epoch = 16 }));
        Assert.False((view with { Lineage = AsPrimary.Lineage }).HasReplaced("a", role.ToRole(), AsPrimary with { Epoch = 16 }));
    }
}
