using Azure;
using Azure.Data.Tables;
using Azure.Data.Tables.Models;
using Baton.Core.Log.Broadcasts;
using Baton.Core.Log.Wal;
using Baton.Functions.Runtime;

namespace Baton.Functions.Log.Broadcasts;

/// <summary>
/// A task's row. A replicated task has its source cluster, and the highest time tick of its records there. <c>Place</c> is the key of its
/// row in the order of callbacks.
/// </summary>
internal sealed record StoredBroadcast(
    BroadcastTask Task, string? SourceClusterId = null, long? SourceTimeTick = null, ETag ETag = default, string? Place = null);

/// <summary>A task as it was read, and the pure rule that changes it.</summary>
internal sealed record BroadcastChange(StoredBroadcast Known, Func<BroadcastTask, BroadcastTask> Rule);

/// <summary>Table <c>BroadcastTasks</c>: the tasks by id, their places in the order of callbacks, and the id counter.</summary>
internal sealed class BroadcastStore(ControlPlaneTables tables, TombstoneStore tombstones, TimeProvider time, ConditionalWrite conditional)
{
    private const string Partition = BroadcastRows.Partition;
    private const string CounterPartition = "ids";
    private const string CounterRow = "last";

    public async Task<StoredBroadcast?> ReadAsync(long broadcastId, CancellationToken cancellationToken)
    {
        var row = await tables.BroadcastTasks.GetEntityIfExistsAsync<TableEntity>(
            Partition, BroadcastRows.Key(broadcastId), cancellationToken: cancellationToken);
        return row.HasValue ? BroadcastRows.ToStored(row.Value!) : null;
    }

    /// <summary>Null if the task's tombstone was collected. Throws if the task never existed.</summary>
    public async Task<StoredBroadcast?> ReadUnlessCollectedAsync(long broadcastId, CancellationToken cancellationToken) =>
        await ReadAsync(broadcastId, cancellationToken) is { } stored ? stored
        : (await tombstones.ReadCollectedAsync(cancellationToken)).HighestId >= broadcastId ? null
        : throw new InvalidOperationException($"There is no broadcast {broadcastId}.");

    /// <summary>Tasks in the order of their ids; in any state if <paramref name="state"/> is null.</summary>
    public async Task<IReadOnlyList<BroadcastTask>> ListAsync(BroadcastState? state, int max, CancellationToken cancellationToken)
    {
        var filter = state is null
            ? TableClient.CreateQueryFilter($"PartitionKey eq {Partition} and RowKey lt {BroadcastRows.PlacePrefix}")
            : TableClient.CreateQueryFilter($"PartitionKey eq {Partition} and State eq {state.Value.ToString()}");
        return await ListAsync(filter, max, cancellationToken);
    }

    /// <summary>Every task whose callback is still to be done.</summary>
    public Task<IReadOnlyList<BroadcastTask>> ListIncompleteAsync(CancellationToken cancellationToken) => ListAsync(
        TableClient.CreateQueryFilter(
            $"PartitionKey eq {Partition} and (State eq {nameof(BroadcastState.Pending)} or State eq {nameof(BroadcastState.Replicated)})"),
        int.MaxValue,
        cancellationToken);

    /// <summary>The earlier places in order: all without a tick, then at most <paramref name="maxKnown"/> with one.</summary>
    public async Task<IReadOnlyList<CallbackPlace>> ListPlacesBeforeAsync(
        CallbackPlace place, int maxKnown, CancellationToken cancellationToken)
    {
        var places = new List<CallbackPlace>();
        var filter = TableClient.CreateQueryFilter(
            $"PartitionKey eq {Partition} and RowKey ge {BroadcastRows.PlacePrefix} and RowKey lt {BroadcastRows.Key(place)}");
        await foreach (var row in tables.BroadcastTasks.QueryAsync<TableEntity>(
            filter, select: ["PartitionKey", "RowKey"], cancellationToken: cancellationToken))
        {
            places.Add(BroadcastRows.ToPlace(row.RowKey));
            if (places[^1].ControlTick > 0 && --maxKnown == 0)
            {
                break;
            }
        }

        return places;
    }

