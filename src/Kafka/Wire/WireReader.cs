using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using System.Text;

namespace Baton.Kafka.Wire;

/// <summary>
/// Reads numbers and parts of a buffer, which it copies nothing of. Whatever is not there, or too long, is a
/// <see cref="KafkaFormatException"/>.
/// </summary>
internal sealed class WireReader(ReadOnlyMemory<byte> bytes, KafkaError error)
{
    /// <summary>Refuses what is no UTF-8: two texts of other bytes must not become one.</summary>
    private static readonly UTF8Encoding Strict = new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);

    private ReadOnlyMemory<byte> _left = bytes;

    /// <summary>Bytes that are left.</summary>
    public int Left => _left.Length;

    /// <summary>The next <paramref name="count"/> bytes.</summary>
    public ReadOnlyMemory<byte> Take(long count)
    {
        if (count < 0 || count > _left.Length)
        {
            throw Wrong($"a field claims {count} bytes, but {_left.Length} are left");
        }

        var taken = _left[..(int)count];
        _left = _left[(int)count..];
        return taken;
    }

    public byte Byte() => Take(sizeof(byte)).Span[0];

    public short Int16() => BinaryPrimitives.ReadInt16BigEndian(Take(sizeof(short)).Span);

    public int Int32() => BinaryPrimitives.ReadInt32BigEndian(Take(sizeof(int)).Span);

    public long Int64() => BinaryPrimitives.ReadInt64BigEndian(Take(sizeof(long)).Span);

    /// <summary>A number in groups of seven bits, the lowest first.</summary>
    public ulong Varint()
    {
        var taken = ReadVarint(_left.Span, out var value);
        _left = taken > 0 ? _left[taken..] : throw Wrong("a varint is truncated or too long");
        return value;
    }

    /// <summary>The same for numbers that may be negative.</summary>
    public long ZigZag() => Signed(Varint());

    /// <summary>How many bytes the number takes with which <paramref name="bytes"/> begin; 0 where it does not end.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static int ReadVarint(ReadOnlySpan<byte> bytes, out ulong value)
    {
        value = 0;
        for (var i = 0; i < bytes.Length && i < 10; i++)
        {
            value |= (ulong)(bytes[i] & 0x7F) << (7 * i);
            if (bytes[i] < 0x80)
            {
                return i + 1;
            }
        }

        return 0;
    }

    /// <summary>0, 1, 2, 3 stand for 0, −1, 1, −2.</summary>
    public static long Signed(ulong value) => (long)(value >> 1) ^ -(long)(value & 1);

    public string Text(ReadOnlyMemory<byte> text)
    {
        try
        {
            return Strict.GetString(text.Span);
        }
        catch (DecoderFallbackException)
        {
            throw Wrong("a string is not UTF-8");
        }
    }

    public KafkaFormatException Wrong(string what) => new(error, what);
}
