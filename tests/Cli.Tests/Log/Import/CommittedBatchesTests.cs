extern alias cli;

using cli::Baton.Cli.Log.Import;

namespace Baton.Cli.Tests.Log.Import;

/// <summary>Which batches of a fetch are copied. <see cref="SourceLog.Fetched"/> explains the notation.</summary>
public sealed class CommittedBatchesTests
{
    [Theory]
    [InlineData("nothing", 5, "", "", "", 5)]
    [InlineData("compacted", 0, "3-7 20", "", "3 20", 21)]
    [InlineData("begins inside a batch", 5, "0-2 3-7 8", "", "3 8", 9)]
    [InlineData("committed", 0, "0-1:t1 2:c1", "", "0", 3)]
    [InlineData("aborted at the end", 0, "0 1-2:t1 3:a1", "1@1", "0", 4)]
    [InlineData("interleaved", 0, "0:t1 1:t2 2 3:t1 4:a1 5:t2 6:c2", "1@0", "1 2 5", 7)]
    [InlineData("commit, abort, commit", 0, "0:t1 1:c1 2:t1 3:a1 4:t1 5:c1", "1@2", "0 4", 6)]
    [InlineData("two aborts, listed in any order", 0, "0:t1 1:a1 2:t1 3:c1 4:t1 5:a1", "1@4 1@0", "2", 6)]
    [InlineData("the abort began before the fetch", 5, "5:t1 6:a1 7:t1 8:c1", "1@2", "7", 9)]
    [InlineData("the abort ends after the fetch", 0, "0:t1 1 2:t1", "1@0", "1", 3)]
    [InlineData("only the abort's marker is left", 4, "4:a1 5:t1 6:c1", "1@0", "5", 7)]
    [InlineData("an emptied marker", 0, "0:t1 1:e1 2", "", "0 2", 3)]
    [InlineData("open", 88, "88-89 90:t1 91", "", "88", 90)]
    [InlineData("a large batch before the offset", 1, "0:huge 1", "", "1", 2)]
    public void Only_committed_batches_are_kept(string name, long offset, string batches, string aborted, string kept, long next)
    {
        var read = CommittedBatches.Of(SourceLog.Fetched(batches, aborted), offset);

        Assert.Equal((name, kept, next, null), (name, string.Join(' ', read.Batches.Select(b => b.BaseOffset)), read.Next, read.Problem));
    }

    [Theory]
    [InlineData("0-1 2:old 3", "at offset 2, the batch has message format 1")]
    [InlineData("0-1 2:huge 3", "the batch at offset 2 has 60000")]
    public void A_batch_that_baton_cannot_take_ends_the_range_before_it(string batches, string problem)
    {
        var read = CommittedBatches.Of(SourceLog.Fetched(batches), 0);

        Assert.Equal((1, 2), (read.Batches.Count, read.Next));
        Assert.StartsWith(problem, read.Problem, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("", 1, "0 to 0")]
    [InlineData("0:c1", 1, "0 to 1")]
    [InlineData("0 5 9 10:c1", 2, "2 to 6, 1 to 11")]
    [InlineData("0 5", 0, "1 to 1, 1 to 6")]
    public void Joined_batches_cover_the_whole_range(string batches, int batchesPerWrite, string writes)
    {
        var size = SourceLog.Fetched("0").Records.Length;

        var joined = CommittedBatches.Of(SourceLog.Fetched(batches), 0).Join(batchesPerWrite * size);

        Assert.Equal(writes, string.Join(", ", joined.Select(write => $"{write.Body.Length / size} to {write.To}")));
    }
}
