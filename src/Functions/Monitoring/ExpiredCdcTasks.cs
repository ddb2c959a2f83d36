using Azure.Data.Tables;
using Baton.Core.Pairs.Cdc;
using Baton.Functions.Runtime;

namespace Baton.Functions.Monitoring;

/// <summary>Finds replication tasks that ended before the cutoff. One with a departure stays: <c>GET /api/salvage</c> lists it.</summary>
internal sealed class ExpiredCdcTasks(ControlPlaneTables tables)
{
    /// <summary>One deletion for each task. It fails if a new task has replaced the row.</summary>
    public IAsyncEnumerable<Deletion> ListAsync(Expiry expiry, CancellationToken cancellationToken) => tables.CdcTasks
        .QueryAsync<TableEntity>(
            TableClient.CreateQueryFilter($"State eq {nameof(CdcTaskState.Ended)} and Timestamp lt {expiry.Cutoff}"),
            cancellationToken: cancellationToken)
        .Where(row => row.GetRequired<CdcTask>().Departure is null)
        .Select(row => new Deletion(
            $"replication task {row.RowKey}", () => tables.CdcTasks.DeleteEntityAsync(row, row.ETag, cancellationToken)));
}
