using System.IO.Compression;
using System.Text;
using System.Text.Unicode;
using Baton.Core.Api;
using Microsoft.AspNetCore.Http;
using Microsoft.Net.Http.Headers;

namespace Baton.Edge.Bodies;

/// <summary>JSON in the forms in which clients send it: under several names, packed, in other encodings, with a byte order mark.</summary>
public static class JsonText
{
    /// <summary>Whether a content type is JSON's: <c>application/json</c>, <c>text/json</c>, or one that ends with <c>+json</c>.</summary>
    public static bool IsJson(string? contentType) =>
        MediaTypeHeaderValue.TryParse(contentType, out var type)
        && (type.MediaType.Equals("application/json", StringComparison.OrdinalIgnoreCase)
            || type.MediaType.Equals("text/json", StringComparison.OrdinalIgnoreCase)
            || type.Suffix.Equals("json", StringComparison.OrdinalIgnoreCase));

    /// <summary>
    /// The body's bytes as they were before the client packed them. Whoever reads bounds what comes out, and gets an
    /// <see cref="InvalidDataException"/> where it is not packed as it says: <see cref="NotPacked"/>.
    /// </summary>
    /// <exception cref="ApiException"><see cref="ApiErrorCode.InvalidArgument"/>: packed in a way that is not known here.</exception>
    public static Stream Unpacked(HttpRequest request)
    {
        ArgumentNullException.ThrowIfNull(request);
        var encoding = request.Headers.ContentEncoding.ToString();
        return encoding.ToUpperInvariant() switch
        {
            "" or "IDENTITY" => request.Body,
            "GZIP" or "X-GZIP" => new GZipStream(request.Body, CompressionMode.Decompress),
            _ => throw new ApiException(
                ApiErrorCode.InvalidArgument, "The body's Content-Encoding is not supported: send it uncompressed, or as gzip."),
        };
    }

    /// <summary>The answer to whoever sent what <see cref="Unpacked"/> cannot unpack.</summary>
    public static ApiException NotPacked() =>
        new(ApiErrorCode.InvalidArgument, "The header Content-Encoding says gzip, but the body is not valid gzip.");

    /// <summary>
    /// A body as UTF-8 without a byte order mark, whatever it is. What it looks like counts before its content type: many clients name a
    /// charset that they do not send. Bytes that are no text in any way are left for the parser to refuse.
    /// </summary>
    /// <exception cref="ApiException">
    /// <see cref="ApiErrorCode.InvalidArgument"/>: its charset is not known here, or it is not what its charset says.
    /// </exception>
    public static ReadOnlyMemory<byte> ToUtf8(ReadOnlyMemory<byte> body, string? contentType)
    {
        // JSON begins with ASCII, so a zero beside it is half of a UTF-16 character.
        var (encoding, mark) = body.Span switch
        {
            [0xEF, 0xBB, 0xBF, ..] => (Encoding.UTF8, 3),
            [0xFF, 0xFE, ..] => (Encoding.Unicode, 2),
            [0xFE, 0xFF, ..] => (Encoding.BigEndianUnicode, 2),
            [not 0, 0, ..] => (Encoding.Unicode, 0),
            [0, not 0, ..] => (Encoding.BigEndianUnicode, 0),
            var text => (Utf8.IsValid(text) ? Encoding.UTF8 : CharsetOf(contentType), 0),
        };
        return encoding.CodePage == Encoding.UTF8.CodePage ? body[mark..] : Converted(body.Span[mark..], encoding);
    }

    private static byte[] Converted(ReadOnlySpan<byte> text, Encoding encoding)
    {
        try
        {
            var strict = Encoding.GetEncoding(encoding.CodePage, EncoderFallback.ExceptionFallback, DecoderFallback.ExceptionFallback);
            return Encoding.UTF8.GetBytes(strict.GetString(text));
        }
        catch (DecoderFallbackException)
        {
            throw new ApiException(ApiErrorCode.InvalidArgument, $"The body is not valid {encoding.WebName}: send it as UTF-8.");
        }
    }

    private static Encoding CharsetOf(string? contentType)
    {
        if (!MediaTypeHeaderValue.TryParse(contentType, out var type) || type.Charset.Length == 0)
        {
            return Encoding.UTF8;
        }

        try
        {
            return type.Encoding ?? throw Unknown();
        }
        catch (NotSupportedException)
        {
            // UTF-7, which no program should read any more.
            throw Unknown();
        }

        static ApiException Unknown() => new(ApiErrorCode.InvalidArgument, "The body's charset is not supported: send it as UTF-8.");
    }
}
