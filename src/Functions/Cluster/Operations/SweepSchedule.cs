using Azure;
using Azure.Data.Tables;
using Baton.Core.Runtime;
using Baton.Edge.Queues;
using Baton.Functions.Runtime;
using Baton.Functions.Runtime.Messaging;

namespace Baton.Functions.Cluster.Operations;

/// <summary>
/// Schedules sweeps while there is work, and none otherwise. A sweep is a scheduled message that sends its successor. All requests share
/// one chain: a row in table <c>Operations</c> names the next sweep.
/// <code>
/// the row's sweep is              a request                              an arriving message
/// none                            writes the row, then sends a message   runs
/// due soon, or late within Grace  sends nothing, and extends the chain   runs if it is that sweep or its successor
/// due much later than needed      replaces it with an earlier one        is dropped if it is the replaced one
/// late by more than Grace         treats it as none                      runs
///
/// a crash                              leaves
/// in a request, between row and send   no work of the caller, which starts after both. Others rely on the row until it is overdue, so
///                                      their work waits for a later request or the timer
/// in a sweep                           its message, which is redelivered and still matches the row
/// after a sweep, between send and row  its message and the successor. Either may run; the row accepts one of their successors
/// </code>
/// A duplicate message is like the last case. While storage is down, the message is resent every ten seconds. While the queue is down,
/// work starts without sweeps.
/// </summary>
internal sealed class SweepSchedule(
    ControlPlaneTables tables,
    IMessageQueues queues,
    TimeProvider time,
    ConditionalWrite conditional,
    IdSource ids,
    ILogger<SweepSchedule> logger)
{
    /// <summary>The usual interval. A caller also has this long after its request to write its work.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(10);

    /// <summary>The interval while replicas need recovery.</summary>
    public static readonly TimeSpan Soon = TimeSpan.FromSeconds(1);

    /// <summary>How late a message may be before it counts as lost. It is harmless if it still arrives.</summary>
    public static readonly TimeSpan Grace = TimeSpan.FromSeconds(15);

    private const string Partition = "look";
    private const string RowKey = "next";

    // A request waits no longer. A send that must connect first continues in the background.
    private static readonly TimeSpan SendWait = TimeSpan.FromMilliseconds(250);

    private long _coveredUntil;

    /// <summary>Requests a sweep within the given time, for work that the caller is about to start or has just found.</summary>
    public async Task RequestAsync(TimeSpan within, CancellationToken cancellationToken)
    {
        // No read is needed: unless its message is lost, the chain lasts at least as long as the row last said.
        if (within >= Interval && time.GetUtcNow().UtcTicks <= Interlocked.Read(ref _coveredUntil))
        {
            return;
        }

        var (row, isNew) = await conditional.RunAsync("the sweep schedule", ct => RequestOnceAsync(within, ct), cancellationToken);
        Interlocked.Exchange(ref _coveredUntil, row.CoveredUntil.UtcTicks);
        if (isNew)
        {
            var sending = SendFirstAsync(row, within);
            await sending.WaitAsync(SendWait, time, CancellationToken.None).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Whether this sweep may run. It may not while another chain is alive.</summary>
    public async Task<bool> IsNextAsync(SweepTicket ticket, CancellationToken cancellationToken) =>
        (await ReadAsync(cancellationToken)).Admits(ticket, time.GetUtcNow());

    /// <summary>Schedules a completed sweep's successor, or ends the chain. <paramref name="wait"/> is null if it found no work.</summary>
    public async Task ScheduleNextAsync(SweepTicket ticket, TimeSpan? wait, CancellationToken cancellationToken)
    {
        string? sent = null;
        try
        {
            await conditional.RunAsync(
                "the sweep schedule",
                async ct =>
                {
                    var (row, now) = (await ReadAsync(ct), time.GetUtcNow());
                    if (!row.Admits(ticket, now))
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
                        await SendAsync(new SweepTicket(id, ticket.Id), next, ct);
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

    /// <summary>Resends a sweep that failed, so that the queue keeps the chain alive.</summary>
    public Task PostponeAsync(SweepTicket ticket, CancellationToken cancellationToken) => SendAsync(ticket, Interval, cancellationToken);

    private async Task<(SweepRow Row, bool IsNew)> RequestOnceAsync(TimeSpan within, CancellationToken cancellationToken)
    {
        var (row, now) = (await ReadAsync(cancellationToken), time.GetUtcNow());
        if (!row.IsAlive(now) || row.DueAt > now + within + Soon)
        {
            var until = row.GoesOnUntil > now + Interval ? row.GoesOnUntil : now + Interval;
            return (await WriteAsync(new SweepRow(NewId(), now + within, until, IsUrgent: false, row.ETag), cancellationToken), true);
        }

        // A running sweep may already have read past the caller's work.
        var isUrgent = row.IsUrgent || (within < Interval && row.DueAt <= now);
        if (isUrgent == row.IsUrgent && row.GoesOnUntil >= now + Interval)
        {
            return (row, false);
        }

        // Extends further than needed, so that few of many requests write.
        return (await WriteAsync(row with { GoesOnUntil = now + (1.5 * Interval), IsUrgent = isUrgent }, cancellationToken), false);
    }

    // Others already rely on the row. So the message is sent or the row is reverted, even if the caller is cancelled.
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
            Interlocked.Exchange(ref _coveredUntil, 0);

            // If this write conflicts, the row's sweep soon counts as lost.
            Task revert = WriteAsync(row with { Next = null }, CancellationToken.None);
            await revert.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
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

    /// <summary>The schedule's row. The properties' names are its columns.</summary>
    /// <param name="Next">The scheduled or running sweep, if any.</param>
    /// <param name="DueAt">When it is due.</param>
    /// <param name="GoesOnUntil">Until then sweeps continue without work, because a caller is about to start some.</param>
    /// <param name="IsUrgent">Another sweep is needed right after the running one.</param>
    /// <param name="ETag">The row's version.</param>
    private sealed record SweepRow(string? Next, DateTimeOffset DueAt, DateTimeOffset GoesOnUntil, bool IsUrgent, ETag ETag)
    {
        public DateTimeOffset CoveredUntil => GoesOnUntil - Interval < DueAt + Grace ? GoesOnUntil - Interval : DueAt + Grace;

        public bool IsAlive(DateTimeOffset now) => Next is not null && now < DueAt + Grace;

        public bool Admits(SweepTicket ticket, DateTimeOffset now) => !IsAlive(now) || Next == ticket.Id || Next == ticket.After;

        public TimeSpan? WaitAfter(TimeSpan? wait, DateTimeOffset now)
        {
            if (IsUrgent)
            {
                return Soon;
            }

            var left = GoesOnUntil - now;
            return left <= TimeSpan.Zero ? wait : Min(wait ?? Interval, Min(Interval, left > Soon ? left : Soon));
        }

        private static TimeSpan Min(TimeSpan one, TimeSpan other) => one < other ? one : other;
    }
}
