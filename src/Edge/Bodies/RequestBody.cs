using System.Buffers;
using System.Net.Mime;
using System.Numerics;
using Baton.Core.Log.Channels;
using Baton.Core.Log.Producers;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Json;
using Baton.Core.Runtime.Limits;
using Baton.Edge.Limits;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;
using Microsoft.Extensions.DependencyInjection;

namespace Baton.Edge.Bodies;

/// <summary>
/// A request's bytes, in a buffer that counts against the process' budget and is used again when the request has been answered. It grows
/// with what comes: what is counted is what is in memory, up to twice a body's length.
/// </summary>
public sealed class RequestBody : IDisposable
{
    /// <summary>The smallest buffer.</summary>
    public const int MinBufferBytes = 4 * 1024;

    // Null in the control plane, whose routes take small bodies.
    private readonly BodyBudget? _budget;
    private byte[] _buffer = [];

    private RequestBody(BodyBudget? budget) => _budget = budget;

    /// <summary>
    /// Reads the whole body: unpacked, and JSON as UTF-8, whatever it came as; the request's content type then says so to whomever it is
    /// sent on to. The bytes last until the request has been answered.
    /// </summary>
    /// <param name="request">The request.</param>
    /// <param name="urgent">It is not refused for those of others while it is small: see <see cref="BodyLimits.SmallBytes"/>.</param>
    /// <param name="maxBytes">The limit of its route; a power of two.</param>
    /// <exception cref="ApiException">
    /// 413 above <paramref name="maxBytes"/>; 429 where the budget has no room; 400 where it cannot be unpacked, or is no text.
    /// </exception>
    /// <exception cref="OperationCanceledException">The client has disconnected.</exception>
    public static async Task<ReadOnlyMemory<byte>> ReadAsync(HttpRequest request, bool urgent = false, int maxBytes = BodyLimits.BodyBytes)
    {
        ArgumentNullException.ThrowIfNull(request);
        if (request.ContentLength is null or > BodyLimits.SmallBytes
            && request.HttpContext.Features.Get<IHttpMinRequestBodyDataRateFeature>() is { } rate)
        {
            rate.MinDataRate = BodyLimits.LeastRate;
        }

        var body = new RequestBody(request.HttpContext.RequestServices.GetRequiredService<BodyBudget>());
        try
        {
            if (await body.FillAsync(request, urgent, maxBytes, request.HttpContext.RequestAborted) is not { } bytes)
            {
                body.Dispose();
                throw await TooLargeAsync(request, maxBytes);
            }

            request.HttpContext.Response.RegisterForDispose(body);
            request.HttpContext.RequestServices.GetService<LimitMonitor>()?.Observe(LimitOf(maxBytes), bytes.Length);
            return JsonText.IsJson(request.ContentType) ? AsPlainJson(request, bytes) : bytes;
        }
        catch (IOException e) when (e is not BadHttpRequestException)
        {
            // A reset, or half a TLS record. Without the abort, Kestrel would try to read the rest, and log an error.
            body.Dispose();
            request.HttpContext.Abort();
            throw new ConnectionAbortedException("The connection broke during the request body.", e);
        }
        catch
        {
            // Before the answer: others may wait for the room.
            body.Dispose();
            throw;
        }
    }

    /// <summary>Parses a body for the control plane. <paramref name="maxBytes"/> applies both before and after decompression.</summary>
    /// <exception cref="ApiException">
    /// 413 above the limit; 400 for unexpected JSON (<see cref="RequestJson"/>) or a wrong encoding (<see cref="JsonText"/>).
    /// </exception>
    public static async Task<T> ReadAsync<T>(HttpRequest request, int maxBytes, CancellationToken cancellationToken = default)
        where T : IRequestBody
    {
        using var body = new RequestBody(budget: null);
        var bytes = await body.FillForControlPlaneAsync(request, maxBytes, cancellationToken);
        return RequestJson.Parse<T>(JsonText.ToUtf8(bytes, request.ContentType).Span);
    }

    /// <summary>The same for an optional body.</summary>
    public static async Task<T> ReadAsync<T>(HttpRequest request, T whenEmpty, int maxBytes, CancellationToken cancellationToken)
        where T : IRequestBody
    {
        using var body = new RequestBody(budget: null);
        var bytes = await body.FillForControlPlaneAsync(request, maxBytes, cancellationToken);
        return bytes.IsEmpty ? whenEmpty : RequestJson.Parse<T>(JsonText.ToUtf8(bytes, request.ContentType).Span);
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _budget?.GiveBack(_buffer.Length);
        UseBuffer([]);
    }

    /// <summary>Bytes of the buffer for a body of <paramref name="length"/> bytes; as the pool makes them.</summary>
    public static int BufferBytes(int length) => (int)BitOperations.RoundUpToPowerOf2((uint)Math.Max(length, MinBufferBytes));

