using System.Text;
using Baton.Core.Hooks;
using Baton.Functions.Hosting;
using Baton.Functions.Messaging;
using Baton.Functions.Topology;

namespace Baton.Functions.Monitoring;

/// <summary>
/// Delivers events, each at least once and under one id, the oldest first. One that is not taken is tried again by itself, so that it
/// holds up no other.
/// <code>
/// step        who writes what                                     a crash leaves
/// Change      the configuration's row and the event's row, in     both or neither
///             one transaction; a failover: the state, with a note
/// Wake        a message on routine-reconcile, not waited for;     an event without a message: <see cref="Backstop"/> finds it
///             a failover: the one that every failover sends       within five minutes
/// (failover)  the events of new notes and a mark up to which      notes or events, each once
///             they were taken over, in one transaction
/// Claim       the event's row: one try more, and when             a try that may not have been made: the next is due after its pause
/// Post        the receiver                                        the same
/// Taken       the row goes                                        an event that comes once more, under the same id
/// Not taken   a message for the next try                          an event without a message
/// Given up    the timeline's row, then the event's goes           the same row of the timeline, written again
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
    /// <summary>A turn begins nothing more after this: a receiver that hangs must not hold a queue's message for long.</summary>
    private static readonly TimeSpan MaxTurn = TimeSpan.FromMinutes(1);

    private int _asked;

    /// <summary>
    /// Delivers what is due. There is one turn at a time in a process, which goes on for those who come meanwhile: of the messages that
    /// are handled at once, webhooks take one.
    /// </summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        if (options.Url is not { } url || Interlocked.Increment(ref _asked) > 1)
        {
            return;
        }

        try
        {
            int seen;
            do
            {
                seen = Volatile.Read(ref _asked);
                await TurnAsync(url, cancellationToken);
            }
            while (Interlocked.CompareExchange(ref _asked, 0, seen) != seen);
        }
        catch
        {
            Interlocked.Exchange(ref _asked, 0);
            throw;
        }
    }

    private async Task TurnAsync(Uri url, CancellationToken cancellationToken)
    {
        var began = time.GetTimestamp();
        var state = (await states.ReadAsync(cancellationToken)).State;
        foreach (var hook in await outbox.ListDueAsync(state, cancellationToken))
        {
            if (time.GetElapsedTime(began) > MaxTurn)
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
            await GiveUpAsync(hook, "the last attempt was interrupted", cancellationToken);
            return;
        }

        if (await outbox.ClaimAsync(hook, cancellationToken) is not { } claimed)
        {
            return;
        }

        var reply = await client.PostAsync(url, hook.Id, Encoding.UTF8.GetBytes(claimed.Body), wantsAnswer: false, cancellationToken);
        if (reply.Problem is not { } problem)
        {
            if (claimed.Tries > HookTries.BeforeWarning)
            {
                await TellAsync(claimed, TimelineKinds.HookDelivered, $"was delivered on attempt {claimed.Tries}.", cancellationToken);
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
            await GiveUpAsync(claimed, problem, cancellationToken);
            return;
        }

        if (claimed.Tries == HookTries.BeforeWarning)
        {
            var more = $"It will be retried up to {HookTries.Most - claimed.Tries} more times within a day.";
            await TellAsync(claimed, TimelineKinds.HookFailed, $"could not be delivered: {problem}. {more}", cancellationToken);
        }

        // A second later than it is due: a message that comes too early finds nothing to do.
        await outbox.WakeAsync(claimed.DueAt - time.GetUtcNow() + TimeSpan.FromSeconds(1));
    }

    private async Task GiveUpAsync(StoredHook hook, string problem, CancellationToken cancellationToken)
    {
        await TellAsync(hook, TimelineKinds.HookFailed, $"was dropped after {hook.Tries} attempts: {problem}.", cancellationToken);
        await outbox.RemoveAsync(hook, cancellationToken);
        HookMetrics.Count("givenUp");
    }

    private Task TellAsync(StoredHook hook, string kind, string how, CancellationToken cancellationToken) => timeline.AddAsync(
        new TimelineEntry($"{hook.Id}-{hook.Tries}", kind, hook.TriedAt!.Value, $"Webhook {hook.Type} ({hook.Id}) {how}"),
        cancellationToken);
}
