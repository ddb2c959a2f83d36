using Baton.Core.Coordination.Groups;
using Baton.Core.Http.Messages;

namespace Baton.Gateway.Log.Search;

/// <summary>What one step of a search could not read.</summary>
internal sealed class UnsearchedOffsets
{
    private readonly List<string> _skipped = [];
    private readonly List<HeldOffsets> _held = [];

    public IReadOnlyList<string> Sentences => _held.Count == 0 ? _skipped : [.. _skipped, HeldOffsets.Describe(_held)];

    /// <summary>Takes a read. <paramref name="isAtEnd"/> says that the search covers nothing after it.</summary>
    public void Add(int partition, ScanPage page, bool isAtEnd)
    {
        if (page.Skipped is not null)
        {
            _skipped.Add($"Partition {partition}: {page.Skipped}.");
        }

        if (isAtEnd && page.HighWatermark is { } highWatermark)
        {
            _held.Add(new HeldOffsets(partition, page.EndOffset, highWatermark));
        }
    }
}
