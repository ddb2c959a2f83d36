using Azure;
using Azure.Data.Tables;
using Baton.Functions.Runtime;
using Baton.Storage.Status;

namespace Baton.Functions.Cluster.Operations;

/// <summary>
/// Deletes a finished operation. Its head and its other rows are in two partitions, so no transaction covers both. Its id may be requested
/// again at any moment, and the new operation must neither lose its input nor inherit the old notes.
/// <code>
/// step                                            a crash after it leaves
/// 1 list the input, steps, notes and result       the whole operation
/// 2 mark the head as expired, if it is unchanged  an operation that the API no longer shows, and that no request reopens
/// 3 delete the listed rows, each if unchanged     the same, with fewer rows
/// 4 delete the head's row in the index by time    the same
/// 5 delete the head, if it is unchanged           nothing
/// </code>
/// Whoever finds a marked head repeats all steps: the next sweep, or a request for the id, which then starts a new operation. Step 2 proves
/// that the listed rows are the old operation's, so a deleter that stalls after it cannot touch the rows of a new one.
/// </summary>
internal static class OperationDeletion
{
    /// <summary>Deletes the operation, unless its head has changed since it was read.</summary>
    /// <exception cref="RequestFailedException">Another writer came first: <see cref="ConditionalWrite.IsLostRace"/>.</exception>
    public static async Task RunAsync(TableClient table, OperationHead head, CancellationToken cancellationToken)
    {
        // The partition may hold other state too: RebalanceSweep keeps a row in that of the rebalance.
        var rows = await table
            .QueryAsync<TableEntity>(
                TableClient.CreateQueryFilter($"PartitionKey eq {head.Id}"),
                select: ["PartitionKey", "RowKey", "Timestamp"],
                cancellationToken: cancellationToken)
            .Where(row => row.RowKey.Split('-')[0] is "input" or "step" or "note" or "result")
            .ToListAsync(cancellationToken);
        var marked = await table.UpdateEntityAsync(
            OperationRows.ToRow(OperationRow.Heads, head with { Expired = true }), head.ETag, TableUpdateMode.Replace, cancellationToken);
        foreach (var batch in rows.Chunk(ControlPlaneTables.MaxTransactionActions))
        {
            await table.SubmitTransactionAsync(
                batch.Select(row => new TableTransactionAction(TableTransactionActionType.Delete, row, row.ETag)), cancellationToken);
        }

        await table.DeleteEntityAsync(OperationPlaces.Of(head.Id, head.StartedAt), ETag.All, cancellationToken);
        await table.DeleteEntityAsync(OperationRow.Heads, head.Id, marked.Headers.ETag!.Value, cancellationToken);
    }
}
