using System.Text.Json;
using Baton.Core.Access;
using Baton.Core.Metadata;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Mirroring;
using Baton.Core.Pairs.Roles;
using Baton.Core.Runtime.Json;
using Baton.Core.Tests.Metadata;
using FsCheck.Fluent;
using static Baton.Core.Tests.Access.SampleUsers;

namespace Baton.Core.Tests.Pairs.Mirroring;

public sealed class MirroredUsersTests
{
    private static readonly MetadataState Primary =
        Catalogue.Of(new SetMirrorState(new MirrorState(Guid.Empty, "a", ["a", "b"], new TopicFilter(["orders"], []))));

    [Fact]
    public void Whatever_both_have_had_the_secondary_ends_with_the_primarys_users_even_after_a_crash_halfway() => Prop.ForAll(
        (from own in AnyCommand.ListOf() from theirs in AnyCommand.ListOf() from cut in Gen.Choose(0, 6) select (own, theirs, cut))
            .ToArbitrary(),
        drawn =>
        {
            var (own, primary) = (Catalogue.Of(drawn.own), Primary.With(Put("first")).With(drawn.theirs));

            var secondary = Synced(own.With(Commands(own, null, primary).Take(drawn.cut)), null, primary);

            Assert.Equal(Seen(primary), Seen(secondary));
            Assert.True(Commands(secondary, null, primary) is [SetCut { Staged: 0 }]);
        }).AssertHolds();

    [Fact, Tier(Tier.Gate)]
    public void Each_change_follows_removals_too() => Prop.ForAll(AnyCommand.ListOf().ToArbitrary(), commands =>
    {
        var (primary, secondary) = (Primary, Synced(MetadataState.Empty, null, Primary));
        foreach (var command in commands)
        {
            var before = primary;
            primary = primary.With(command);
            secondary = Synced(secondary, before, primary);
            Assert.Equal(Seen(primary), Seen(secondary));
        }
    }).AssertHolds();

    [Fact]
    public void Users_are_sent_only_when_they_have_changed()
    {
        var before = Primary.With(Put("ann"));

        Assert.False(PortableMetadata.Between(Primary, before, "a").IsEmpty);
        Assert.True(PortableMetadata.Between(before, before.With(Put("ann")), "a").IsEmpty);
        Assert.Null(PortableMetadata.Between(before, before.With(new CreateTopic("orders")), "a").Users);
    }

    [Fact]
    public void A_primary_without_users_removes_all_whether_or_not_it_has_had_any()
    {
        var own = Catalogue.Of(Put("own"), new CreateAcls([Reads("own", "t")]));

        Assert.Equal(Seen(MetadataState.Empty), Seen(Synced(own, null, Primary)));
        Assert.Equal(Seen(MetadataState.Empty), Seen(Synced(own, null, Primary.With(Put("ann"), new DeleteUser("ann")))));
    }

    [Fact, Tier(Tier.Gate)]
    public void A_secondary_at_the_limits_takes_as_many_other_users_and_ACLs()
    {
        var primary = Full(Primary, "a");

        Assert.Equal(Seen(primary), Seen(Synced(Full(MetadataState.Empty, "b"), null, primary)));

        static MetadataState Full(MetadataState state, string prefix) => state
            .With(Enumerable.Range(0, MetadataLimits.MaxUsers).Select(i => Put($"{prefix}{i}")))
            .With(ManyAcls(prefix, MetadataLimits.MaxAcls));
    }

    [Fact]
    public void The_secondarys_own_users_are_gone_before_the_state_or_a_topic_of_the_primary_arrives() => Assert.Equal(
        [nameof(DeleteUser), nameof(PutUser), nameof(SetMirrorState), nameof(MirrorTopic), nameof(SetCut)],
        Commands(Catalogue.Of(Put("own")), null, Primary.With(new CreateTopic("orders"), Put("ann"))).Select(c => c.GetType().Name));

    [Fact]
    public void Every_user_command_is_the_primarys_whichever_topics_are_mirrored() => Every.Item<MetadataCommand>(
        [Put("ann"), new DeleteUser("ann"), new CreateAcls([Reads("ann", "local")]), new DeleteAcls([Reads("ann", "local")])],
        command => Assert.True(MirrorAccess.ChangesMirrored(command, Primary, Primary.Mirror!.Topics)));

    private static IReadOnlyList<MetadataCommand> Commands(MetadataState own, MetadataState? before, MetadataState primary)
    {
        var sent = JsonSerializer.Serialize(PortableMetadata.Between(before, primary, "a"), BatonJson.Options);
        var news = JsonSerializer.Deserialize<PortableMetadata>(sent, BatonJson.Options)!;
        return new MetadataSync(own, news, "b").Commands("a", 1, new HashSet<string>());
    }

    private static MetadataState Synced(MetadataState own, MetadataState? before, MetadataState primary)
    {
        Assert.Null(MetadataRules.CheckAll(own, Catalogue.At(99), Commands(own, before, primary), out var after));
        return after;
    }

    private static string Seen(MetadataState state) =>
        JsonSerializer.Serialize(MetadataViews.Users(state) with { Lsn = 0 }, BatonJson.Options);
}
