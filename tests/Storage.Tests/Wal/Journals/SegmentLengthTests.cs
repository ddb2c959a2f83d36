using Baton.Storage.Tests.Cache;
using Baton.Storage.Wal;

namespace Baton.Storage.Tests.Wal.Journals;

/// <summary>Each segment and each full checkpoint changes the directory, which all journals share.</summary>
public sealed class SegmentLengthTests
{
    [Theory, Tier(Tier.Gate)]
    [InlineData(3, 5)]
    [ExtraData(6, 3)]
    [ExtraData(12, 2)]
    [InlineData(24, 2)]
    public async Task Segments_grow_with_the_number_of_journals_up_to_256_MiB(int journals, int segments)
    {
        var model = new ModelWalStorage();
        List<JournalNode> nodes = [.. Enumerable.Range(0, journals).Select(_ => new JournalNode(model.Direct(), new WalOptions()))];
        LedLog log = null!;
        foreach (var (index, node) in nodes.Index())
        {
            log = await node.OpenAsync($"channel{index}", term: 1);
        }

        for (var mebibytes = 0; mebibytes < 280; mebibytes += 2)
        {
            await log.Writer.Append([CachingLeader.Message(1, 2 << 20)]).Durable;
        }

        Assert.Equal(segments, nodes[^1].Current.Appender.End.Segment);
        await Task.WhenAll(nodes.Select(node => node.DisposeAsync().AsTask()));
    }
}
