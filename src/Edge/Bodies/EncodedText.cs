using System.Text;

namespace Baton.Edge.Bodies;

/// <summary>Decodes text with a <see cref="StreamReader"/>, which follows a byte order mark.</summary>
public static class EncodedText
{
    /// <summary>The text without its byte order mark; null if the bytes are not valid in <paramref name="encoding"/>.</summary>
    /// <param name="bytes">The encoded text.</param>
    /// <param name="unmarked">The encoding of bytes without a mark.</param>
    /// <param name="encoding">The encoding that was used.</param>
    public static string? Decode(ReadOnlyMemory<byte> bytes, Encoding unmarked, out Encoding encoding)
    {
        using var reader = new StreamReader(new ReadOnlyMemoryStream(bytes), unmarked);
        var text = reader.ReadToEnd();
        encoding = reader.CurrentEncoding;

        // After a mark the reader replaces invalid bytes, even if it was given an encoding that throws.
        return bytes.Span.EndsWith(encoding.GetBytes(text)) ? text : null;
    }
}
