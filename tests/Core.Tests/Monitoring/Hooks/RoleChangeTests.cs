using Baton.Core.Monitoring.Hooks;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Promotion;
using static Baton.Core.Tests.Pairs.Configuration.Configurations;

namespace Baton.Core.Tests.Monitoring.Hooks;

public sealed class RoleChangeTests
{
    private static readonly ReplicateConfiguration Alone = Of([C1("ch1")]);
    private static readonly ReplicateConfiguration Leads = Of([C1("ch1"), C2("ch1")], ("c1", "c2"));
    private static readonly ReplicateConfiguration LeadsTwo = Of([C1("ch1"), C2("ch1"), Named("c3", "ch1")], ("c1", "c2"), ("c1", "c3"));
    private static readonly ReplicateConfiguration Follows = Of([C1("ch1"), C2("ch1")], ("c2", "c1"));
    private static readonly ReplicateConfiguration FollowsAnother = Of([C1("ch1"), Named("c3", "ch1")], ("c3", "c1"));
    private static readonly Supersession ByC2 = new("c2", 7, DateTimeOffset.UnixEpoch);

    public static TheoryData<ReplicateConfiguration?, ReplicateConfiguration, string?> Changes => new()
    {
        { null, Alone, null },
        { null, Leads, "cluster.primary" },
        { null, Follows, "cluster.secondary" },
        { Alone, Leads, "cluster.primary" },
        { Leads, LeadsTwo, null },
        { Leads, Follows, "cluster.secondary" },
        { Follows, FollowsAnother, "cluster.secondary" },
        { Follows, Leads, "cluster.primary" },
        { Follows, Alone, "cluster.standalone" },
    };

    [Theory]
    [MemberData(nameof(Changes))]
    public void An_event_tells_of_another_role_or_another_source(
        ReplicateConfiguration? before, ReplicateConfiguration after, string? type) =>
        Assert.Equal(type, RoleChange.Between("c1", Known(before), Known(after), "alter-1")?.Type);

    [Fact]
    public void It_says_what_the_cluster_was_and_is_and_by_what()
    {
        var forced = new KnownConfiguration(new ReplicateConfigurationMeta(Alone, 3, true, DateTimeOffset.UnixEpoch), null);

        var change = Assert.IsType<RoleChange>(RoleChange.Between("c1", Known(Follows), forced, "promote-2")!.Data);

        Assert.Equal(
            new RoleChange("c1", new HeldRole(ClusterRole.Secondary, "c2"), new HeldRole(ClusterRole.Standalone), 3, true, "promote-2"),
            change);
    }

    [Fact]
    public void A_cluster_is_superseded_by_force_and_once_and_the_next_configuration_is_told_although_the_role_stays()
    {
        var superseded = Known(Leads) with { Superseded = ByC2 };

        var first = RoleChange.Between("c1", Known(Leads), superseded, "alter-1")!;

        Assert.Equal("cluster.superseded", first.Type);
        var change = Assert.IsType<RoleChange>(first.Data);
        Assert.Equal((true, null, ByC2), (change.Forced, change.OperationId, change.Is.Superseded));
        Assert.Null(RoleChange.Between("c1", superseded, superseded, "alter-1"));
        Assert.Equal("cluster.primary", RoleChange.Between("c1", superseded, Known(LeadsTwo), "alter-2")!.Type);
    }

    private static KnownConfiguration Known(ReplicateConfiguration? configuration) =>
        new(new ReplicateConfigurationMeta(configuration, 1, false, null), null);
}
