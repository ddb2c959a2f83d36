using Baton.Core.Log.Channels;
using Baton.Core.Metadata;

namespace Baton.Core.Tests.Metadata;

public sealed class PartitionChannelsTests
{
    [Theory]
    [InlineData("orders", 0, 1, "orders-0")]
    [InlineData("orders", 12, 2, "orders-12-g2")]
    [InlineData("a-1", 2, 10, "a-1-2-g10")]
    [InlineData("page_views", 0, 1, "page_.views.0")]
    [InlineData("page_views", 12, 2, "page_.views.12-g2")]
    [InlineData("a_v_.v", 1, 1, "a_.v_..v.1")]
    [InlineData("a_.v", 1, 1, "a_.v-1")]
    public void A_channel_is_named_after_topic_partition_and_later_generation(string topic, int partition, long generation, string channel) =>
        Assert.Equal(channel, PartitionChannels.NameOf(topic, partition, generation));

    [Theory]
    [InlineData("orders-0", "orders", 0)]
    [InlineData("a-1-999", "a-1", 999)]
    [InlineData("a--1", "a-", 1)]
    [InlineData("page_.views.0", "page_views", 0)]
    public void A_channel_of_a_first_generation_can_be_read(string channel, string topic, int partition)
    {
        Assert.True(PartitionChannels.TryParse(channel, out var t, out var p));
        Assert.Equal((topic, partition), (t, p));
    }

    [Theory]
    [InlineData(null)]
    [InlineData("")]
    [InlineData("orders")]
    [InlineData("orders-")]
    [InlineData("-1")]
    [InlineData("orders-01")]
    [InlineData("orders-1000")]
    [InlineData("orders-+1")]
    [InlineData("orders-1 ")]
    [InlineData("orders-0-g2")]
    [InlineData("Orders-0")]
    [InlineData("ord_v1-0")]
    [InlineData("ord_.v1.00")]
    [InlineData("orders.0")]
    [InlineData("ord_v1_.v.0")]
    [InlineData("__metadata-0")]
    [InlineData("a123456789012345678901234567890123456789012345678-0")]
    public void Other_channels_are_no_partitions(string? channel) => Assert.False(PartitionChannels.TryParse(channel, out _, out _));

    [Fact]
    public void Every_name_is_that_of_one_partition_of_one_topic_and_what_is_read_is_what_was_named()
    {
        string[] topics = ["a", "a-1", "a-1-g2", "a-1-1", "a-g2", "a.1", "1", "1-1", "a-", "a--"];
        var names = topics.SelectMany(t => Enumerable.Range(0, 12).SelectMany(p => Enumerable.Range(1, 12).Select(g => (Topic: t, Partition: p, Generation: g)))).ToArray();
        Assert.Equal(names.Length, names.Select(n => PartitionChannels.NameOf(n.Topic, n.Partition, n.Generation)).Distinct(StringComparer.Ordinal).Count());
        Every.Item(names.Where(n => n.Generation == 1), n => Assert.True(PartitionChannels.TryParse(PartitionChannels.NameOf(n.Topic, n.Partition, 1), out var t, out var p) && (t, p) == (n.Topic, n.Partition)));
    }

    [Fact, Tier(Tier.Gate)]
    public void Of_all_short_topics_no_two_partitions_share_a_channel_and_no_channel_is_another_ones_vchannel()
    {
        var names = new HashSet<string>(StringComparer.Ordinal);
        foreach (var topic in Texts("1gv_.-", 6).Where(TopicNames.IsValid))
        {
            foreach (var (partition, generation) in new[] { (0, 1L), (1, 1L), (1, 2L) })
            {
                var channel = PartitionChannels.NameOf(topic, partition, generation);
                Assert.True(names.Add(channel), $"{channel} is a channel of {topic} and of another topic");
                Assert.True(VChannels.IsValidChannel(channel) && VChannels.ChannelOf(channel) == channel, channel);
                Assert.True(PartitionChannels.TryParse(channel, out var t, out var p) == (generation == 1), channel);
                Assert.True(generation > 1 || (t, p) == (topic, partition), channel);

                // A client may leave the dots to Baton.
                Assert.Equal(channel, PartitionChannels.Meant(channel));
                Assert.Equal(channel, PartitionChannels.Meant($"{topic}-{partition}{(generation == 1 ? "" : $"-g{generation}")}"));
            }
        }

        Assert.Contains("g_.v.0", names);
    }

    [Theory]
    [InlineData("orders-0")]
    [InlineData("page_views")]
    [InlineData("page_views-01")]
    [InlineData("page_views-0-g1")]
    [InlineData("orders-0_v1")]
    [InlineData("orders-0_vcontrol")]
    public void What_names_no_partition_means_itself(string name) => Assert.Same(name, PartitionChannels.Meant(name));

    [Theory]
    [InlineData("a", 48)]
    [InlineData("a_v", 12)]
    public void The_longest_topics_have_channels_and_no_longer_one_can_be(string part, int parts)
    {
        var topic = string.Concat(Enumerable.Repeat(part, parts));
        var channel = PartitionChannels.NameOf(topic, MetadataLimits.MaxPartitionsPerTopic - 1, MetadataLimits.MaxGeneration);
        Assert.True(TopicNames.IsValid(topic) && VChannels.IsValidChannel(channel), channel);
        Assert.False(TopicNames.IsValid(topic + "a"));
    }

    [Theory]
    [InlineData("a", true)]
    [InlineData("0.a_b-c", true)]
    [InlineData("page_views", true)]
    [InlineData("", false)]
    [InlineData(null, false)]
    [InlineData("-a", false)]
    [InlineData("A", false)]
    [InlineData("a/b", false)]
    public void A_topics_name_has_the_form_of_an_id(string? name, bool valid) => Assert.Equal(valid, TopicNames.IsValid(name));

    private static IEnumerable<string> Texts(string letters, int longest) =>
        longest == 0 ? [""] : Texts(letters, longest - 1).SelectMany(t => letters.Select(l => l + t)).Prepend("");
}
