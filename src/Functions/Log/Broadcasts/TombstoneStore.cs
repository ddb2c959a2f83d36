using Azure;
using Azure.Data.Tables;
using Baton.Core.Log.Broadcasts;
using Baton.Functions.Runtime;

namespace Baton.Functions.Log.Broadcasts;

/// <summary>
/// The ended tasks of table <c>BroadcastTasks</c>, and one row that summarises the collected ones. One transaction deletes tombstones and
/// updates that row, so a reader that misses a task finds it in the summary.
/// </summary>
internal sealed class TombstoneStore(ControlPlaneTables tables)
{
    /// <summary>Tombstones deleted in one transaction.</summary>
    public const int MaxBatch = 90;

    // Sorts after the keys of tasks and places.
    private const string Row = "tombstones-collected";
    private const string Partition = BroadcastRows.Partition;

    public async Task<CollectedTombstones> ReadCollectedAsync(CancellationToken cancellationToken) =>
        (await ReadRowAsync(cancellationToken)).Collected;

    /// <summary>Ended tasks in the order of their ids.</summary>
    public async Task<IReadOnlyList<(long BroadcastId, DateTimeOffset EndedAt)>> ListAsync(int max, CancellationToken cancellationToken)
    {
        var ended = new List<(long BroadcastId, DateTimeOffset EndedAt)>();
        var (tombstone, done) = (nameof(BroadcastState.Tombstone), nameof(BroadcastState.Done));
        var filter = TableClient.CreateQueryFilter(
            $"PartitionKey eq {Partition} and RowKey lt {BroadcastRows.PlacePrefix} and (State eq {tombstone} or State eq {done})");
        await foreach (var row in tables.BroadcastTasks.QueryAsync<TableEntity>(
            filter, select: ["PartitionKey", "RowKey", BroadcastRows.EndedAt], cancellationToken: cancellationToken))
        {
            // Older versions stored no time. Their rows count as old.
            ended.Add((BroadcastRows.ToId(row.RowKey), row.GetDateTimeOffset(BroadcastRows.EndedAt) ?? DateTimeOffset.MinValue));
            if (ended.Count == max)
            {
                break;
            }
        }

        return ended;
    }

    /// <summary>Deletes all or none. False if a task or the summary changed meanwhile.</summary>
    public async Task<bool> RemoveAsync(IReadOnlyList<StoredBroadcast> ended, CancellationToken cancellationToken)
    {
        var (collected, etag) = await ReadRowAsync(cancellationToken);
        var row = new TableEntity(Partition, Row);
        row.SetValue(collected.With(ended.Select(e => e.Task)));
        var deletes = ended.Select(e => new TableTransactionAction(
            TableTransactionActionType.Delete, new TableEntity(Partition, BroadcastRows.Key(e.Task.BroadcastId)), e.ETag));
        try
        {
            await tables.BroadcastTasks.SubmitTransactionAsync([ConditionalWrite.Write(row, etag), .. deletes], cancellationToken);
            return true;
        }
        catch (RequestFailedException e) when (ConditionalWrite.IsLostRace(e))
        {
            return false;
        }
    }

    private async Task<(CollectedTombstones Collected, ETag ETag)> ReadRowAsync(CancellationToken cancellationToken)
    {
        var row = await tables.BroadcastTasks.GetEntityIfExistsAsync<TableEntity>(Partition, Row, cancellationToken: cancellationToken);
        return row.HasValue ? (row.Value!.GetRequired<CollectedTombstones>(), row.Value!.ETag) : (CollectedTombstones.None, default);
    }
}
