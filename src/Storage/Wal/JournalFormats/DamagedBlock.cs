using System.Buffers.Binary;
using Baton.Core.Log.Wal;

namespace Baton.Storage.Wal.JournalFormats;

/// <summary>What is still certain about a journal block that fails its CRC.</summary>
/// <remarks>
/// Every entry's header is in the block twice. Either the summary verifies, and then each batch is judged by its own CRC. Or the block
/// verifies once the summary is made anew from the entries. As in <c>WalResume</c>, payloads are never searched for blocks.
/// </remarks>
/// <param name="SizeBytes">Where the next block begins.</param>
/// <param name="Entries">Its entries, with an empty body where that cannot be trusted. Null if they are not known.</param>
internal sealed record DamagedBlock(int SizeBytes, IReadOnlyList<JournalEntry>? Entries)
{
    /// <summary>Block <paramref name="number"/>, with which <paramref name="bytes"/> begin; null if its end is not among them.</summary>
    public static DamagedBlock? Of(ReadOnlyMemory<byte> bytes, long number)
    {
        if (bytes.Length < JournalFormat.SummaryOffset)
        {
            return null;
        }

        var size = BinaryPrimitives.ReadUInt32LittleEndian(bytes.Span) + (long)WalBatchCodec.PrefixSizeBytes;
        var block = size >= JournalFormat.SummaryOffset && size <= bytes.Length ? bytes[..(int)size] : default;
        foreach (var end in JournalFormat.SummaryEnds(bytes.Span))
        {
            if ((BySummary(bytes, number, end) ?? ByEntries(block, number, end)) is { } known)
            {
                return known;
            }
        }

        return HasNumber(block.Span, number) && HasNumber(bytes.Span[block.Length..], number + 1) ? new(block.Length, null) : null;
    }

    private static bool HasNumber(ReadOnlySpan<byte> block, long number) => block.Length >= WalBatchCodec.HeaderSizeBytes
        && BinaryPrimitives.ReadInt64LittleEndian(block[WalBatchCodec.PrefixSizeBytes..]) == number;

    private static DamagedBlock? BySummary(ReadOnlyMemory<byte> bytes, long number, int summaryEnd)
    {
        var summary = bytes.Span[JournalFormat.SummaryOffset..summaryEnd];
        if (BinaryPrimitives.ReadInt64LittleEndian(summary) != number
            || BinaryPrimitives.ReadUInt32LittleEndian(summary[^sizeof(uint)..]) != Crc32C.Compute(summary[..^sizeof(uint)]))
        {
            return null;
        }

        var (entries, at) = (new List<JournalEntry>(), summaryEnd);
        for (var headers = summary[sizeof(long)..^sizeof(uint)]; !headers.IsEmpty;)
        {
            if (JournalFormat.ReadEntry(headers, bytes[at..], out var headerBytes) is not { } entry)
            {
                return null;
            }

            entries.Add(IsWholeBatch(entry) ? entry : entry with { Body = default });
            headers = headers[headerBytes..];
            at += headerBytes + entry.Body.Length;
        }

        return new DamagedBlock(at, entries);
    }

    private static DamagedBlock? ByEntries(ReadOnlyMemory<byte> block, long number, int summaryEnd)
    {
        if (summaryEnd > block.Length || JournalFormat.ReadEntries(block[summaryEnd..]) is not { } entries
            || JournalFormat.SizeOf(entries) != block.Length)
        {
            return null;
        }

        var encoded = new byte[block.Length];
        JournalFormat.Encode(encoded, number, entries);
        return block.Span.StartsWith(encoded.AsSpan(0, WalBatchCodec.PrefixSizeBytes)) ? new DamagedBlock(block.Length, entries) : null;
    }

    private static bool IsWholeBatch(JournalEntry entry)
    {
        try
        {
            return entry.Kind == JournalEntryKind.Batch && WalBatchCodec.Verify(entry.Body.Span) == entry.FirstLsn;
        }
        catch (WalFormatException)
        {
            return false;
        }
    }
}
