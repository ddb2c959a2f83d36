using Baton.Storage.Wal.Calls;
using Baton.Storage.Wal.JournalFormats;

namespace Baton.Storage.Wal.Segments;

/// <summary>
/// The end of one segment, to which its writer appends batches, each exactly once: a block names its LSNs and carries a CRC, and no two
/// writers share a segment.
/// </summary>
internal sealed class WalSegmentAppender(IWalStorage storage, WalRetry retry, string channel, WalSegment segment)
{
    /// <summary>The service allows 50,000, and no block takes 20.</summary>
    private const int MaxAppends = 49_980;

    private readonly WalBlobAppender _blob = new(storage.Segments, retry, segment.BlobName(channel));

    /// <summary>The segment.</summary>
    public WalSegment Segment { get; } = segment;

    /// <summary>Where it ends, in bytes.</summary>
    public long Length => _blob.Length;

    /// <summary>How many blocks it has, the header included.</summary>
    public int Blocks => _blob.Blocks;

    /// <summary>The service might not accept all appends of another block.</summary>
    public bool IsFull => _blob.Appends >= MaxAppends;

    /// <summary>What a block may hold beside its headers: within Azure's limit, unless the setting is above it.</summary>
    public static int MaxBodyBytes(WalOptions options) =>
        Math.Max(options.MaxBatchBytes, AzureAppendBlobs.MaxBlockBytes) - JournalFormat.HeaderRoomBytes;

    /// <summary>Appends the header, whole batches or a journal block; when this returns, it is durable.</summary>
    /// <returns>Whether the only call for it was answered, so that nothing can still be reading from <paramref name="block"/>.</returns>
    /// <exception cref="WalFencedException">Its last batch is not in the segment, and cannot come into it any more.</exception>
    /// <exception cref="WalFaultedException">Whether it is in the segment could not be found out.</exception>
    public async Task<bool> AppendAsync(ReadOnlyMemory<byte> block, CancellationToken cancellationToken)
    {
        var pieces = block.Length <= AzureAppendBlobs.MaxBlockBytes ? [block] : SplitBlocks.Runs(block).SelectMany(SplitBlocks.Cut);
        var (outcome, sentOnce) = await _blob.AppendPiecesAsync(pieces, cancellationToken).ConfigureAwait(false);
        return outcome == AppendOutcome.Appended ? sentOnce : throw new WalFencedException(channel, Segment.Term, outcome switch
        {
            AppendOutcome.Sealed => "its segment is sealed",
            AppendOutcome.Missing => "its segment is deleted",
            _ => "its segment has an unexpected length",
        })
        {
            IsBlobMissing = outcome == AppendOutcome.Missing,
        };
    }
}
