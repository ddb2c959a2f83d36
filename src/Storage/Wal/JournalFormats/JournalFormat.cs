using System.Buffers.Binary;
using System.Globalization;
using System.Text;
using Baton.Core.Log.Wal;

namespace Baton.Storage.Wal.JournalFormats;

/// <summary>What an entry of a journal holds.</summary>
internal enum JournalEntryKind : byte
{
    /// <summary>A batch of the channel's log.</summary>
    Batch = 1,

    /// <summary>The channel's state as of <see cref="JournalEntry.LastLsn"/>. It saves a successor reads, and is never needed.</summary>
    State = 2,

    /// <summary>The <see cref="BatchOutline"/>s of consecutive batches. Only inside an incremental checkpoint.</summary>
    Outlines = 3,
}

/// <summary>One entry of a journal.</summary>
/// <param name="Kind">What it holds.</param>
/// <param name="Channel">The channel.</param>
/// <param name="Term">The term at which it is written.</param>
/// <param name="FirstLsn">Of a batch, its first LSN. Of a state, the first LSN that the channel's own log may lack.</param>
/// <param name="LastLsn">The last LSN that it covers.</param>
/// <param name="Body">The batch or the state.</param>
internal sealed record JournalEntry(
    JournalEntryKind Kind, string Channel, long Term, long FirstLsn, long LastLsn, ReadOnlyMemory<byte> Body)
{
    /// <summary>An incremental checkpoint passes for the state of a channel that cannot exist.</summary>
    public const string CheckpointName = "/";

    public bool IsCheckpoint => Channel is CheckpointName;
}

/// <summary>A block as it was read. Bodies are slices of it.</summary>
internal sealed record JournalBlock(long Number, IReadOnlyList<JournalEntry> Entries);

/// <summary>
/// A journal's blobs, as docs/design/formats.md describes them. Segment headers and the framing of blocks are those of any log.
/// </summary>
internal static class JournalFormat
{
    public const string Folder = "__journals/";

    /// <summary>Enough for the headers of a block and of one entry.</summary>
    public const int HeaderRoomBytes = 1024;

    /// <summary>The largest body.</summary>
    public const int MaxBodyBytes = WalBatchCodec.MaxSizeBytes - HeaderRoomBytes;

    /// <summary>Where the body of a block's summary begins.</summary>
    public const int SummaryOffset = WalBatchCodec.HeaderSizeBytes + FixedBytes;

    private const int FixedBytes = 1 + (3 * sizeof(long)) + sizeof(ushort) + sizeof(int);
    private const int EmptySummaryBytes = sizeof(long) + sizeof(uint);

    public static WalBatchForm<JournalBlock> Blocks { get; } =
        new(static (bytes, _) => Decode(bytes), static b => b.Number, static b => b.Number)
        {
            EndsWithin = static (bytes, number) => DamagedBlock.Of(bytes, number) is not null,
        };

    /// <summary>The name that stands in a channel's place in blob names and segment headers.</summary>
    public static string NameOf(long journal) => string.Create(CultureInfo.InvariantCulture, $"{Folder}{journal}");

    /// <summary>The segment's number stands in a term's place, and its blocks are numbered in place of LSNs.</summary>
    public static WalSegment Segment(long number) => new(number, FirstLsn: 1);

    public static (long Journal, long Segment)? ParseBlobName(string blob) =>
        blob[Folder.Length..].Split('/', '-') is [var id, var number, _]
        && long.TryParse(id, NumberStyles.None, CultureInfo.InvariantCulture, out var journal)
        && long.TryParse(number, NumberStyles.None, CultureInfo.InvariantCulture, out var segment)
            ? (journal, segment)
            : null;

    /// <summary>What an entry adds to a block, its part of the summary included.</summary>
    public static int SizeOf(JournalEntry entry) => (2 * HeaderSizeOf(entry)) + entry.Body.Length;

    public static int SizeOf(IEnumerable<JournalEntry> entries) => SummaryOffset + EmptySummaryBytes + entries.Sum(SizeOf);

    /// <summary>An entry's size without its part of a summary.</summary>
    public static int PlainSizeOf(JournalEntry entry) => HeaderSizeOf(entry) + entry.Body.Length;

    /// <summary>The incremental checkpoint that holds these entries.</summary>
    public static JournalEntry Checkpoint(IReadOnlyList<JournalEntry> entries)
    {
        var (body, at) = (new byte[entries.Sum(PlainSizeOf)], 0);
        foreach (var entry in entries)
        {
            at += WriteHeader(body.AsSpan(at), entry, entry.Body.Length);
            entry.Body.CopyTo(body.AsMemory(at));
            at += entry.Body.Length;
        }

        return new JournalEntry(JournalEntryKind.State, JournalEntry.CheckpointName, 0, 0, 0, body);
    }

    /// <summary>The range of the last entries of the block that ends at <paramref name="end"/>.</summary>
    public static JournalRange RangeOf(IReadOnlyList<JournalEntry> entries, JournalPlace end)
    {
        Span<byte> header = stackalloc byte[HeaderRoomBytes];
        var (crc, length) = (Crc32C.Start, entries.Sum(PlainSizeOf));
        foreach (var entry in entries)
        {
            crc = Crc32C.Update(Crc32C.Update(crc, header[..WriteHeader(header, entry, entry.Body.Length)]), entry.Body.Span);
        }

        return new JournalRange(end.Segment, end.Offset - length, length, Crc32C.Finish(crc));
    }

