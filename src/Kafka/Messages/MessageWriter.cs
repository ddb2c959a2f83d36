using System.Text;
using Baton.Kafka.Wire;

namespace Baton.Kafka.Messages;

/// <summary>
/// Writes the parts of a message in the form of its version. Long bytes are not copied: they are put between what is written.
/// </summary>
/// <param name="wire">Takes what is written.</param>
/// <param name="version">The message's version.</param>
/// <param name="isFlexible">Lengths are short, and tagged fields may follow each part.</param>
internal sealed class MessageWriter(WireWriter wire, short version, bool isFlexible)
{
    /// <summary>Bytes that cost more to send on their own than to copy.</summary>
    private const int CopiedBytes = 1_024;

    private readonly List<(int At, ReadOnlyMemory<byte> Bytes)> _uncopied = [];

    public WireWriter Wire => wire;

    public short Version => version;

    public bool IsFlexible => isFlexible;

    /// <summary>The distinct errors that were written; null if there was none.</summary>
    public HashSet<KafkaError>? Errors { get; private set; }

    /// <summary>All of it, in its order, with what was not copied.</summary>
    public IReadOnlyList<ReadOnlyMemory<byte>> Pieces()
    {
        var pieces = new List<ReadOnlyMemory<byte>>((2 * _uncopied.Count) + 1);
        var sent = 0;
        foreach (var (at, bytes) in _uncopied)
        {
            pieces.Add(wire.Written[sent..at]);
            pieces.Add(bytes);
            sent = at;
        }

        pieces.Add(wire.Written[sent..]);
        return pieces;
    }

    public void Error(KafkaError error)
    {
        wire.Int16((short)error);
        if (error != KafkaError.None)
        {
            (Errors ??= []).Add(error);
        }
    }

    public void Text(string? text)
    {
        if (text is null)
        {
            Length(null, isShort: true);
            return;
        }

        var bytes = Encoding.UTF8.GetBytes(text);
        Length(bytes.Length, isShort: true);
        wire.Bytes(bytes);
    }

    public void Bytes(ReadOnlyMemory<byte>? bytes)
    {
        Length(bytes?.Length, isShort: false);
        if (bytes?.Length > CopiedBytes)
        {
            _uncopied.Add((wire.Length, bytes.Value));
        }
        else
        {
            wire.Bytes(bytes.GetValueOrDefault().Span);
        }
    }

    public void Count(int? count) => Length(count, isShort: false);

    public void NoTags()
    {
        if (isFlexible)
        {
            wire.Varint(0);
        }
    }

    public void Tagged(int tag, IReadOnlyList<ReadOnlyMemory<byte>> value)
    {
        wire.Varint((ulong)tag);
        wire.Varint((ulong)value.Sum(piece => piece.Length));
        foreach (var piece in value)
        {
            wire.Bytes(piece.Span);
        }
    }

    private void Length(int? length, bool isShort)
    {
        if (isFlexible)
        {
            wire.Varint((ulong)(length + 1 ?? 0));
        }
        else if (isShort)
        {
            wire.Int16(checked((short)(length ?? -1)));
        }
        else
        {
            wire.Int32(length ?? -1);
        }
    }
}
