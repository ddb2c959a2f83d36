using Baton.Core.Metadata;
using Baton.Core.Runtime.Text;

namespace Baton.Core.Tests.Metadata;

/// <summary>In the sentences, <c>@</c> is the stored name of the topic Orders, and <c>#</c> that of the group Billing.</summary>
public sealed class KafkaTextTests
{
    private static readonly string Orders = KafkaNames.TopicOf("Orders");
    private static readonly string Billing = KafkaNames.GroupOf("Billing");

    // The topic clicks was deleted, created again, and then restored as clicks-old.
    private static readonly Dictionary<string, PartitionName> Partitions = new(StringComparer.Ordinal)
    {
        [$"{Orders}-0"] = new("Orders", 0),
        [$"{Orders}-12-g3"] = new("Orders", 12),
        ["clicks-0"] = new("clicks-old", 0),
        ["clicks-0-g2"] = new("clicks", 0),
        ["page_.views.1"] = new("page_views", 1),
        ["plain-0"] = new("plain", 0),
    };

    private static readonly KafkaText Text = new(
        channel => Partitions.TryGetValue(channel, out var partition) ? partition : null,
        hashed => hashed == Orders ? "Orders" : hashed == Billing ? "Billing" : null);

    [Theory]
    [InlineData("Channel @-0 opened with last offset 99.", "Partition Orders-0 opened with last offset 99.")]
    [InlineData("channel '@-12-g3' holds LSN 3 to 9", "partition 'Orders-12' holds LSN 3 to 9")]
    [InlineData("channel plain-0 is closed", "partition plain-0 is closed")]
    [InlineData("not open: @-0, clicks-0-g2, page_.views.1.", "not open: Orders-0, clicks-0, page_views-1.")]
    [InlineData("channel clicks-0-g2 and channel clicks-0", "partition clicks-0 and partition clicks-old-0")]
    [InlineData("Topic '@' and group #.", "Topic 'Orders' and group Billing.")]
    [InlineData("blob wal/@-0/1.seg is missing", "blob wal/@-0/1.seg is missing (Orders-0)")]
    [InlineData("channel @-0 lacks @-0/1.seg", "partition Orders-0 lacks @-0/1.seg")]
    [InlineData("failed to append to @-0_v1", "failed to append to @-0_v1 (Orders-0)")]
    [InlineData("channel side-0 begins at LSN 7", null)]
    [InlineData("channel @-1 is not known", null)]
    [InlineData("clicks-0 is unavailable, and so is 10.0.0.1", null)]
    public void A_sentence_gets_Kafkas_names_and_a_second_rewrite_changes_nothing(string stored, string? expected)
    {
        var shown = Text.WithPartitions(Expand(stored));

        Assert.Equal(Expand(expected ?? stored), shown);
        Assert.Equal(shown, Text.WithPartitions(shown));
    }

    [Theory]
    [InlineData("channel @-0 begins at LSN 7", "partition Orders-0 begins at LSN 7")]
    [InlineData("channel plain-0 begins at LSN 7", "channel plain-0 begins at LSN 7")]
    public void An_error_for_a_caller_that_uses_channels_keeps_a_name_that_is_Kafkas_too(string stored, string expected) =>
        Assert.Equal(expected, Text.WithNames(Expand(stored)));

    [Fact]
    public void The_channel_of_a_log_entry_needs_no_word_before_it() =>
        Assert.Equal("such as clicks-old-0", Text.WithPartitions("such as clicks-0", channel: "clicks-0"));

    [Fact]
    public void A_topic_that_does_not_exist_is_named_as_the_caller_did() =>
        Assert.Equal("There is no topic 'Orders'.", KafkaText.WithTopics(Expand("There is no topic '@'."), ["Orders", "not valid"]));

    [Theory]
    [InlineData("@-3", "orders-3")]
    [InlineData("plain-0", "plain-0")]
    public void An_id_leaves_the_hash_out(string channel, string expected) =>
        Assert.Equal(expected, KafkaText.WithoutHash(Expand(channel)));

    [Theory]
    [InlineData(3, true, "offset 2")]
    [InlineData(9, true, "offsets 2 to 8")]
    [InlineData(9, false, "LSNs 3 to 9")]
    public void A_partitions_positions_are_one_below_its_LSNs(long lastLsn, bool inOffsets, string expected) =>
        Assert.Equal(expected, new ShownPosition(3, inOffsets).Through(lastLsn));

    private static string Expand(string text) =>
        text.Replace("@", Orders, StringComparison.Ordinal).Replace("#", Billing, StringComparison.Ordinal);
}
