using Azure.Messaging.ServiceBus;
using Baton.Core.Http.Messages;
using Baton.Core.Monitoring.Status;
using Baton.Core.Runtime.Errors;
using Baton.Functions.Runtime.Messaging;

namespace Baton.Functions.Monitoring;

/// <summary>
/// Peeks at the queues as an ordinary receiver. Service Bus's management API can count more messages, but it does not say why one was
/// dead-lettered, and a local cluster lacks it.
/// </summary>
internal sealed class QueueInspector(ServiceBusClient client, TimeProvider time)
{
    private static readonly TimeSpan ReceiveTimeout = TimeSpan.FromSeconds(1);

    // An invalid message goes to a separate queue at once. One that fails ten deliveries goes to the dead-letter sub-queue.
    private static readonly Dictionary<string, string> DeadLetterQueues = new(StringComparer.Ordinal)
    {
        [QueueNames.Urgent] = QueueNames.UrgentDeadLetter,
        [QueueNames.Routine] = QueueNames.RoutineDeadLetter,
    };

    /// <summary>The status of each queue.</summary>
    /// <exception cref="ApiException"><see cref="ApiErrorCode.Unavailable"/>: they cannot be reached.</exception>
    public Task<QueueView[]> ReadAsync(CancellationToken cancellationToken) =>
        CallAsync(() => Task.WhenAll(DeadLetterQueues.Keys.Select(name => ReadAsync(name, cancellationToken))), cancellationToken);

    /// <summary>When the oldest message arrived that could be consumed now; null if none waits.</summary>
    /// <exception cref="ApiException"><see cref="ApiErrorCode.Unavailable"/>: the queue cannot be reached.</exception>
    public Task<DateTimeOffset?> OldestAsync(string name, CancellationToken cancellationToken) =>
        CallAsync(async () => Oldest(await PeekAsync(name, SubQueue.None, cancellationToken)), cancellationToken);

    /// <summary>Deletes a queue's dead letters and returns their number.</summary>
    /// <exception cref="ApiException">
    /// <see cref="ApiErrorCode.NotFound"/>: there is no such queue. <see cref="ApiErrorCode.Unavailable"/>: it cannot be reached.
    /// </exception>
    public Task<int> PurgeAsync(string name, CancellationToken cancellationToken) => DeadLetterQueues.TryGetValue(name, out var own)
        ? CallAsync(
            async () => await PurgeAsync(own, SubQueue.None, cancellationToken)
                + await PurgeAsync(name, SubQueue.DeadLetter, cancellationToken),
            cancellationToken)
        : throw new ApiException(
            ApiErrorCode.NotFound, $"There is no queue '{name}'. The queues are {string.Join(" and ", DeadLetterQueues.Keys)}.");

    private static async Task<T> CallAsync<T>(Func<Task<T>> call, CancellationToken cancellationToken)
    {
        try
        {
            return await call();
        }
        catch (Exception e) when (e is not OperationCanceledException || !cancellationToken.IsCancellationRequested)
        {
            // The client also throws socket and credential exceptions.
            throw new ApiException(
                ApiErrorCode.Unavailable,
                $"Failed to access the queues: {(e as ServiceBusException)?.Reason.ToString() ?? e.GetType().Name}. "
                + $"Check that the Service Bus in setting {QueueNames.Connection} is running, and see its log.")
            {
                RetryAfterSeconds = 1,
            };
        }
    }

    private async Task<QueueView> ReadAsync(string name, CancellationToken cancellationToken)
    {
        var messages = PeekAsync(name, SubQueue.None, cancellationToken);
        var failed = PeekAsync(name, SubQueue.DeadLetter, cancellationToken);
        var refused = PeekAsync(DeadLetterQueues[name], SubQueue.None, cancellationToken);
        var waiting = (await messages).ToLookup(m => m.State == ServiceBusMessageState.Scheduled);
        var letters = (await failed)
            .Select(m => new DeadLetterView(m.EnqueuedTime, m.DeadLetterErrorDescription ?? m.DeadLetterReason ?? "no reason given"))
            .Concat((await refused).Select(Refused));
        return new QueueView(
            name,
            waiting[false].Count(),
            Oldest(await messages),
            waiting[true].Count(),
            [.. letters.OrderByDescending(l => l.At).Take(QueueView.MostCounted)]).Advised(time.GetUtcNow());
    }

    // A message that was scheduled has waited only since it became due.
    private static DateTimeOffset? Oldest(IEnumerable<ServiceBusReceivedMessage> messages) => messages
        .Where(m => m.State != ServiceBusMessageState.Scheduled)
        .Min(m => (DateTimeOffset?)(m.ScheduledEnqueueTime > m.EnqueuedTime ? m.ScheduledEnqueueTime : m.EnqueuedTime));

    private static DeadLetterView Refused(ServiceBusReceivedMessage message) =>
        new(message.EnqueuedTime, DeadLetter.ReasonOf(message.Body));

    private async Task<IReadOnlyList<ServiceBusReceivedMessage>> PeekAsync(
        string queue, SubQueue part, CancellationToken cancellationToken)
    {
        await using var receiver = client.CreateReceiver(queue, new ServiceBusReceiverOptions { SubQueue = part });
        var found = new List<ServiceBusReceivedMessage>();
        while (QueueView.MostCounted - found.Count is > 0 and var room)
        {
            var batch = await receiver.PeekMessagesAsync(room, cancellationToken: cancellationToken);
            if (batch.Count == 0)
            {
                break;
            }

            found.AddRange(batch);
        }

        return found;
    }

    private async Task<int> PurgeAsync(string queue, SubQueue part, CancellationToken cancellationToken)
    {
        await using var receiver = client.CreateReceiver(queue, new ServiceBusReceiverOptions { SubQueue = part });
        var deleted = 0;
        while (await receiver.ReceiveMessagesAsync(QueueView.MostCounted, ReceiveTimeout, cancellationToken) is { Count: > 0 } batch)
        {
            await Task.WhenAll(batch.Select(m => receiver.CompleteMessageAsync(m, cancellationToken)));
            deleted += batch.Count;
        }

        return deleted;
    }
}
