using System.Runtime.InteropServices;

namespace Baton.Core.Log.Wal;

/// <summary>What a batch holds, found without building its records: enough to keep it, to cut it and to compare it.</summary>
/// <param name="FirstLsn">LSN with which it begins.</param>
/// <param name="LastLsn">LSN of its last record.</param>
/// <param name="LastRecordCrc"><see cref="WalRecordChecksum"/> of its last record.</param>
[StructLayout(LayoutKind.Auto)]
public readonly record struct WalBatchExtent(long FirstLsn, long LastLsn, uint LastRecordCrc)
{
    /// <summary>Checks length, CRC, count and that the records' lengths fill the batch exactly. What is in the records is not looked at: the CRC says that it is what was written.</summary>
    /// <exception cref="WalFormatException">It is not one whole, undamaged batch.</exception>
    public static WalBatchExtent Of(ReadOnlySpan<byte> batch)
    {
        var reader = WalBatchCodec.Open(batch, out var firstLsn, out var count);
        var record = ReadOnlySpan<byte>.Empty;
        for (var left = count; left > 0;)
        {
            left -= WalBatchCodec.Pass(ref reader, left, out record);
        }

        return reader.Left == 0
            ? new WalBatchExtent(firstLsn, firstLsn + count - 1, Crc32C.Compute(record))
            : throw reader.Wrong($"{reader.Left} bytes follow the last record");
    }

    /// <summary>The <see cref="LastRecordCrc"/> of a batch that this process has just encoded, and need not verify.</summary>
    public static uint LastRecordCrcOfOwn(ReadOnlySpan<byte> batch)
    {
        var reader = new WireReader(batch[WalBatchCodec.HeaderSizeBytes..], WalBatchCodec.HeaderSizeBytes);
        var record = ReadOnlySpan<byte>.Empty;
        while (reader.Left > 0)
        {
            WalBatchCodec.Pass(ref reader, long.MaxValue, out record);
        }

        return Crc32C.Compute(record);
    }

    /// <summary><see cref="WalRecordChecksum"/> of the record of a batch that holds an LSN.</summary>
    /// <exception cref="WalFormatException">It is not one whole, undamaged batch.</exception>
    /// <exception cref="ArgumentOutOfRangeException">The batch has no such record.</exception>
    public static uint RecordCrc(ReadOnlySpan<byte> batch, long lsn)
    {
        var reader = WalBatchCodec.Open(batch, out var firstLsn, out var count);
        ArgumentOutOfRangeException.ThrowIfLessThan(lsn, firstLsn);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(lsn, firstLsn + count - 1);
        ReadOnlySpan<byte> record;
        var next = firstLsn;
        do
        {
            next += WalBatchCodec.Pass(ref reader, firstLsn + count - next, out record);
        }
        while (next <= lsn);
        return Crc32C.Compute(record);
    }

    /// <summary>
    /// The last LSN, at or below <paramref name="lsn"/>, with which a record of the batch ends; the one before the batch where there is
    /// none.
    /// </summary>
    /// <exception cref="WalFormatException">It is not one whole, undamaged batch.</exception>
    public static long LastWhole(ReadOnlySpan<byte> batch, long lsn)
    {
        var reader = WalBatchCodec.Open(batch, out var firstLsn, out var count);
        var last = firstLsn - 1;
        while (last < firstLsn + count - 1)
        {
            var next = last + WalBatchCodec.Pass(ref reader, firstLsn + count - 1 - last, out _);
            if (next > lsn)
            {
                break;
            }

            last = next;
        }

        return last;
    }

    /// <summary>The records of <paramref name="fromLsn"/> to <paramref name="throughLsn"/> as a batch of their own.</summary>
    /// <exception cref="WalFormatException">It is not one whole, undamaged batch.</exception>
    /// <exception cref="ArgumentOutOfRangeException">The batch does not hold them, or a record of it would have to be cut.</exception>
    public static byte[] Cut(ReadOnlySpan<byte> batch, long fromLsn, long throughLsn)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(throughLsn, fromLsn);
        var reader = WalBatchCodec.Open(batch, out var firstLsn, out var count);
        var end = firstLsn + count;
        ArgumentOutOfRangeException.ThrowIfLessThan(fromLsn, firstLsn);
        ArgumentOutOfRangeException.ThrowIfGreaterThanOrEqual(throughLsn, end);
        PassTo(ref reader, firstLsn, fromLsn, end);
        var start = reader.Position;
        PassTo(ref reader, fromLsn, throughLsn + 1, end);
        var cut = new byte[WalBatchCodec.HeaderSizeBytes + reader.Position - start];
        batch[start..reader.Position].CopyTo(cut.AsSpan(WalBatchCodec.HeaderSizeBytes));
        WalBatchCodec.WriteHeader(cut, fromLsn, throughLsn - fromLsn + 1);
        return cut;
    }

    private static void PassTo(ref WireReader reader, long next, long lsn, long end)
    {
        while (next < lsn)
        {
            next += WalBatchCodec.Pass(ref reader, end - next, out _);
        }

        if (next != lsn)
        {
            throw new ArgumentOutOfRangeException(nameof(lsn), lsn, "This LSN is inside a record, and a record cannot be split.");
        }
    }
}
