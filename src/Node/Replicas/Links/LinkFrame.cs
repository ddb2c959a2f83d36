using System.Buffers.Binary;
using System.Runtime.InteropServices;
using System.Text;

namespace Baton.Node.Replicas.Links;

/// <summary>The kinds of frame on a link. docs/replicas.md, "The feed", has the fields of each.</summary>
internal enum LinkFrameKind : byte
{
    /// <summary>The sender is alive. Both sides send it.</summary>
    Idle = 1,

    /// <summary>The follower asks for a channel's feed.</summary>
    Subscribe = 2,

    /// <summary>The follower asks for the term and checksum of one record.</summary>
    Position = 3,

    /// <summary>The follower asks for the first and the last LSN of the log.</summary>
    Bounds = 4,

    /// <summary>The follower asks for the newest snapshot that verifies.</summary>
    Snapshot = 5,

    /// <summary>The follower asks for a range of durable batches.</summary>
    Read = 6,

    /// <summary>The follower reports the last LSN on its disk.</summary>
    Progress = 7,

    /// <summary>The follower gives up a call.</summary>
    Cancel = 8,

    /// <summary>The leader's response to a call.</summary>
    Result = 9,

    /// <summary>A batch of a feed, which may never become durable, or of a read.</summary>
    Batch = 10,

    /// <summary>Everything through an LSN is durable.</summary>
    Durable = 11,

    /// <summary>The log has deleted or compacted the records below an LSN.</summary>
    Trimmed = 12,

    /// <summary>The call failed because the record is no longer retained.</summary>
    Gone = 13,

    /// <summary>The call failed, or the feed has ended.</summary>
    Failed = 14,
}

/// <summary>One frame of a link. All kinds have the same fields; those that a kind does not use are zero.</summary>
/// <param name="Kind">The kind.</param>
/// <param name="Call">The call that it belongs to. The follower numbers its calls, and never reuses a number on a link.</param>
/// <param name="Term">A term.</param>
/// <param name="Lsn">An LSN.</param>
/// <param name="Value">A second LSN, a checksum or a replica mode.</param>
/// <param name="Body">A batch, or a channel's name or a reason in UTF-8.</param>
[StructLayout(LayoutKind.Auto)]
internal readonly record struct LinkFrame(
    LinkFrameKind Kind, long Call = 0, long Term = 0, long Lsn = 0, long Value = 0, ReadOnlyMemory<byte> Body = default)
{
    /// <summary>Bytes before the body.</summary>
    public const int HeaderSizeBytes = 37;

    /// <summary>The <see cref="Value"/> of a subscription in async mode; sync is 0.</summary>
    public const long AsyncMode = 1;

    /// <summary>The body as text.</summary>
    public string Text => Encoding.UTF8.GetString(Body.Span);

    /// <summary>Bytes on the wire.</summary>
    public int SizeBytes => HeaderSizeBytes + Body.Length;

    /// <summary>Ends a call with a reason for the follower's log.</summary>
    public static LinkFrame Failure(long call, string reason) => new(LinkFrameKind.Failed, call, Body: Encoding.UTF8.GetBytes(reason));

    /// <summary>Reads a header. The frame has no body yet.</summary>
    public static (LinkFrame Frame, int BodyBytes) ReadHeader(ReadOnlySpan<byte> header) => (
        new LinkFrame(
            (LinkFrameKind)header[0],
            BinaryPrimitives.ReadInt64LittleEndian(header[1..]),
            BinaryPrimitives.ReadInt64LittleEndian(header[9..]),
            BinaryPrimitives.ReadInt64LittleEndian(header[17..]),
            BinaryPrimitives.ReadInt64LittleEndian(header[25..])),
        BinaryPrimitives.ReadInt32LittleEndian(header[33..]));

    /// <summary>Writes the header.</summary>
    public void WriteHeader(Span<byte> header)
    {
        header[0] = (byte)Kind;
        BinaryPrimitives.WriteInt64LittleEndian(header[1..], Call);
        BinaryPrimitives.WriteInt64LittleEndian(header[9..], Term);
        BinaryPrimitives.WriteInt64LittleEndian(header[17..], Lsn);
        BinaryPrimitives.WriteInt64LittleEndian(header[25..], Value);
        BinaryPrimitives.WriteInt32LittleEndian(header[33..], Body.Length);
    }
}
