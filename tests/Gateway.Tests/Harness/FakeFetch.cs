using System.Buffers.Binary;
using System.Text.Json;
using Baton.Core.Api;
using Baton.Edge.Fetch;
using Baton.Edge.Links;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Baton.Gateway.Tests.Harness;

/// <summary>The fetch session on a fake node's link. The node's handler gets each read as <c>POST /channels/fetch</c>.</summary>
internal sealed class FakeFetch(FakeNode node, HttpContext connection) : ILinkHandler
{
    private readonly ChangeLog _changes = new(TimeProvider.System);

    public async Task<IReadOnlyList<ReadOnlyMemory<byte>>> HandleAsync(ReadOnlyMemory<byte> request, CancellationToken ct)
    {
        var call = FetchMessages.ReadRequest(request);
        var response = await _changes.ReadAsync(call.Since, call.Fetch.WaitMs, ct);
        var reads = call.Fetch.Channels!.Count == 0 ? [] : await ReadAsync(call.Fetch, ct);
        var bytes = reads.Sum(read => read.Found.Bytes);
        var pieces = FetchMessages.Write(bytes > call.RoomBytes ? response with { NeededBytes = bytes } : response with { Reads = reads });
        await node.Fetched(call, request.Length + pieces.Sum(piece => piece.Length)).WaitAsync(ct);
        return pieces;
    }

    private async Task<ChannelRead[]> ReadAsync(FetchRequest fetch, CancellationToken ct)
    {
        fetch.Channels!.ToList().ForEach(wanted => node.Watch(wanted.Channel, _changes));
        using var body = new MemoryStream();
        var context = new DefaultHttpContext { Request = { Path = "/channels/fetch" }, Response = { Body = body } };
        context.Features.Set<IHttpRequestLifetimeFeature>(new CallLifetime(connection) { RequestAborted = ct });
        var json = JsonSerializer.SerializeToUtf8Bytes(fetch, BatonJson.Options);
        await node.ReceiveAsync(context, new("POST", context.Request.Path, "", null, null, null, null, json) { IsStreamed = true });
        await context.Response.CompleteAsync();
        ReadOnlyMemory<byte> bytes = context.Response.StatusCode == StatusCodes.Status200OK && body.Length > 0
            ? body.ToArray()
            : throw new ApiException(ApiErrorCode.Unavailable, "as the test wants it");
        var at = sizeof(int) + BinaryPrimitives.ReadInt32LittleEndian(bytes.Span);
        var head = JsonSerializer.Deserialize<FetchHead>(bytes.Span[sizeof(int)..at], BatonJson.Options)!;
        return [.. head.Channels.Select(found => new ChannelRead(found, [bytes[at..(at += found.Bytes)]], IsWatched: true))];
    }
}
