using Baton.Core.Runtime.Limits;
using Baton.Kafka.Wire;

namespace Baton.Kafka.Messages;

/// <summary>Reads the parts of a message in the form of its version. Texts are copied, bytes are not.</summary>
/// <param name="body">The message.</param>
/// <param name="version">Its version.</param>
/// <param name="isFlexible">Lengths are short, and tagged fields may follow each part.</param>
internal sealed class MessageReader(ReadOnlyMemory<byte> body, short version, bool isFlexible)
{
    /// <summary>Bounds <see cref="Elements"/>; null where only the message's bytes do.</summary>
    public Limit? ElementLimit { get; init; } = Caps.KafkaRequestElements;

    /// <summary>A null where the protocol allows none is read as empty.</summary>
    public bool ToleratesNull { get; init; }

    /// <summary>Elements of all lists so far.</summary>
    public long Elements { get; private set; }

    public WireReader Wire { get; } = new(body, KafkaError.InvalidRequest);

    public short Version => version;

    /// <summary>A text of at most 32,767 bytes.</summary>
    public string? Text(bool isNullable)
    {
        var length = isFlexible ? CompactLength() : Wire.Int16();
        return length > short.MaxValue ? throw Wire.Wrong($"invalid string length {length}")
            : Take(length, isNullable) is { } text ? Wire.Text(text)
            : null;
    }

    public ReadOnlyMemory<byte>? Bytes(bool isNullable) => Take(isFlexible ? CompactLength() : Wire.Int32(), isNullable);

    /// <summary>How many elements a list has; null where there is no list.</summary>
    public int? Count(bool isNullable)
    {
        var count = isFlexible ? CompactLength() : Wire.Int32();
        if (count == -1 && (isNullable || ToleratesNull))
        {
            return isNullable ? null : 0;
        }

        // Each element takes a byte at least.
        if (count < 0 || count > Wire.Left)
        {
            throw Wire.Wrong($"invalid array length {count} with {Wire.Left} bytes left");
        }

        Elements += count;
        return Elements > ElementLimit?.Max
            ? throw new KafkaFormatException(KafkaError.InvalidRequest, $"the request has at least {Elements} array elements")
            {
                Limit = ElementLimit,
            }
            : (int)count;
    }

    /// <summary>How many tagged fields follow.</summary>
    public ulong TagCount() => isFlexible ? Wire.Varint() : 0;

    public (ulong Tag, ReadOnlyMemory<byte> Value) Tagged() => (Wire.Varint(), Wire.Take((long)Wire.Varint()));

    public void SkipTags()
    {
        for (var left = TagCount(); left > 0; left--)
        {
            Tagged();
        }
    }

    /// <summary>One more than the length goes over the wire, and 0 for null.</summary>
    private long CompactLength() => (long)Wire.Varint() - 1;

    private ReadOnlyMemory<byte>? Take(long length, bool isNullable) =>
        length == -1 && isNullable ? default(ReadOnlyMemory<byte>?) : Wire.Take(length == -1 && ToleratesNull ? 0 : length);
}
