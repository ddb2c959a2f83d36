using System.Collections.Concurrent;
using System.Text.Json;
using Azure.Messaging.ServiceBus;
using Baton.DevHost.FunctionsHost.Worker;
using Baton.DevHost.FunctionsHost.Worker.Rpc;
using Google.Protobuf;

namespace Baton.DevHost.FunctionsHost.Queues;

/// <summary>
/// Sends what functions put into their queue outputs. A failure fails the call, so that a queue trigger sees its message again.
/// </summary>
/// <param name="serviceBus">Null for an app without queues.</param>
internal sealed class OutputSender(string? serviceBus) : IAsyncDisposable
{
    private readonly ServiceBusClient? _client = serviceBus is null ? null : new ServiceBusClient(serviceBus);
    private readonly ConcurrentDictionary<string, ServiceBusSender> _senders = new(StringComparer.Ordinal);

    /// <summary>Connects to the queues that functions send to: the first report of a failed node shall not wait for that.</summary>
    public async Task ConnectAsync(IEnumerable<WorkerFunction> functions, CancellationToken cancellationToken)
    {
        foreach (var queue in functions.SelectMany(f => f.QueueOutputs.Values).Distinct(StringComparer.Ordinal))
        {
            // A batch knows how large it may be, which only the queue can say.
            using var batch = await Sender(queue).CreateMessageBatchAsync(cancellationToken);
        }
    }

    /// <summary>Sends the outputs of a call.</summary>
    public async Task SendAsync(WorkerFunction function, IEnumerable<Parameter> outputs, CancellationToken cancellationToken)
    {
        foreach (var output in outputs)
        {
            if (function.QueueOutputs.TryGetValue(output.Name, out var queue))
            {
                foreach (var body in Bodies(output.Data))
                {
                    await Sender(queue).SendMessageAsync(
                        new ServiceBusMessage(body) { MessageId = Guid.NewGuid().ToString("N") }, cancellationToken);
                }
            }
        }
    }

    public ValueTask DisposeAsync() => _client?.DisposeAsync() ?? ValueTask.CompletedTask;

    // Several messages come as a collection, or as a list in JSON.
    private static IEnumerable<BinaryData> Bodies(TypedData? data) => data?.DataCase switch
    {
        null or TypedData.DataOneofCase.None => [],
        TypedData.DataOneofCase.String => [BinaryData.FromString(data.String)],
        TypedData.DataOneofCase.Bytes => [Body(data.Bytes)],
        TypedData.DataOneofCase.CollectionString => data.CollectionString.String.Select(BinaryData.FromString),
        TypedData.DataOneofCase.CollectionBytes => data.CollectionBytes.Bytes.Select(Body),
        TypedData.DataOneofCase.Json => JsonSerializer.Deserialize<JsonElement>(data.Json) switch
        {
            { ValueKind: JsonValueKind.Null } => [],
            { ValueKind: JsonValueKind.Array } list => [.. list.EnumerateArray().Select(Json)],
            var value => [Json(value)],
        },
        var other => throw new NotSupportedException($"This host does not support queue outputs of kind {other}."),
    };

    private static BinaryData Body(ByteString bytes) => BinaryData.FromBytes(bytes.Memory);

    private static BinaryData Json(JsonElement value) =>
        BinaryData.FromString(value.ValueKind == JsonValueKind.String ? value.GetString()! : value.GetRawText());

    private ServiceBusSender Sender(string queue) => _senders.GetOrAdd(queue, name => _client!.CreateSender(name));
}
