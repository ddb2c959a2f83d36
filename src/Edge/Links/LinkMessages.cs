namespace Baton.Edge.Links;

/// <summary>Builds and reads the messages of a link.</summary>
public static class LinkMessages
{
    /// <summary>The pieces of a message in one array, as its receiver gets it.</summary>
    public static byte[] Join(IReadOnlyList<ReadOnlyMemory<byte>> pieces)
    {
        var message = new byte[pieces.Sum(piece => piece.Length)];
        var rest = message.AsMemory();
        foreach (var piece in pieces)
        {
            piece.CopyTo(rest);
            rest = rest[piece.Length..];
        }

        return message;
    }

    /// <summary>Writes numbers as varints.</summary>
    public static void Numbers(this BinaryWriter to, params ReadOnlySpan<long> numbers)
    {
        foreach (var number in numbers)
        {
            to.Write7BitEncodedInt64(number);
        }
    }
}
