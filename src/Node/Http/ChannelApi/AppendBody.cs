using Baton.Core.Http.Messages;
using Baton.Core.Http.Routes;
using Baton.Core.Log.Producers;
using Baton.Core.Log.Wal;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Text;
using Baton.Edge.Bodies;
using Baton.Node.Access;
using Baton.Node.Http.Requests;
using Baton.Node.Runtime;
using Microsoft.Net.Http.Headers;

namespace Baton.Node.Http.ChannelApi;

/// <summary>Reads an append in any of its forms: JSON, binary frames, or a record batch of a Kafka client.</summary>
internal static class AppendBody
{
    private enum Form
    {
        Json,
        Frames,
        KafkaBatch,
    }

    /// <summary>The append, with the stamp of the header <c>X-Baton-Producer</c> where its body has none. Its payloads may be slices of the request's buffer, and last until the request has been answered.</summary>
    /// <exception cref="ApiException">400 where it is neither form, or not well formed; 413 where it is too large; 429 where the node has no room for it.</exception>
    public static async Task<AppendRequest> ReadAsync(HttpRequest request)
    {
        // Before the body: what is wrong in a header is said without taking the body in.
        var form = FormOf(request.ContentType);
        var stamp = StampOf(request, form);
        var body = await RequestBody.ReadAsync(request, urgent: request.HttpContext.CallerOf() == Caller.Control);
        return Stamped(Parse(request, form, body), stamp);
    }

    /// <summary>The same of a body that has been read.</summary>
    /// <exception cref="ApiException">400 where it is neither form, or not well formed.</exception>
    public static AppendRequest Parse(HttpRequest request, ReadOnlyMemory<byte> body)
    {
        var form = FormOf(request.ContentType);
        var stamp = StampOf(request, form);
        return Stamped(Parse(request, form, body), stamp);
    }

    /// <summary>The append with <paramref name="stamp"/>, where it has none of its own.</summary>
    /// <exception cref="ApiException">400 where it names a producer whose id is none.</exception>
    public static AppendRequest Stamped(AppendRequest append, ProducerStamp? stamp)
    {
        if (append.Producer is { Sequence: null } producer && !Names.IsValidId(producer.Id))
        {
            throw new ApiException(ApiErrorCode.InvalidArgument, "producer: id must match [a-z0-9][a-z0-9._-]{0,62}");
        }

        return append.Producer?.Sequence is null ? append with { Producer = stamp } : append;
    }

    /// <summary>The append with its producer id as the log records it for this caller. Call it once, at the leader.</summary>
    public static AppendRequest OfCaller(this AppendRequest append, HttpContext context) =>
        append with { Producer = context.ProducerOf(append.Producer) };

    private static ProducerStamp? StampOf(HttpRequest request, Form form) =>
        form == Form.KafkaBatch && KafkaStamp.TryRead(request.Headers[BatonHeaders.Producer].ToString(), out _)
            ? null
            : ProducerHeader.Read(request);

    private static Form FormOf(string? contentType)
    {
        var type = MediaTypeHeaderValue.TryParse(contentType, out var parsed) ? parsed.MediaType : default;
        if (type.Equals(AppendFrames.MediaType, StringComparison.OrdinalIgnoreCase))
        {
            return Form.Frames;
        }

        if (type.Equals(KafkaBatch.MediaType, StringComparison.OrdinalIgnoreCase))
        {
            return Form.KafkaBatch;
        }

        if (JsonText.IsJson(contentType))
        {
            return Form.Json;
        }

        throw new ApiException(
            ApiErrorCode.InvalidArgument,
            $"this path requires content type application/json or {AppendFrames.MediaType}, not '{contentType}'");
    }

    private static AppendRequest Parse(HttpRequest request, Form form, ReadOnlyMemory<byte> body)
    {
        if (form == Form.KafkaBatch)
        {
            var stamp = KafkaStamp.TryRead(request.Headers[BatonHeaders.Producer].ToString(), out var given) ? given : null;
            return KafkaBodies.Parse(body, stamp, request.ContentType == KafkaBatch.PipelinedMediaType);
        }

        if (form == Form.Json)
        {
            return JsonBody.Parse<AppendRequest>(body.Span);
        }

        try
        {
            // As for JSON, this only bounds memory. The channel applies messages_per_append.
            return AppendFrames.Decode(body, RequestLimits.Objects);
        }
        catch (WalFormatException e)
        {
            throw new ApiException(ApiErrorCode.InvalidArgument, $"the body is not valid {AppendFrames.MediaType}: {e.Message}");
        }
    }
}
