extern alias cli;

using Baton.Core.Http.Messages;
using Baton.Core.Metadata;
using cli::Baton.Cli.Metadata.Partitions;
using cli::Baton.Cli.Runtime.Text;
using Spectre.Console;

namespace Baton.Cli.Tests;

/// <summary>Stored names in what people read, and long names in tables.</summary>
public sealed class PartitionNamesTests
{
    private const string Orders = "k.orders.w7ukzxksfzqzblev";

    private static readonly PartitionNames Known = new(
        [Channel("gone-0", 9), Channel("plain.1", null), Channel("t-0", 3, "t"), Channel("t-0-g2", 4, "t")],
        [Topic("Orders", $"{Orders}-0"), Topic("clicks", "clicks-0-g2"), Topic("clicks-old", "clicks-0"), Topic("a_views", "a_.views.0")],
        [new("gone", "gone", 9, 1, WasRetired: true, default, default)]);

    [Theory]
    [InlineData($"{Orders}-0", "Orders-0")]
    [InlineData("clicks-0-g2", "clicks-0")]
    [InlineData("clicks-0", "clicks-old-0")]
    [InlineData("gone-0", "gone-0 (retired)")]
    [InlineData("t-0", "t-0 (replaced)")]
    [InlineData("t-0-g2", "t-0")]
    [InlineData("plain.1", "plain.1")]
    [InlineData("unknown-0-g3", "unknown-0-g3")]
    public void A_channel_is_called_by_its_partition(string channel, string shown) => Assert.Equal(shown, Known.Of(channel));

    [Theory]
    [InlineData($"Moved {Orders}-0.", "Moved Orders-0.")]
    [InlineData($"topic '{Orders}': clicks-0-g2, a_.views.0", "topic 'Orders': clicks-0, a_views-0")]
    [InlineData("clicks-0 may be a Kafka name already", null)]
    [InlineData($"{Orders}-0/1.seg and clicks-0/1.seg are damaged", "1.seg of Orders-0 and clicks-0/1.seg are damaged")]
    [InlineData($"move-{Orders}-0 is an id", null)]
    public void A_sentence_loses_only_the_names_that_must_be_stored_ones(string text, string? shown) =>
        Assert.Equal(shown ?? text, Known.InText(text));

    [Fact]
    public void A_long_name_stays_whole_and_widens_no_other_row()
    {
        var name = new string('x', KafkaNames.MaxLength);
        using var terminal = new Terminal();
        terminal.Output.Console.Profile.Width = 80;

        terminal.Output.Rows(Lines.Columns("TOPIC", "SIZE").AddRow("orders", "1").AddRow(name, "2"), "topic");

        Assert.Equal(["TOPIC   SIZE", "orders  1", $"{name}  2"], terminal.Lines);
    }

    private static ChannelView Channel(string name, long? topicId, string? topic = null) =>
        new(name, "n1", 1, [], ChannelAvailability.Online, topicId) { Topic = topic, Partition = topic is null ? null : 0 };

    private static TopicView Topic(string name, string channel) => new(
        KafkaNames.TopicOf(name),
        1,
        default,
        1,
        new Dictionary<string, string>(StringComparer.Ordinal) { ["kafka.name"] = name },
        [new(0, channel, "n1", 1, [], [], 0)]);
}
