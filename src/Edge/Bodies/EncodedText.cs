using System.Text;

namespace Baton.Edge.Bodies;

/// <summary>
/// Decodes text by its byte order mark, and throws on invalid bytes. A <see cref="StreamReader"/> alone would not do: once it has found a
/// mark, it replaces invalid bytes with U+FFFD, whichever encoding it was given.
/// </summary>
public static class EncodedText
{
    private const int LongestMarkBytes = 4;

    /// <summary>The encoding that the byte order mark names, or <paramref name="unmarked"/> if there is none.</summary>
    public static Encoding EncodingOf(ReadOnlySpan<byte> bytes, Encoding unmarked)
    {
        var start = bytes[..Math.Min(bytes.Length, LongestMarkBytes)].ToArray();
        using var reader = new StreamReader(new MemoryStream(start), unmarked, detectEncodingFromByteOrderMarks: true, LongestMarkBytes);
        _ = reader.Peek();
        return reader.CurrentEncoding;
    }

    /// <summary>The length of the encoding's byte order mark, or 0 if the bytes do not begin with it.</summary>
    public static int MarkLength(ReadOnlySpan<byte> bytes, Encoding encoding)
    {
        ArgumentNullException.ThrowIfNull(encoding);
        return bytes.StartsWith(encoding.Preamble) ? encoding.Preamble.Length : 0;
    }

    /// <summary>The text, without its byte order mark.</summary>
    /// <exception cref="DecoderFallbackException">The bytes are not valid in <paramref name="encoding"/>.</exception>
    public static string Decode(ReadOnlySpan<byte> bytes, Encoding encoding)
    {
        var text = bytes[MarkLength(bytes, encoding)..];
        var strict = Encoding.GetEncoding(encoding.CodePage, EncoderFallback.ExceptionFallback, DecoderFallback.ExceptionFallback);
        return strict.GetString(text);
    }
}
