using Azure;
using Azure.Data.Tables;
using Baton.Core.Pairs.Cdc;
using Baton.Functions.Runtime;

namespace Baton.Functions.Pairs;

internal sealed record StoredCdcTask(CdcTask Task, ETag ETag);

/// <summary>
/// Table <c>CdcTasks</c>: one row per channel and target cluster. All are in one partition, so a few calls write many channels.
/// <code>
/// who                    writes                            if the row is unchanged since
/// ConfigurationCallback  new tasks; superseded ones ended  before the configuration was read
/// CdcReportReceive       superseded, with salvage; ended   it was read
/// CdcTasksGiveUp         ended                             before the configuration was read
/// </code>
/// A task has the version of its configuration. One above the current version comes from an unfinished callback, and is hidden.
/// </summary>
internal sealed class CdcTaskStore(ControlPlaneTables tables)
{
    private const string Partition = "task";

    public async Task<StoredCdcTask?> ReadAsync(string channel, string targetCluster, CancellationToken cancellationToken)
    {
        var row = await tables.CdcTasks.GetEntityIfExistsAsync<TableEntity>(
            Partition, RowKey(channel, targetCluster), cancellationToken: cancellationToken);
        return row.HasValue ? ToStored(row.Value!) : null;
    }

    /// <summary>All tasks, by channel and target cluster.</summary>
    public async Task<IReadOnlyList<StoredCdcTask>> ListAsync(CancellationToken cancellationToken)
    {
        var rows = new List<StoredCdcTask>();
        var filter = TableClient.CreateQueryFilter($"PartitionKey eq {Partition}");
        await foreach (var row in tables.CdcTasks.QueryAsync<TableEntity>(filter, cancellationToken: cancellationToken))
        {
            rows.Add(ToStored(row));
        }

        return [.. rows.OrderBy(r => r.Task.Channel, StringComparer.Ordinal).ThenBy(r => r.Task.TargetCluster, StringComparer.Ordinal)];
    }

    /// <summary>Writes tasks whose rows are still as <paramref name="read"/>, or still absent. Each hundred is one transaction.</summary>
    /// <exception cref="RequestFailedException">A row has changed: see <see cref="ConditionalWrite.IsLostRace"/>.</exception>
    public async Task WriteAsync(IReadOnlyList<StoredCdcTask> read, IReadOnlyList<CdcTask> changed, CancellationToken cancellationToken)
    {
        var before = read.ToDictionary(r => (r.Task.Channel, r.Task.TargetCluster));
        foreach (var batch in changed.Chunk(ControlPlaneTables.MaxTransactionActions))
        {
            await tables.CdcTasks.SubmitTransactionAsync(
                batch.Select(task => ToAction(task, before.GetValueOrDefault((task.Channel, task.TargetCluster)))), cancellationToken);
        }
    }

    /// <summary>As <see cref="WriteAsync"/>, for one task.</summary>
    public Task ReplaceAsync(StoredCdcTask read, CdcTask next, CancellationToken cancellationToken) =>
        tables.CdcTasks.UpdateEntityAsync(ToRow(next), read.ETag, TableUpdateMode.Replace, cancellationToken);

    private static TableTransactionAction ToAction(CdcTask task, StoredCdcTask? before)
    {
        if (before is null)
        {
            return new TableTransactionAction(TableTransactionActionType.Add, ToRow(task));
        }

        // Writes only the state's column: a hundred salvage lists could exceed a transaction's size.
        return before.Task with { State = task.State } == task
            ? new TableTransactionAction(TableTransactionActionType.UpdateMerge, KeysOf(task), before.ETag)
            : new TableTransactionAction(TableTransactionActionType.UpdateReplace, ToRow(task), before.ETag);
    }

    private static TableEntity ToRow(CdcTask task)
    {
        var row = KeysOf(task);
        row.SetValue(task);
        return row;
    }

    private static TableEntity KeysOf(CdcTask task) =>
        new(Partition, RowKey(task.Channel, task.TargetCluster)) { ["State"] = task.State.ToString() };

    private static StoredCdcTask ToStored(TableEntity row) =>
        new(row.GetRequired<CdcTask>() with { State = Enum.Parse<CdcTaskState>(row.GetString("State")!) }, row.ETag);

    // Neither name can hold a colon.
    private static string RowKey(string channel, string targetCluster) => $"{channel}:{targetCluster}";
}
