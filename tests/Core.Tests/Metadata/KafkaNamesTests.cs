using Baton.Core.Metadata;
using Baton.Core.Runtime.Text;

namespace Baton.Core.Tests.Metadata;

/// <summary>Names of Kafka's clients that are none of Baton's.</summary>
public sealed class KafkaNamesTests
{
    private static readonly string[] NoNames = ["", ".", "..", "a/b", "a b", "é"];
    private static readonly string[] Alike = ["My.T", "My_T", "my.t", "MY.T"];

    [Theory]
    [InlineData("orders")]
    [InlineData("orders_v2")]
    [InlineData("a.b-c_d")]
    public void A_name_that_both_take_stays(string name) => Assert.Equal(name, KafkaNames.TopicOf(name));

    [Theory]
    [InlineData("MyTopic", "k.mytopic.")]
    [InlineData("_schemas", "k.-schemas.")]
    [InlineData("k.mine", "k.k-mine.")]
    [InlineData("app-KSTREAM-AGGREGATE-STATE-STORE-0000000003-changelog", "k.app-kstream-aggregat.")]
    public void Any_other_gets_one_that_shows_what_it_is_and_that_a_topic_may_have(string name, string begins)
    {
        var topic = KafkaNames.TopicOf(name);

        Assert.True(KafkaNames.IsValid(name));
        Assert.StartsWith(begins, topic, StringComparison.Ordinal);
        Assert.Equal(begins.Length + 16, topic.Length);
        Assert.True(TopicNames.IsValid(topic));
        Assert.Equal(
            name, KafkaNames.Of(new TopicView(topic, 1, default, 1, new Dictionary<string, string> { ["kafka.name"] = name }, [])));
    }

    [Fact]
    public void The_longest_name_works_and_names_that_differ_only_in_case_or_dots_are_two()
    {
        Assert.True(TopicNames.IsValid(KafkaNames.TopicOf(new string('A', 249))));
        Assert.False(KafkaNames.IsValid(new string('A', 250)));
        Every.Item(NoNames, name => Assert.False(KafkaNames.IsValid(name)));
        Assert.Equal(4, Alike.Select(KafkaNames.TopicOf).Distinct().Count());
    }

    [Fact]
    public void A_setting_that_names_another_topic_is_not_believed() =>
        Assert.Equal(
            "orders",
            KafkaNames.Of(new TopicView("orders", 1, default, 1, new Dictionary<string, string> { ["kafka.name"] = "Other" }, [])));

    [Fact]
    public void Http_clients_may_call_topic_and_channel_as_kafkas_do()
    {
        var topic = KafkaNames.TopicOf("MyTopic");

        var create = Assert.IsType<CreateTopic>(KafkaNames.Meant(new CreateTopic("MyTopic", 2)));
        Assert.Equal((topic, "MyTopic"), (create.Name, create.Config!["kafka.name"]));
        Assert.Equal(topic, Assert.IsType<DeleteTopic>(KafkaNames.Meant(new DeleteTopic("MyTopic"))).Name);
        Assert.Equal($"{topic}-1", PartitionChannels.Meant("MyTopic-1"));
        Assert.Equal($"{topic}-1-g3", PartitionChannels.Meant("MyTopic-1-g3"));
        Assert.Equal("a/b-1", PartitionChannels.Meant("a/b-1"));
        Assert.Equal(new CreateTopic("orders"), KafkaNames.Meant(new CreateTopic("orders")));
    }

    [Theory]
    [InlineData("my-group", "my-group")]
    [InlineData("My App", "k.my-app.")]
    public void Groups_may_have_any_name(string name, string begins)
    {
        Assert.StartsWith(begins, KafkaNames.GroupOf(name), StringComparison.Ordinal);
        Assert.True(Names.IsValidId(KafkaNames.GroupOf(name)));
    }
}
