using System.Runtime.CompilerServices;
using Baton.Kafka.Wire;

namespace Baton.Kafka.Records;

/// <summary>
/// Goes through the records of a batch and makes nothing of them. One that no consumer can read would stop them all, for as long as it is
/// in the log.
/// </summary>
internal static class RecordCheck
{
    /// <summary>Whether <paramref name="bytes"/> are <paramref name="count"/> records at the offsets from 0, and nothing else.</summary>
    public static bool AreWhole(ReadOnlySpan<byte> bytes, int count)
    {
        for (var offset = 0; offset < count; offset++)
        {
            if (!TryNumber(ref bytes, out var length) || length < 1 || length > bytes.Length || !IsWhole(bytes[1..(int)length], offset))
            {
                return false;
            }

            bytes = bytes[(int)length..];
        }

        return bytes.IsEmpty;
    }

    // Behind its attributes: time, offset, key, value, headers.
    private static bool IsWhole(ReadOnlySpan<byte> record, int offset)
    {
        if (!TryNumber(ref record, out _) || !TryNumber(ref record, out var delta) || delta != offset
            || !TrySkip(ref record, least: -1) || !TrySkip(ref record, least: -1) || !TryNumber(ref record, out var headers))
        {
            return false;
        }

        while (headers > 0 && TrySkip(ref record, least: 0) && TrySkip(ref record, least: -1))
        {
            headers--;
        }

        return headers == 0 && record.IsEmpty;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static bool TrySkip(ref ReadOnlySpan<byte> bytes, int least)
    {
        if (!TryNumber(ref bytes, out var length) || length < least || length > bytes.Length)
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
