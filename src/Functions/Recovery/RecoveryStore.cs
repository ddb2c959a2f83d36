using Azure;
using Azure.Data.Tables;
using Baton.Core.Cluster;
using Baton.Core.Recovery;
using Baton.Functions.Runtime;

namespace Baton.Functions.Recovery;

/// <summary>
/// Table <c>Recovery</c>: a row for each channel that has had a session at its term, written conditionally, 100 per transaction. One
/// more row has the last session id, so that ids increase across channels.
/// <code>
/// who                  changes
/// RecoveryAssignments  replicas, epochs and endpoints; creates and ends sessions
/// SessionRunner        a session's progress and outcome; ends a session whose run was lost
/// </code>
/// </summary>
internal sealed class RecoveryStore(
    ControlPlaneTables tables, RecoveryLogStore log, TimeProvider time, ConditionalWrite conditional) : IDisposable
{
    // Up to this many rows are read one by one: the key range between them may be the whole table.
    private const int MaxPointReads = 4;

    private const string Channels = "channel";
    private const string Counter = "counter";
    private const string LastSessionId = "LastSessionId";

    // The replicas of a channel share its row, so concurrent bulk changes would mostly fail each other's transactions.
    private readonly SemaphoreSlim _bulkChange = new(1);

    public async Task<ChannelReplicas> ReadAsync(string channel, CancellationToken cancellationToken) =>
        (await ReadRowAsync(channel, cancellationToken)).Row.State.Channels is [var only] ? only : ChannelReplicas.Unknown(channel);

    /// <summary>The stored replicas, by channel.</summary>
    public async Task<IReadOnlyDictionary<string, ChannelReplicas>> ListAsync(CancellationToken cancellationToken) =>
        ReplicasOf(await ListRowsAsync(cancellationToken));

    public static IReadOnlyDictionary<string, ChannelReplicas> ReplicasOf(IReadOnlyDictionary<string, RecoveryRow> rows) =>
        rows.Values.SelectMany(r => r.State.Channels).ToDictionary(c => c.Channel, StringComparer.Ordinal);

    /// <summary>All rows, by channel.</summary>
    public async Task<IReadOnlyDictionary<string, RecoveryRow>> ListRowsAsync(CancellationToken cancellationToken) => await tables.Recovery
        .QueryAsync<TableEntity>(TableClient.CreateQueryFilter($"PartitionKey eq {Channels}"), cancellationToken: cancellationToken)
        .ToDictionaryAsync(row => row.RowKey, row => row.GetRequired<RecoveryRow>(), StringComparer.Ordinal, cancellationToken);

    /// <summary>Changes one channel's registry, as a <see cref="RowChange"/> does. Returns the result of the change's last run.</summary>
    public async Task<T> ChangeAsync<T>(string channel, int sessions, Func<ReplicaRegistry, T> change, CancellationToken cancellationToken)
    {
        T result = default!;
        await ChangeAsync([new RowChange(channel, Apply, sessions)], cancellationToken);
        return result;

        void Apply(RecoveryEdit edit)
        {
            result = change(edit.Registry);
            edit.RepeatsLog = true;
        }
    }

    /// <summary>Makes changes, each of another channel, and logs their events. After a failure any of them may have been made.</summary>
    public async Task ChangeAsync(IReadOnlyList<RowChange> changes, CancellationToken cancellationToken)
    {
        var sessions = changes.Sum(c => c.Sessions);
        var lastId = sessions == 0 ? 0 : await TakeIdsAsync(sessions, cancellationToken);
        var open = new Dictionary<string, (RowChange Change, long LastId)>(StringComparer.Ordinal);
        foreach (var change in changes)
        {
            open.Add(change.Channel, (change, lastId));
            lastId += change.Sessions;
        }

        var isBulk = changes.Count > 1;
        await (isBulk ? _bulkChange.WaitAsync(cancellationToken) : Task.CompletedTask);
        try
        {
            await conditional.RunAsync("the recovery of replicas", ct => TryChangeAsync(open, ct), cancellationToken);
        }
        finally
        {
            if (isBulk)
            {
                _bulkChange.Release();
            }
        }
    }

    /// <summary>Deletes those of the channels' rows that are still obsolete, and have no run that must release its pin.</summary>
    public Task DeleteObsoleteAsync(ClusterState state, IEnumerable<string> channels, CancellationToken cancellationToken)
    {
        return ChangeAsync([.. channels.Select(channel => new RowChange(channel, Delete))], cancellationToken);

        void Delete(RecoveryEdit edit) =>
            edit.Deletes = edit.Runs.Count == 0 && edit.Before.State.Channels.All(stored => ReplicaPlanner.IsObsolete(state, stored));
    }

    public void Dispose() => _bulkChange.Dispose();

    // Removes from open what it has written, so that the round after a conflict repeats only the rest.
    private async Task<bool> TryChangeAsync(Dictionary<string, (RowChange Change, long LastId)> open, CancellationToken ct)
    {
        var rows = await ReadRowsAsync([with(StringComparer.Ordinal), .. open.Keys], ct);
        var writes = new List<(TableTransactionAction Action, RecoveryRow Before, RecoveryRow After)>();
        var unwritten = new List<RecoveryEntry>();
        foreach (var (channel, (change, lastId)) in open.OrderBy(o => o.Key, StringComparer.Ordinal))
        {
            var (row, etag) = rows.GetValueOrDefault(channel, (RecoveryRow.Unknown, default));
            var edit = new RecoveryEdit(row, lastId);
            change.Apply(edit);
            var entity = new TableEntity(Channels, channel);
            var next = edit.After(time.GetUtcNow());
            if (edit.Deletes && etag != default)
            {
                writes.Add((new TableTransactionAction(TableTransactionActionType.Delete, entity, etag), row, RecoveryRow.Unknown));
            }
            else if (next is not null)
            {
                entity.SetValue(next);
                writes.Add((ConditionalWrite.Write(entity, etag), row, next));
            }

            unwritten.AddRange(next is not null || edit.Deletes || edit.RepeatsLog ? row.Unwritten : []);
        }

        await log.WriteAsync(unwritten, ct);
        foreach (var chunk in writes.Chunk(ControlPlaneTables.MaxTransactionActions))
        {
            await WriteAsync([.. chunk.Select(w => w.Action)], ct);
            foreach (var (action, before, after) in chunk)
            {
                open.Remove(action.Entity.RowKey);
                RecoveryMetrics.Count(before.State.Channels, after.State.Channels);
            }

            await log.WriteAsync([.. chunk.SelectMany(w => w.After.Unwritten)], ct);
        }

        return true;
    }

    // Returns the id before the reserved ones. A failed change leaves a gap, which is harmless.
    private Task<long> TakeIdsAsync(int count, CancellationToken cancellationToken) => conditional.RunAsync(
        "the last session id",
        async ct =>
        {
            var row = await tables.Recovery.GetEntityIfExistsAsync<TableEntity>(Counter, LastSessionId, cancellationToken: ct);
            var last = row.HasValue ? row.Value!.GetInt64(LastSessionId) ?? 0 : 0;
            var next = new TableEntity(Counter, LastSessionId) { [LastSessionId] = last + count };
            await WriteAsync([ConditionalWrite.Write(next, row.HasValue ? row.Value!.ETag : default)], ct);
            return last;
        },
        cancellationToken);

    private async Task<(RecoveryRow Row, ETag ETag)> ReadRowAsync(string channel, CancellationToken cancellationToken)
    {
        var row = await tables.Recovery.GetEntityIfExistsAsync<TableEntity>(Channels, channel, cancellationToken: cancellationToken);
        return row.HasValue ? (row.Value!.GetRequired<RecoveryRow>(), row.Value!.ETag) : (RecoveryRow.Unknown, default);
    }

    private async Task<Dictionary<string, (RecoveryRow Row, ETag ETag)>> ReadRowsAsync(HashSet<string> channels, CancellationToken ct)
    {
        if (channels.Count <= MaxPointReads)
        {
            var rows = await Task.WhenAll(channels.Select(async c => KeyValuePair.Create(c, await ReadRowAsync(c, ct))));
            return rows.ToDictionary(StringComparer.Ordinal);
        }

        var (first, last) = (channels.Min(StringComparer.Ordinal), channels.Max(StringComparer.Ordinal));
        var filter = TableClient.CreateQueryFilter($"PartitionKey eq {Channels} and RowKey ge {first} and RowKey le {last}");
        return await tables.Recovery.QueryAsync<TableEntity>(filter, cancellationToken: ct)
            .Where(row => channels.Contains(row.RowKey))
            .ToDictionaryAsync(row => row.RowKey, row => (row.GetRequired<RecoveryRow>(), row.ETag), StringComparer.Ordinal, ct);
    }

    private Task WriteAsync(TableTransactionAction[] actions, CancellationToken ct) => actions switch
    {
        [{ ActionType: TableTransactionActionType.Add } add] => tables.Recovery.AddEntityAsync((TableEntity)add.Entity, ct),
        [{ ActionType: TableTransactionActionType.UpdateReplace } update] =>
            tables.Recovery.UpdateEntityAsync((TableEntity)update.Entity, update.ETag, TableUpdateMode.Replace, ct),
        _ => tables.Recovery.SubmitTransactionAsync(actions, ct),
    };
}
