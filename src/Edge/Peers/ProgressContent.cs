using System.Buffers;
using System.Net;

namespace Baton.Edge.Peers;

/// <summary>A response body that reports each part as it arrives. It owns <paramref name="body"/>.</summary>
internal sealed class ProgressContent(HttpContent body, Action onProgress) : HttpContent
{
    private const int PartBytes = 64 * 1024;

    protected override Task SerializeToStreamAsync(Stream stream, TransportContext? context) =>
        SerializeToStreamAsync(stream, context, CancellationToken.None);

    protected override async Task SerializeToStreamAsync(Stream stream, TransportContext? context, CancellationToken cancellationToken)
    {
        using var part = MemoryPool<byte>.Shared.Rent(PartBytes);
        var source = await body.ReadAsStreamAsync(cancellationToken);
        while (await source.ReadAsync(part.Memory, cancellationToken) is > 0 and var bytes)
        {
            onProgress();
            await stream.WriteAsync(part.Memory[..bytes], cancellationToken);
        }
    }

    protected override bool TryComputeLength(out long length)
    {
        length = body.Headers.ContentLength ?? 0;
        return body.Headers.ContentLength is not null;
    }

    protected override void Dispose(bool disposing)
    {
        if (disposing)
        {
            body.Dispose();
        }

        base.Dispose(disposing);
    }
}
