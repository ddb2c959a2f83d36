using Baton.Core.Metadata;
using Baton.Core.Runtime.Json;

namespace Baton.Core.Tests.Metadata;

public sealed class CommittedOffsetTests
{
    [Theory]
    [InlineData(long.MinValue)]
    [InlineData(-2)]
    [InlineData(-1)]
    [InlineData(0)]
    [InlineData(ExactNumbers.End - 2)]
    [InlineData(ExactNumbers.End - 1)]
    [InlineData(long.MaxValue)]
    public void Any_offset_reads_back_from_an_LSN_and_a_note_that_every_release_accepts(long offset)
    {
        foreach (var metadata in (string[])["", "text", "like a stored one\0offset=-2"])
        {
            foreach (var epoch in (int[])[-1, 0, int.MaxValue])
            {
                AssertReadsBack(new(offset, metadata, epoch));
            }
        }

        AssertReadsBack(new(offset, new string('m', CommittedOffset.MaxMetadataLength(offset)), -1));
    }

    [Fact]
    public void An_ordinary_offset_is_stored_as_earlier_releases_store_it()
    {
        var committed = OffsetState.Committed(new CommittedOffset(41, "text", 3));

        Assert.Equal((42, "text\0epoch=3"), (committed.Lsn, committed.Note));
    }

    [Fact]
    public void A_deleted_offset_is_none() => Assert.Null(CommittedOffset.Of(new GroupOffset(0, null, default)));

    private static void AssertReadsBack(CommittedOffset committed)
    {
        var state = OffsetState.Committed(committed);
        var stored = new GroupOffset(state.Lsn, state.Note, default);
        var read = CommittedOffset.Of(stored)!.Value;

        Assert.Equal(committed, read with { Metadata = read.Metadata ?? "" });
        Assert.InRange(stored.Offset, 0, ExactNumbers.End - 1);
        Assert.InRange(stored.Note?.Length ?? 0, 0, MetadataLimits.MaxNoteLength);
    }
}
