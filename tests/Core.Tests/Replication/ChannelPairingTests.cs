using Baton.Core.Replication;
using static Baton.Core.Tests.Replication.Configurations;

namespace Baton.Core.Tests.Replication;

/// <summary>A name that ends in * here is a partition. Names before | are listed in the cluster's configuration, in that order.</summary>
public sealed class ChannelPairingTests
{
    private static readonly ReplicateConfiguration Crossed = Of([C1("x-0", "y-0"), C2("y-0", "x-0")], ("c1", "c2"));

    [Theory]
    [InlineData("|a-ch0 accounts-0* audit-0*", "|accounts-0* audit-0* b-ch0", "a-ch0>b-ch0 accounts-0>accounts-0 audit-0>audit-0")]
    [InlineData("|a-0 a-1", "|b-1 b-0", "a-0>b-0 a-1>b-1")]
    [InlineData("|t-0-g2* t-1-g2*", "|t-1* t-0*", "t-0-g2>t-0 t-1-g2>t-1")]
    [InlineData("|a page_.views.0*", "|page_.views.0* z", "a>z page_.views.0>page_.views.0")]
    [InlineData("z t-0* a|", "|b t-0* y", "z>y t-0>t-0 a>b")]
    [InlineData("|a t-0* z", "y t-0* b|", "z>y t-0>t-0 a>b")]
    [InlineData("a|a2 n-0*", "b|n-0* z2", "a>b a2>z2 n-0>n-0")]
    [InlineData("t-0*|t-0-g2*", "t-0*|t-0-g2*", "t-0>t-0 t-0-g2>t-0-g2")]
    public void Partitions_pair_by_identity_and_listed_channels_keep_their_positions(string source, string target, string expected)
    {
        var paired = ChannelPairing.Pair(Side("c1", source), Side("c2", target));

        Assert.Null(paired.Problem);
        Assert.Equal(expected, string.Join(' ', paired.Source.Zip(paired.Target, (from, to) => $"{from}>{to}")));
    }

    [Theory]
    [InlineData("|a x-0*", "|b y-0*", "c2 lacks partitions of these topics: x (1 partition)")]
    [InlineData("|t-0*", "|t-0* t-1*", "c1 lacks partitions of these topics: t (2 partitions)")]
    [InlineData("|side-0*", "|side-0", "Its channel side-0 has no topic")]
    [InlineData("x-0* y-0*|", "y-0* x-0*|", "x-0 of c1 and y-0 of c2 have the same position")]
    public void A_partition_never_pairs_with_anything_else_and_creating_a_channel_is_not_advised(string source, string target, string words)
    {
        var problem = ChannelPairing.Pair(Side("c1", source), Side("c2", target)).Problem;

        Assert.Contains(words, problem, StringComparison.Ordinal);
        Assert.DoesNotContain("baton create", problem, StringComparison.Ordinal);
    }

    [Fact]
    public void A_missing_channel_without_a_topic_is_to_be_created() =>
        Assert.Contains(
            "Add 1 on c2 with `baton create`", ChannelPairing.Pair(Side("c1", "|a b"), Side("c2", "|c")).Problem, StringComparison.Ordinal);

    [Fact]
    public void A_new_pair_of_different_partitions_is_invalid_unless_the_channels_have_no_topic()
    {
        Assert.NotNull(ChannelPairing.Check(Crossed, ReplicateConfigurationMeta.Empty, "c1", _ => true));
        Assert.Null(ChannelPairing.Check(Crossed, ReplicateConfigurationMeta.Empty, "c1", _ => false));
        Assert.Null(ChannelPairing.Check(Of([C1("x-0"), C2("x-0-g2")], ("c1", "c2")), ReplicateConfigurationMeta.Empty, "c1", _ => true));
    }

    [Fact]
    public void Wrong_pairs_that_are_in_force_can_still_switch_over_grow_and_fail_back()
    {
        var inForce = new ReplicateConfigurationMeta(Crossed, 1, false, null);
        var promoted = new ReplicateConfigurationMeta(Of([C2("y-0", "x-0")]), 2, true, null, new LeftSource("c1", 5, null));
        var turned = PlannedSwitchover.Turned(Crossed, "c2");

        Assert.Null(ChannelPairing.Check(turned, inForce, "c1", _ => true));
        Assert.Null(ChannelPairing.Check(turned, promoted, "c2", _ => true));
        Assert.Null(ChannelPairing.Check(GrownBy("z-0", "z-0"), inForce, "c1", _ => true));
        Assert.NotNull(ChannelPairing.Check(GrownBy("z-0", "z-1"), inForce, "c1", _ => true));
        Assert.Null(ChannelPairing.Pair(Side("c2", "y-0* x-0*|"), Side("c1", "x-0* y-0*|") with { Configuration = Crossed }).Problem);

        static ReplicateConfiguration GrownBy(string first, string second) =>
            Of([C1("x-0", "y-0", first), C2("y-0", "x-0", second)], ("c1", "c2"));
    }

    private static PairingSide Side(string clusterId, string text)
    {
        var all = text.Split([' ', '|'], StringSplitOptions.RemoveEmptyEntries);
        var listed = text.Split('|')[0].Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(c => c.TrimEnd('*')).ToArray();
        return new PairingSide(
            clusterId,
            listed.Length == 0 ? null : Of([Named(clusterId, listed)]),
            [.. all.Select(c => c.TrimEnd('*'))],
            all.Where(c => c.EndsWith('*')).Select(c => c.TrimEnd('*')).ToHashSet(StringComparer.Ordinal));
    }
}