    /// <summary>Removes the place of an abandoned task. A concurrent change wins, and a later one restores the place.</summary>
    public async Task RemovePlaceAsync(StoredBroadcast broadcast, CancellationToken cancellationToken)
    {
        try
        {
            if (broadcast.Place is not null)
            {
                await WriteAsync(BroadcastRows.WithoutPlace(broadcast), cancellationToken);
            }
        }
        catch (RequestFailedException e) when (ConditionalWrite.IsLostRace(e))
        {
            // The concurrent change has decided about the place.
        }
    }

    /// <summary>A new id, above every id that this cluster has allocated or seen.</summary>
    public Task<long> AllocateIdAsync(CancellationToken cancellationToken) =>
        MoveCounterAsync(last => BroadcastIds.Next(last, time.GetUtcNow()), cancellationToken);

    /// <summary>Inserts the task unless it exists. Returns the stored one.</summary>
    public async Task<BroadcastTask> AddAsync(BroadcastTask task, CancellationToken cancellationToken)
    {
        try
        {
            await WriteAsync(BroadcastRows.Change(null, new StoredBroadcast(task)), cancellationToken);
            return task;
        }
        catch (RequestFailedException e) when (e.ErrorCode == TableErrorCode.EntityAlreadyExists)
        {
            return (await ReadAsync(task.BroadcastId, cancellationToken))!.Task;
        }
    }

    /// <summary>Applies a pure rule until the write wins. A rule that returns the same task writes nothing.</summary>
    public Task<BroadcastTask> UpdateAsync(
        long broadcastId, Func<BroadcastTask, BroadcastTask> rule, CancellationToken cancellationToken) =>
        conditional.RunAsync(
            $"broadcast {broadcastId}",
            async ct =>
            {
                var stored = await ReadAsync(broadcastId, ct)
                    ?? throw new InvalidOperationException($"There is no broadcast {broadcastId}.");
                var next = rule(stored.Task);
                if (!ReferenceEquals(next, stored.Task))
                {
                    await WriteAsync(BroadcastRows.Change(stored, stored with { Task = next }), ct);
                }

                return next;
            },
            cancellationToken);

    /// <summary>Applies the changes in order, in batches. A batch that loses a race is repeated task by task.</summary>
    public async Task UpdateAsync(IReadOnlyList<BroadcastChange> changes, CancellationToken cancellationToken)
    {
        foreach (var batch in Batches(changes))
        {
            try
            {
                await WriteAsync([.. batch.SelectMany(b => b.Actions)], cancellationToken);
            }
            catch (RequestFailedException e) when (ConditionalWrite.IsLostRace(e))
            {
                foreach (var (change, _) in batch)
                {
                    await UpdateAsync(change.Known.Task.BroadcastId, change.Rule, cancellationToken);
                }
            }
        }
    }

    /// <summary>Stores a node's ack. An unknown id becomes a replicated task, unless its tombstone was collected.</summary>
    public Task<BroadcastTask> AckAsync(
        long broadcastId,
        string vchannel,
        BroadcastAck ack,
        BroadcastMessage message,
        SourcePosition? source,
        CancellationToken cancellationToken) =>
        conditional.RunAsync(
            $"broadcast {broadcastId}",
            async ct =>
            {
                var stored = await ReadAsync(broadcastId, ct);
                if (stored is null && (await tombstones.ReadCollectedAsync(ct)).Covers(broadcastId, vchannel, ack))
                {
                    return BroadcastRules.Collected(broadcastId, message, time.GetUtcNow());
                }

                var next = BroadcastRules.Ack(stored?.Task, broadcastId, vchannel, ack, message, time.GetUtcNow());
                if (stored is null)
                {
                    // The counter first, so that this id is never allocated here.
                    await MoveCounterAsync(last => Math.Max(last, broadcastId), ct);
                    await WriteAsync(BroadcastRows.Change(null, new StoredBroadcast(next, source?.ClusterId, source?.TimeTick)), ct);
                }
                else if (!ReferenceEquals(next, stored.Task))
                {
                    var tick = source is null ? stored.SourceTimeTick : Math.Max(stored.SourceTimeTick ?? 0, source.TimeTick);
                    var from = stored.SourceClusterId ?? source?.ClusterId;
                    var acked = stored with { Task = next, SourceClusterId = from, SourceTimeTick = tick };
                    await WriteAsync(BroadcastRows.Change(stored, acked), ct);
                }

                return next;
            },
            cancellationToken);

