using Baton.Core.Pairs.Configuration;
using Baton.Core.Runtime.Errors;
using static Baton.Core.Tests.Pairs.Configuration.Configurations;

namespace Baton.Core.Tests.Pairs.Configuration;

public sealed class ReplicateConfigurationValidatorTests
{
    private static readonly string[] Two = ["ch1", "ch2"];
    private static readonly string[] Three = ["ch1", "ch2", "ch3"];

    private static readonly ReplicateConfiguration Grown = Of([C1(Three), C2(Three)], ("c1", "c2"));

    /// <summary>Name, incoming, current, actual channels, and the error's beginning, or null for no error.</summary>
    private static readonly (string Id, ReplicateConfiguration? Incoming, ReplicateConfiguration? Current, string[] Actual, string? Error)[] Cases =
    [
        ("a first configuration", Base, null, Two, null),
        ("the same again", Base, Base, Two, null),
        ("none", null, null, Two, "config cannot be nil"),
        ("none, over a configuration", null, Base, Two, "config cannot be nil"),
        ("no clusters", Of([]), null, Two, null),
        ("no list of clusters", new ReplicateConfiguration(null), null, Two, null),
        ("no clusters, over one cluster", Of([]), Of([C1(Two)]), Two, null),
        ("no clusters, over a pair", Of([]), Base, Two, "config without clusters drops replication"),
        ("a null cluster", Of([C1(Two), null], ("c1", "c2")), null, Two, "clusters[1] cannot be nil"),
        ("a null cluster first", Of([null, C1(Two)]), null, Two, "clusters[0] cannot be nil"),
        ("an empty id", Of([C1(Two), Named("", Two)]), null, Two, "clusters[1]: clusterId cannot be empty"),
        ("an id with a space", Of([C1(Two), Named("cluster 1", Two)]), null, Two, "clusters[1]: clusterId cannot contain whitespace"),
        ("an id with a capital", Of([C1(Two), Named("Cluster1", Two)]), null, Two, "clusters[1]: clusterId must match"),
        ("an empty uri", Of([C1(Two) with { Uri = "" }]), null, Two, "cluster c1: uri cannot be empty"),
        ("a malformed uri", Of([C1(Two) with { Uri = "not a uri" }]), null, Two, "cluster c1: uri must be an absolute URI or host:port"),
        ("a uri without a port", Of([C1(Two) with { Uri = "localhost" }]), null, Two, "cluster c1: uri must be"),
        ("a port out of range", Of([C1(Two) with { Uri = "localhost:99999" }]), null, Two, "cluster c1: uri must be"),
        ("a path as the uri", Of([C1(Two) with { Uri = "/c1" }]), null, Two, "cluster c1: uri must be"),
        ("host and port", Of([C1(Two) with { Uri = "localhost:19530" }]), null, Two, null),
        ("an IPv6 address", Of([C1(Two) with { Uri = "[::1]:19530" }]), null, Two, null),
        ("no channels", Of([C1()]), null, Two, "cluster c1: pchannels cannot be empty"),
        ("no list of channels", Of([C1() with { PChannels = null }]), null, Two, "cluster c1: pchannels cannot be empty"),
        ("an empty channel", Of([C1("", "ch2")]), null, Two, "cluster c1: a pchannel cannot be empty"),
        ("a channel twice", Of([C1("ch1", "ch1")]), null, Two, "cluster c1: pchannel ch1 is listed twice"),
        ("a separator in a channel", Of([C1("ch1_v0", "ch2")]), null, Two, "cluster c1: a pchannel must match"),
        ("unequal channel counts", Of([C1(Two), C2("ch1")], ("c1", "c2")), null, Two, "clusters must have the same number of pchannels"),
        ("an id twice", Of([C1(Two), C1(Two) with { Uri = "http://other:1" }]), null, Two, "clusters[1]: clusterId c1 is used twice"),
        ("a uri twice", Of([C1(Two), C2(Two) with { Uri = C1().Uri }], ("c1", "c2")), null, Two,
            "cluster c2: uri http://c1.example:19530 is used twice"),
        ("a uri and an id twice", Of([C1(Two), C1(Two)]), null, Two, "cluster c1: uri http://c1.example:19530 is used twice"),
        ("without this cluster", Of([C2(Two)]), null, Two, "current cluster c1 must be one of the clusters"),
        ("other channels", Of([C1("ch1", "ch3"), C2(Two)], ("c1", "c2")), null, Two,
            "cluster c1: pchannels [ch1, ch3] are not the cluster's own [ch1, ch2]"),
        ("channels in another order", Of([C1("ch2", "ch1"), C2(Two)], ("c1", "c2")), null, Two, null),
        ("an unknown source", Of([C1(Two), C2(Two)], ("c9", "c2")), null, Two, "edges[0]: source c9 is not one of the clusters"),
        ("an unknown target", Of([C1(Two), C2(Two)], ("c1", "c9")), null, Two, "edges[0]: target c9 is not one of the clusters"),
        ("a null edge", Base with { Topology = new ReplicateTopology([null]) }, null, Two, "edges[0] cannot be nil"),
        ("an edge to itself", Of([C1(Two), C2(Two)], ("c1", "c1")), null, Two, "edges[0]: cluster c1 cannot replicate to itself"),
        ("an edge twice", Of([C1(Two), C2(Two)], ("c1", "c2"), ("c1", "c2")), null, Two, "edges[1]: edge c1->c2 is listed twice"),
        ("a cycle", Of([C1(Two), C2(Two)], ("c1", "c2"), ("c2", "c1")), null, Two, "topology must be a star"),
        ("a triangle", Of([C1(Two), C2(Two), Named("c3", Two)], ("c1", "c2"), ("c1", "c3"), ("c2", "c3")), null, Two,
            "topology must be a star"),
        ("two sources", Of([C1(Two), C2(Two), Named("c3", Two)], ("c1", "c3"), ("c2", "c3")), null, Two, "topology must be a star"),
        ("no edge", Of([C1(Two), C2(Two)]), null, Two, "topology must be a star"),
        ("a star of three", Of([C1(Two), C2(Two), Named("c3", Two)], ("c1", "c2"), ("c1", "c3")), null, Two, null),
        ("more channels", Grown, Base, Three, null),
        ("fewer channels", Of([C1("ch1"), C2("ch1")], ("c1", "c2")), Base, ["ch1"], "cluster c1: pchannels cannot shrink from 2 to 1"),
        ("a moved channel", Of([C1("ch2", "ch1", "ch3"), C2("ch2", "ch1", "ch3")], ("c1", "c2")), Base, Three,
            "cluster c1: pchannel ch1 must keep position 0"),
        ("a changed uri", Of([C1(Two), C2(Two) with { Uri = "http://moved:1" }], ("c1", "c2")), Base, Two, "cluster c2: uri cannot change"),
        ("a changed token", Of([C1(Two), C2(Two) with { Token = "s3cret" }], ("c1", "c2")), Base, Two, "cluster c2: token cannot change"),
        ("an empty token is none", Of([C1(Two), C2(Two) with { Token = "" }], ("c1", "c2")), Base, Two, null),
        ("growing and flipped", Of([C1(Three), C2(Three)], ("c2", "c1")), Base, Three,
            "edges cannot change in the update that adds pchannels"),
        ("growing with a new cluster", Of([C1(Three), C2(Three), Named("c3", Three)], ("c1", "c2"), ("c1", "c3")), Base, Three,
            "clusters cannot be added or removed"),
        ("flipped without growing", Of([C1(Two), C2(Two)], ("c2", "c1")), Base, Two, null),
    ];

    public static TheoryData<string> Ids => [.. Cases.Select(c => c.Id)];

    [Theory]
    [MemberData(nameof(Ids))]
    public void Validator_finds_the_first_error(string id)
    {
        var test = Cases.Single(c => string.Equals(c.Id, id, StringComparison.Ordinal));

        var error = ReplicateConfigurationValidator.Validate(test.Incoming, test.Current, "c1", test.Actual);

        if (test.Error is null)
        {
            Assert.Null(error);
            return;
        }

        Assert.NotNull(error);
        Assert.Equal(ApiErrorCode.InvalidArgument, error.Code);
        Assert.StartsWith(test.Error, error.Detail, StringComparison.Ordinal);
        Assert.DoesNotContain("s3cret", error.Detail, StringComparison.Ordinal);
    }

    [Fact]
    public void Nil_detail_is_word_for_word() =>
        Assert.Equal("config cannot be nil", ReplicateConfigurationValidator.Validate(null, null, "c1", Two)?.Detail);
}
