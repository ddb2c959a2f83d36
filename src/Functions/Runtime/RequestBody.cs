using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Json;
using Baton.Core.Runtime.Limits;
using Baton.Edge.Bodies;

namespace Baton.Functions.Runtime;

/// <summary>Reads a request's JSON body within a limit.</summary>
public static class RequestBody
{
    /// <summary>Parses the body. <paramref name="maxBytes"/> applies both before and after decompression.</summary>
    /// <exception cref="ApiException">
    /// <see cref="ApiErrorCode.PayloadTooLarge"/> above the limit; <see cref="ApiErrorCode.InvalidArgument"/> for unexpected JSON
    /// (<see cref="RequestJson"/>) or a wrong encoding (<see cref="JsonText"/>).
    /// </exception>
    public static async Task<T> ReadAsync<T>(HttpRequest request, int maxBytes, CancellationToken cancellationToken = default)
        where T : IRequestBody => Parse<T>(request, await ReadBytesAsync(request, maxBytes, cancellationToken));

    /// <summary>Parses an optional body.</summary>
    public static async Task<T> ReadAsync<T>(HttpRequest request, T whenEmpty, int maxBytes, CancellationToken cancellationToken)
        where T : IRequestBody =>
        await ReadBytesAsync(request, maxBytes, cancellationToken) is { IsEmpty: false } body ? Parse<T>(request, body) : whenEmpty;

    private static T Parse<T>(HttpRequest request, ReadOnlyMemory<byte> body)
        where T : IRequestBody => RequestJson.Parse<T>(JsonText.ToUtf8(body, request.ContentType).Span);

    private static async Task<ReadOnlyMemory<byte>> ReadBytesAsync(HttpRequest request, int maxBytes, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(request);
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(maxBytes);

        if (request.ContentLength > maxBytes)
        {
            throw TooLarge(maxBytes);
        }

        var body = JsonText.Unpacked(request);
        using var bytes = new MemoryStream();
        var chunk = new byte[Math.Min(maxBytes, 16 * 1024)];
        int read;
        while ((read = await ReadAsync(body, chunk, cancellationToken)) > 0)
        {
            if (bytes.Length + read > maxBytes)
            {
                throw TooLarge(maxBytes);
            }

            bytes.Write(chunk, 0, read);
        }

        return bytes.GetBuffer().AsMemory(0, (int)bytes.Length);
    }

    private static async ValueTask<int> ReadAsync(Stream body, Memory<byte> chunk, CancellationToken cancellationToken)
    {
        try
        {
            return await body.ReadAsync(chunk, cancellationToken);
        }
        catch (InvalidDataException)
        {
            throw JsonText.NotPacked();
        }
    }

    private static ApiException TooLarge(int maxBytes) => (Caps.ControlBodyBytes with { Max = maxBytes })
        .Exceeded(ApiErrorCode.PayloadTooLarge, $"The request body exceeds the limit of {maxBytes} bytes.").ToException();
}
