using System.Text.Json;
using Baton.Core.Metadata;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Json;
using Baton.Core.Tests.Metadata;

namespace Baton.Core.Tests.Pairs.Configuration;

public sealed class TopicFilterTests
{
    [Theory]
    [InlineData("orders.eu", true)]
    [InlineData("orders.", true)]
    [InlineData("orders-eu", false)]
    [InlineData("Orders.eu", false)]
    [InlineData("my.orders.eu", false)]
    [InlineData("orders.eu-changelog", false)]
    [InlineData("log1", true)]
    [InlineData("log", false)]
    [InlineData("log12", false)]
    [InlineData("__baton-restore.log1", true)]
    [InlineData("__baton-restore.log12", false)]
    [InlineData("__baton-restore.orders.eu-changelog", false)]
    public void A_topic_is_mirrored_if_its_whole_name_matches_an_include_and_no_exclude(string name, bool expected) =>
        Assert.Equal(expected, new TopicFilter(["orders.*", "log?"], ["*-changelog"]).Matches(name));

    [Fact]
    public void Patterns_match_the_name_that_kafka_clients_use()
    {
        var name = KafkaNames.TopicOf("Orders");
        var state = Catalogue.Of(new CreateTopic(name, Config: new Dictionary<string, string> { ["kafka.name"] = "Orders" }));

        Assert.True(new TopicFilter(["Orders"], []).Matches(state.Topics[name]));
        Assert.False(new TopicFilter([name], []).Matches(state.Topics[name]));
    }

    [Theory]
    [InlineData("\"all\"", "\"all\"")]
    [InlineData("{}", "\"all\"")]
    [InlineData("""{"include":["*"]}""", "\"all\"")]
    [InlineData("""{"exclude":["x"]}""", """{"include":["*"],"exclude":["x"]}""")]
    [InlineData("""{"include":["b","a"]}""", """{"include":["b","a"],"exclude":[]}""")]
    public void A_filter_is_written_in_one_form(string given, string written) =>
        Assert.Equal(written, JsonSerializer.Serialize(Read(given), BatonJson.Options));

    [Theory]
    [InlineData("\"orders\"")]
    [InlineData("true")]
    [InlineData("""["orders"]""")]
    [InlineData("""{"includes":["orders"]}""")]
    [InlineData("""{"include":"orders"}""")]
    public void Other_json_is_refused_instead_of_mirroring_everything(string json) => Assert.Throws<JsonException>(() => Read(json));

    [Theory]
    [InlineData("""{"include":[]}""")]
    [InlineData("""{"include":[""]}""")]
    [InlineData("""{"include":[null]}""")]
    [InlineData("""{"exclude":["orders|audit"]}""")]
    public void A_filter_without_a_usable_pattern_is_invalid(string json) =>
        Assert.Equal(ApiErrorCode.InvalidArgument, Read(json).Check()?.Code);

    [Fact]
    public void Both_lists_count_towards_the_limit()
    {
        var filter = new TopicFilter([.. Enumerable.Repeat("t?*", TopicFilter.MaxPatterns)], []);

        Assert.Null(filter.Check());
        Assert.NotNull((filter with { Exclude = ["x"] }).Check());
    }

    private static TopicFilter Read(string json) => JsonSerializer.Deserialize<TopicFilter>(json, BatonJson.RequestOptions)!;
}
