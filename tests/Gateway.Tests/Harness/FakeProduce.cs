using System.Text.Json;
using Baton.Core.Api;
using Baton.Edge.Compat;
using Baton.Edge.Links;
using Baton.Edge.Produce;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Baton.Gateway.Tests.Harness;

/// <summary>The batches on a fake node's link. The node's handler gets each as an HTTP append, one at a time for each channel.</summary>
internal sealed class FakeProduce(FakeNode node, HttpContext connection) : ILinkHandler
{
    private readonly Dictionary<string, Task> _decided = new(StringComparer.Ordinal);

    public async Task<IReadOnlyList<ReadOnlyMemory<byte>>> HandleAsync(ReadOnlyMemory<byte> request, CancellationToken ct)
    {
        var (header, batchAt) = ProduceMessages.ReadHeader(request.Span);
        var received = new ReceivedRequest(
            "POST",
            $"/channels/{header.Channel}/messages",
            "",
            header.IsPipelined ? KafkaBatch.PipelinedMediaType : KafkaBatch.MediaType,
            connection.Request.Headers.Authorization,
            $"{header.Term}",
            header.Stamp?.ToHeader(),
            request[batchAt..].ToArray())
        {
            IsStreamed = true,
            TxnId = header.TxnId,
        };
        var deciding = DecideAsync(received, _decided.GetValueOrDefault(header.Channel) ?? Task.CompletedTask, ct);
        _decided[header.Channel] = deciding;
        var response = await deciding.WaitAsync(ct);
        await (response is null ? Task.Delay(Timeout.Infinite, ct) : node.Durable(received).WaitAsync(ct));
        return ProduceMessages.Write(response!);
    }

    /// <summary>Serves the produce stream of a node before 0.4.0.</summary>
    public async Task ServeStreamAsync(Stream stream)
    {
        var (ct, written) = (connection.RequestAborted, Task.CompletedTask);
        while (true)
        {
            var (id, request) = await ProduceStreamFrames.ReadAsync(stream, isRequest: true, ct);
            written = RespondAsync(id, HandleAsync(request, ct), written);
        }

        async Task RespondAsync(int id, Task<IReadOnlyList<ReadOnlyMemory<byte>>> response, Task previous)
        {
            await previous;
            await stream.WriteAsync(ProduceStreamFrames.Write(id, await response), ct);
        }
    }

    private async Task<BatchResponse?> DecideAsync(ReceivedRequest request, Task previous, CancellationToken ct)
    {
        await previous.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        ct.ThrowIfCancellationRequested();
        using var body = new MemoryStream();
        var context = new DefaultHttpContext { Request = { Path = request.Path }, Response = { Body = body } };
        context.Request.Headers[BatonHeaders.Producer] = request.Stamp;
        context.Features.Set<IHttpRequestLifetimeFeature>(new CallLifetime(connection) { RequestAborted = ct });
        await node.ReceiveAsync(context, request);
        await context.Response.CompleteAsync();
        return body.Length == 0 ? null
            : context.Response.StatusCode == StatusCodes.Status200OK
                ? new BatchResponse(JsonSerializer.Deserialize<AppendResponse>(body.ToArray(), BatonJson.Options))
            : new BatchResponse(null, JsonSerializer.Deserialize<Problem>(body.ToArray(), BatonJson.Options));
    }
}

/// <summary>The lifetime of a call on a link. Aborting it cuts the link.</summary>
internal sealed class CallLifetime(HttpContext connection) : IHttpRequestLifetimeFeature
{
    public CancellationToken RequestAborted { get; set; }

    public void Abort() => connection.Abort();
}
