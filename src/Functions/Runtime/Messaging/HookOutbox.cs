using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using Azure;
using Azure.Data.Tables;
using Baton.Core.Cluster;
using Baton.Core.Cluster.Hooks;
using Baton.Core.Runtime;
using Baton.Core.Runtime.Json;
using Baton.Edge.Queues;
using Baton.Storage.Cluster;
using Baton.Storage.Status;

namespace Baton.Functions.Runtime.Messaging;

/// <summary>
/// Undelivered webhook events. They share the replicate configuration's partition, so that one transaction writes a change and its event. A
/// failover instead leaves a note in the cluster state, which becomes an event later.
/// </summary>
internal sealed class HookOutbox(
    HookOptions options, ControlPlaneTables tables, IMessageQueues queues, TimeProvider time, IdSource ids, ILogger<HookOutbox> logger)
{
    private const string Partition = StandingRow.Partition;

    // No cluster id starts with '_'. The watermark sorts after all events.
    private const string FirstKey = "_hook-";
    private const string MarkKey = "_hooks";
    private const string VersionColumn = "Version";

    /// <summary>Leaves the storage account to new leaders while they open their logs.</summary>
    private static readonly TimeSpan FirstDelay = TimeSpan.FromMilliseconds(500);

    /// <summary>Conditionally writes the configuration's row and its event, if any, in one transaction. A default ETag inserts.</summary>
    /// <exception cref="RequestFailedException">A write conflict: <see cref="ConditionalWrite.IsLostRace"/>.</exception>
    public async Task WriteAsync(TableEntity row, ETag etag, HookEvent? hookEvent, CancellationToken cancellationToken)
    {
        var table = tables.ReplicateConfig;
        if (hookEvent is null || options.Url is null)
        {
            await (etag == default
                ? table.AddEntityAsync(row, cancellationToken)
                : table.UpdateEntityAsync(row, etag, TableUpdateMode.Replace, cancellationToken));
            return;
        }

        await table.SubmitTransactionAsync([ConditionalWrite.Write(row, etag), Insert(hookEvent, time.GetUtcNow())], cancellationToken);

        // Not awaited. If the send fails, the timer finds the event.
        _ = WakeAsync(FirstDelay);
    }

    /// <summary>Schedules a delivery. It never throws, because the timer delivers too.</summary>
    public async Task WakeAsync(TimeSpan delay)
    {
        if (options.Url is null)
        {
            return;
        }

        try
        {
            await queues.SendAsync(new RoutineMessage.Hooks(time.GetUtcNow()), delay, CancellationToken.None);
        }
        catch (Exception e)
        {
            logger.LogWarning(
                "Could not schedule webhook delivery: the Service Bus send failed: {Reason}. The timer retries within 5 minutes",
                e.Message);
        }
    }

    /// <summary>Converts new failover notes to events, and lists the events that are due, oldest first.</summary>
    public async Task<IReadOnlyList<StoredHook>> ListDueAsync(ClusterState state, CancellationToken cancellationToken)
    {
        var (events, mark) = await ReadAsync(cancellationToken);
        if (await ConvertNotesAsync(state, mark, cancellationToken))
        {
            (events, _) = await ReadAsync(cancellationToken);
        }

        var now = time.GetUtcNow();
        return [.. events.Where(e => e.DueAt <= now)];
    }

    /// <summary>Counts an attempt before it is made. Returns null if another instance has claimed it.</summary>
    public async Task<StoredHook?> ClaimAsync(StoredHook hook, CancellationToken cancellationToken)
    {
        try
        {
            var body = hook.Tries == 0 ? await WithAuthorAsync(hook.Body, cancellationToken) : hook.Body;
            var claimed = hook with { Body = body, Tries = hook.Tries + 1, TriedAt = time.GetUtcNow() };
            await tables.ReplicateConfig.UpdateEntityAsync(
                claimed.ToRow(Partition), hook.ETag, TableUpdateMode.Replace, cancellationToken);
            return claimed;
        }
        catch (RequestFailedException e) when (ConditionalWrite.IsLostRace(e))
        {
            return null;
        }
    }

    public Task RemoveAsync(StoredHook hook, CancellationToken cancellationToken) =>
        tables.ReplicateConfig.DeleteEntityAsync(Partition, hook.RowKey, ETag.All, cancellationToken);

    // The author and reason are stored with the operation, which the writer of the change does not read. The first attempt adds them, and
    // stores the body that it sends.
    private async Task<string> WithAuthorAsync(string body, CancellationToken cancellationToken)
    {
        var hookEvent = JsonNode.Parse(body)!;
        if (hookEvent["data"]?["operationId"]?.GetValue<string>() is not { } operationId)
        {
            return body;
        }

        var head = await tables.Operations.GetEntityIfExistsAsync<TableEntity>(
            OperationRow.Heads, operationId, cancellationToken: cancellationToken);
        var author = head is { HasValue: true, Value: { } row } ? OperationRow.OrderOf(row) : null;
        foreach (var (name, value) in new[] { ("by", author?.By), ("reason", author?.Reason) })
        {
            if (value is not null)
            {
                hookEvent["data"]![name] = value;
            }
        }

        return hookEvent.ToJsonString(BatonJson.Options);
    }

    // The watermark is the state version of the last converted note. It rises in the same transaction, so each note yields one event.
    private async Task<bool> ConvertNotesAsync(ClusterState state, TableEntity? mark, CancellationToken cancellationToken)
    {
        var converted = mark?.GetInt64(VersionColumn) ?? 0;
        var notes = (state.Failovers ?? []).Where(n => n.Version > converted).Take(ControlPlaneTables.MaxTransactionActions - 1).ToList();
        if (notes.Count == 0)
        {
            return false;
        }

        try
        {
            var next = new TableEntity(Partition, MarkKey) { [VersionColumn] = notes[^1].Version };
            await tables.ReplicateConfig.SubmitTransactionAsync(
                [ConditionalWrite.Write(next, mark?.ETag ?? default), .. notes.Select(n => Insert(n.ToEvent(state), n.At))],
                cancellationToken);
        }
        catch (RequestFailedException e) when (ConditionalWrite.IsLostRace(e))
        {
            // Another instance has converted them.
        }

        return true;
    }

    private async Task<(IReadOnlyList<StoredHook> Events, TableEntity? Mark)> ReadAsync(CancellationToken cancellationToken)
    {
        var filter = TableClient.CreateQueryFilter($"PartitionKey eq {Partition} and RowKey ge {FirstKey} and RowKey le {MarkKey}");
        var (events, mark) = (new List<StoredHook>(), default(TableEntity));
        await foreach (var row in tables.ReplicateConfig.QueryAsync<TableEntity>(filter, cancellationToken: cancellationToken))
        {
            if (row.RowKey == MarkKey)
            {
                mark = row;
            }
            else
            {
                events.Add(StoredHook.Of(row));
            }
        }

        return (events, mark);
    }

    private TableTransactionAction Insert(HookEvent hookEvent, DateTimeOffset at)
    {
        var id = $"msg_{ids.NewGuid():N}";
        var rowKey = string.Create(CultureInfo.InvariantCulture, $"{FirstKey}{at.UtcTicks:D19}-{id}");
        var body = JsonSerializer.Serialize(hookEvent.ToBody(id, at), BatonJson.Options);
        return new TableTransactionAction(
            TableTransactionActionType.Add, new StoredHook(rowKey, id, hookEvent.Type, body, 0, null, default).ToRow(Partition));
    }
}
