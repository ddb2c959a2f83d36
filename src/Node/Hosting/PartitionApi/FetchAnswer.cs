using System.Buffers.Binary;
using System.Text.Json;
using Baton.Core.Api;
using Baton.Edge.Answers;

namespace Baton.Node.Hosting.PartitionApi;

/// <summary>
/// The response to a consumer's or a secondary's fetch: a length, as much JSON, and the batches of all channels behind it.
/// </summary>
internal sealed class FetchAnswer(object json, IReadOnlyList<ReadOnlyMemory<byte>> pieces) : IResult
{
    public async Task ExecuteAsync(HttpContext httpContext)
    {
        var head = JsonSerializer.SerializeToUtf8Bytes(json, BatonJson.Options);
        var length = new byte[sizeof(int)];
        BinaryPrimitives.WriteInt32LittleEndian(length, head.Length);
        httpContext.Response.ContentType = "application/octet-stream";
        httpContext.Response.ContentLength = length.Length + head.Length + pieces.Sum(p => (long)p.Length);
        var ct = httpContext.RequestAborted;
        await httpContext.Response.StartAsync(ct);
        var time = httpContext.RequestServices.GetRequiredService<TimeProvider>();
        await httpContext.Response.BodyWriter.WritePiecesAsync([length, head, .. pieces], time, ct);
    }
}
