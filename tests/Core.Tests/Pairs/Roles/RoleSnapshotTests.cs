using Baton.Core.Http.Messages;
using Baton.Core.Metadata;
using Baton.Core.Pairs.Roles;
using Baton.Core.Runtime.Errors;
using static Baton.Core.Tests.Pairs.Roles.RoleSituations;

namespace Baton.Core.Tests.Pairs.Roles;

/// <summary>The decisions of cluster a in each of the <see cref="RoleSituations"/>.</summary>
public sealed class RoleSnapshotTests
{
    [Theory]
    [InlineData("not joined", ChannelKind.Unknown, ChannelKind.Unknown)]
    [InlineData("standalone", ChannelKind.Plain, ChannelKind.Plain)]
    [InlineData("metadata ahead", ChannelKind.Unknown, ChannelKind.Unknown)]
    [InlineData("primary", ChannelKind.Mirrored, ChannelKind.Excluded)]
    [InlineData("primary without metadata", ChannelKind.Unknown, ChannelKind.Unknown)]
    [InlineData("secondary", ChannelKind.Mirrored, ChannelKind.Excluded)]
    [InlineData("narrower filter", ChannelKind.Unknown, ChannelKind.Excluded)]
    [InlineData("retired", ChannelKind.Retired, ChannelKind.Excluded)]
    [InlineData("pchannel named like a partition", ChannelKind.Plain, ChannelKind.Excluded)]
    public void A_partition_has_a_place_once_configuration_and_metadata_agree(string situation, ChannelKind orders, ChannelKind local)
    {
        var role = Named(situation);

        Assert.Equal((orders, local), (role.PlaceOf("orders-0").Kind, role.PlaceOf("local-0").Kind));
        Assert.Equal(ChannelKind.Plain, role.PlaceOf("events").Kind);
    }

    [Theory]
    [InlineData("not joined", "wait", "allowed")]
    [InlineData("standalone", "allowed", "allowed")]
    [InlineData("metadata ahead", "wait", "wait, heartbeat")]
    [InlineData("primary", "allowed", "allowed")]
    [InlineData("secondary", "go to b, heartbeat", "go to b, heartbeat")]
    [InlineData("narrower filter", "wait", "go to b, heartbeat")]
    [InlineData("retired", "NotFound", "go to b, heartbeat")]
    [InlineData("read-only", "go to b, heartbeat", "go to b, heartbeat")]
    [InlineData("handing over", "wait, heartbeat", "wait, heartbeat")]
    [InlineData("handed over", "wait, heartbeat", "wait, heartbeat")]
    [InlineData("metadata behind", "wait, heartbeat", "wait, heartbeat")]
    [InlineData("superseded", "go to b", "go to b")]
    [InlineData("promoted but not yet recorded", "go to b, heartbeat", "go to b, heartbeat")]
    [InlineData("witness lost", "go to b, heartbeat", "go to b, heartbeat")]
    [InlineData("claim under an old configuration", "allowed", "allowed")]
    [InlineData("claim of an old epoch", "allowed", "allowed")]
    [InlineData("not checked", "wait, heartbeat", "wait, heartbeat")]
    [InlineData("check about to expire", "allowed", "allowed")]
    [InlineData("check expired", "wait, heartbeat", "wait, heartbeat")]
    public void Only_a_checked_primary_accepts_mirrored_records_and_coordinates_groups(string situation, string produce, string groups)
    {
        var role = Named(situation);

        Assert.Equal(produce, Outcome(Produce(role, "orders-0")));
        Assert.Equal(groups, Outcome(role.CheckGroups(Uptime)));
    }

