using System.Globalization;
using System.Runtime.CompilerServices;
using Azure.Data.Tables;
using Baton.Core.Cluster.Operations;
using Baton.Functions.Cluster.Operations;
using Baton.Functions.Runtime;
using Baton.Storage.Status;

namespace Baton.Functions.Monitoring;

/// <summary>Finds what has expired in table <c>Operations</c>.</summary>
internal sealed class ExpiredOperations(ControlPlaneTables tables, OperationStore operations)
{
    // Keys are note-{name}-{the run's first attempt}, and plans add a round: see MoveRecords and RebalanceRun.
    private static readonly string NotesOfOneRun = string.Join(
        " or ", new[] { "plan", "rebalance", "cancel" }.Select(name => $"(RowKey ge 'note-{name}-' and RowKey lt 'note-{name}.')"));

    /// <summary>
    /// One deletion for each finished operation. It queries the heads and not their index by time, which earlier versions do not write.
    /// </summary>
    public IAsyncEnumerable<Deletion> ListAsync(Expiry expiry, CancellationToken cancellationToken)
    {
        var heads = TableClient.CreateQueryFilter($"PartitionKey eq {OperationRow.Heads} and RowKey lt {OperationPlaces.Complete}");
        var old = TableClient.CreateQueryFilter($"Status ne {nameof(OperationStatus.Running)} and AttemptAt lt {expiry.Cutoff}");
        return tables.Operations
            .QueryAsync<TableEntity>($"{heads} and (({old}) or {OperationRow.ExpiredColumn} eq true)", cancellationToken: cancellationToken)
            .Select(OperationRows.ToHead)
            .Where(head => head.Expired || expiry.IsExpired(head))
            .Select(head => new Deletion(
                $"operation {head.Id}", () => OperationDeletion.RunAsync(tables.Operations, head, cancellationToken)));
    }

    /// <summary>
    /// One deletion for each note of an earlier run. An operation that runs again and again, such as the rebalance, never expires as a
    /// whole, and each run adds notes.
    /// </summary>
    public async IAsyncEnumerable<Deletion> ListNotesAsync(Expiry expiry, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var notes = tables.Operations.QueryAsync<TableEntity>(
            $"{TableClient.CreateQueryFilter($"Timestamp lt {expiry.Cutoff}")} and ({NotesOfOneRun})",
            select: ["PartitionKey", "RowKey", "Timestamp"],
            cancellationToken: cancellationToken);
        await foreach (var note in notes)
        {
            var run = int.Parse(note.RowKey.Split('-')[2], CultureInfo.InvariantCulture);
            if (run < (await operations.ReadHeadAsync(note.PartitionKey, cancellationToken))?.FirstAttempt)
            {
                yield return new Deletion(
                    $"{note.RowKey} of operation {note.PartitionKey}",
                    () => tables.Operations.DeleteEntityAsync(note, note.ETag, cancellationToken));
            }
        }
    }
}
