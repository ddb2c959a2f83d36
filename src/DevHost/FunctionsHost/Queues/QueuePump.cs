using System.Text.Json;
using Azure.Messaging.ServiceBus;
using Baton.DevHost.FunctionsHost.Worker;
using Baton.DevHost.FunctionsHost.Worker.Rpc;
using Google.Protobuf;

namespace Baton.DevHost.FunctionsHost.Queues;

/// <summary>
/// Delivers one queue to one function, at least once, by the official client's processor as the Service Bus extension does. Each function
/// has a connection and a concurrency of its own, so that a slow function or a long queue delays no other.
/// </summary>
internal sealed class QueuePump(WorkerFunction function, string queue, HostManifest manifest, FunctionCalls calls, ILogger logger)
{
    /// <summary>Runs until cancelled, and then until the deliveries in work have ended.</summary>
    public async Task RunAsync(string connectionString, CancellationToken stopping)
    {
        var options = new ServiceBusProcessorOptions
        {
            MaxConcurrentCalls = manifest.ConcurrentMessages,
            MaxAutoLockRenewalDuration = manifest.LockRenewal,
        };
        await using var client = new ServiceBusClient(connectionString);
        await using var processor = client.CreateProcessor(queue, options);
        processor.ProcessMessageAsync += received => DeliverAsync(received, stopping);
        processor.ProcessErrorAsync += LogAsync;
        await processor.StartProcessingAsync(CancellationToken.None);
        await Task.Delay(Timeout.InfiniteTimeSpan, stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await processor.StopProcessingAsync(CancellationToken.None);
    }

    // What returns completes the message, and what throws gives it back: after the last delivery the queue makes it a dead letter.
    private async Task DeliverAsync(ProcessMessageEventArgs received, CancellationToken stopping)
    {
        var message = received.Message;
        try
        {
            await calls.CallAsync(function, Body(message), Metadata(message), beside: null, stopping);
        }
        catch when (stopping.IsCancellationRequested)
        {
            // Not before the processor has been told to stop: it would take the message again at once, and fail again.
            await Task.Delay(Timeout.InfiniteTimeSpan, received.CancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            throw;
        }
        catch (Exception e)
        {
            logger.LogWarning(
                "Delivery {DeliveryCount} of message {MessageId} of {Queue} failed: {Reason}",
                message.DeliveryCount,
                message.MessageId,
                queue,
                e.Message);
            throw;
        }
    }

    private TypedData Body(ServiceBusReceivedMessage message) =>
        string.Equals(function.Trigger.Text("dataType"), "binary", StringComparison.OrdinalIgnoreCase)
        ? new TypedData { Bytes = ByteString.CopyFrom(message.Body) }
        : new TypedData { String = message.Body.ToString() };

    private static Dictionary<string, TypedData> Metadata(ServiceBusReceivedMessage message) => new(StringComparer.Ordinal)
    {
        ["MessageId"] = new TypedData { String = message.MessageId ?? string.Empty },
        ["DeliveryCount"] = Json(message.DeliveryCount),
        ["SequenceNumber"] = Json(message.SequenceNumber),
        ["EnqueuedTimeUtc"] = Json(message.EnqueuedTime.UtcDateTime),
    };

    private static TypedData Json<T>(T value) => new() { Json = JsonSerializer.Serialize(value) };

    private Task LogAsync(ProcessErrorEventArgs error)
    {
        if (error.ErrorSource != ServiceBusErrorSource.ProcessMessageCallback)
        {
            logger.LogWarning("{Step} from {Queue} failed ({Reason}); retrying", error.ErrorSource, queue, error.Exception.Message);
        }

        return Task.CompletedTask;
    }
}
