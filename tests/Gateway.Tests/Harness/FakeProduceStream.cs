using System.Buffers;
using System.Text.Json;
using System.Threading.Channels;
using Baton.Core.Api;
using Baton.Edge.Produce;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Baton.Gateway.Tests.Harness;

/// <summary>A fake node's produce stream. The node's handler gets each batch as an HTTP append, one at a time for each channel.</summary>
internal sealed class FakeProduceStream(FakeNode node, HttpContext connection)
{
    private readonly Channel<BatchResponse> _responses = Channel.CreateUnbounded<BatchResponse>();

    public async Task ServeAsync()
    {
        connection.Response.Headers.Upgrade = ProduceFrames.Protocol;
        var stream = await connection.Features.GetRequiredFeature<IHttpUpgradeFeature>().UpgradeAsync();
        var (ct, scratch) = (connection.RequestAborted, new byte[ProduceFrames.ScratchBytes]);
        var decided = new Dictionary<string, Task>(StringComparer.Ordinal);
        var sending = SendAsync(stream, ct);
        try
        {
            while (true)
            {
                var header = await ProduceFrames.ReadHeaderAsync(stream, scratch, ct);
                var batch = new byte[header.Length];
                await stream.ReadExactlyAsync(batch, ct);
                decided[header.Channel] = DecideAsync(header, batch, decided.GetValueOrDefault(header.Channel) ?? Task.CompletedTask, ct);
            }
        }
        catch (Exception e) when (e is IOException or OperationCanceledException)
        {
            _responses.Writer.Complete();
            await sending.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task DecideAsync(BatchHeader header, byte[] batch, Task previous, CancellationToken ct)
    {
        await previous;
        ct.ThrowIfCancellationRequested();
        var request = new ReceivedRequest(
            "POST",
            $"/channels/{header.Channel}/messages",
            "",
            header.IsPipelined ? KafkaBatch.PipelinedMediaType : KafkaBatch.MediaType,
            connection.Request.Headers.Authorization,
            $"{header.Term}",
            header.Stamp?.ToHeader(),
            batch)
        {
            IsStreamed = true,
            TxnId = header.TxnId,
        };
        using var body = new MemoryStream();
        var context = new DefaultHttpContext { Request = { Path = request.Path }, Response = { Body = body } };
        context.Request.Headers[BatonHeaders.Producer] = request.Stamp;
        context.Features.Set(connection.Features.Get<IHttpRequestLifetimeFeature>());
        await node.ReceiveAsync(context, request);
        await context.Response.CompleteAsync();
        if (body.Length > 0)
        {
            _ = RespondAsync(request, context.Response.StatusCode == StatusCodes.Status200OK
                ? new BatchResponse(header.Id, JsonSerializer.Deserialize<AppendResponse>(body.ToArray(), BatonJson.Options))
                : new BatchResponse(header.Id, null, JsonSerializer.Deserialize<Problem>(body.ToArray(), BatonJson.Options)));
        }
    }

    private async Task RespondAsync(ReceivedRequest request, BatchResponse response)
    {
        await node.Durable(request);
        _responses.Writer.TryWrite(response);
    }

    private async Task SendAsync(Stream stream, CancellationToken ct)
    {
        await foreach (var response in _responses.Reader.ReadAllAsync(ct))
        {
            var frame = new ArrayBufferWriter<byte>();
            ProduceFrames.Write(frame, response);
            await stream.WriteAsync(frame.WrittenMemory, ct);
        }
    }
}
