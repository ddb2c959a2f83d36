using Baton.Storage.Wal.Calls;

namespace Baton.Storage.Wal.Segments;

/// <summary>The end of one append blob, to which one writer appends blocks, each exactly once.</summary>
/// <remarks>
/// Every call says where the blob must end. Is an answer lost, the same call is sent again: whichever copy comes first is taken and moves
/// the end, so that all others are refused, even one that was delayed on its way. A refusal is therefore no verdict yet: the bytes at the
/// expected place decide. They are compared whole.
/// </remarks>
internal sealed class WalBlobAppender(IAppendBlobs blobs, WalRetry retry, string blob)
{
    /// <summary>Where the blob ends, in bytes.</summary>
    public long Length { get; private set; }

    /// <summary>How many blocks it was given.</summary>
    public int Blocks { get; private set; }

    /// <summary>How many appends they took, which is what the service counts.</summary>
    public int Appends { get; private set; }

    /// <summary>
    /// Appends a block of any size. With <see cref="AppendOutcome.Appended"/> it is durable. Otherwise its end is not in the blob and never
    /// will be, and nothing more may be appended.
    /// </summary>
    /// <returns>The outcome, and whether no call failed, so that nothing can still be reading from the block.</returns>
    /// <exception cref="WalFaultedException">Whether it is in the blob could not be found out.</exception>
    /// <exception cref="WalAppendRefusedException">It is not in the table and never will be. It may be sent again.</exception>
    public Task<(AppendOutcome Outcome, bool SentOnce)> AppendAsync(ReadOnlyMemory<byte> block, CancellationToken cancellationToken) =>
        AppendPiecesAsync(SplitBlocks.Cut(block), cancellationToken);

    /// <summary>As <see cref="AppendAsync"/>, for a block that the caller has cut into appends.</summary>
    public async Task<(AppendOutcome Outcome, bool SentOnce)> AppendPiecesAsync(
        IEnumerable<ReadOnlyMemory<byte>> pieces, CancellationToken cancellationToken)
    {
        var (position, allSentOnce) = (Length, true);
        foreach (var piece in pieces)
        {
            var (outcome, sentOnce) = await AppendAtAsync(position, piece, cancellationToken).ConfigureAwait(false);
            allSentOnce &= sentOnce;
            if (outcome != AppendOutcome.Appended)
            {
                return (outcome, allSentOnce);
            }

            position += piece.Length;
            Appends++;
        }

        Length = position;
        Blocks++;
        return (AppendOutcome.Appended, allSentOnce);
    }

    private async Task<(AppendOutcome Outcome, bool SentOnce)> AppendAtAsync(
        long position, ReadOnlyMemory<byte> block, CancellationToken cancellationToken)
    {
        var calls = 0;
        var outcome = await retry.RunAsync("append a block", SendAsync, cancellationToken).ConfigureAwait(false);
        if (outcome == AppendOutcome.Missing && calls > 1)
        {
            // A later opener has deleted it, with or without the block in its history.
            throw new WalFaultedException(
                $"Blob '{blob}' was deleted while a block was appended to it.", new WalBlobMissingException(blob));
        }

        var wasStored = outcome is AppendOutcome.PositionMoved or AppendOutcome.Sealed
            && await IsThereAsync(position, block, cancellationToken).ConfigureAwait(false);
        return (wasStored ? AppendOutcome.Appended : outcome, calls == 1);

        async Task<AppendOutcome> SendAsync(CancellationToken token)
        {
            calls++;
            try
            {
                return await blobs.AppendAsync(blob, position, block, token).ConfigureAwait(false);
            }
            catch (WalAppendRefusedException refusal) when (calls > 1)
            {
                // An earlier call may have stored the block, or may still do so.
                throw new WalStorageUncertainException("append a block", refusal.InnerException);
            }
        }
    }

    private Task<bool> IsThereAsync(long position, ReadOnlyMemory<byte> block, CancellationToken cancellationToken) => retry.RunAsync(
        "read a block back",
        async token =>
        {
            var found = new byte[block.Length];
            try
            {
                var read = await blobs.ReadAsync(blob, position, found, token).ConfigureAwait(false);
                return read == found.Length && block.Span.SequenceEqual(found);
            }
            catch (WalBlobMissingException failure)
            {
                // A later opener may have deleted it, with or without the block in its history.
                throw new WalFaultedException($"Blob '{blob}' was deleted while a block was appended to it.", failure);
            }
        },
        cancellationToken);
}
