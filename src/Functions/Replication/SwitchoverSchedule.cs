using Azure;
using Azure.Data.Tables;
using Baton.Core.Api;
using Baton.Core.Replication;
using Baton.Functions.Hosting;
using Baton.Functions.Operations;
using Baton.Functions.Topology;

namespace Baton.Functions.Replication;

/// <summary>
/// The one switchover between clusters that waits for its time: a row in table <c>Operations</c>. Nothing runs for it until then. The
/// timer reads the row with its look every five minutes, and has another look come at the very moment.
/// <code>
/// when it is due, in this order                               a crash leaves
/// the preconditions are looked at; where one fails, a line    a row that is due: all of it happens again
/// on the timeline says so, and the row goes
/// note with the configuration; the operation's id in the row  the same, or a row that is decided: its operation is asked for
/// the operation; a line on the timeline; the row goes         an operation that runs: asked for again, it is the same one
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
    /// <summary>One that could not begin within this time does not begin any more: nobody expects it then.</summary>
    public static readonly TimeSpan Latest = TimeSpan.FromMinutes(15);

    /// <summary>A little more than the timer's interval: before that, the next run of the timer is soon enough.</summary>
    public static readonly TimeSpan InSight = TimeSpan.FromMinutes(6);

    private const string Partition = "switchover";
    private const string RowKey = "scheduled";

    /// <summary>What waits; null where nothing does.</summary>
    public async Task<ScheduledSwitchover?> ReadAsync(CancellationToken cancellationToken) =>
        (await ReadRowAsync(cancellationToken))?.Switchover;

    /// <summary>Whether this cluster is the primary, and the other its secondary.</summary>
    public async Task<IReadOnlyList<Precondition>> CheckRolesAsync(string to, CancellationToken cancellationToken)
    {
        var stored = await configurations.ReadAsync(cancellationToken);
        return PlannedSwitchover.CheckRoles(cluster.Id, stored.Meta.Configuration, stored.Superseded, to);
    }

    /// <summary>What must hold for a switchover, as it is now. The hook that may refuse it is asked last.</summary>
    /// <param name="to">The secondary that is to be the primary.</param>
    /// <param name="asksHook">Whether the hook is asked.</param>
    /// <param name="dryRun">Nothing will be done, and the hook is told so.</param>
    /// <param name="cancellationToken">Gives up.</param>
    public async Task<IReadOnlyList<Precondition>> CheckAsync(string to, bool asksHook, bool dryRun, CancellationToken cancellationToken)
    {
        var stored = await configurations.ReadAsync(cancellationToken);
        var state = (await states.ReadAsync(cancellationToken)).State;
        var standings = await targets.ReadAsync(stored, TimeSpan.Zero, cancellationToken);
        var target = standings?.FirstOrDefault(s => string.Equals(s.ClusterId, to, StringComparison.Ordinal));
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

    /// <summary>Keeps one. The same again changes nothing.</summary>
    /// <exception cref="ApiException"><see cref="ApiErrorCode.Conflict"/>: another waits.</exception>
    public async Task<ScheduledSwitchover> KeepAsync(string to, DateTimeOffset at, CancellationToken cancellationToken)
    {
        var wanted = new ScheduledSwitchover(to, at.ToUniversalTime(), time.GetUtcNow());
        try
        {
            await tables.Operations.AddEntityAsync(ToRow(wanted, operationId: null), cancellationToken);
        }
        catch (RequestFailedException e) when (ConditionalWrite.IsLostRace(e))
        {
            return await ReadAsync(cancellationToken) is { } kept && (kept.To, kept.At) == (wanted.To, wanted.At)
                ? kept
                : throw new ApiException(ApiErrorCode.Conflict, "Another switchover is already scheduled: cancel it first.");
        }

        await SayAsync(wanted, "scheduled", $"A switchover to {to} is scheduled for {InWords.Time(wanted.At)}.", null, cancellationToken);
        return wanted;
    }

    /// <summary>Cancels the one that waits. Null where none does any more.</summary>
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
            await SayAsync(cancelled, "cancelled", summary, null, cancellationToken);
        }

        return cancelled;
    }

    /// <summary>Carries out what is due.</summary>
    /// <returns>How long the next look may wait; null where nothing is in sight.</returns>
    public async Task<TimeSpan?> RunAsync(DurableTaskClient client, CancellationToken cancellationToken)
    {
        if (await ReadRowAsync(cancellationToken) is not { } row)
        {
            return null;
        }

        var left = row.Switchover.At - time.GetUtcNow();
        if (left > TimeSpan.Zero)
        {
            return left < InSight ? left : null;
        }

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
            // Cancelled in this moment, or carried out by another look.
            return SweepSchedule.Soon;
        }
    }

    private async Task<Precondition?> AskHookAsync(
        ReplicateConfigurationMeta inForce, string to, bool dryRun, CancellationToken cancellationToken)
    {
        const string what = "the hook allows it";
        try
        {
            var order = new UpdateReplicateConfigurationRequest(PlannedSwitchover.Turned(inForce.Configuration!, to));
            return await veto.AskAsync(order, inForce, dryRun, cancellationToken) is { } said
                ? new Precondition(what, true, said.Reason ?? "no reason given")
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
        List<string> failed = late > Latest
            ? [$"the control plane was down for {Latest.TotalMinutes:0} minutes after the scheduled time"]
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
            await SayAsync(row.Switchover, "skipped", summary, null, cancellationToken);
            await tables.Operations.DeleteEntityAsync(Partition, RowKey, row.ETag, cancellationToken);
            return null;
        }

        var meta = (await configurations.ReadAsync(cancellationToken)).Meta;
        var wanted = PlannedSwitchover.Turned(meta.Configuration!, to);
        var id = AlterOperationId.For(wanted, meta);
        await WantedConfiguration.KeepAsync(operations, id, wanted, cancellationToken);
        var written = await tables.Operations.UpdateEntityAsync(
            ToRow(row.Switchover, id), row.ETag, TableUpdateMode.Replace, cancellationToken);
        return row with { OperationId = id, ETag = written.Headers.ETag ?? default };
    }

    private async Task BeginAsync(DurableTaskClient client, Row row, CancellationToken cancellationToken)
    {
        var id = row.OperationId!;
        await starter.RequestAsync(
            client,
            id,
            AlterReplicateConfigurationOrchestration.Name,
            new AlterInput(id),
            OperationStarter.UnlessSucceeded,
            cancellationToken);
        var summary = $"The switchover to {row.Switchover.To} that was scheduled for {InWords.Time(row.Switchover.At)} has started.";
        await SayAsync(row.Switchover, "begun", summary, id, cancellationToken);
        await tables.Operations.DeleteEntityAsync(Partition, RowKey, row.ETag, cancellationToken);
    }

    private Task SayAsync(
        ScheduledSwitchover switchover, string what, string summary, string? operationId, CancellationToken cancellationToken)
    {
        var id = $"switchover-{switchover.ScheduledAt.UtcTicks}-{what}";
        var entry = new TimelineEntry(id, TimelineKinds.Switchover, time.GetUtcNow(), summary, operationId);
        return timeline.AddAsync(entry.OrderedBy(CommandAuthor.Present), cancellationToken);
    }

    private static TableEntity ToRow(ScheduledSwitchover switchover, string? operationId)
    {
        var row = new TableEntity(Partition, RowKey)
        {
            [nameof(ScheduledSwitchover.To)] = switchover.To,
            [nameof(ScheduledSwitchover.At)] = switchover.At,
            [nameof(ScheduledSwitchover.ScheduledAt)] = switchover.ScheduledAt,
        };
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
                row.GetString(nameof(Row.OperationId)),
                row.ETag)
            : null;
    }

    /// <summary>The row.</summary>
    /// <param name="Switchover">What it says.</param>
    /// <param name="OperationId">The operation that it has become, once that is decided.</param>
    /// <param name="ETag">Its version.</param>
    private sealed record Row(ScheduledSwitchover Switchover, string? OperationId, ETag ETag);
}
