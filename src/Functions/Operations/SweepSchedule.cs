using Azure;
using Azure.Data.Tables;
using Baton.Core.Ids;
using Baton.Edge.Queues;
using Baton.Functions.Hosting;
using Baton.Functions.Messaging;

namespace Baton.Functions.Operations;

/// <summary>
/// Sees to it that somebody looks after work that is under way (<see cref="Sweep"/>), while nothing runs where there is none. Looks are
/// scheduled messages, each of which sends the next. However many ask, there is one chain: a row in table <c>Operations</c> says which
/// look comes next, when it is due, and until when the chain goes on though there is nothing to do.
/// <code>
/// the row says                      who begins work                        the look that a message asks for
/// no look is to come                writes one, then sends it              is carried out
/// one is due soon, or was due less  sends nothing; has the chain go on     is carried out if it is that one, or was sent by
/// than <see cref="Grace"/> ago                   for long enough                        that one; any other ends there
/// one is due much later than        puts an earlier one in its place,      the later one ends when it comes
/// needed                            then sends that
/// one was due longer ago            takes its message for lost: as if      is carried out
///                                   none were to come
///
/// a crash                           leaves
/// of who begins work, between row   nothing of his: he begins after both. Until the row's look counts as lost, others rely on it: what
/// and message                       they begin has no look before somebody asks after that, or <see cref="Backstop"/> comes
/// in a look                         its message, which comes again and finds itself in the row
/// of a look, between the next       the next message, and its own once more. Either may be carried out; the row takes one of their
/// message and the row               successors, and the other ends when it comes
/// </code>
/// A message that comes twice is the same as the last line. While the storage is away the message comes again every ten seconds, and while
/// the queue is away work begins without looks.
/// </summary>
internal sealed class SweepSchedule(
    ControlPlaneTables tables,
    IMessageQueues queues,
    TimeProvider time,
    ConditionalWrite conditional,
    IdSource ids,
    ILogger<SweepSchedule> logger)
{
    /// <summary>The pace while nothing is urgent; also how long after asking work may take to be written.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(10);

    /// <summary>The pace while replicas are to be recovered.</summary>
    public static readonly TimeSpan Soon = TimeSpan.FromSeconds(1);

    /// <summary>How late a message may be before it counts as lost. One that comes later still does no harm.</summary>
    public static readonly TimeSpan Grace = TimeSpan.FromSeconds(15);

    private const string Partition = "look";
    private const string RowKey = "next";

    // Who begins work waits no longer. A connection that has to be made first takes longer, and gets its message all the same.
    private static readonly TimeSpan SendPatience = TimeSpan.FromMilliseconds(250);

    private long _isCertainUntil;

    /// <summary>Has somebody look after what the caller is about to begin, or has just seen.</summary>
    /// <param name="within">How soon a look is needed: <see cref="Interval"/>, or at once.</param>
    /// <param name="cancellationToken">Gives up.</param>
    public async Task RequestAsync(TimeSpan within, CancellationToken cancellationToken)
    {
        // What this process has read saves it from reading again, and is as good: a chain goes on for as long as its row once said, unless
        // its message is lost.
        if (within >= Interval && time.GetUtcNow().UtcTicks <= Interlocked.Read(ref _isCertainUntil))
        {
            return;
        }

        var (row, isNew) = await conditional.RunAsync("the sweep schedule", ct => AskOnceAsync(within, ct), cancellationToken);
        Interlocked.Exchange(ref _isCertainUntil, row.IsCertainUntil.UtcTicks);
        if (isNew)
        {
            var sending = SendFirstAsync(row, within);
            await sending.WaitAsync(SendPatience, time, CancellationToken.None).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Whether a message's look is to be carried out: not where another chain lives.</summary>
    public async Task<bool> IsNextAsync(SweepTicket look, CancellationToken cancellationToken) =>
        (await ReadAsync(cancellationToken)).HasRoomFor(look, time.GetUtcNow());

    /// <summary>Sends the look after <paramref name="look"/>, or ends the chain.</summary>
    /// <param name="look">The one that was carried out.</param>
    /// <param name="wait">How long the next may wait; null where it has found nothing to do.</param>
    /// <param name="cancellationToken">Gives up.</param>
    public async Task GoOnAsync(SweepTicket look, TimeSpan? wait, CancellationToken cancellationToken)
    {
        string? sent = null;
        try
        {
            await conditional.RunAsync(
                "the sweep schedule",
                async ct =>
                {
                    var (row, now) = (await ReadAsync(ct), time.GetUtcNow());
                    if (!row.HasRoomFor(look, now))
                    {
                        return row;
                    }

                    if (row.WaitAfter(wait, now) is not { } next)
                    {
                        return row.Next is null ? row : await WriteAsync(row with { Next = null }, ct);
                    }

                    if (sent is null)
                    {
                        var id = NewId();
                        await SendAsync(new SweepTicket(id, look.Id), next, ct);
                        sent = id;
                    }

                    return await WriteAsync(row with { Next = sent, DueAt = now + next, IsUrgent = false }, ct);
                },
                cancellationToken);
        }
        catch (Exception e) when (sent is not null && !cancellationToken.IsCancellationRequested)
        {
            logger.LogWarning("Scheduled the next operation sweep, but failed to write its table row: {Reason}", e.Message);
        }
    }

    /// <summary>Puts off a look that cannot be carried out now. The queue keeps the chain meanwhile.</summary>
    public Task PutOffAsync(SweepTicket look, CancellationToken cancellationToken) => SendAsync(look, Interval, cancellationToken);

    private async Task<(SweepRow Row, bool IsNew)> AskOnceAsync(TimeSpan within, CancellationToken cancellationToken)
    {
        var (row, now) = (await ReadAsync(cancellationToken), time.GetUtcNow());
        if (!row.IsAlive(now) || row.DueAt > now + within + Soon)
        {
            var until = row.GoesOnUntil > now + Interval ? row.GoesOnUntil : now + Interval;
            return (await WriteAsync(new SweepRow(NewId(), now + within, until, IsUrgent: false, row.ETag), cancellationToken), true);
        }

        // A look that is under way may have read already what it is to see.
        var isUrgent = row.IsUrgent || (within < Interval && row.DueAt <= now);
        if (isUrgent == row.IsUrgent && row.GoesOnUntil >= now + Interval)
        {
            return (row, false);
        }

        // Further than is needed, so that of many who ask few write.
        return (await WriteAsync(row with { GoesOnUntil = now + (1.5 * Interval), IsUrgent = isUrgent }, cancellationToken), false);
    }

    // Others rely on the row by now: whatever becomes of the caller, the message is sent, or the row taken back.
    private async Task SendFirstAsync(SweepRow row, TimeSpan delay)
    {
        try
        {
            await SendAsync(new SweepTicket(row.Next!), delay, CancellationToken.None);
        }
        catch (Exception e)
        {
            logger.LogWarning(
                "Could not schedule the operation sweep: the Service Bus send failed: {Reason}. The timer retries within 5 minutes",
                e.Message);
            Interlocked.Exchange(ref _isCertainUntil, 0);

            // Where somebody has written to it since, it counts as lost soon.
            Task back = WriteAsync(row with { Next = null }, CancellationToken.None);
            await back.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private string NewId() => ids.NewGuid().ToString("N");

    private Task SendAsync(SweepTicket ticket, TimeSpan delay, CancellationToken cancellationToken) =>
        queues.SendAsync(new RoutineMessage.Sweep(ticket, time.GetUtcNow()), delay, cancellationToken);

    private async Task<SweepRow> ReadAsync(CancellationToken cancellationToken)
    {
        var found = await tables.Operations.GetEntityIfExistsAsync<TableEntity>(Partition, RowKey, cancellationToken: cancellationToken);
        return found is { HasValue: true, Value: { } row }
            ? new SweepRow(
                row.GetString(nameof(SweepRow.Next)),
                row.GetDateTimeOffset(nameof(SweepRow.DueAt))!.Value,
                row.GetDateTimeOffset(nameof(SweepRow.GoesOnUntil))!.Value,
                row.GetBoolean(nameof(SweepRow.IsUrgent))!.Value,
                row.ETag)
            : new SweepRow(null, DateTimeOffset.UnixEpoch, DateTimeOffset.UnixEpoch, IsUrgent: false, default);
    }

    private async Task<SweepRow> WriteAsync(SweepRow next, CancellationToken cancellationToken)
    {
        var row = new TableEntity(Partition, RowKey)
        {
            [nameof(SweepRow.DueAt)] = next.DueAt,
            [nameof(SweepRow.GoesOnUntil)] = next.GoesOnUntil,
            [nameof(SweepRow.IsUrgent)] = next.IsUrgent,
        };
        if (next.Next is { } id)
        {
            row[nameof(SweepRow.Next)] = id;
        }

        var written = await (next.ETag == default
            ? tables.Operations.AddEntityAsync(row, cancellationToken)
            : tables.Operations.UpdateEntityAsync(row, next.ETag, TableUpdateMode.Replace, cancellationToken));
        return next with { ETag = written.Headers.ETag ?? default };
    }

    /// <summary>The row.</summary>
    /// <param name="Next">The look that is to come, or under way; null where none is.</param>
    /// <param name="DueAt">When it is due (UTC).</param>
    /// <param name="GoesOnUntil">Until when (UTC) looks go on though there is nothing to do: somebody is about to begin something.</param>
    /// <param name="IsUrgent">Somebody needs one more, right after the one that is under way.</param>
    /// <param name="ETag">The row's version.</param>
    private sealed record SweepRow(string? Next, DateTimeOffset DueAt, DateTimeOffset GoesOnUntil, bool IsUrgent, ETag ETag)
    {
        public DateTimeOffset IsCertainUntil => GoesOnUntil - Interval < DueAt + Grace ? GoesOnUntil - Interval : DueAt + Grace;

        public bool IsAlive(DateTimeOffset now) => Next is not null && now < DueAt + Grace;

        public bool HasRoomFor(SweepTicket look, DateTimeOffset now) => !IsAlive(now) || Next == look.Id || Next == look.After;

        public TimeSpan? WaitAfter(TimeSpan? wait, DateTimeOffset now)
        {
            if (IsUrgent)
            {
                return Soon;
            }

            var left = GoesOnUntil - now;
            return left <= TimeSpan.Zero ? wait : Least(wait ?? Interval, Least(Interval, left > Soon ? left : Soon));
        }

        private static TimeSpan Least(TimeSpan one, TimeSpan other) => one < other ? one : other;
    }
}
