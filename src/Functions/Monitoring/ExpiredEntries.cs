using System.Globalization;
using System.Text.Json;
using Azure;
using Azure.Data.Tables;
using Baton.Core.Runtime.Json;
using Baton.Functions.Recovery;
using Baton.Functions.Runtime;
using Baton.Storage.Status;

namespace Baton.Functions.Monitoring;

/// <summary>
/// Finds what has expired in table <c>Timeline</c>. Row keys run backwards in time in both its partitions, so the expired entries are one
/// key range. A row of the recovery log goes with its newest entry. Each deletion is one transaction.
/// </summary>
internal sealed class ExpiredEntries(ControlPlaneTables tables)
{
    /// <summary>One deletion for each batch of timeline entries.</summary>
    public IAsyncEnumerable<Deletion> ListTimelineAsync(Expiry expiry, CancellationToken cancellationToken) => ListAsync<TimelineEntry>(
        TimelineRow.Partition,
        expiry.Cutoff,
        keeps: e => (e.OperationId is { } id && expiry.KeepsEntry(id, e.At))
            || (e.Kind == TimelineKinds.Switchover && e.At >= expiry.Switchover?.ScheduledAt),
        cancellationToken);

    /// <summary>One deletion for each batch of the recovery log.</summary>
    public IAsyncEnumerable<Deletion> ListRecoveryLogAsync(Expiry expiry, CancellationToken cancellationToken) =>
        ListAsync<RecoveryEntry>(RecoveryLogStore.Partition, expiry.Cutoff, keeps: _ => false, cancellationToken);

    private IAsyncEnumerable<Deletion> ListAsync<T>(
        string partition, DateTimeOffset cutoff, Func<T, bool> keeps, CancellationToken cancellationToken)
    {
        var first = (DateTime.MaxValue.Ticks - cutoff.UtcTicks + 1).ToString("D19", CultureInfo.InvariantCulture);
        var filter = TableClient.CreateQueryFilter($"PartitionKey eq {partition} and RowKey ge {first}");
        return tables.Timeline.QueryAsync<TableEntity>(filter, cancellationToken: cancellationToken)
            .Where(row => !keeps(JsonSerializer.Deserialize<T>(row.GetString(TimelineRow.EntryColumn), BatonJson.Options)!))
            .Select(row => new TableTransactionAction(TableTransactionActionType.Delete, new TableEntity(partition, row.RowKey), ETag.All))
            .Chunk(ControlPlaneTables.MaxTransactionActions)
            .Select(batch => new Deletion(
                $"{batch.Length} {partition} entries", () => tables.Timeline.SubmitTransactionAsync(batch, cancellationToken)));
    }
}
