using Azure.Messaging.ServiceBus;
using Baton.Core.Api;
using Baton.Core.Queues;
using Baton.Functions.Messaging;

namespace Baton.Functions.Monitoring;

/// <summary>
/// Looks into the queues as any receiver may, without taking a message. The management API of Service Bus counts further, but does not say
/// why a message was given up, and is not there on one machine.
/// </summary>
internal sealed class QueueInspector(ServiceBusClient client, TimeProvider time)
{
    private static readonly TimeSpan NoMoreAfter = TimeSpan.FromSeconds(1);

    // Messages that cannot be handled go to a queue of their own at once; those whose handling failed ten times end in the sub-queue.
    private static readonly Dictionary<string, string> DeadLetterQueues = new(StringComparer.Ordinal)
    {
        [QueueNames.Urgent] = QueueNames.UrgentDeadLetter,
        [QueueNames.Routine] = QueueNames.RoutineDeadLetter,
    };

    /// <summary>How each queue stands.</summary>
    /// <exception cref="ApiException"><see cref="ApiErrorCode.Unavailable"/>: they cannot be looked into.</exception>
    public Task<QueueView[]> ReadAsync(CancellationToken cancellationToken) =>
        AskAsync(() => Task.WhenAll(DeadLetterQueues.Keys.Select(name => ReadAsync(name, cancellationToken))), cancellationToken);

    /// <summary>Deletes what was given up of a queue.</summary>
    /// <returns>How many messages that were.</returns>
    /// <exception cref="ApiException">
    /// <see cref="ApiErrorCode.NotFound"/>: there is no such queue. <see cref="ApiErrorCode.Unavailable"/>: it cannot be reached.
    /// </exception>
    public Task<int> ForgetAsync(string name, CancellationToken cancellationToken) => DeadLetterQueues.TryGetValue(name, out var own)
        ? AskAsync(
            async () => await ForgetAsync(own, SubQueue.None, cancellationToken)
                + await ForgetAsync(name, SubQueue.DeadLetter, cancellationToken),
            cancellationToken)
        : throw new ApiException(
            ApiErrorCode.NotFound, $"There is no queue '{name}'. The queues are {string.Join(" and ", DeadLetterQueues.Keys)}.");

    private static async Task<T> AskAsync<T>(Func<Task<T>> ask, CancellationToken cancellationToken)
    {
        try
        {
            return await ask();
        }
        catch (Exception e) when (e is not OperationCanceledException || !cancellationToken.IsCancellationRequested)
        {
            // Beside its own exceptions the client lets those of sockets and identities through.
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
            waiting[false].Select(m => (DateTimeOffset?)m.EnqueuedTime).Min(),
            waiting[true].Count(),
            [.. letters.OrderByDescending(l => l.At).Take(QueueView.MostCounted)]).Advised(time.GetUtcNow());
    }

    private static DeadLetterView Refused(ServiceBusReceivedMessage message)
    {
        var (letter, unreadable) = QueueBody.Read<DeadLetter>(message.Body.ToMemory());
        return new DeadLetterView(message.EnqueuedTime, letter?.Reason ?? unreadable ?? "no reason given");
    }

    private async Task<IReadOnlyList<ServiceBusReceivedMessage>> PeekAsync(
        string queue, SubQueue part, CancellationToken cancellationToken)
    {
        await using var receiver = client.CreateReceiver(queue, new ServiceBusReceiverOptions { SubQueue = part });
        var found = new List<ServiceBusReceivedMessage>();
        while (QueueView.MostCounted - found.Count is > 0 and var room)
        {
            var some = await receiver.PeekMessagesAsync(room, cancellationToken: cancellationToken);
            if (some.Count == 0)
            {
                break;
            }

            found.AddRange(some);
        }

        return found;
    }

    private async Task<int> ForgetAsync(string queue, SubQueue part, CancellationToken cancellationToken)
    {
        await using var receiver = client.CreateReceiver(queue, new ServiceBusReceiverOptions { SubQueue = part });
        var deleted = 0;
        while (await receiver.ReceiveMessagesAsync(QueueView.MostCounted, NoMoreAfter, cancellationToken) is { Count: > 0 } some)
        {
            await Task.WhenAll(some.Select(m => receiver.CompleteMessageAsync(m, cancellationToken)));
            deleted += some.Count;
        }

        return deleted;
    }
}
