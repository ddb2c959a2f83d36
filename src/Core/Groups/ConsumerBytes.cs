using System.Buffers.Binary;
using System.Text;

namespace Baton.Core.Groups;

/// <summary>
/// Reads how every version of a consumer's subscription and assignment begins. Any client may send other bytes, so those are no error.
/// </summary>
internal static class ConsumerBytes
{
    /// <summary>The topics of a subscription; null if the bytes are none.</summary>
    public static HashSet<string>? TopicsOf(ReadOnlySpan<byte> bytes)
    {
        if (!TryTake(ref bytes, sizeof(short), out _) || !TryReadNumber(ref bytes, out var count))
        {
            return null;
        }

        var topics = new HashSet<string>(StringComparer.Ordinal);
        for (var i = 0; i < count; i++)
        {
            if (ReadText(ref bytes) is not { } topic)
            {
                return null;
            }

            topics.Add(topic);
        }

        return topics;
    }

    /// <summary>The partitions of an assignment; null if the bytes are none.</summary>
    public static List<(string Topic, int Partition)>? PartitionsOf(ReadOnlySpan<byte> bytes)
    {
        if (!TryTake(ref bytes, sizeof(short), out _) || !TryReadNumber(ref bytes, out var topics))
        {
            return null;
        }

        var partitions = new List<(string, int)>();
        for (var t = 0; t < topics; t++)
        {
            if (ReadText(ref bytes) is not { } topic || !TryReadNumber(ref bytes, out var count))
            {
                return null;
            }

            for (var p = 0; p < count; p++)
            {
                if (!TryReadNumber(ref bytes, out var partition))
                {
                    return null;
                }

                partitions.Add((topic, partition));
            }
        }

        return partitions;
    }

    private static string? ReadText(ref ReadOnlySpan<byte> bytes) =>
        TryTake(ref bytes, sizeof(short), out var length) && TryTake(ref bytes, BinaryPrimitives.ReadInt16BigEndian(length), out var text)
            ? Encoding.UTF8.GetString(text)
            : null;

    private static bool TryReadNumber(ref ReadOnlySpan<byte> bytes, out int number)
    {
        number = TryTake(ref bytes, sizeof(int), out var taken) ? BinaryPrimitives.ReadInt32BigEndian(taken) : -1;
        return number >= 0;
    }

    private static bool TryTake(scoped ref ReadOnlySpan<byte> bytes, int length, out ReadOnlySpan<byte> taken)
    {
        var isThere = length >= 0 && length <= bytes.Length;
        taken = isThere ? bytes[..length] : default;
        bytes = bytes[taken.Length..];
        return isThere;
    }
}
