using System.IO.Compression;
using System.Text.Json;
using Baton.Core.Log.Channels;
using Baton.Core.Runtime.Json;

namespace Baton.Core.Coordination.Groups;

/// <summary>
/// Members repeat each other: 500 subscriptions to 200 topics are 12 MB, and Streams sends every member the same table of hosts. A large
/// membership therefore stays compressed in the log, in snapshots, in every node's memory and on its way to a secondary.
/// </summary>
public static class MembershipCompression
{
    /// <summary>A plain membership and the group's name fit into 1 MiB.</summary>
    private const int PlainBytes = (1024 - 33) * 1024;

    private const int Quality = 4;
    private const int WindowBits = 22;

    /// <summary>Compressed if it is large, and otherwise the same object.</summary>
    public static GroupMembership CompressIfLarge(this GroupMembership membership)
    {
        var writer = new SnapshotWriter();
        foreach (var bytes in membership.Members.SelectMany(m => m.Protocols.Select(p => p.Metadata).Append(m.Assignment)))
        {
            writer.Bytes(bytes);
        }

        if (membership.Members.Count <= Metadata.MetadataLimits.MaxGroupMembers && writer.Written.Length <= PlainBytes
            && JsonSerializer.SerializeToUtf8Bytes(membership, BatonJson.Options).Length <= PlainBytes)
        {
            return membership;
        }

        var buffer = new byte[BrotliEncoder.GetMaxCompressedLength(writer.Written.Length)];
        return BrotliEncoder.TryCompress(writer.Written, buffer, out var length, Quality, WindowBits)
            ? membership.Filled(() => []) with { Compressed = new(writer.Written.Length, buffer[..length]) }
            : throw new InvalidOperationException("Brotli exceeded its own bound on the compressed length.");
    }

    /// <summary>With every member's metadata and assignment in place.</summary>
    /// <exception cref="InvalidDataException">The compressed bytes are damaged.</exception>
    public static GroupMembership Expand(this GroupMembership membership)
    {
        if (membership.Compressed is not { } compressed)
        {
            return membership;
        }

        var plain = new byte[compressed.Length];
        if (!BrotliDecoder.TryDecompress(compressed.Brotli, plain, out var length) || length != plain.Length)
        {
            throw new InvalidDataException("The compressed members of a group are damaged.");
        }

        var parts = new Queue<byte[]>();
        var reader = new SnapshotReader(plain);
        while (reader.Left > 0)
        {
            parts.Enqueue(reader.Bytes("bytes of a member").ToArray());
        }

        return membership.Filled(parts.Dequeue) with { Compressed = null };
    }

    private static GroupMembership Filled(this GroupMembership membership, Func<byte[]> next) => membership with
    {
        Members =
        [
            .. membership.Members.Select(
                m => m with { Protocols = [.. m.Protocols.Select(p => p with { Metadata = next() })], Assignment = next() }),
        ],
    };
}
