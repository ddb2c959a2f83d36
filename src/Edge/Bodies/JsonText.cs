using System.IO.Compression;
using System.Text;
using System.Text.Unicode;
using Baton.Core.Runtime.Errors;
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
            "GZIP" or "X-GZIP" => new GZipStream(request.Body, CompressionMode.Decompress, leaveOpen: true),
            _ => throw new ApiException(
                ApiErrorCode.InvalidArgument, "The body's Content-Encoding is not supported: send it uncompressed, or as gzip."),
        };
    }

    /// <summary>The answer to whoever sent what <see cref="Unpacked"/> cannot unpack.</summary>
    public static ApiException NotPacked() =>
        new(ApiErrorCode.InvalidArgument, "The header Content-Encoding says gzip, but the body is not valid gzip.");

    /// <summary>
    /// A body as UTF-8 without a byte order mark. Its encoding is that of its mark, or else the charset of its content type, or else UTF-8.
    /// UTF-8 is not copied.
    /// </summary>
    /// <exception cref="ApiException"><see cref="ApiErrorCode.InvalidArgument"/>: the body is not valid in its encoding.</exception>
    public static ReadOnlyMemory<byte> ToUtf8(ReadOnlyMemory<byte> body, string? contentType)
    {
        var charset = CharsetOf(contentType) ?? Encoding.UTF8;

        // Clients label UTF-8 as ISO-8859-1. Any bytes are valid in that, so their text would be stored wrongly without an error.
        if (charset is UTF8Encoding or { IsSingleByte: true } && Utf8.IsValid(body.Span))
        {
            var mark = Encoding.UTF8.Preamble;
            return body.Span.StartsWith(mark) ? body[mark.Length..] : body;
        }

        var text = EncodedText.Decode(body, charset, out var encoding) ?? throw new ApiException(
            ApiErrorCode.InvalidArgument,
            $"The body is not valid {encoding.WebName}: send UTF-8, or name its charset in the header Content-Type: "
            + "utf-16, utf-16BE or iso-8859-1.");
        return Encoding.UTF8.GetBytes(text);
    }

    // Null also for a name that .NET does not know: clients send UTF-8 as "utf8", and ASCII as "windows-1252".
    private static Encoding? CharsetOf(string? contentType)
    {
        try
        {
            var charset = MediaTypeHeaderValue.TryParse(contentType, out var type) ? HeaderUtilities.RemoveQuotes(type.Charset) : default;
            return charset.Length == 0 ? null : Encoding.GetEncoding(charset.ToString());
        }
        catch (Exception e) when (e is ArgumentException or NotSupportedException)
        {
            return null;
        }
    }
}
