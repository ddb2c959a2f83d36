extern alias cli;

using Baton.Core.Log.Import;
using Baton.Core.Metadata;
using Baton.Core.Metadata.Topics;
using cli::Baton.Cli.Log.Import;

namespace Baton.Cli.Tests.Log.Import;

public sealed class PartitionCopyTests
{
    private static readonly TopicView Topic = new("orders", 3, DateTimeOffset.UnixEpoch, 1, TopicConfigRules.None, []);

    [Theory]
    [InlineData(0, 50, 60, null)]
    [InlineData(50, 50, 50, null)]
    [InlineData(49, 50, 60, null)]
    [InlineData(61, 50, 60, "the source was truncated: it ends at offset 60, and Baton at 61")]
    public void A_copy_stops_only_beyond_the_sources_offsets(long copied, long start, long end, string? problem)
    {
        var copy = CopyAt(copied);

        copy.OnBounds(new SourceBounds(start, end, end));

        Assert.Equal(problem, copy.Problem?.Split(". ")[0]);
    }

    [Theory]
    [InlineData("48-59", 60)]
    [InlineData("", 50)]
    public void A_copy_follows_a_start_that_has_overtaken_it(string batches, long end)
    {
        var copy = CopyAt(0);
        WritesOf(copy, "0-9", start: 0);
        copy.OnBounds(new SourceBounds(50, end, end));

        Assert.Equal([new ImportWrite(3, 10, end, 50)], WritesOf(copy, batches, start: 50));

        Assert.Equal((true, 40), (copy.IsActive, copy.SkippedOffsets));
        Assert.Contains("offsets 10 to 49", copy.Warning, StringComparison.Ordinal);
    }

    [Fact]
    public void The_first_write_begins_at_zero_and_a_moved_start_is_written_once()
    {
        var copy = CopyAt(0);
        copy.OnBounds(new SourceBounds(50, 60, 60));

        Assert.Equal([new ImportWrite(3, 0, 60, 50)], WritesOf(copy, "48-59", start: 50));
        Assert.Equal([new ImportWrite(3, 60, 60, 55)], WritesOf(copy, "", start: 55));
        Assert.Empty(WritesOf(copy, "", start: 55));
    }

    [Fact]
    public void A_source_that_diverges_from_the_last_leader_epoch_stops_the_copy()
    {
        var copy = CopyAt(0);
        WritesOf(copy, "0-9", start: 0);
        Assert.Equal((10, SourceLog.Epoch), (copy.Next.Offset, copy.Next.LastEpoch));

        Assert.Empty(copy.OnFetched(SourceLog.Fetched("") with { TruncatedAt = 8 }, 10));

        Assert.StartsWith("the source was truncated to offset 8", copy.Problem, StringComparison.Ordinal);
    }

    [Fact]
    public void What_precedes_a_batch_that_stops_the_copy_is_written()
    {
        var copy = CopyAt(0);

        Assert.Equal([new ImportWrite(3, 0, 5, 0)], WritesOf(copy, "0-4 5:huge 6", start: 0));

        Assert.False(copy.IsActive);
    }

    private static PartitionCopy CopyAt(long end) => new(SourceLog.Partition, Guid.Empty, Topic, new(0, 0, 0), new ImportPosition(0, end));

    private static List<ImportWrite> WritesOf(PartitionCopy copy, string batches, long start) =>
        copy.OnFetched(SourceLog.Fetched(batches) with { LogStartOffset = start }, copy.Next.Offset).ConvertAll(write => write.Write);
}