    [Theory]
    [InlineData("primary", "allowed")]
    [InlineData("secondary", "go to b, heartbeat")]
    [InlineData("read-only", "go to b, heartbeat")]
    [InlineData("handing over", "wait, heartbeat")]
    [InlineData("superseded", "go to b")]
    [InlineData("check expired", "wait, heartbeat")]
    public void Only_a_checked_primary_creates_an_excluded_topic_and_accepts_its_records(string situation, string outcome)
    {
        var role = Named(situation);

        Assert.Equal(outcome, Outcome(Produce(role, "local-0")));
        Assert.Equal(outcome, Outcome(role.CheckCommands([new CreateTopic("local")], role.Metadata, Uptime)));
    }

    [Theory]
    [InlineData("primary", "wait")]
    [InlineData("secondary", "go to b, heartbeat")]
    public void A_log_in_a_later_epoch_than_the_metadata_accepts_no_records(string situation, string outcome) =>
        Assert.Equal(outcome, Outcome(Produce(Named(situation), "orders-0", logEpoch: 1)));

    [Theory]
    [InlineData("standalone", "allowed")]
    [InlineData("metadata ahead", "wait")]
    [InlineData("primary", "allowed")]
    [InlineData("secondary", "go to b, heartbeat")]
    [InlineData("narrower filter", "wait")]
    [InlineData("superseded", "go to b")]
    [InlineData("check expired", "wait, heartbeat")]
    public void A_command_is_checked_if_either_filter_mirrors_its_topic(string situation, string outcome)
    {
        var role = Named(situation);

        Assert.Equal(outcome, Outcome(role.CheckCommands([new DeleteTopic("local"), new DeleteTopic("orders")], role.Metadata, Uptime)));
        Assert.Equal("allowed", Outcome(role.CheckCommands([new DeleteTopic("local")], role.Metadata, Uptime)));
    }

    [Theory]
    [InlineData("not joined", null, false)]
    [InlineData("standalone", null, false)]
    [InlineData("primary", null, true)]
    [InlineData("secondary", null, false)]
    [InlineData("handed over", null, false)]
    [InlineData("superseded", "b", false)]
    [InlineData("promoted but not yet recorded", "b", false)]
    [InlineData("witness lost", "b", false)]
    [InlineData("awaiting its successor", "b", false)]
    [InlineData("claim under an old configuration", null, true)]
    [InlineData("claim of an old epoch", null, true)]
    [InlineData("claim with metadata behind", null, true)]
    public void A_cluster_is_superseded_from_the_first_news_that_is_not_old(string situation, string? successor, bool doubtsPromotion)
    {
        var role = Named(situation);

        Assert.Equal((successor, successor), (role.SupersededBy, role.CheckUsers()?.Primary));
        Assert.Equal(doubtsPromotion, role.DoubtsPromotionOf("b"));
        Assert.False(role.DoubtsPromotionOf("stranger"));
    }

    [Theory]
    [InlineData("primary", null)]
    [InlineData("promoted but not yet recorded", "b")]
    [InlineData("witness lost", "b")]
    [InlineData("superseded", null)]
    public void A_promotion_is_reported_until_the_control_plane_has_recorded_it(string situation, string? promoted)
    {
        var role = Named(situation);

        Assert.Equal(promoted, role.PromotedUnder(role.Standing!));
    }

    [Theory]
    [InlineData("standalone", false, false)]
    [InlineData("primary", false, false)]
    [InlineData("primary with RPO 0", false, true)]
    [InlineData("primary ending RPO 0", false, true)]
    [InlineData("secondary with RPO 0", true, false)]
    [InlineData("new secondary", true, false)]
    [InlineData("metadata behind", true, false)]
    public void Either_configuration_or_metadata_makes_a_cluster_a_copy_or_synchronous(string situation, bool isCopy, bool isSynchronous)
    {
        var role = Named(situation);

        Assert.Equal((isCopy, isSynchronous), (role.IsCopy, role.IsSynchronous));
    }

