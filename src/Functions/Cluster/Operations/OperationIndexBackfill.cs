using Azure.Data.Tables;
using Baton.Functions.Runtime;
using Baton.Storage.Status;

namespace Baton.Functions.Cluster.Operations;

/// <summary>
/// Adds the operations that were stored before the index (<see cref="OperationPlaces"/>) to it, once. The next call completes an
/// interrupted one.
/// </summary>
internal sealed class OperationIndexBackfill(ControlPlaneTables tables, ConditionalWrite conditional)
{
    private const int Parallelism = 16;

    private volatile bool _complete;

    /// <summary>Ensures that every operation is in the index by time.</summary>
    public async Task IndexAllAsync(CancellationToken cancellationToken)
    {
        if (_complete)
        {
            return;
        }

        var complete = new TableEntity(OperationRow.Heads, OperationPlaces.Complete);
        var found = await tables.Operations.GetEntityIfExistsAsync<TableEntity>(
            complete.PartitionKey, complete.RowKey, cancellationToken: cancellationToken);
        if (!found.HasValue)
        {
            await IndexAsync(TableClient.CreateQueryFilter($"RowKey lt {complete.RowKey}"), cancellationToken);
            await tables.Operations.UpsertEntityAsync(complete, TableUpdateMode.Replace, cancellationToken);
        }

        _complete = true;
    }

    private async Task IndexAsync(string condition, CancellationToken cancellationToken)
    {
        var filter = $"{TableClient.CreateQueryFilter($"PartitionKey eq {OperationRow.Heads}")} and {condition}";
        var heads = tables.Operations.QueryAsync<TableEntity>(filter, select: ["RowKey", "Place"], cancellationToken: cancellationToken);
        var unindexed = await heads
            .Where(row => row.GetString("Place") is null)
            .Select(row => row.RowKey)
            .ToListAsync(cancellationToken);
        await Parallel.ForEachAsync(
            unindexed,
            new ParallelOptions { MaxDegreeOfParallelism = Parallelism, CancellationToken = cancellationToken },
            async (id, ct) => await conditional.RunAsync($"operation {id}", c => IndexOneAsync(id, c), ct));
    }

    private async Task<bool> IndexOneAsync(string id, CancellationToken cancellationToken)
    {
        var row = await tables.Operations.GetEntityIfExistsAsync<TableEntity>(OperationRow.Heads, id, cancellationToken: cancellationToken);
        if (!row.HasValue || OperationRows.ToHead(row.Value!) is not { Place: null } head)
        {
            return false;
        }

        var place = OperationPlaces.Of(id, head.StartedAt);
        List<TableTransactionAction> actions =
        [
            new(
                TableTransactionActionType.UpdateReplace,
                OperationRows.ToRow(OperationRow.Heads, head with { Place = place.RowKey }),
                head.ETag),
            new(TableTransactionActionType.UpsertReplace, place),
        ];
        if (head.Running)
        {
            var run = OperationPlaces.Of(new OperationRun(id, head.FirstAttempt));
            actions.Add(new TableTransactionAction(TableTransactionActionType.UpsertReplace, run));
        }

        await tables.Operations.SubmitTransactionAsync(actions, cancellationToken);
        return true;
    }
}