    private Task<long> MoveCounterAsync(Func<long, long> move, CancellationToken cancellationToken) =>
        conditional.RunAsync(
            "the broadcast id counter",
            async ct =>
            {
                var row = await tables.BroadcastTasks.GetEntityIfExistsAsync<TableEntity>(
                    CounterPartition, CounterRow, cancellationToken: ct);
                var last = row.HasValue ? row.Value!.GetInt64("Last")!.Value : 0;
                var next = move(last);
                if (next == last)
                {
                    return next;
                }

                var changed = new TableEntity(CounterPartition, CounterRow) { ["Last"] = next };
                await (row.HasValue
                    ? tables.BroadcastTasks.UpdateEntityAsync(changed, row.Value!.ETag, TableUpdateMode.Replace, ct)
                    : tables.BroadcastTasks.AddEntityAsync(changed, ct));
                return next;
            },
            cancellationToken);

    private async Task<IReadOnlyList<BroadcastTask>> ListAsync(string filter, int max, CancellationToken cancellationToken)
    {
        var tasks = new List<BroadcastTask>();
        await foreach (var row in tables.BroadcastTasks.QueryAsync<TableEntity>(filter, cancellationToken: cancellationToken))
        {
            tasks.Add(BroadcastRows.ToStored(row).Task);
            if (tasks.Count == max)
            {
                break;
            }
        }

        return tasks;
    }

    // A transaction holds at most 100 rows and 4 MiB. A task has up to three rows to write.
    private static IEnumerable<List<(BroadcastChange Change, IReadOnlyList<TableTransactionAction> Actions)>> Batches(
        IReadOnlyList<BroadcastChange> changes)
    {
        const long MaxBytes = 3 * 1024 * 1024;
        var batch = new List<(BroadcastChange Change, IReadOnlyList<TableTransactionAction> Actions)>();
        var (rows, bytes) = (0, 0L);
        foreach (var change in changes)
        {
            var next = change.Rule(change.Known.Task);
            if (ReferenceEquals(next, change.Known.Task))
            {
                continue;
            }

            var actions = BroadcastRows.Change(change.Known, change.Known with { Task = next });
            var size = BroadcastRows.SizeOf(actions);
            if (batch.Count > 0 && (rows + actions.Count > ControlPlaneTables.MaxTransactionActions || bytes + size > MaxBytes))
            {
                yield return batch;
                batch = [];
                (rows, bytes) = (0, 0);
            }

            batch.Add((change, actions));
            rows += actions.Count;
            bytes += size;
        }

        if (batch.Count > 0)
        {
            yield return batch;
        }
    }

    // One row is one plain call; a task and its place are one transaction.
    private Task WriteAsync(IReadOnlyList<TableTransactionAction> actions, CancellationToken cancellationToken) => actions switch
    {
        [{ ActionType: TableTransactionActionType.Add } only] => tables.BroadcastTasks.AddEntityAsync(only.Entity, cancellationToken),
        [var only] => tables.BroadcastTasks.UpdateEntityAsync(only.Entity, only.ETag, TableUpdateMode.Replace, cancellationToken),
        _ => tables.BroadcastTasks.SubmitTransactionAsync(actions, cancellationToken),
    };
}