    [Theory]
    [InlineData("standalone", false, false)]
    [InlineData("primary", false, false)]
    [InlineData("primary with RPO 0", true, true)]
    [InlineData("secondary", false, false)]
    [InlineData("secondary with a cut", true, false)]
    [InlineData("cutting", true, true)]
    public void Reads_of_mirrored_topics_are_limited_by_RPO_0_and_by_a_cut(string situation, bool committed, bool all)
    {
        var role = Named(situation);

        Assert.Equal((committed, all), (role.LimitsReads("orders-0", Isolation.Committed), role.LimitsReads("orders-0", Isolation.All)));
        Assert.False(role.LimitsReads("local-0", Isolation.Committed));
    }

    [Fact]
    public void A_chosen_topic_stays_limited_between_the_promoted_role_and_its_epoch()
    {
        var role = Named("secondary with a cut");
        var chosen = new SetMirrorState(role.Metadata.Mirror! with { SyncTopics = new(["orders"]) });
        var promoted = PairTransitions.Apply(role.Mirror, new PairEvent.Forced(null, 1, null, null, SkippedWitness: false), version: 9);

        role = role with
        {
            Metadata = role.Metadata.Apply(role.Metadata.LastLsn + 1, DateTimeOffset.UnixEpoch, chosen),
            Standing = role.Standing! with { Mirror = StoredRole.Of(promoted!) },
        };

        Assert.True(role.LimitsReads("orders-0", Isolation.All));
    }

    [Theory]
    [InlineData("standalone", "a", "", false)]
    [InlineData("primary", "a", "b", false)]
    [InlineData("primary alone", "a", "", false)]
    [InlineData("secondary", "b", "b", false)]
    [InlineData("read-only", "b", "b", false)]
    [InlineData("handing over", "a", "b", false)]
    [InlineData("metadata behind", "a", "b", false)]
    [InlineData("superseded", "b", "b", true)]
    [InlineData("promoted but not yet recorded", "b", "b", true)]
    [InlineData("promoted one replaced in turn", "b", "b", true)]
    public void Clients_are_told_the_primary_and_the_other_brokers(string situation, string primary, string brokers, bool isSuperseded)
    {
        var view = Named(situation).View(Uptime, isPaced: false);

        Assert.Equal((primary, isSuperseded), (view.Primary, view.IsSuperseded));
        Assert.Equal(brokers, string.Join(',', view.Brokers.Select(b => b.ClusterId)));
        Assert.Equal((false, false), (view.IsAttaching, view.IsPaced));
    }

    [Theory]
    [InlineData("primary", "", false)]
    [InlineData("primary alone", "b", false)]
    [InlineData("promoted", "b", false)]
    [InlineData("promoted one replaced in turn", "", false)]
    [InlineData("secondary", "", false)]
    [InlineData("read-only", "", true)]
    public void Gateways_are_told_of_lost_brokers_and_of_a_read_only_copy(string situation, string lost, bool isReadOnly)
    {
        var view = Named(situation).View(Uptime, isPaced: false);

        Assert.Equal((lost, isReadOnly), (string.Join(',', view.LostBrokers!.Select(b => b.ClusterId)), view.IsReadOnlyCopy));
    }

    [Theory]
    [InlineData("primary without metadata")]
    [InlineData("new secondary")]
    [InlineData("claim with metadata behind")]
    [InlineData("not checked")]
    [InlineData("check expired")]
    public void A_node_that_cannot_tell_the_primary_is_attaching(string situation) =>
        Assert.True(Named(situation).View(Uptime, isPaced: false).IsAttaching);

    private static WriteDecision Produce(RoleSnapshot role, string channel, long logEpoch = 0) =>
        role.CheckWrite(channel, role.PlaceOf(channel), logEpoch, Uptime);

    private static string Outcome(WriteDecision decision)
    {
        var outcome = decision.Refusal switch
        {
            null => "allowed",
            { Primary: { } primary } => $"go to {primary}",
            { Code: ApiErrorCode.Unavailable } => "wait",
            var other => other.Code.ToString(),
        };
        return decision.WantsHeartbeat ? $"{outcome}, heartbeat" : outcome;
    }
}
