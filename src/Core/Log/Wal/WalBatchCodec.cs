using System.Buffers;
using System.Buffers.Binary;

namespace Baton.Core.Log.Wal;

/// <summary>Records that were written by one call, and so are in the log all or not at all.</summary>
/// <param name="FirstLsn">LSN of the first; the others follow without a gap.</param>
/// <param name="Records">The records, at least one.</param>
public sealed record WalBatch(long FirstLsn, IReadOnlyList<WalRecord> Records)
{
    /// <summary>LSN of the last record.</summary>
    public long LastLsn { get; } = FirstLsn + Records.Sum(r => r.Positions) - 1;

    /// <summary>The records with their LSNs.</summary>
    public IEnumerable<(long Lsn, WalRecord Record)> Entries
    {
        get
        {
            var lsn = FirstLsn - 1;
            foreach (var record in Records)
            {
                lsn += record.Positions;
                yield return (lsn, record);
            }
        }
    }
}

/// <summary>Batches as bytes: docs/design/formats.md, "Batch".</summary>
public static class WalBatchCodec
{
    /// <summary>Bytes before the first record: length, CRC, first LSN, count.</summary>
    public const int HeaderSizeBytes = 20;

    /// <summary>No batch is longer; a length above it is garbage, not a reason to ask for memory.</summary>
    public const int MaxSizeBytes = 32 * 1024 * 1024;

    /// <summary>Bytes at the start that say how long the batch is and what its checksum is.</summary>
    public const int PrefixSizeBytes = 8;

    /// <summary>The shortest record: its length, type, flags, time tick and an empty payload's length.</summary>
    public const int MinRecordSizeBytes = 13;

    /// <summary>The count of a batch with a gap that does not fit the field: the records' positions must be added up.</summary>
    private const uint CountTooLarge = 0;

    /// <summary>Bytes that <see cref="AppendRecord"/> adds to a batch.</summary>
    /// <exception cref="ArgumentException">A text in it is no valid Unicode.</exception>
    public static int RecordSize(WalRecord record)
    {
        ArgumentNullException.ThrowIfNull(record);
        return WireWriter.BytesSize(WalRecordCodec.Size(record));
    }

    /// <summary>Adds one record, with its length, to a batch that is being filled.</summary>
    /// <exception cref="ArgumentException">A text in it is no valid Unicode.</exception>
    public static void AppendRecord(IBufferWriter<byte> output, WalRecord record)
    {
        ArgumentNullException.ThrowIfNull(output);
        ArgumentNullException.ThrowIfNull(record);
        var size = WalRecordCodec.Size(record);
        var total = WireWriter.BytesSize(size);
        var writer = new WireWriter(output.GetSpan(total)[..total]);
        writer.Varint((ulong)size);
        WalRecordCodec.Write(ref writer, record);
        output.Advance(total);
    }

    /// <summary>Completes a batch whose records already stand behind the room for its header.</summary>
    /// <param name="batch">The whole batch.</param>
    /// <param name="firstLsn">LSN of its first record.</param>
    /// <param name="count">How many LSNs its records take.</param>
    public static void WriteHeader(Span<byte> batch, long firstLsn, long count)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(firstLsn, 1);
        ArgumentOutOfRangeException.ThrowIfLessThan(count, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(batch.Length, MaxSizeBytes, nameof(batch));
        BinaryPrimitives.WriteUInt32LittleEndian(batch, (uint)(batch.Length - PrefixSizeBytes));
        BinaryPrimitives.WriteInt64LittleEndian(batch[8..], firstLsn);
        BinaryPrimitives.WriteUInt32LittleEndian(batch[16..], count > uint.MaxValue ? CountTooLarge : (uint)count);
        BinaryPrimitives.WriteUInt32LittleEndian(batch[4..], Checksum(batch));
    }

    /// <summary>A whole batch.</summary>
    public static byte[] Encode(long firstLsn, IReadOnlyList<WalRecord> records)
    {
        ArgumentNullException.ThrowIfNull(records);
        var buffer = new ArrayBufferWriter<byte>();
        buffer.GetSpan(HeaderSizeBytes);
        buffer.Advance(HeaderSizeBytes);
        foreach (var record in records)
        {
            AppendRecord(buffer, record);
        }

        var batch = buffer.WrittenSpan.ToArray();
        WriteHeader(batch, firstLsn, records.Sum(r => r.Positions));
        return batch;
    }

    /// <summary>Bytes of the whole batch that begins with <paramref name="start"/>, of which four bytes are enough.</summary>
    /// <exception cref="WalFormatException">No batch has that length.</exception>
    public static int SizeOf(ReadOnlySpan<byte> start)
    {
        var length = new WireReader(start, 0).UInt32("batch length");
        return length is >= HeaderSizeBytes - PrefixSizeBytes + MinRecordSizeBytes and <= MaxSizeBytes - PrefixSizeBytes
            ? (int)length + PrefixSizeBytes
            : throw new WalFormatException(0, $"batch length {length} is outside {HeaderSizeBytes - PrefixSizeBytes + MinRecordSizeBytes} to {MaxSizeBytes - PrefixSizeBytes}");
    }