    /// <summary>The entries of a range, with its checkpoint unpacked; null if one is malformed.</summary>
    public static List<JournalEntry>? ReadRange(ReadOnlyMemory<byte> bytes) => ReadEntries(bytes) switch
    {
        [{ IsCheckpoint: true } checkpoint, .. var states] => ReadEntries(checkpoint.Body)?.Concat(states).ToList(),
        var states => states,
    };

    /// <summary>Writes a block into <paramref name="block"/>, which has exactly its size.</summary>
    public static void Encode(Span<byte> block, long number, IReadOnlyList<JournalEntry> entries)
    {
        // The summary passes for the state of a channel without a name.
        var summary = block.Slice(SummaryOffset, EmptySummaryBytes + entries.Sum(HeaderSizeOf));
        WriteHeader(block[WalBatchCodec.HeaderSizeBytes..], new(JournalEntryKind.State, "", summary.Length, 0, 0, default), summary.Length);
        BinaryPrimitives.WriteInt64LittleEndian(summary, number);
        var headers = summary[sizeof(long)..];
        var rest = block[(SummaryOffset + summary.Length)..];
        foreach (var entry in entries)
        {
            var headerBytes = WriteHeader(rest, entry, entry.Body.Length);
            rest[..headerBytes].CopyTo(headers);
            entry.Body.Span.CopyTo(rest[headerBytes..]);
            headers = headers[headerBytes..];
            rest = rest[(headerBytes + entry.Body.Length)..];
        }

        BinaryPrimitives.WriteUInt32LittleEndian(headers, Crc32C.Compute(summary[..^sizeof(uint)]));
        WalBatchCodec.WriteHeader(block, number, count: 1);
    }

    /// <summary>Where the summary of a damaged block may end. Its length is stored twice.</summary>
    public static IEnumerable<int> SummaryEnds(ReadOnlySpan<byte> block)
    {
        var header = block[WalBatchCodec.HeaderSizeBytes..];
        var room = block.Length - SummaryOffset;
        int[] lengths = [BinaryPrimitives.ReadInt32LittleEndian(header[1..]), BinaryPrimitives.ReadInt32LittleEndian(header[27..])];
        return lengths.Distinct().Where(length => length >= EmptySummaryBytes && length <= room).Select(length => SummaryOffset + length);
    }

    /// <summary>The entries that fill <paramref name="bytes"/>, without a summary; null if one is malformed.</summary>
    public static List<JournalEntry>? ReadEntries(ReadOnlyMemory<byte> bytes)
    {
        var entries = new List<JournalEntry>();
        while (ReadEntry(bytes.Span, bytes, out var headerBytes) is { } entry)
        {
            bytes = bytes[(headerBytes + entry.Body.Length)..];
            if (entry.Channel.Length > 0)
            {
                entries.Add(entry);
            }
        }

        return bytes.IsEmpty ? entries : null;
    }

    /// <summary>The entry with which <paramref name="bytes"/> begin, by either copy of its header; null if it is malformed.</summary>
    public static JournalEntry? ReadEntry(ReadOnlySpan<byte> header, ReadOnlyMemory<byte> bytes, out int headerBytes)
    {
        headerBytes = FixedBytes + (header.Length < FixedBytes ? 0 : BinaryPrimitives.ReadUInt16LittleEndian(header[25..]));
        var bodyBytes = headerBytes > header.Length ? uint.MaxValue : BinaryPrimitives.ReadUInt32LittleEndian(header[27..]);
        return headerBytes + bodyBytes > bytes.Length || !Enum.IsDefined((JournalEntryKind)header[0])
            ? null
            : new JournalEntry(
                (JournalEntryKind)header[0],
                Encoding.UTF8.GetString(header[FixedBytes..headerBytes]),
                BinaryPrimitives.ReadInt64LittleEndian(header[1..]),
                BinaryPrimitives.ReadInt64LittleEndian(header[9..]),
                BinaryPrimitives.ReadInt64LittleEndian(header[17..]),
                bytes.Slice(headerBytes, (int)bodyBytes));
    }

    private static int HeaderSizeOf(JournalEntry entry) => FixedBytes + Encoding.UTF8.GetByteCount(entry.Channel);

    private static int WriteHeader(Span<byte> target, JournalEntry entry, int bodyBytes)
    {
        var nameBytes = Encoding.UTF8.GetBytes(entry.Channel, target[FixedBytes..]);
        target[0] = (byte)entry.Kind;
        BinaryPrimitives.WriteInt64LittleEndian(target[1..], entry.Term);
        BinaryPrimitives.WriteInt64LittleEndian(target[9..], entry.FirstLsn);
        BinaryPrimitives.WriteInt64LittleEndian(target[17..], entry.LastLsn);
        BinaryPrimitives.WriteUInt16LittleEndian(target[25..], (ushort)nameBytes);
        BinaryPrimitives.WriteInt32LittleEndian(target[27..], bodyBytes);
        return FixedBytes + nameBytes;
    }

    /// <exception cref="WalFormatException">It is not one whole, undamaged block.</exception>
    private static JournalBlock Decode(ReadOnlyMemory<byte> block) => new(
        WalBatchCodec.Verify(block.Span),
        ReadEntries(block[WalBatchCodec.HeaderSizeBytes..])
            ?? throw new WalFormatException(0, "a journal entry is of an unknown kind, or longer than its block"));
}
