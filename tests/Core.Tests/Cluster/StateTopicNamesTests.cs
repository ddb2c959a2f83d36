using Baton.Core.Cluster;
using Baton.Core.Cluster.Balancing;
using Baton.Core.Http.Messages;
using Baton.Core.Metadata;

namespace Baton.Core.Tests.Cluster;

public sealed class StateTopicNamesTests
{
    private static readonly ClusterState Empty = States.Of(["n1"], (MetadataChannel.Name, States.Led("n1", 1)));

    [Theory]
    [InlineData("plain", 1, false)]
    [InlineData("plain", 2, true)]
    [InlineData("page_views", 1, true)]
    [InlineData("Orders", 1, true)]
    public void Every_partition_is_named_and_only_a_topic_whose_channels_differ_takes_room(string topic, int generation, bool hasEntry)
    {
        var (first, second) = (ChannelOf(topic, 0, generation), ChannelOf(topic, 1, generation));

        var state = Create(Empty, first with { Topic = topic }, second);

        Assert.Equal(($"{topic}-0", $"{topic}-1"), (state.NameOf(first.Name), state.NameOf(second.Name)));
        Assert.Equal(hasEntry, state.TopicNames is not null);
    }

    [Fact]
    public void A_name_that_comes_later_is_one_write_and_stays_until_the_last_channel_is_deleted()
    {
        var (first, second) = (ChannelOf("Orders", 0), ChannelOf("Orders", 1));
        var unnamed = Create(Empty, first, second);
        Assert.Null(unnamed.FindPartition(first.Name));

        var named = Create(unnamed, first with { Topic = "Orders" });

        Assert.Equal(unnamed.Version + 1, named.Version);
        Assert.Same(named, Create(named, first with { Topic = "Orders" }));
        Assert.Equal("Orders-1", Delete(named, first).NameOf(second.Name));
        Assert.Null(Delete(Delete(named, first), second).TopicNames);
    }

    [Fact]
    public void A_channel_takes_the_name_of_each_topic_that_it_is_restored_as()
    {
        var channel = ChannelOf("clicks", 0);

        var renamed = Create(Create(Empty, channel), channel with { TopicId = 6, LastTerm = 1, Topic = "Old" });
        var back = Create(renamed, channel with { TopicId = 7, LastTerm = 9, Topic = "clicks" });

        Assert.Equal(("Old-0", "clicks-0"), (renamed.NameOf(channel.Name), back.NameOf(channel.Name)));
        Assert.Null(back.TopicNames);
    }

    [Fact]
    public void Names_stay_within_their_bound_and_give_way_to_channels()
    {
        var longest = Enumerable.Range(0, 1_000).Select(i => $"{i}".PadRight(KafkaNames.MaxLength, 'X'));
        var named = Create(Empty, [.. longest.Select(topic => ChannelOf(topic, 0) with { Topic = topic })]);
        Assert.InRange(Bytes(named), StateTopicNames.MaxBytes * 9 / 10, StateTopicNames.MaxBytes);

        var wanted = Enumerable.Range(0, 4_500).Select(i => new WantedChannel($"ch{i}", PartitionInitializer.MaxReplicationFactor));
        var full = PartitionInitializer.Initialize(named, [.. wanted], LeaderPolicy.Spread);

        Assert.Null(full.Error);
        Assert.InRange(Bytes(full.State), 1, Math.Min(Bytes(named) - 1, StateSize.MaxChannelBytes - StateSize.ReservedBytes(full.State)));

        static long Bytes(ClusterState state) => state.TopicNames!.Sum(n => n.Key.Length + n.Value.Length);
    }

    private static TopicChannel ChannelOf(string topic, int partition, int generation = 1) =>
        new(PartitionChannels.NameOf(KafkaNames.TopicOf(topic), partition, generation), TopicId: 5);

    private static ClusterState Create(ClusterState state, params TopicChannel[] channels) =>
        TopicChannels.Create(state, new(1, channels), LeaderPolicy.Spread).State;

    private static ClusterState Delete(ClusterState state, TopicChannel channel) =>
        TopicChannels.Delete(state, new(1, [new(channel.Name, channel.TopicId)]), new HashSet<string>(StringComparer.Ordinal)).State;
}
