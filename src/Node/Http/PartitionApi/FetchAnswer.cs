using System.Buffers.Binary;
using System.Text.Json;
using Baton.Core.Runtime.Json;
using Baton.Edge.Answers;

namespace Baton.Node.Http.PartitionApi;

/// <summary>
/// The response to a consumer's or a secondary's fetch: a length, as much JSON, and the batches of all channels behind it.
/// </summary>
internal sealed class FetchAnswer(object json, IReadOnlyList<ReadOnlyMemory<byte>> pieces) : IResult
{
    public Task ExecuteAsync(HttpContext httpContext) => WriteAsync(httpContext, isWhole: true, httpContext.RequestAborted);

    /// <summary>Sends it as the next frame of a response that has no length.</summary>
    public Task AppendAsync(HttpContext context, CancellationToken ct) => WriteAsync(context, isWhole: false, ct);

    private async Task WriteAsync(HttpContext context, bool isWhole, CancellationToken ct)
    {
        var head = JsonSerializer.SerializeToUtf8Bytes(json, BatonJson.Options);
        var length = new byte[sizeof(int)];
        BinaryPrimitives.WriteInt32LittleEndian(length, head.Length);
        if (!context.Response.HasStarted)
        {
            context.Response.ContentType = "application/octet-stream";
            context.Response.ContentLength = isWhole ? length.Length + head.Length + pieces.Sum(p => (long)p.Length) : null;
            await context.Response.StartAsync(ct);
        }

        var time = context.RequestServices.GetRequiredService<TimeProvider>();
        await context.Response.BodyWriter.WritePiecesAsync([length, head, .. pieces], time, ct);
    }
}