    /// <summary>Checks the length and the CRC of exactly one batch, and returns its first LSN. Its records are not looked at.</summary>
    /// <exception cref="WalFormatException">It is not one whole, undamaged batch.</exception>
    public static long Verify(ReadOnlySpan<byte> batch)
    {
        Open(batch, out var firstLsn, out _);
        return firstLsn;
    }

    /// <summary>Decodes exactly one batch. Payloads are slices of <paramref name="batch"/>, not copies.</summary>
    /// <exception cref="WalFormatException">It is not one whole, undamaged batch.</exception>
    public static WalBatch Decode(ReadOnlyMemory<byte> batch)
    {
        var reader = Open(batch.Span, out var firstLsn, out var count);
        var records = new List<WalRecord>((int)Math.Min(count, reader.Left / MinRecordSizeBytes));
        for (var left = count; left > 0; left -= records[^1].Positions)
        {
            var length = reader.Bytes("record").Length;
            var record = WalRecordCodec.Read(batch.Slice(reader.Position - length, length), reader.Position - length);
            records.Add(record.Positions <= left ? record : throw TooMany(reader, record.Positions, left));
        }

        return reader.Left == 0 ? new WalBatch(firstLsn, records) : throw reader.Wrong($"{reader.Left} bytes follow the last record");
    }

    /// <summary>
    /// The records of a batch that is known to be whole, from the one that holds <paramref name="fromLsn"/>, with their LSNs. It computes
    /// no CRC, and decodes only what is enumerated. Payloads are slices of <paramref name="batch"/>.
    /// </summary>
    /// <exception cref="WalFormatException">A record cannot be read.</exception>
    public static IEnumerable<(long Lsn, WalRecord Record)> RecordsFrom(ReadOnlyMemory<byte> batch, long fromLsn)
    {
        var lsn = BinaryPrimitives.ReadInt64LittleEndian(batch.Span[PrefixSizeBytes..]) - 1;
        for (var end = HeaderSizeBytes; end < batch.Length;)
        {
            var reader = new WireReader(batch.Span[end..], end);
            lsn += Pass(ref reader, long.MaxValue, out var record);
            end = reader.Offset;
            var start = end - record.Length;
            if (lsn >= fromLsn)
            {
                yield return (lsn, WalRecordCodec.Read(batch[start..end], start));
            }
        }
    }

    /// <summary>How many LSNs a whole batch takes; 0 where it cannot be a batch. The checksum is not verified.</summary>
    /// <exception cref="WalFormatException">The records had to be added up, and cannot be read.</exception>
    public static long PositionsOf(ReadOnlySpan<byte> batch)
    {
        long count = BinaryPrimitives.ReadUInt32LittleEndian(batch[16..]);
        if (count != CountTooLarge)
        {
            return count;
        }

        var reader = new WireReader(batch[HeaderSizeBytes..], HeaderSizeBytes);
        while (reader.Left > 0)
        {
            count += Pass(ref reader, long.MaxValue - count, out _);
        }

        return count > uint.MaxValue ? count : 0;
    }

    /// <summary>A reader at the first record of a batch whose length, CRC and count are right.</summary>
    internal static WireReader Open(ReadOnlySpan<byte> batch, out long firstLsn, out long count)
    {
        var reader = new WireReader(batch, 0);
        var size = SizeOf(batch);
        if (size != batch.Length)
        {
            throw new WalFormatException(0, $"batch is {size} bytes long, but {batch.Length} are available");
        }

        reader.Take(sizeof(uint), "batch length");
        var checksum = reader.UInt32("CRC");
        var actual = Checksum(batch);
        if (checksum != actual)
        {
            throw new WalFormatException(4, $"CRC is {actual:X8}, the batch says {checksum:X8}");
        }

        firstLsn = reader.Int64("first LSN");
        reader.Take(sizeof(uint), "record count");
        count = PositionsOf(batch);
        return firstLsn < 1 || count < 1 || firstLsn > long.MaxValue - count
            ? throw new WalFormatException(8, $"first LSN {firstLsn} with {count} positions is not valid for a batch")
            : reader;
    }

    /// <summary>Passes a record; returns how many LSNs it takes.</summary>
    /// <param name="reader">A reader at a record.</param>
    /// <param name="left">LSNs of the batch that are left.</param>
    /// <param name="record">The record's bytes, without their length.</param>
    internal static long Pass(scoped ref WireReader reader, long left, out ReadOnlySpan<byte> record)
    {
        record = reader.Bytes("record");
        return WalRecordCodec.TryReadPositions(record, out var positions) && positions <= left
            ? positions
            : throw TooMany(reader, positions, left);
    }

    private static WalFormatException TooMany(WireReader reader, long positions, long left) =>
        reader.Wrong($"a record takes {positions} positions where the batch has {left} left");

    /// <summary>The checksum of <paramref name="batch"/> with <paramref name="length"/> for its length field: over everything but the checksum's own four bytes.</summary>
    internal static uint Checksum(ReadOnlySpan<byte> length, ReadOnlySpan<byte> batch) => Crc32C.Finish(Crc32C.Update(Crc32C.Update(Crc32C.Start, length), batch[PrefixSizeBytes..]));

    private static uint Checksum(ReadOnlySpan<byte> batch) => Checksum(batch[..sizeof(uint)], batch);
}
