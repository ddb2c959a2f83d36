using System.Text.Json;
using System.Text.Unicode;
using Baton.Core.Runtime.Errors;

namespace Baton.Core.Runtime.Json;

/// <summary>What every server of Baton does with the JSON of a request: reads it, or says in words what is wrong and where.</summary>
public static class RequestJson
{
    /// <summary>The body as <typeparamref name="T"/>.</summary>
    /// <param name="body">UTF-8, without a byte order mark.</param>
    /// <exception cref="ApiException">
    /// <see cref="ApiErrorCode.InvalidArgument"/>: it is empty, no JSON, not of this shape, or lacks a member that must be there.
    /// </exception>
    public static T Parse<T>(ReadOnlySpan<byte> body)
        where T : IRequestBody
    {
        if (body.Trim(" \t\r\n"u8).IsEmpty)
        {
            throw new ApiException(ApiErrorCode.InvalidArgument, "The request needs a JSON body, and this one is empty.");
        }

        try
        {
            return JsonSerializer.Deserialize<T>(body, BatonJson.RequestOptions)
                ?? throw new ApiException(ApiErrorCode.InvalidArgument, "The body must be a JSON object, not null.");
        }
        catch (Exception e) when (e is JsonException or NotSupportedException)
        {
            throw new ApiException(ApiErrorCode.InvalidArgument, WhatIsWrong<T>(body, e as JsonException));
        }
    }

    /// <summary>
    /// Whether the body has too many objects to parse. An object takes three bytes in a body and some twenty times that in memory, which no
    /// budget of bodies counts.
    /// </summary>
    public static bool HasMoreObjects(ReadOnlySpan<byte> body, int maxObjects)
    {
        if (body.Count((byte)'{') <= maxObjects)
        {
            return false;
        }

        var reader = new Utf8JsonReader(body, new JsonReaderOptions { MaxDepth = BatonJson.RequestOptions.MaxDepth });
        try
        {
            for (var objects = 0; reader.Read();)
            {
                if (reader.TokenType == JsonTokenType.StartObject && ++objects > maxObjects)
                {
                    return true;
                }
            }
        }
        catch (JsonException)
        {
            // Parsing ends at the same place, after as few objects, and says what is wrong there.
        }

        return false;
    }

    private static string WhatIsWrong<T>(ReadOnlySpan<byte> body, JsonException? e)
        where T : IRequestBody
    {
        if (body is [0x1F, 0x8B, ..])
        {
            return "The body is gzip-compressed: set the header Content-Encoding to gzip.";
        }

        // JSON has no zero bytes, but ASCII in UTF-16 has them, and is valid UTF-8.
        if (!Utf8.IsValid(body) || body.Contains((byte)0))
        {
            return "The body is not UTF-8: send UTF-8, or name its charset in the header Content-Type: utf-16, utf-16BE or iso-8859-1.";
        }

        return Misfit.Find<T>(body)?.Sentence ?? $"The JSON body does not match this path's schema: check {e?.Path ?? "$"}.";
    }
}
