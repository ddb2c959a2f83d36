using Baton.Core.Pairs.Configuration;
using static Baton.Core.Tests.Pairs.Configuration.Configurations;

namespace Baton.Core.Tests.Pairs.Configuration;

/// <summary>Channels and edges may change in one update only where no other cluster gets that update by replication.</summary>
public sealed class FailbackGrowthTests
{
    private static readonly string[] Two = ["ch1", "ch2"];
    private static readonly string[] Three = ["ch1", "ch2", "ch3"];
    private static readonly ReplicateConfiguration Failback = Of([C1(Three), C2(Three)], ("c2", "c1"));

    [Fact]
    public void The_promoted_cluster_attaches_the_old_primary_with_longer_lists() =>
        Assert.Null(ReplicateConfigurationValidator.Validate(Failback, Of([C2(Two)]), "c2", Three));

    [Fact]
    public void The_superseded_cluster_is_attached_or_kept_with_longer_lists()
    {
        Assert.Null(ReplicateConfigurationValidator.Validate(Failback, Base, "c1", Three, supersededBy: "c2"));
        Assert.Null(ReplicateConfigurationValidator.Validate(Of([C1(Three)]), Base, "c1", Three, supersededBy: "c2"));
    }

    [Theory]
    [InlineData("c1")]
    [InlineData("c2")]
    public void A_live_pair_cannot_grow_and_switch_over_at_once(string asked) =>
        Assert.NotNull(ReplicateConfigurationValidator.Validate(Failback, Base, asked, Three));

    [Fact]
    public void A_superseded_cluster_with_another_secondary_cannot_either()
    {
        var star = Of([C1(Two), C2(Two), Named("c3", Two)], ("c1", "c2"), ("c1", "c3"));

        Assert.NotNull(ReplicateConfigurationValidator.Validate(Failback, star, "c1", Three, supersededBy: "c2"));
    }

    [Fact]
    public void A_failback_cannot_reorder_channels()
    {
        var reordered = Of([C1("ch3", "ch1", "ch2"), C2(Three)], ("c2", "c1"));

        Assert.NotNull(ReplicateConfigurationValidator.Validate(reordered, Base, "c1", Three, supersededBy: "c2"));
    }
}
