using System.Buffers;
using System.Buffers.Binary;
using System.IO.Compression;
using K4os.Compression.LZ4.Streams;
using Snappier;

namespace Baton.Kafka.Records;

/// <summary>How the records of a batch are packed.</summary>
public enum Compression
{
    /// <summary>Not at all.</summary>
    None = 0,

    /// <summary>gzip.</summary>
    Gzip = 1,

    /// <summary>snappy: one raw block, or the frames of snappy-java.</summary>
    Snappy = 2,

    /// <summary>LZ4's frame format.</summary>
    Lz4 = 3,

    /// <summary>Zstandard's frame format.</summary>
    Zstd = 4,
}

/// <summary>Unpacks, and never more than it may: a few bytes can stand for gigabytes.</summary>
internal static class Unpacking
{
    private const int ReadBytes = 64 * 1024;

    /// <summary>The least that snappy packs a byte into: one that claims more is not looked at.</summary>
    private const int SnappyRatio = 64;

    /// <summary>128 MiB: the window of level 22, which Java's client and librdkafka declare however small the batch is.</summary>
    private const int ZstdWindowLog2 = 27;

    /// <summary>What snappy-java writes in front: its name, its version, and the first version that can read it.</summary>
    private static ReadOnlySpan<byte> JavaFrame => [0x82, (byte)'S', (byte)'N', (byte)'A', (byte)'P', (byte)'P', (byte)'Y', 0];

    private const int JavaFrameHeader = 16;

    /// <summary>What <paramref name="packed"/> stands for.</summary>
    /// <exception cref="KafkaFormatException">It is damaged, or longer than <paramref name="maxBytes"/>.</exception>
    public static ReadOnlyMemory<byte> Unpack(Compression compression, ReadOnlyMemory<byte> packed, int maxBytes)
    {
        using var buffer = new UnpackBuffer();
        var records = Unpack(compression, packed, maxBytes, buffer);
        return compression == Compression.None ? records : records.ToArray();
    }

    /// <summary>The same, valid until <paramref name="buffer"/> is disposed of.</summary>
    public static ReadOnlyMemory<byte> Unpack(Compression compression, ReadOnlyMemory<byte> packed, int maxBytes, UnpackBuffer buffer)
    {
        try
        {
            return compression switch
            {
                Compression.None => packed,
                Compression.Gzip => ReadAll(new GZipStream(new ReadOnlyMemoryStream(packed), CompressionMode.Decompress), maxBytes, buffer),
                Compression.Snappy => UnpackSnappy(packed.Span, maxBytes, buffer),
                Compression.Lz4 => ReadAll(LZ4Stream.Decode(new ReadOnlyMemoryStream(packed)), maxBytes, buffer),
                Compression.Zstd => UnpackZstd(packed.Span, maxBytes, buffer),
                _ => throw new KafkaFormatException(
                    KafkaError.UnsupportedCompressionType, $"compression type {(int)compression} is not supported"),
            };
        }
        catch (Exception e) when (e is not (KafkaFormatException or OutOfMemoryException))
        {
            // Each library has exceptions of its own for bytes that are not its format's.
            throw new KafkaFormatException(
                KafkaError.CorruptMessage, $"the records are not valid {compression} data", e);
        }
    }

    private static ReadOnlyMemory<byte> UnpackSnappy(ReadOnlySpan<byte> packed, int maxBytes, UnpackBuffer buffer)
    {
        if (!packed.StartsWith(JavaFrame))
        {
            AddSnappyBlock(packed, maxBytes, buffer);
            return buffer.Written;
        }

        for (var blocks = packed[JavaFrameHeader..]; !blocks.IsEmpty;)
        {
            var end = sizeof(int) + BinaryPrimitives.ReadInt32BigEndian(blocks);
            AddSnappyBlock(blocks[sizeof(int)..end], maxBytes, buffer);
            blocks = blocks[end..];
        }

        return buffer.Written;
    }

    private static void AddSnappyBlock(ReadOnlySpan<byte> block, int maxBytes, UnpackBuffer buffer)
    {
        var length = SnappyLength(block, maxBytes - buffer.Written.Length);
        buffer.Advance(Snappy.Decompress(block, buffer.Next(length)) == length ? length : throw new InvalidDataException());
    }

    private static int SnappyLength(ReadOnlySpan<byte> block, int maxBytes)
    {
        var length = Snappy.GetUncompressedLength(block);
        return length > maxBytes ? throw TooLong(maxBytes)
            : length < 0 || length > (long)block.Length * SnappyRatio ? throw new InvalidDataException()
            : length;
    }

    // ZstandardStream would ignore other bytes after the last frame, and a further frame that is cut within its first four bytes.
    private static ReadOnlyMemory<byte> UnpackZstd(ReadOnlySpan<byte> packed, int maxBytes, UnpackBuffer buffer)
    {
        using var decoder = new ZstandardDecoder(ZstdWindowLog2);
        var status = OperationStatus.Done;
        while (!packed.IsEmpty || status != OperationStatus.Done)
        {
            status = decoder.Decompress(packed, buffer.Next(ReadBytes), out var consumed, out var written);
            buffer.Advance(written <= maxBytes - buffer.Written.Length ? written : throw TooLong(maxBytes));
            packed = packed[consumed..];
            if (status == OperationStatus.Done)
            {
                decoder.Reset();
            }
            else if (status != OperationStatus.DestinationTooSmall)
            {
                throw new InvalidDataException("A frame is damaged or truncated.");
            }
        }

        return buffer.Written;
    }

    private static ReadOnlyMemory<byte> ReadAll(Stream stream, int maxBytes, UnpackBuffer buffer)
    {
        using (stream)
        {
            while (stream.Read(buffer.Next(ReadBytes)) is > 0 and var read)
            {
                buffer.Advance(read <= maxBytes - buffer.Written.Length ? read : throw TooLong(maxBytes));
            }

            return buffer.Written;
        }
    }

    private static KafkaFormatException TooLong(int maxBytes) =>
        new(KafkaError.MessageTooLarge, $"the records exceed {maxBytes} bytes when decompressed");
}
