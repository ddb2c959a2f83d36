using Baton.Core.Coordination.Groups;
using Baton.Core.Metadata;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Mirroring;
using Baton.Core.Pairs.Roles;
using Baton.Core.Tests.Metadata;

namespace Baton.Core.Tests.Pairs.Mirroring;

/// <summary>Filters, group members, base epochs and snapshots of mirrored metadata.</summary>
public sealed class MirroredMetadataTests
{
    private static readonly MirrorState State = new(Guid.Empty, "a", ["a", "b"], new TopicFilter(["*"], ["local*"]));

    private static readonly MetadataState Primary = Catalogue.Of(
        new SetMirrorState(State),
        new CreateTopic("orders"),
        new CreateTopic("local-a"),
        new CreateConsumerGroup("billing"),
        new CommitOffset("billing", "orders", 0, 7),
        new CommitOffset("billing", "local-a", 0, 3));

    [Fact]
    public void An_excluded_topic_is_neither_copied_nor_retired()
    {
        var secondary = Synced(Catalogue.Of(new CreateTopic("local-b"), new CreateTopic("own")), Primary);

        Assert.Equal(["local-b", "orders"], secondary.Topics.Keys);
        Assert.Equal(["own"], secondary.Retired.Values.Select(t => t.Name));
        Assert.Equal(["orders"], secondary.Groups["billing"].Offsets.Keys);
    }

    [Fact]
    public void A_group_that_the_primary_lacks_keeps_its_offsets_on_excluded_topics()
    {
        var own = Catalogue.Of(
            new CreateTopic("local-b"),
            new CreateConsumerGroup("gone"),
            new CreateConsumerGroup("kept"),
            new CommitOffset("kept", "local-b", 0, 4));

        var secondary = Synced(own, Primary);

        Assert.Equal(["billing", "kept"], secondary.Groups.Keys);
        Assert.Equal(4, secondary.Groups["kept"].OffsetOf("local-b", 0)?.Offset);
    }

    [Fact]
    public void A_groups_generation_follows_and_an_equal_secondary_stages_nothing()
    {
        var primary = Primary.With(new SetGroupMembership("billing", "Billing", new GroupMembership(4, "consumer", "range", null, [])));

        var secondary = Synced(MetadataState.Empty, primary);

        Assert.Equal(("Billing", 4), (secondary.Groups["billing"].Name, secondary.Groups["billing"].Generation));
        Assert.True(Commands(secondary, primary) is [SetCut { Staged: 0 }]);
    }

    [Theory]
    [InlineData(9)]
    [InlineData(2)]
    public void A_committed_offset_follows_forward_and_back(long offset)
    {
        var primary = Primary.With(new CommitOffset("billing", "orders", 0, offset));

        var secondary = Synced(Synced(MetadataState.Empty, Primary), primary);

        Assert.Equal(offset, secondary.Groups["billing"].OffsetOf("orders", 0)?.Offset);
    }

    [Fact]
    public void A_primary_that_was_deployed_anew_deletes_nothing()
    {
        var anew = Catalogue.Of(new SetMirrorState(State with { Lineage = Guid.AllBitsSet }));

        var secondary = Synced(Synced(MetadataState.Empty, Primary), anew);

        Assert.Equal(["orders"], secondary.Retired.Values.Select(t => t.Name));
    }

    [Fact]
    public void A_former_primary_retires_what_a_source_of_the_same_epoch_lacks()
    {
        var tookOver = Synced(MetadataState.Empty, Primary).With(new SetMirrorState(State with { Version = 1 }), new CreateTopic("newer"));

        var secondary = Synced(tookOver, Primary);

        Assert.Equal(["newer"], secondary.Retired.Values.Select(t => t.Name));
    }

    [Fact]
    public void A_copy_deletes_what_its_primary_has_deleted()
    {
        var secondary = Synced(Synced(MetadataState.Empty, Primary), Primary.With(new DeleteTopic("orders")));

        Assert.Equal((0, 0), (secondary.Topics.Count, secondary.Retired.Count));
    }

    [Fact]
    public void A_new_topic_begins_with_a_gap_until_the_promoted_cluster_has_a_secondary()
    {
        var alone = new StoredRole(State.Topics, null, []) { PrimarySince = 2 };
        var attached = alone with { Peers = [new MirrorPeer("a", "http://a", null, null)] };
        var state = Synced(MetadataState.Empty, Primary);

        state = state.With(new SetMirrorState(alone.ToRole().StateToLead(state.Mirror, "b", Guid.Empty)!), new CreateTopic("early"));
        state = state.With(new SetMirrorState(attached.ToRole().StateToLead(state.Mirror, "b", Guid.Empty)!), new CreateTopic("late"));

        Assert.Equal(
            [("early", 1L), ("late", 0), ("orders", 1)], state.Topics.Values.Select(t => (t.Name, MirrorAccess.EpochOf(t, state.Mirror))));
    }

    [Fact]
    public void A_snapshot_keeps_the_state_origins_base_epochs_and_retired_topics()
    {
        var primary = Primary.With(new SetMirrorState(State with { Epoch = 8, HighestEpoch = 9, BaseEpoch = 8 }), new CreateTopic("late"));
        var state = Synced(Catalogue.Of(new CreateTopic("own", 2)), primary);
        var bytes = MetadataSnapshot.Encode(state);

        var restored = MetadataSnapshot.TryDecode(bytes, out _)!;

        Assert.Equal(primary.Mirror! with { Source = "a", Version = 1 }, restored.Mirror);
        Assert.Equal((primary.Topics["late"].OriginIn("a"), 8), (restored.Topics["late"].Origin, restored.Topics["late"].BaseEpoch));
        Assert.Equal(Assert.Single(state.Retired), Assert.Single(restored.Retired));
    }

    private static IReadOnlyList<MetadataCommand> Commands(MetadataState own, MetadataState primary) =>
        new MetadataSync(own, PortableMetadata.Between(null, primary, "a"), "b").Commands("a", 1, new HashSet<string>());

    private static MetadataState Synced(MetadataState own, MetadataState primary)
    {
        Assert.Null(MetadataRules.CheckAll(own, Catalogue.At(99), Commands(own, primary), out var after));
        return after;
    }
}
