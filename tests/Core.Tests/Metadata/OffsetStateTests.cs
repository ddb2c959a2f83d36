using Baton.Core.Metadata;
using Baton.Core.Runtime.Json;

namespace Baton.Core.Tests.Metadata;

public sealed class OffsetStateTests
{
    private static readonly string[] Pieces = ["", "text", "\0start=3", "\0start=0", "\0offset=-2", "\0epoch=4", "\0epoch=+4", "\0"];

    [Theory]
    [InlineData(0, null, OffsetKind.Deleted)]
    [InlineData(0, "\0start=8", OffsetKind.Started)]
    [InlineData(0, "\0start=0", OffsetKind.Lost)]
    [InlineData(0, "its first commit was lost in a promotion\0offset=-2", OffsetKind.Committed)]
    [InlineData(5, null, OffsetKind.Committed)]
    [InlineData(5, "", OffsetKind.Committed)]
    [InlineData(5, "\0start=8", OffsetKind.Committed)]
    public void Each_kind_has_its_released_form(long lsn, string? note, OffsetKind kind)
    {
        var state = OffsetState.Of(new GroupOffset(lsn, note, default));

        Assert.Equal(kind, state.Kind);
        Assert.Equal(state, Rebuilt(state));
    }

    [Fact]
    public void Any_commit_is_decoded_and_encoded_to_the_same_bytes()
    {
        var random = new Random(Seeds.First);
        long[] offsets = [long.MinValue, -2, -1, 0, 41, ExactNumbers.End - 2, ExactNumbers.End - 1, long.MaxValue];
        for (var i = 0; i < 5_000; i++)
        {
            var commit = new CommittedOffset(offsets[random.Next(offsets.Length)], RandomText(random), random.Next(-1, 3));

            var state = OffsetState.Committed(commit);

            Assert.Equal(commit.Offset, state.Commit?.Offset);
            Assert.Equal(state, Rebuilt(state));
        }
    }

    [Fact]
    public void Any_stored_note_is_written_back_unchanged()
    {
        var random = new Random(Seeds.First);
        for (var i = 0; i < 1_000; i++)
        {
            var command = new CommitOffset("g", "t", 0, random.Next(3), RandomText(random));

            Assert.Equal(command, OffsetState.After(command).StoreIn("g", "t", 0));
        }
    }

    /// <summary>The state, encoded anew from its typed parts alone.</summary>
    internal static OffsetState Rebuilt(OffsetState state) => state.Kind switch
    {
        OffsetKind.Committed => OffsetState.Committed(state.Commit!.Value),
        OffsetKind.Started => OffsetState.Started(state.StartLsn!.Value),
        OffsetKind.Lost => OffsetState.Lost,
        _ => OffsetState.Deleted,
    };

    private static string RandomText(Random random) => string.Concat(random.GetItems(Pieces, random.Next(4)));
}
