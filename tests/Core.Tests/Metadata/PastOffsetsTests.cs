using Baton.Core.Coordination.OffsetResets;
using Baton.Core.Metadata;

namespace Baton.Core.Tests.Metadata;

public sealed class PastOffsetsTests
{
    private static readonly MetadataState Then = After(
        MetadataState.Empty, new CreateTopic("orders", 2, 1), new CreateConsumerGroup("g"), new CommitOffset("g", "orders", 0, 5));

    [Theory]
    [InlineData("orders", "orders:1", "orders 0=4")]
    [InlineData("orders", "other:3,orders:1", "orders 0=4")]
    [InlineData("orders", "orders:11", "orders it was deleted and created again since")]
    [InlineData("copy", "orders:1", "orders it was deleted since")]
    public void Offsets_apply_to_a_copy_that_has_replaced_their_topic(string name, string restoredFrom, string expected)
    {
        var config = new Dictionary<string, string>(StringComparer.Ordinal) { ["baton.restored.from"] = restoredFrom };

        Assert.Equal(expected, Describe(Then, After(Then, new DeleteTopic("orders"), new CreateTopic(name, 2, 1, config))));
    }

    [Fact]
    public void A_partition_without_a_commit_gets_its_start_if_it_was_read_then_or_added_or_committed_since()
    {
        var then = After(Then, OffsetState.Started(8).StoreIn("g", "orders", 1));

        Assert.Equal("orders 0=4 1=0", Describe(then, After(then, new DeleteConsumerGroup("g"))));
        Assert.Equal("orders 0=4 2=0", Describe(Then, After(Then, new GrowTopic("orders", 3))));
        Assert.Equal("orders 0=4 1=0", Describe(Then, After(Then, new CommitOffset("g", "orders", 1, 10))));
    }

    [Theory]
    [InlineData(-2, "orders 0=4 1=0")]
    [InlineData(-1, "orders 0=4")]
    public void A_negative_commit_keeps_its_meaning(long offset, string expected)
    {
        var then = After(Then, OffsetState.Committed(new CommittedOffset(offset, null, -1)).StoreIn("g", "orders", 1));

        Assert.Equal(expected, Describe(then, then));
    }

    private static MetadataState After(MetadataState state, params MetadataCommand[] commands) =>
        commands.Aggregate(state, (next, command) => next.Apply(next.LastLsn + 1, DateTimeOffset.UnixEpoch, command));

    private static string Describe(MetadataState then, MetadataState now)
    {
        var topic = Assert.Single(PastOffsets.Of(new("g", DateTimeOffset.UnixEpoch), then, now).Topics!);
        return $"{topic.Topic} {topic.Skipped}{string.Join(' ', topic.Offsets.Select(o => $"{o.Partition}={o.Offset}"))}";
    }
}
