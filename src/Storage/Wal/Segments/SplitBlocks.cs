using System.Buffers.Binary;
using Baton.Core.Log.Wal;
using Baton.Storage.Wal.Calls;

namespace Baton.Storage.Wal.Segments;

/// <summary>
/// How a batch or a journal block above 4 MiB is cut into appends, and how readers recognize an incomplete one.
/// <para>
/// A block counts as torn only if it has the next LSN, the blob ends a multiple of 4 MiB after its start, and both its length and its
/// content reach further. Any other short block is damage.
/// </para>
/// </summary>
/// <remarks>
/// Its bytes are the same as if one call had written them. It begins with an append of its own, and each append but the last has exactly
/// 4 MiB. It counts once the last is stored. Until then it is <i>torn</i>. Nothing else is ever appended after a torn block.
/// <code>
/// between two appends …        the segment                         and so
/// a reader comes               ends in a torn block                the reader ends before it; a later one finds it whole
/// the writer dies or faults    the same                            the successor seals, and continues at the block's first LSN
/// a successor seals            the same, for ever                  a log's writer is fenced; a journal resends in its next segment
/// a flush is cut short         may end in a torn batch             the journal still has it; the next flush continues
/// the last append is late      is whole if that precedes the seal  as for any append in flight
/// the successor has listed it  is longer than its listed length    readers stop at its last LSN; the verifier accepts a torn rest
/// </code>
/// </remarks>
internal static class SplitBlocks
{
    private const int MaxBytes = AzureAppendBlobs.MaxBlockBytes;

    /// <summary>The appends of any bytes.</summary>
    public static IEnumerable<ReadOnlyMemory<byte>> Cut(ReadOnlyMemory<byte> bytes)
    {
        for (var at = 0; at < bytes.Length; at += MaxBytes)
        {
            yield return bytes.Slice(at, Math.Min(MaxBytes, bytes.Length - at));
        }
    }

    /// <summary>Runs of whole batches that fit one append, and each larger batch by itself.</summary>
    public static IEnumerable<ReadOnlyMemory<byte>> Runs(ReadOnlyMemory<byte> batches)
    {
        var start = 0;
        for (var at = 0; at < batches.Length;)
        {
            var end = at + WalBatchCodec.SizeOf(batches.Span[at..]);
            if (at > start && end - start > MaxBytes)
            {
                yield return batches[start..at];
                start = at;
            }

            at = end;
        }

        yield return batches[start..];
    }

    /// <summary>Whether the last bytes of a segment, which are fewer than their length field says, are a torn block.</summary>
    /// <param name="rest">The bytes.</param>
    /// <param name="lsn">The LSN that is expected there.</param>
    /// <param name="form">Finds the block's end without its length field, which may be what is damaged.</param>
    public static bool IsTorn<T>(ReadOnlyMemory<byte> rest, long lsn, WalBatchForm<T> form)
        where T : class =>
        rest.Length % MaxBytes == 0
        && BinaryPrimitives.ReadInt64LittleEndian(rest.Span[WalBatchCodec.PrefixSizeBytes..]) == lsn
        && !form.EndsWithin(rest, lsn);
}
