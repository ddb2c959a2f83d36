using Baton.Core.Cluster;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Runtime.Errors;
using Baton.Core.Tests.Cluster;
using static Baton.Core.Tests.Pairs.Configuration.Configurations;

namespace Baton.Core.Tests.Pairs.Configuration;

public sealed class MirrorConfigurationTests
{
    private static readonly ReplicateConfiguration Plain = Of([C1("ch1"), C2("ch1")], ("c1", "c2"));
    private static readonly ReplicateConfiguration Mirrored = Plain with { Topics = TopicFilter.All };
    private static readonly ReplicateConfiguration ListsPartition = Of([C1("ch1", "t-0"), C2("ch1", "t-0")], ("c1", "c2"));

    private static readonly ChannelState Led = States.Led("n", 1);

    private static readonly ClusterState State =
        States.Of(["n"], (MetadataChannel.Name, Led), ("ch1", Led), ("t-0", Led with { TopicId = 4 })) with { ClusterId = "c1" };

    [Fact]
    public void Turning_the_edges_round_without_naming_topics_keeps_filter_bound_and_addresses()
    {
        ReplicateCluster[] clusters = [C1("ch1") with { Kafka = "k1:9092" }, C2("ch1") with { Kafka = "k2:9092" }];
        var current = Mirrored with { MaxLagMs = 0, Clusters = clusters };

        var kept = MirrorConfiguration.Kept(Of([C1("ch1"), C2("ch1") with { Kafka = "new:9092" }], ("c2", "c1")), current)!;

        Assert.Equal((TopicFilter.All, 0), (kept.Topics, kept.MaxLagMs));
        Assert.Equal(["k1:9092", "new:9092"], kept.Clusters!.Select(c => c!.Kafka));
    }

    [Fact]
    public void A_configuration_that_names_topics_or_has_no_edges_inherits_nothing()
    {
        var (current, alone) = (Mirrored with { MaxLagMs = 0 }, Of([C1("ch1")]));

        Assert.Same(Mirrored, MirrorConfiguration.Kept(Mirrored, current));
        Assert.Same(alone, MirrorConfiguration.Kept(alone, current));
        Assert.Same(Plain, MirrorConfiguration.Kept(Plain, alone with { Topics = TopicFilter.All }));
    }

    [Theory]
    [InlineData(-1, false)]
    [InlineData(0, true)]
    [InlineData(MirrorConfiguration.LargestMaxLagMs, true)]
    [InlineData(MirrorConfiguration.LargestMaxLagMs + 1, false)]
    public void A_bound_on_lag_is_between_0_and_a_day(long maxLagMs, bool isValid) =>
        Assert.Equal(isValid, MirrorConfiguration.Check(Mirrored with { MaxLagMs = maxLagMs }, null) is null);

    [Fact]
    public void A_bound_on_lag_needs_topics() => AssertInvalid("needs topics", Plain with { MaxLagMs = 0 });

    [Theory]
    [InlineData("kafka")]
    [InlineData("kafka:0")]
    [InlineData("kafka:65536")]
    [InlineData("PLAINTEXT://kafka:9092")]
    public void A_kafka_address_is_a_host_and_a_port(string address) =>
        AssertInvalid("host:port", Mirrored with { Clusters = [C1("ch1") with { Kafka = address }, C2("ch1")] });

    [Fact]
    public void At_most_eight_clusters_mirror_topics()
    {
        var nine = Enumerable.Range(1, 9).Select(i => Named($"c{i}", "ch1")).ToArray();

        Assert.Null(MirrorConfiguration.Check(Mirrored with { Clusters = nine[..8] }, null));
        AssertInvalid("at most 8", Mirrored with { Clusters = nine });
    }

    [Fact]
    public void A_new_configuration_lists_no_partition()
    {
        ReplicateConfiguration[] listing = [ListsPartition, ListsPartition with { Topics = TopicFilter.All }, Of([C1("ch1", "t-0")])];

        Every.Item(listing, wanted => Assert.StartsWith("pchannel t-0 is a", Update(wanted, Plain)?.Detail, StringComparison.Ordinal));
    }

    [Fact]
    public void A_new_pair_must_mirror_the_topics_that_a_cluster_has()
    {
        Assert.Contains("mirrors none", Update(Plain, null)?.Detail, StringComparison.Ordinal);
        Assert.Null(Update(Mirrored, null));
        Assert.Null(Update(Of([C1("ch1")]), Plain));
    }

    [Fact]
    public void A_stored_pair_that_lists_partitions_can_only_lose_secondaries()
    {
        var three = Of([C1("ch1", "t-0"), C2("ch1", "t-0"), Named("c3", "ch1", "t-0")], ("c1", "c2"), ("c1", "c3"));

        Assert.Null(Update(ListsPartition, three));
        Assert.Null(Update(Of([C1("ch1", "t-0")]), ListsPartition));
        Assert.NotNull(Update(three, ListsPartition));
        Assert.NotNull(Update(PlannedSwitchover.Turned(ListsPartition, "c2"), ListsPartition));
    }

    [Fact]
    public void A_pair_that_lists_partitions_converts_only_after_it_was_detached()
    {
        Assert.Contains("`baton attach`", Validate(Mirrored, ListsPartition)?.Detail, StringComparison.Ordinal);
        Assert.Null(Validate(Mirrored, Of([C1("ch1", "t-0")])));
    }

    [Fact]
    public void A_pair_that_lists_no_partition_converts_in_place() => Assert.Null(Validate(Mirrored, Plain));

    [Fact]
    public void The_fingerprint_of_a_configuration_without_mirroring_is_that_of_earlier_versions()
    {
        Assert.Equal(
            """[[["c1","http://c1.example:19530","","ch1"],["c2","http://c2.example:19530","","ch1"]],[["c1","c2"]]]""",
            ReplicateEquality.Canonical(Plain));
        Assert.Equal("5490f4b6cff1", ReplicateEquality.Fingerprint(Plain));
    }

    [Fact]
    public void Every_field_of_mirroring_changes_the_fingerprint()
    {
        ReplicateConfiguration[] all =
        [
            Plain,
            Mirrored,
            Mirrored with { Topics = new TopicFilter(["*"], ["x"]) },
            Mirrored with { MaxLagMs = 0 },
            Mirrored with { Clusters = [C1("ch1") with { Kafka = "k:9092" }, C2("ch1")] },
            Mirrored with { Clusters = [C1("ch1"), C2("ch1") with { Kafka = "k:9092" }] },
        ];

        Assert.Distinct(all.Select(ReplicateEquality.Fingerprint));
    }

    private static ApiError? Validate(ReplicateConfiguration incoming, ReplicateConfiguration current) =>
        ReplicateConfigurationValidator.Validate(incoming, current, "c1", MirrorConfiguration.ChannelsToList(State, incoming));

    private static void AssertInvalid(string reason, ReplicateConfiguration incoming) =>
        Assert.Contains(reason, MirrorConfiguration.Check(incoming, null)?.Detail, StringComparison.Ordinal);

    private static ApiError? Update(ReplicateConfiguration wanted, ReplicateConfiguration? current) =>
        ReplicateConfigurationValidator.ValidateUpdate(wanted, new(current, 1, false, null), superseded: null, "c1", State);
}
