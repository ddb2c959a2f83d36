using System.Text;
using Baton.Core.Cluster.Hooks;
using Baton.Functions.Cluster;
using Baton.Functions.Runtime;
using Baton.Functions.Runtime.Messaging;

namespace Baton.Functions.Monitoring;

/// <summary>
/// Delivers webhook events at least once, oldest first, each under a stable id. A failed event is retried alone, and blocks no other.
/// <code>
/// step        writes                                            a crash leaves
/// Change      the configuration and the event, in one           both or neither
///             transaction; a failover: the state, with a note
/// Wake        a routine message, not awaited; a failover: its   an event without a message, which the timer finds
///             usual message                                     within five minutes
/// (failover)  the events of new notes and the watermark, in     notes or events, each once
///             one transaction
/// Claim       the count and time of the attempt                 an attempt that may not have been made; the next follows its backoff
/// Post        to the receiver                                   the same
/// Delivered   deletes the event                                 an event that is delivered again, under the same id
/// Failed      a message for the next attempt                    an event without a message
/// Dropped     a timeline entry, then deletes the event          the same entry, written again
/// </code>
/// </summary>
internal sealed class HookDelivery(
    HookOptions options,
    HookOutbox outbox,
    HookClient client,
    ClusterStateStore states,
    TimelineStore timeline,
    TimeProvider time,
    ILogger<HookDelivery> logger)
{
    /// <summary>A batch starts no delivery after this time, so a receiver that hangs cannot hold a queue message for long.</summary>
    private static readonly TimeSpan MaxBatchTime = TimeSpan.FromMinutes(1);

    private int _requests;

    /// <summary>
    /// Delivers the events that are due. A process runs one batch at a time, and repeats it for calls that arrive meanwhile. Webhooks
    /// therefore occupy at most one of the queue's concurrent calls.
    /// </summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        if (options.Url is not { } url || Interlocked.Increment(ref _requests) > 1)
        {
            return;
        }

        try
        {
            int seen;
            do
            {
                seen = Volatile.Read(ref _requests);
                await DeliverBatchAsync(url, cancellationToken);
            }
            while (Interlocked.CompareExchange(ref _requests, 0, seen) != seen);
        }
        catch
        {
            Interlocked.Exchange(ref _requests, 0);
            throw;
        }
    }

    private async Task DeliverBatchAsync(Uri url, CancellationToken cancellationToken)
    {
        var began = time.GetTimestamp();
        var state = (await states.ReadAsync(cancellationToken)).State;
        foreach (var hook in await outbox.ListDueAsync(state, cancellationToken))
        {
            if (time.GetElapsedTime(began) > MaxBatchTime)
            {
                await outbox.WakeAsync(TimeSpan.Zero);
                return;
            }

            await DeliverAsync(hook, url, cancellationToken);
        }
    }

    private async Task DeliverAsync(StoredHook hook, Uri url, CancellationToken cancellationToken)
    {
        if (hook.Tries == HookTries.Most)
        {
            await DropAsync(hook, "the last attempt was interrupted", cancellationToken);
            return;
        }

        if (await outbox.ClaimAsync(hook, cancellationToken) is not { } claimed)
        {
            return;
        }

        var reply = await client.PostAsync(url, hook.Id, Encoding.UTF8.GetBytes(claimed.Body), readBody: false, cancellationToken);
        if (reply.Problem is not { } problem)
        {
            if (claimed.Tries > HookTries.BeforeWarning)
            {
                await RecordAsync(claimed, TimelineKinds.HookDelivered, $"was delivered on attempt {claimed.Tries}.", cancellationToken);
            }

            await outbox.RemoveAsync(hook, cancellationToken);
            HookMetrics.Count("taken");
            logger.LogInformation("Webhook {Id} ({Type}) was delivered on attempt {Try}", hook.Id, hook.Type, claimed.Tries);
            return;
        }

        HookMetrics.Count("failed");
        logger.LogWarning("Webhook {Id} ({Type}) failed on attempt {Try}: {Problem}", hook.Id, hook.Type, claimed.Tries, problem);
        if (claimed.Tries == HookTries.Most)
        {
            await DropAsync(claimed, problem, cancellationToken);
            return;
        }

        if (claimed.Tries == HookTries.BeforeWarning)
        {
            var more = $"It will be retried up to {HookTries.Most - claimed.Tries} more times within a day.";
            await RecordAsync(claimed, TimelineKinds.HookFailed, $"could not be delivered: {problem}. {more}", cancellationToken);
        }

        // One second extra, because a message that arrives early finds nothing due.
        await outbox.WakeAsync(claimed.DueAt - time.GetUtcNow() + TimeSpan.FromSeconds(1));
    }

    private async Task DropAsync(StoredHook hook, string problem, CancellationToken cancellationToken)
    {
        await RecordAsync(hook, TimelineKinds.HookFailed, $"was dropped after {hook.Tries} attempts: {problem}.", cancellationToken);
        await outbox.RemoveAsync(hook, cancellationToken);
        HookMetrics.Count("givenUp");
    }

    private Task RecordAsync(StoredHook hook, string kind, string how, CancellationToken cancellationToken) => timeline.AddAsync(
        new TimelineEntry($"{hook.Id}-{hook.Tries}", kind, hook.TriedAt!.Value, $"Webhook {hook.Type} ({hook.Id}) {how}"),
        cancellationToken);
}
