using System.Runtime.InteropServices;
using Baton.Core.Log.Wal;
using Baton.Storage.Disks;
using static System.Buffers.Binary.BinaryPrimitives;

namespace Baton.Storage.Replicas;

/// <summary>Where a batch is stored, and its last record. The index has one for each batch, so it is small and has no reference.</summary>
[StructLayout(LayoutKind.Auto)]
internal readonly record struct StoredBatch(long LastLsn, long Term, uint Crc, int File = 0, int Offset = 0, int Length = 0)
{
    public LogPosition Last => new(LastLsn, Term, Crc);
}

/// <summary>
/// An entry of a block's directory: a batch, or with a length of 0 the range that a replica holds. A range from LSN 0 deletes the replica.
/// </summary>
[StructLayout(LayoutKind.Auto)]
internal readonly record struct BlockEntry(string Channel, long FirstLsn, StoredBatch Batch);

/// <summary>One file of the store, and its format: docs/design/formats.md, "Replica".</summary>
internal sealed class BlockFile(IReplicaDisk disk, int number)
{
    private const int HeaderBytes = 12;
    private const int BlockHeaderBytes = 12;
    private const int MaxDirectoryBytes = 64 * 1024 * 1024;
    private const int MaxEraseBytes = 256 * 1024;

    // The entries of all blocks, until the file is sealed.
    private List<BlockEntry> _entries = [];

    public int Number => number;

    public int Length { get; private set; }

    /// <summary>What sealing will add to <see cref="Length"/>, at most.</summary>
    public int SummaryBytes { get; private set; }

    /// <summary>Batches that were written to it. This and the next two change under the store's index lock.</summary>
    public int Batches { get; set; }

    /// <summary>Those that a replica still holds.</summary>
    public int LiveBatches { get; set; }

    /// <summary>Ranges that no replica holds, and that are not known to be erased.</summary>
    public Queue<(int Offset, int Length)> Garbage { get; } = new();

    private static ReadOnlySpan<byte> Magic => "BATONRB1"u8;

    /// <summary>The most that a block takes beside its batches.</summary>
    public static int OverheadOf(IEnumerable<BlockEntry> entries) =>
        HeaderBytes + BlockHeaderBytes + entries.Sum(entry => 38 + System.Text.Encoding.UTF8.GetByteCount(entry.Channel));

    /// <summary>Reads the directories up to the first that is torn or corrupt. Batches are checked when they are read.</summary>
    public List<BlockEntry> Load(long length)
    {
        Length = (int)Math.Min(length, int.MaxValue);
        var (entries, header) = (new List<BlockEntry>(), Read(0, HeaderBytes));
        var offset = header.AsSpan().StartsWith(Magic) ? Math.Clamp(ReadInt32LittleEndian(header.AsSpan(Magic.Length)), 0, Length) : Length;
        while (offset < Length && ReadBlock(offset, entries) is { } end)
        {
            offset = end;
        }

        Discard(offset, Length - offset);
        return entries;
    }

    /// <summary>Appends a block with one write, and fills in where its entries' batches are.</summary>
    public void Append(List<BlockEntry> entries, IEnumerable<ReadOnlyMemory<byte>> batches)
    {
        var end = Math.Max(Length, HeaderBytes) + BlockHeaderBytes;
        foreach (ref var entry in CollectionsMarshal.AsSpan(entries))
        {
            entry = entry with { Batch = entry.Batch with { File = number, Offset = end } };
            end += entry.Batch.Length;
        }

        WriteBlock(entries, [.. batches]);
        _entries.AddRange(entries);
        SummaryBytes += OverheadOf(entries);
    }

    /// <summary>Repeats all directories in a last block and points the header at it, so that loading need not visit each block.</summary>
    public void Seal()
    {
        var (entries, offset) = (_entries, Length);
        (_entries, SummaryBytes) = ([], 0);
        WriteBlock(entries, []);
        disk.Write(number, Magic.Length, [Header(offset).AsMemory(Magic.Length)]);
    }

    /// <summary>Adds a range to <see cref="Garbage"/>.</summary>
    public void Discard(int offset, int length)
    {
        for (; length > 0; offset += MaxEraseBytes, length -= MaxEraseBytes)
        {
            Garbage.Enqueue((offset, Math.Min(length, MaxEraseBytes)));
        }
    }

    /// <summary>Overwrites a range with zeros, unless an earlier process has done so.</summary>
    public void Erase(int offset, int length)
    {
        if (Read(offset, length).AsSpan().LastIndexOfAnyExcept((byte)0) is >= 0 and var last)
        {
            disk.Write(number, offset, [new byte[last + 1]]);
        }
    }

    private static byte[] Header(int firstBlock)
    {
        var header = new byte[HeaderBytes];
        Magic.CopyTo(header);
        WriteInt32LittleEndian(header.AsSpan(Magic.Length), firstBlock);
        return header;
    }

    private void WriteBlock(List<BlockEntry> entries, List<ReadOnlyMemory<byte>> batches)
    {
        using var stream = new MemoryStream();
        using var writer = new BinaryWriter(stream);
        foreach (var (channel, firstLsn, batch) in entries)
        {
            writer.Write(channel);
            writer.Write(firstLsn);
            writer.Write(batch.LastLsn);
            writer.Write(batch.Term);
            writer.Write(batch.Crc);
            writer.Write(batch.Offset);
            writer.Write(batch.Length);
        }

        var (header, directory) = (new byte[BlockHeaderBytes], stream.ToArray());
        WriteInt32LittleEndian(header, batches.Sum(batch => batch.Length));
        WriteInt32LittleEndian(header.AsSpan(4), directory.Length);
        WriteUInt32LittleEndian(header.AsSpan(8), Crc32C.Compute(directory));
        byte[] start = Length == 0 ? [.. Header(HeaderBytes), .. header] : header;
        ReadOnlyMemory<byte>[] pieces = [start, .. batches, directory];
        disk.Write(number, Length, pieces);
        Length += pieces.Sum(piece => piece.Length);
    }

    /// <returns>The block's end; null if it is torn or corrupt.</returns>
    private int? ReadBlock(int offset, List<BlockEntry> entries)
    {
        var header = Read(offset, BlockHeaderBytes);
        var directoryAt = (long)offset + BlockHeaderBytes + ReadUInt32LittleEndian(header);
        var length = ReadInt32LittleEndian(header.AsSpan(4));
        var directory = length is > 0 and <= MaxDirectoryBytes && directoryAt + length <= Length ? Read((int)directoryAt, length) : null;
        if (directory is null || Crc32C.Compute(directory) != ReadUInt32LittleEndian(header.AsSpan(8)))
        {
            return null;
        }

        var before = entries.Count;
        using var reader = new BinaryReader(new MemoryStream(directory));
        while (reader.BaseStream.Position < length)
        {
            entries.Add(new BlockEntry(
                reader.ReadString(),
                reader.ReadInt64(),
                new(reader.ReadInt64(), reader.ReadInt64(), reader.ReadUInt32(), number, reader.ReadInt32(), reader.ReadInt32())));
        }

        // Only the summary points backwards. After a crash in the middle of sealing, it follows the entries that it repeats.
        entries.RemoveRange(0, entries[before].Batch.Offset < offset ? before : 0);
        return (int)directoryAt + length;
    }

    private byte[] Read(int offset, int length)
    {
        var bytes = new byte[length];
        disk.Read(number, [(offset, bytes)]);
        return bytes;
    }
}
