using Azure.Data.Tables;
using Baton.Core.Operations;
using Baton.Functions.Hosting;
using Baton.Storage.Status;

namespace Baton.Functions.Operations;

/// <summary>
/// Gives operations that an earlier version has written their <see cref="OperationPlaces"/>: all of them once, and afterwards those that
/// run, which such a version may begin while it is being replaced. What is interrupted, the next one goes on with.
/// </summary>
internal sealed class OlderOperations(ControlPlaneTables tables, ConditionalWrite conditional)
{
    private const int AtOnce = 16;

    private volatile bool _complete;

    /// <summary>Sees to it that every operation can be found by its time.</summary>
    public async Task PlaceAllAsync(CancellationToken cancellationToken)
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
            await PlaceAsync(TableClient.CreateQueryFilter($"RowKey lt {complete.RowKey}"), cancellationToken);
            await tables.Operations.UpsertEntityAsync(complete, TableUpdateMode.Replace, cancellationToken);
        }

        _complete = true;
    }

    /// <summary>The same, and looks at every head for one that runs and has no place.</summary>
    public async Task PlaceRunningAsync(CancellationToken cancellationToken)
    {
        await PlaceAllAsync(cancellationToken);
        await PlaceAsync(TableClient.CreateQueryFilter($"Status eq {nameof(OperationStatus.Running)}"), cancellationToken);
    }

    private async Task PlaceAsync(string which, CancellationToken cancellationToken)
    {
        var filter = $"{TableClient.CreateQueryFilter($"PartitionKey eq {OperationRow.Heads}")} and {which}";
        var heads = tables.Operations.QueryAsync<TableEntity>(filter, select: ["RowKey", "Place"], cancellationToken: cancellationToken);
        var lacking = await heads
            .Where(row => row.GetString("Place") is null)
            .Select(row => row.RowKey)
            .ToListAsync(cancellationToken);
        await Parallel.ForEachAsync(
            lacking,
            new ParallelOptions { MaxDegreeOfParallelism = AtOnce, CancellationToken = cancellationToken },
            async (id, ct) => await conditional.RunAsync($"operation {id}", c => PlaceOneAsync(id, c), ct));
    }

    private async Task<bool> PlaceOneAsync(string id, CancellationToken cancellationToken)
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
