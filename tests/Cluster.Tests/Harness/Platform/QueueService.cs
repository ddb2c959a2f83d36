using System.Diagnostics.CodeAnalysis;
using Azure.Messaging.ServiceBus;
using Baton.Cluster.Tests.Harness.Runtime;

namespace Baton.Cluster.Tests.Harness.Platform;

/// <summary>A Service Bus namespace on the network, behind the SDK's client. A message is delivered at least once, in no order.</summary>
internal sealed class QueueService(Network network, string region)
{
    /// <summary>Only its form counts: no client connects to it.</summary>
    public const string ConnectionString = "Endpoint=sb://queues.invalid;SharedAccessKeyName=test;SharedAccessKey=test";

    // As the templates have them.
    private const int MaxDeliveries = 10;

    /// <summary>All attempts of the client.</summary>
    private static readonly TimeSpan SendTimeout = TimeSpan.FromSeconds(9);

    private readonly VirtualProcess _process = network.Spawn($"{region}-queues");
    private readonly List<(string Queue, SubQueue Part, ServiceBusReceivedMessage Message)> _kept = [];

    public static TimeSpan LockDuration { get; } = TimeSpan.FromSeconds(30);

    public string Host => _process.Host;

    /// <summary>The trigger of each queue. It returns whether it has handled the message.</summary>
    public Dictionary<string, Func<byte[], Task<bool>>> Triggers { get; } = new(StringComparer.Ordinal);

    public ServiceBusClient ClientOf(VirtualProcess caller) => new Client(this, caller);

    private async Task SendAsync(VirtualProcess caller, string queue, ServiceBusMessage message, CancellationToken ct)
    {
        try
        {
            await network.CallAsync(caller, _process, Accept, TimeSpan.FromMilliseconds(5), SendTimeout, ct);
        }
        catch (TimeoutException e)
        {
            throw new ServiceBusException(e.Message, ServiceBusFailureReason.ServiceTimeout);
        }

        object Accept()
        {
            network.Clock.Watch(DeliverAsync(queue, message));
            return message;
        }
    }

    private async Task DeliverAsync(string queue, ServiceBusMessage message)
    {
        var delay = message.ScheduledEnqueueTime - _process.GetUtcNow();
        await _process.SleepAsync(delay > TimeSpan.Zero ? delay : TimeSpan.FromMilliseconds(5));
        var received = ServiceBusModelFactory.ServiceBusReceivedMessage(message.Body, enqueuedTime: _process.GetUtcNow());
        _kept.Add((queue, SubQueue.None, received));
        if (!Triggers.TryGetValue(queue, out var trigger))
        {
            return;
        }

        var isHandled = false;
        for (var delivery = 0; delivery < MaxDeliveries && !isHandled; delivery++)
        {
            await _process.SleepAsync(TimeSpan.FromMilliseconds(5));
            isHandled = await trigger(message.Body.ToArray());
        }

        _kept.Remove((queue, SubQueue.None, received));
        if (!isHandled)
        {
            _kept.Add((queue, SubQueue.DeadLetter, received));
        }
    }

    private sealed class Client(QueueService service, VirtualProcess caller) : ServiceBusClient
    {
        public override ServiceBusSender CreateSender(string queueOrTopicName) => new Sender(service, caller, queueOrTopicName);

        public override ServiceBusReceiver CreateReceiver(string queueName, ServiceBusReceiverOptions options) =>
            new Peeker(new(service._kept.Where(k => k.Queue == queueName && k.Part == options.SubQueue).Select(k => k.Message)));

        [SuppressMessage("Usage", "CA2215", Justification = "The base class has no connection to close.")]
        public override ValueTask DisposeAsync() => ValueTask.CompletedTask;
    }

    private sealed class Sender(QueueService service, VirtualProcess caller, string queue) : ServiceBusSender
    {
        public override Task SendMessageAsync(ServiceBusMessage message, CancellationToken cancellationToken = default) =>
            service.SendAsync(caller, queue, message, cancellationToken);

        public override ValueTask<ServiceBusMessageBatch> CreateMessageBatchAsync(CancellationToken cancellationToken = default) =>
            ValueTask.FromResult(ServiceBusModelFactory.ServiceBusMessageBatch(256 * 1024, []));

        public override Task CloseAsync(CancellationToken cancellationToken = default) => Task.CompletedTask;
    }

    private sealed class Peeker(Queue<ServiceBusReceivedMessage> messages) : ServiceBusReceiver
    {
        public override Task<IReadOnlyList<ServiceBusReceivedMessage>> PeekMessagesAsync(
            int maxMessages, long? fromSequenceNumber = null, CancellationToken cancellationToken = default) =>
            Task.FromResult<IReadOnlyList<ServiceBusReceivedMessage>>(
                [.. Enumerable.Range(0, Math.Min(maxMessages, messages.Count)).Select(_ => messages.Dequeue())]);

        public override Task CloseAsync(CancellationToken cancellationToken = default) => Task.CompletedTask;
    }
}
