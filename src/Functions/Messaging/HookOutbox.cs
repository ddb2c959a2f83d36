using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using Azure;
using Azure.Data.Tables;
using Baton.Core.Api;
using Baton.Core.Cluster;
using Baton.Core.Hooks;
using Baton.Core.Ids;
using Baton.Edge.Queues;
using Baton.Functions.Hosting;
using Baton.Storage.Cluster;
using Baton.Storage.Status;

namespace Baton.Functions.Messaging;

/// <summary>
/// Events that are to be told: rows beside the replicate configuration, in its partition, so that one transaction writes the change and
/// what tells of it. Failovers leave notes in the cluster's state, which are taken over from there.
/// </summary>
internal sealed class HookOutbox(
    HookOptions options, ControlPlaneTables tables, IMessageQueues queues, TimeProvider time, IdSource ids, ILogger<HookOutbox> logger)
{
    private const string Partition = StandingRow.Partition;

    // No cluster's id begins like this. The mark sorts behind all events.
    private const string FirstKey = "_hook-";
    private const string MarkKey = "_hooks";
    private const string VersionColumn = "Version";

    /// <summary>Held back for as long as new leaders open their logs: nothing is to be in their way.</summary>
    private static readonly TimeSpan FirstDelay = TimeSpan.FromMilliseconds(500);

    /// <summary>
    /// Writes the configuration's row if it is what it was, and with it, in one transaction, the event that tells of the change.
    /// </summary>
    /// <param name="row">The row.</param>
    /// <param name="etag">What it was; default where there was none.</param>
    /// <param name="told">The event; null where there is nothing to tell.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <exception cref="RequestFailedException">Somebody else wrote in between: <see cref="ConditionalWrite.IsLostRace"/>.</exception>
    public async Task WriteAsync(TableEntity row, ETag etag, HookEvent? told, CancellationToken cancellationToken)
    {
        var table = tables.ReplicateConfig;
        if (told is null || options.Url is null)
        {
            await (etag == default
                ? table.AddEntityAsync(row, cancellationToken)
                : table.UpdateEntityAsync(row, etag, TableUpdateMode.Replace, cancellationToken));
            return;
        }

        await table.SubmitTransactionAsync([ConditionalWrite.Write(row, etag), Added(told, time.GetUtcNow())], cancellationToken);

        // Nobody waits for it. Where it does not come about, the timer finds the event.
        _ = WakeAsync(FirstDelay);
    }

    /// <summary>Has somebody deliver what is due after <paramref name="delay"/>. Does not fail: the timer looks, too.</summary>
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

    /// <summary>Makes events of the notes that failovers have left, and lists what is due, the oldest first.</summary>
    public async Task<IReadOnlyList<StoredHook>> ListDueAsync(ClusterState state, CancellationToken cancellationToken)
    {
        var (events, mark) = await ReadAsync(cancellationToken);
        if (await TakeOverAsync(state, mark, cancellationToken))
        {
            (events, _) = await ReadAsync(cancellationToken);
        }

        var now = time.GetUtcNow();
        return [.. events.Where(e => e.DueAt <= now)];
    }

    /// <summary>Counts a try before it is made. Null where somebody else is making it.</summary>
    public async Task<StoredHook?> ClaimAsync(StoredHook hook, CancellationToken cancellationToken)
    {
        try
        {
            var body = hook.Tries == 0 ? await WithOrderAsync(hook.Body, cancellationToken) : hook.Body;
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

    /// <summary>It is told, or given up.</summary>
    public Task RemoveAsync(StoredHook hook, CancellationToken cancellationToken) =>
        tables.ReplicateConfig.DeleteEntityAsync(Partition, hook.RowKey, ETag.All, cancellationToken);

    // Who ordered the operation, and why, stands with the operation, and is not read where the change is written. The first try adds it,
    // and keeps what it sends.
    private async Task<string> WithOrderAsync(string body, CancellationToken cancellationToken)
    {
        var told = JsonNode.Parse(body)!;
        if (told["data"]?["operationId"]?.GetValue<string>() is not { } operationId)
        {
            return body;
        }

        var head = await tables.Operations.GetEntityIfExistsAsync<TableEntity>(
            OperationRow.Heads, operationId, cancellationToken: cancellationToken);
        var order = head is { HasValue: true, Value: { } row } ? OperationRow.OrderOf(row) : null;
        foreach (var (name, said) in new[] { ("by", order?.By), ("reason", order?.Reason) })
        {
            if (said is not null)
            {
                told["data"]![name] = said;
            }
        }

        return told.ToJsonString(BatonJson.Options);
    }

    // The mark says up to which state notes were taken over; it rises in the transaction that adds their events, so each becomes one.
    private async Task<bool> TakeOverAsync(ClusterState state, TableEntity? mark, CancellationToken cancellationToken)
    {
        var taken = mark?.GetInt64(VersionColumn) ?? 0;
        var notes = (state.Failovers ?? []).Where(n => n.Version > taken).Take(ControlPlaneTables.MaxTransactionActions - 1).ToList();
        if (notes.Count == 0)
        {
            return false;
        }

        try
        {
            var next = new TableEntity(Partition, MarkKey) { [VersionColumn] = notes[^1].Version };
            await tables.ReplicateConfig.SubmitTransactionAsync(
                [ConditionalWrite.Write(next, mark?.ETag ?? default), .. notes.Select(n => Added(n.ToEvent(state), n.At))],
                cancellationToken);
        }
        catch (RequestFailedException e) when (ConditionalWrite.IsLostRace(e))
        {
            // Somebody else has taken them over.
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

    private TableTransactionAction Added(HookEvent told, DateTimeOffset at)
    {
        var id = $"msg_{ids.NewGuid():N}";
        var rowKey = string.Create(CultureInfo.InvariantCulture, $"{FirstKey}{at.UtcTicks:D19}-{id}");
        var body = JsonSerializer.Serialize(told.ToBody(id, at), BatonJson.Options);
        return new TableTransactionAction(
            TableTransactionActionType.Add, new StoredHook(rowKey, id, told.Type, body, 0, null, default).ToRow(Partition));
    }
}