    private async Task<ReadOnlyMemory<byte>> FillForControlPlaneAsync(HttpRequest request, int maxBytes, CancellationToken ct) =>
        await FillAsync(request, urgent: false, maxBytes, ct)
        ?? throw (Caps.ControlBodyBytes with { Max = maxBytes })
            .Exceeded(ApiErrorCode.PayloadTooLarge, $"The request body exceeds the limit of {maxBytes} bytes.").ToException();

    /// <summary>Null if the body is longer than <paramref name="maxBytes"/>.</summary>
    private async Task<ReadOnlyMemory<byte>?> FillAsync(HttpRequest request, bool urgent, int maxBytes, CancellationToken ct)
    {
        if (request.ContentLength > maxBytes)
        {
            return null;
        }

        var source = JsonText.Unpacked(request);
        await using var unpacking = source == request.Body ? null : source;

        // One byte more than was announced is never asked for: the server ends a body at its Content-Length.
        var announced = unpacking is null ? request.ContentLength : null;
        if (announced == 0)
        {
            return ReadOnlyMemory<byte>.Empty;
        }

        var first = BufferBytes((int)Math.Min(announced ?? BodyLimits.SmallBytes, BodyLimits.SmallBytes));
        _budget?.TakeSmall(first, urgent);
        UseBuffer(ArrayPool<byte>.Shared.Rent(first));

        // A gateway has all of such a batch before it sends any: it needs no room that grows, with a copy each time.
        var whole = request.ContentType == KafkaBatch.MediaType && announced <= ChannelLimits.KafkaBatchBytes ? (int)announced : 0;
        var length = 0;
        while (length != announced)
        {
            if (length == maxBytes)
            {
                if (await ReadChunkAsync(source, new byte[1], ct) > 0)
                {
                    return null;
                }

                break;
            }

            if (length == _buffer.Length)
            {
                await GrowAsync(BufferBytes(Math.Max(2 * length, whole)), ct);
            }

            var read = await ReadChunkAsync(source, _buffer.AsMemory(length..Math.Min(_buffer.Length, maxBytes)), ct);
            if (read == 0)
            {
                break;
            }

            length += read;
        }

        return _buffer.AsMemory(0, length);
    }

    private static async ValueTask<int> ReadChunkAsync(Stream source, Memory<byte> chunk, CancellationToken ct)
    {
        try
        {
            return await source.ReadAsync(chunk, ct);
        }
        catch (InvalidDataException)
        {
            throw JsonText.NotPacked();
        }
    }

    private async ValueTask GrowAsync(int bytes, CancellationToken ct)
    {
        if (_budget is not null)
        {
            await _budget.GrowAsync(_buffer.Length, bytes, ct);
        }

        var larger = ArrayPool<byte>.Shared.Rent(bytes);
        _buffer.AsSpan().CopyTo(larger);
        UseBuffer(larger);
    }

    private void UseBuffer(byte[] buffer)
    {
        if (_buffer.Length > 0)
        {
            ArrayPool<byte>.Shared.Return(_buffer);
        }

        _buffer = buffer;
    }

    // Text that came in another encoding is in memory once more until the request is answered, and not counted: it is rare, and not much
    // longer than what came.
    private static ReadOnlyMemory<byte> AsPlainJson(HttpRequest request, ReadOnlyMemory<byte> bytes)
    {
        var text = JsonText.ToUtf8(bytes, request.ContentType);
        request.ContentType = MediaTypeNames.Application.Json;
        return text.Length <= BodyLimits.BodyBytes ? text : throw TooLarge(BodyLimits.BodyBytes);
    }

    // A client that is still sending when the connection closes may see a reset instead of the answer that tells it why, so a little is
    // read to its end. Who waits for the word to go on (100-continue) is answered at once: reading would give it.
    private static async Task<ApiException> TooLargeAsync(HttpRequest request, int maxBytes)
    {
        if (request.ContentLength > BodyLimits.DiscardedBytes || (request.ContentLength is not null && request.Headers.Expect.Count > 0))
        {
            return TooLarge(maxBytes);
        }

        var chunk = ArrayPool<byte>.Shared.Rent(16 * 1024);
        try
        {
            int read;
            for (var left = BodyLimits.DiscardedBytes; left > 0; left -= read)
            {
                read = await request.Body.ReadAsync(chunk, request.HttpContext.RequestAborted);
                if (read == 0)
                {
                    break;
                }
            }
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(chunk);
        }

        return TooLarge(maxBytes);
    }

    private static Limit LimitOf(int maxBytes) =>
        maxBytes == BodyLimits.BodyBytes ? BodyLimits.Body : BodyLimits.Body with { Max = maxBytes };

    private static ApiException TooLarge(int maxBytes) => new(LimitOf(maxBytes).Exceeded(
        ApiErrorCode.PayloadTooLarge, $"The body is over {maxBytes} bytes; a compressed body counts with its uncompressed size."));
}
