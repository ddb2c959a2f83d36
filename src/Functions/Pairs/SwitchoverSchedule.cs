using Azure;
using Azure.Data.Tables;
using Baton.Core.Cluster.Operations;
using Baton.Core.Http.Messages;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Text;
using Baton.Functions.Cluster;
using Baton.Functions.Cluster.Operations;
using Baton.Functions.Runtime;
using Baton.Storage.Status;

namespace Baton.Functions.Pairs;

/// <summary>
/// The one scheduled switchover: a row in table <c>Operations</c>. The timer's sweep reads it every five minutes, and schedules another
/// sweep for the exact time.
/// <code>
/// when it is due, in this order                               a crash leaves
/// preconditions; if one fails: timeline entry, row deleted    a due row: everything is repeated
/// note with the configuration; the operation's id in the row  the same, or a decided row: its operation is started
/// the operation; timeline entry; row deleted                  a running operation: the next start joins it
/// </code>
/// </summary>
internal sealed class SwitchoverSchedule(
    ControlPlaneTables tables,
    ClusterOptions cluster,
    ClusterStateStore states,
    ReplicateConfigurationStore configurations,
    TargetStatuses targets,
    MirrorNodes mirror,
    PromotionVeto veto,
    OperationStore operations,
    OperationStarter starter,
    TimelineStore timeline,
    TimeProvider time,
    ConditionalWrite conditional)
{
    /// <summary>A switchover that is later than this is skipped, since nobody expects it any more.</summary>
    public static readonly TimeSpan MaxDelay = TimeSpan.FromMinutes(15);

    /// <summary>A little more than the timer's interval. A switchover further away is left to the timer's next run.</summary>
    public static readonly TimeSpan Horizon = TimeSpan.FromMinutes(6);

    private const string Partition = "switchover";
    private const string RowKey = "scheduled";

    public async Task<ScheduledSwitchover?> ReadAsync(CancellationToken cancellationToken) =>
        (await ReadRowAsync(cancellationToken))?.Switchover;

    /// <summary>Whether this cluster is the primary, and the other its secondary.</summary>
    public async Task<IReadOnlyList<Precondition>> CheckRolesAsync(string to, CancellationToken cancellationToken)
    {
        var stored = await configurations.ReadAsync(cancellationToken);
        return PlannedSwitchover.CheckRoles(cluster.Id, stored.Meta.Configuration, stored.Superseded, to);
    }

    /// <summary>The preconditions of a switchover to the secondary <paramref name="to"/>. The veto hook is called last.</summary>
    public async Task<IReadOnlyList<Precondition>> CheckAsync(string to, bool asksHook, bool dryRun, CancellationToken cancellationToken)
    {
        var stored = await configurations.ReadAsync(cancellationToken);
        var state = (await states.ReadAsync(cancellationToken)).State;
        var statuses = await targets.ReadAsync(stored, TimeSpan.Zero, cancellationToken);
        var target = statuses?.FirstOrDefault(s => string.Equals(s.ClusterId, to, StringComparison.Ordinal));
        var own = PlannedSwitchover.Check(state, stored.Meta.Configuration, stored.Superseded, target, to);
        if (stored.Meta.Configuration?.Topics is not null && own.All(p => p.Passed))
        {
            // A topic that was created a moment ago is not being mirrored yet.
            var status = await mirror.WaitAsync(
                s => PlannedSwitchover.CheckTopics(s, to).Passed, withPartitions: false, TimeSpan.FromSeconds(5), cancellationToken);
            own = [.. own, PlannedSwitchover.CheckTopics(status, to)];
        }

        return asksHook && own.All(p => p.Passed) && await AskHookAsync(stored.Meta, to, dryRun, cancellationToken) is { } hook
            ? [.. own, hook]
            : own;
    }

    /// <summary>Schedules a switchover. A repeat changes nothing.</summary>
    /// <exception cref="ApiException"><see cref="ApiErrorCode.Conflict"/>: another is scheduled.</exception>
    public async Task<ScheduledSwitchover> KeepAsync(string to, DateTimeOffset at, CancellationToken cancellationToken)
    {
        var wanted = new ScheduledSwitchover(to, at.ToUniversalTime(), time.GetUtcNow());
        try
        {
            await tables.Operations.AddEntityAsync(ToRow(wanted, CommandAuthor.Current, operationId: null), cancellationToken);
        }
        catch (RequestFailedException e) when (ConditionalWrite.IsLostRace(e))
        {
            return await ReadAsync(cancellationToken) is { } stored && (stored.To, stored.At) == (wanted.To, wanted.At)
                ? stored
                : throw new ApiException(ApiErrorCode.Conflict, "Another switchover is already scheduled: cancel it first.");
        }

        await AddEntryAsync(
            wanted, "scheduled", $"A switchover to {to} is scheduled for {InWords.Time(wanted.At)}.", null, cancellationToken);
        return wanted;
    }

    /// <summary>Null if none is scheduled, or it has started.</summary>
    public async Task<ScheduledSwitchover?> CancelAsync(CancellationToken cancellationToken)
    {
        var cancelled = await conditional.RunAsync(
            "the scheduled switchover",
            async ct =>
            {
                if (await ReadRowAsync(ct) is not { OperationId: null } row)
                {
                    return null;
                }

                await tables.Operations.DeleteEntityAsync(Partition, RowKey, row.ETag, ct);
                return row.Switchover;
            },
            cancellationToken);
        if (cancelled is not null)
        {
            var summary = $"The switchover to {cancelled.To} at {InWords.Time(cancelled.At)} was cancelled.";
            await AddEntryAsync(cancelled, "cancelled", summary, null, cancellationToken);
        }

        return cancelled;
    }

    /// <summary>Starts the switchover if it is due. Returns the delay until the next sweep; null if the timer suffices.</summary>
    public async Task<TimeSpan?> RunAsync(DurableTaskClient client, CancellationToken cancellationToken)
    {
        if (await ReadRowAsync(cancellationToken) is not { } row)
        {
            return null;
        }

        var left = row.Switchover.At - time.GetUtcNow();
        if (left > TimeSpan.Zero)
        {
            return left < Horizon ? left : null;
        }

        CommandAuthor.Continue(row.Order);
        try
        {
            if ((row.OperationId is null ? await DecideAsync(row, -left, cancellationToken) : row) is { } decided)
            {
                await BeginAsync(client, decided, cancellationToken);
            }

            return null;
        }
        catch (RequestFailedException e) when (ConditionalWrite.IsLostRace(e))
        {
            // It was just cancelled, or another sweep has started it.
            return SweepSchedule.Soon;
        }
    }

    private async Task<Precondition?> AskHookAsync(
        ReplicateConfigurationMeta current, string to, bool dryRun, CancellationToken cancellationToken)
    {
        const string what = "the hook allows it";
        try
        {
            var update = new UpdateReplicateConfigurationRequest(PlannedSwitchover.Turned(current.Configuration!, to));
            return await veto.AskAsync(update, current, dryRun, cancellationToken) is { } verdict
                ? new Precondition(what, true, verdict.Reason ?? "no reason given")
                : null;
        }
        catch (ApiException e) when (e.Error.Code == ApiErrorCode.Conflict)
        {
            return new Precondition(what, false, e.Message);
        }
    }

    private async Task<Row?> DecideAsync(Row row, TimeSpan late, CancellationToken cancellationToken)
    {
        var to = row.Switchover.To;
        List<string> failed = late > MaxDelay
            ? [$"the control plane was down for {MaxDelay.TotalMinutes:0} minutes after the scheduled time"]
            :
            [
                .. (await CheckAsync(to, asksHook: true, dryRun: false, cancellationToken))
                    .Where(p => !p.Passed)
                    .Select(p => $"precondition failed: {p.What} ({p.Detail})"),
            ];
        if (failed.Count > 0)
        {
            var reasons = string.Join("; ", failed);
            var summary =
                $"The switchover to {to} at {InWords.Time(row.Switchover.At)} did not start, and nothing was changed: {reasons}.";
            await AddEntryAsync(row.Switchover, "skipped", summary, null, cancellationToken);
            await tables.Operations.DeleteEntityAsync(Partition, RowKey, row.ETag, cancellationToken);
            return null;
        }

        var meta = (await configurations.ReadAsync(cancellationToken)).Meta;
        var wanted = PlannedSwitchover.Turned(meta.Configuration!, to);
        var id = AlterOperationId.For(wanted, meta);
        await WantedConfiguration.KeepAsync(operations, id, wanted, cancellationToken);
        var written = await tables.Operations.UpdateEntityAsync(
            ToRow(row.Switchover, row.Order, id), row.ETag, TableUpdateMode.Replace, cancellationToken);
        return row with { OperationId = id, ETag = written.Headers.ETag ?? default };
    }

    private async Task BeginAsync(DurableTaskClient client, Row row, CancellationToken cancellationToken)
    {
        var id = row.OperationId!;
        var operation = await starter.RequestAsync(
            client,
            id,
            AlterReplicateConfigurationOrchestration.Name,
            new AlterInput(id),
            OperationStarter.UnlessSucceeded,
            cancellationToken);
        var summary = $"The switchover to {row.Switchover.To} that was scheduled for {InWords.Time(row.Switchover.At)} has started.";
        await AddEntryAsync(row.Switchover, "begun", summary, operation, cancellationToken);
        await tables.Operations.DeleteEntityAsync(Partition, RowKey, row.ETag, cancellationToken);
    }

    // An entry's time is part of its key. With the operation's start, two sweeps that begin it write the same row.
    private Task AddEntryAsync(
        ScheduledSwitchover switchover, string what, string summary, OperationHead? operation, CancellationToken cancellationToken)
    {
        var id = $"switchover-{switchover.ScheduledAt.UtcTicks}-{what}";
        var entry = new TimelineEntry(id, TimelineKinds.Switchover, operation?.StartedAt ?? time.GetUtcNow(), summary, operation?.Id);
        return timeline.AddAsync(entry.RequestedBy(CommandAuthor.Current), cancellationToken);
    }

    private static TableEntity ToRow(ScheduledSwitchover switchover, OrderNote? order, string? operationId)
    {
        var row = new TableEntity(Partition, RowKey)
        {
            [nameof(ScheduledSwitchover.To)] = switchover.To,
            [nameof(ScheduledSwitchover.At)] = switchover.At,
            [nameof(ScheduledSwitchover.ScheduledAt)] = switchover.ScheduledAt,
        };
        if (order is not null)
        {
            OperationRow.Write(row, order);
        }

        if (operationId is not null)
        {
            row[nameof(Row.OperationId)] = operationId;
        }

        return row;
    }

    private async Task<Row?> ReadRowAsync(CancellationToken cancellationToken)
    {
        var found = await tables.Operations.GetEntityIfExistsAsync<TableEntity>(Partition, RowKey, cancellationToken: cancellationToken);
        return found is { HasValue: true, Value: { } row }
            ? new Row(
                new ScheduledSwitchover(
                    row.GetString(nameof(ScheduledSwitchover.To))!,
                    row.GetDateTimeOffset(nameof(ScheduledSwitchover.At))!.Value,
                    row.GetDateTimeOffset(nameof(ScheduledSwitchover.ScheduledAt))!.Value),
                OperationRow.OrderOf(row),
                row.GetString(nameof(Row.OperationId)),
                row.ETag)
            : null;
    }

    /// <summary><c>OperationId</c> is set once the switchover is decided.</summary>
    private sealed record Row(ScheduledSwitchover Switchover, OrderNote? Order, string? OperationId, ETag ETag);
}
