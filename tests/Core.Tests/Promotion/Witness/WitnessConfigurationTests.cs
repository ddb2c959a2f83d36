using Baton.Core.Pairs.Configuration;
using Baton.Core.Promotion.Witness;
using static Baton.Core.Tests.Pairs.Configuration.Configurations;
using static Baton.Core.Tests.Promotion.Witness.WitnessPair;

namespace Baton.Core.Tests.Promotion.Witness;

public sealed class WitnessConfigurationTests
{
    [Theory]
    [InlineData(Address)]
    [InlineData("http://127.0.0.1:10000/account/baton/witness")]
    public void A_witness_is_a_blob_over_https_or_on_this_machine(string uri) =>
        Assert.Null(Refusal(Unwitnessed with { Witness = new(uri) }, Unwitnessed));

    [Theory]
    [InlineData(null, "must name a blob")]
    [InlineData("witness", "must name a blob")]
    [InlineData("https://third.example/baton", "must name a blob")]
    [InlineData("https://third.example/baton/witness/", "must name a blob")]
    [InlineData("https://user:secret@third.example/baton/witness", "must name a blob")]
    [InlineData("http://third.example/baton/witness", "must use https")]
    [InlineData(Address + "?sig=secret", "witness.token")]
    [InlineData(Address + "#secret", "witness.token")]
    public void A_bad_address_is_refused_without_being_quoted(string? uri, string reason)
    {
        var refusal = Refusal(Unwitnessed with { Witness = new(uri) }, Unwitnessed);

        Assert.Contains(reason, refusal, StringComparison.Ordinal);
        Assert.DoesNotContain("secret", refusal, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(9_999, false)]
    [InlineData(10_000, true)]
    [InlineData(3_600_000, true)]
    [InlineData(3_600_001, false)]
    public void The_delay_is_between_10_seconds_and_an_hour(long delayMs, bool isValid) =>
        Assert.Equal(isValid, new WitnessConfiguration(Address) { DelayMs = delayMs }.Problem() is null);

    [Theory]
    [InlineData(1_024, true)]
    [InlineData(1_025, false)]
    public void The_address_and_the_token_have_at_most_1024_characters(int length, bool isValid)
    {
        Assert.Equal(isValid, new WitnessConfiguration(Address.PadRight(length, 'x')).Problem() is null);
        Assert.Equal(isValid, new WitnessConfiguration(Address) { Token = new('x', length) }.Problem() is null);
    }

    [Fact]
    public void A_new_witness_needs_RPO_0_and_one_in_force_may_stay_without_it()
    {
        Assert.Contains("needs RPO 0", Refusal(Witnessed with { MaxLagMs = null }, Unwitnessed), StringComparison.Ordinal);
        Assert.Null(Refusal(Witnessed with { MaxLagMs = null }, Witnessed));
    }

    [Fact]
    public void A_witness_needs_exactly_two_clusters_that_mirror_topics()
    {
        var three = Of([.. Base.Clusters!, Named("c3", "ch1", "ch2")], ("c1", "c2"), ("c1", "c3"));
        ReplicateConfiguration[] refused =
        [
            Witnessed with { Clusters = three.Clusters, Topology = three.Topology },
            Witnessed with { Clusters = [Base.Clusters![0]], Topology = null },
            Witnessed with { Topics = null, MaxLagMs = null },
        ];

        Every.Item(refused, c => Assert.Contains("exactly two clusters", Refusal(c, Witnessed), StringComparison.Ordinal));
    }

    [Fact]
    public void A_witness_stays_with_its_pair_whatever_the_roles()
    {
        var other = Of([C1("ch1", "ch2"), Named("c3", "ch1", "ch2")], ("c1", "c3"));
        var reversed = PlannedSwitchover.Turned(Witnessed, "c2") with { Clusters = [.. Base.Clusters!.Reverse()] };

        var refusal = Refusal(Witnessed with { Clusters = other.Clusters, Topology = other.Topology }, Witnessed);

        Assert.Contains("present pair", refusal, StringComparison.Ordinal);
        Assert.Null(Refusal(reversed, Witnessed));
    }

    [Fact]
    public void Only_a_configuration_that_names_topics_removes_the_witness()
    {
        Assert.Equal(Witnessed.Witness, MirrorConfiguration.Kept(Base, Witnessed)!.Witness);
        Assert.Null(MirrorConfiguration.Kept(Unwitnessed, Witnessed)!.Witness);
    }

    [Fact]
    public void Every_field_of_the_witness_changes_the_fingerprint()
    {
        WitnessConfiguration?[] all = [null, new(Address), new(Address + "2"), new(Address) { Token = "t" }, new(Address) { DelayMs = 1 }];

        Assert.Distinct(all.Select(witness => ReplicateEquality.Fingerprint(Unwitnessed with { Witness = witness })));
    }

    [Fact]
    public void The_token_is_hidden_and_a_configuration_that_is_sent_back_keeps_it()
    {
        var shown = ReplicateTokens.Hidden(Witnessed)!;

        Assert.Equal(new(Address), shown.Witness);
        Assert.True(ReplicateEquality.Same(Witnessed, ReplicateTokens.Kept(shown, Witnessed)));
    }

    [Theory]
    [InlineData(Address + "2", null)]
    [InlineData(Address, "")]
    [InlineData(Address, "sig=other")]
    public void The_token_in_force_neither_goes_to_another_address_nor_replaces_a_given_one(string uri, string? token) =>
        Assert.Equal(token, ReplicateTokens.Kept(Unwitnessed with { Witness = new(uri) { Token = token } }, Witnessed)!.Witness!.Token);

    private static string? Refusal(ReplicateConfiguration incoming, ReplicateConfiguration current) =>
        ReplicateConfigurationValidator.Validate(incoming, current, "c1", ["ch1", "ch2"])?.Detail;
}
