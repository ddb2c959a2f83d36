using System.IO.Hashing;
using System.Runtime.CompilerServices;
using Baton.Core.Log.Producers;
using Baton.Kafka.Wire;

namespace Baton.Kafka.Records;

/// <summary>
/// Goes through the records of a batch and makes nothing of them. One that no consumer can read would stop them all, for as long as it is
/// in the log.
/// </summary>
internal static class RecordCheck
{
    /// <summary>Null unless <paramref name="bytes"/> are the batch's records at the offsets from 0, and nothing else.</summary>
    /// <param name="batch">The batch.</param>
    /// <param name="bytes">Its records, unpacked.</param>
    /// <param name="visit">Is given the index and the summary of each record.</param>
    /// <param name="digest">Is given each record from its offset on, which leaves out its timestamp.</param>
    public static RecordSummary? Summarize(RecordBatch batch, ReadOnlySpan<byte> bytes, Action<int, RecordSummary>? visit, XxHash3? digest)
    {
        var (count, first) = (batch.Count, batch.FirstTimestamp);
        var (min, max, hasNullKey) = (long.MaxValue, RecordSummary.NoTimestamp, false);
        for (var offset = 0; offset < count; offset++)
        {
            if (!TryNumber(ref bytes, out var length) || length < 1 || length > bytes.Length
                || !IsWhole(bytes[1..(int)length], out var delta, out var timeDelta, out var isKeyNull) || delta != offset)
            {
                return null;
            }

            var timestamp = first + timeDelta;
            var lowest = timestamp == RecordSummary.NoTimestamp ? long.MaxValue : timestamp;
            (min, max, hasNullKey) = (Math.Min(min, lowest), Math.Max(max, timestamp), hasNullKey | isKeyNull);
            visit?.Invoke(offset, new RecordSummary(lowest, timestamp, isKeyNull));
            digest?.Append(bytes[(1 + WireReader.ReadVarint(bytes[1..], out _))..(int)length]);
            bytes = bytes[(int)length..];
        }

        return bytes.IsEmpty ? new RecordSummary(min, max, hasNullKey) : null;
    }

    /// <summary>The offset delta of the last record of a batch that may be sparse; null unless all are whole and in order.</summary>
    public static int? LastDelta(RecordBatch batch, ReadOnlySpan<byte> bytes)
    {
        var last = -1L;
        for (var left = batch.Count; left > 0; left--)
        {
            if (!TryNumber(ref bytes, out var length) || length < 1 || length > bytes.Length
                || !IsWhole(bytes[1..(int)length], out var delta, out _, out _) || delta <= last)
            {
                return null;
            }

            last = delta;
            bytes = bytes[(int)length..];
        }

        return bytes.IsEmpty && last <= batch.LastOffsetDelta ? (int)last : null;
    }

    // Behind its attributes: time, offset, key, value, headers.
    private static bool IsWhole(ReadOnlySpan<byte> record, out long delta, out long timeDelta, out bool isKeyNull)
    {
        (delta, isKeyNull) = (0, false);
        if (!TryNumber(ref record, out timeDelta) || !TryNumber(ref record, out delta)
            || !TrySkip(ref record, least: -1, out isKeyNull) || !TrySkip(ref record, least: -1, out _)
            || !TryNumber(ref record, out var headers))
        {
            return false;
        }

        while (headers > 0 && TrySkip(ref record, least: 0, out _) && TrySkip(ref record, least: -1, out _))
        {
            headers--;
        }

        return headers == 0 && record.IsEmpty;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static bool TrySkip(ref ReadOnlySpan<byte> bytes, int least, out bool isNull)
    {
        var isNumber = TryNumber(ref bytes, out var length);
        isNull = length < 0;
        if (!isNumber || length < least || length > bytes.Length)
        {
            return false;
        }

        bytes = bytes[(int)Math.Max(length, 0)..];
        return true;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static bool TryNumber(ref ReadOnlySpan<byte> bytes, out long number)
    {
        var taken = WireReader.ReadVarint(bytes, out var value);
        number = WireReader.Signed(value);
        bytes = bytes[taken..];
        return taken > 0;
    }
}
