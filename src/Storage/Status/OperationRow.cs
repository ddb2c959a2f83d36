using System.Text.Json;
using Azure.Data.Tables;
using Baton.Core.Cluster.Operations;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Json;

namespace Baton.Storage.Status;

/// <summary>
/// Table <c>Operations</c> for those who look at it: heads are in one partition, and the steps of each operation in one of its own. Behind
/// the heads are their <see cref="OperationPlaces"/>, by which few are found among many.
/// </summary>
public static class OperationRow
{
    /// <summary>The table.</summary>
    public const string Table = "Operations";

    /// <summary>The partition of the heads.</summary>
    public const string Heads = "operation";

    /// <summary>The column that marks a head whose deletion has begun. Readers treat such an operation as gone.</summary>
    public const string ExpiredColumn = "Expired";

    /// <summary>An operation with its steps so far; null where there is none.</summary>
    public static async Task<Operation?> ReadAsync(TableClient table, string id, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(table);
        var found = await table.GetEntityIfExistsAsync<TableEntity>(Heads, id, cancellationToken: cancellationToken).ConfigureAwait(false);
        if (found is not { HasValue: true, Value: { } head } || head.ContainsKey(ExpiredColumn))
        {
            return null;
        }

        var error = head.GetString("Error") is { } text ? JsonSerializer.Deserialize<ApiError>(text, BatonJson.Options) : null;
        var order = OrderOf(head);
        return new Operation(
            head.RowKey,
            head.GetString("Kind")!,
            Enum.Parse<OperationStatus>(head.GetString("Status")!),
            head.GetInt32("Attempt")!.Value,
            head.GetDateTimeOffset("StartedAt")!.Value,
            head.GetDateTimeOffset("FinishedAt"),
            await ReadStepsAsync(table, id, cancellationToken).ConfigureAwait(false),
            error is null ? null : Problem.From(error))
        {
            By = order?.By,
            Reason = order?.Reason,
        };
    }

    /// <summary>What is running, with its steps so far, the newest first.</summary>
    /// <param name="table">The table.</param>
    /// <param name="most">How many at most.</param>
    /// <param name="cancellationToken">Gives up.</param>
    public static async Task<IReadOnlyList<Operation>> ReadRunningAsync(TableClient table, int most, CancellationToken cancellationToken)
    {
        var runs = await OperationPlaces.ListRunningAsync(table, cancellationToken).ConfigureAwait(false);
        var running = new List<Operation>();
        foreach (var some in runs.Select(r => r.Id).Distinct(StringComparer.Ordinal).Chunk(most))
        {
            var operations = await ReadAsync(table, some, cancellationToken).ConfigureAwait(false);
            running.AddRange(operations.Where(o => o.Status == OperationStatus.Running));
            if (running.Count >= most)
            {
                break;
            }
        }

        return [.. running.OrderByDescending(o => o.StartedAt).Take(most)];
    }

    /// <summary>The newest, whatever became of them, with their steps.</summary>
    /// <param name="table">The table.</param>
    /// <param name="last">How many at most.</param>
    /// <param name="cancellationToken">Gives up.</param>
    public static async Task<IReadOnlyList<Operation>> ReadNewestAsync(TableClient table, int last, CancellationToken cancellationToken) =>
        await ReadAsync(
            table, await OperationPlaces.ListNewestAsync(table, last, cancellationToken).ConfigureAwait(false), cancellationToken)
            .ConfigureAwait(false);

    /// <summary>Puts who ordered an operation, and why, into its head.</summary>
    public static void Write(TableEntity head, OrderNote order)
    {
        ArgumentNullException.ThrowIfNull(head);
        ArgumentNullException.ThrowIfNull(order);
        (head["By"], head["Reason"]) = (order.By, order.Reason);
    }

    /// <summary>Reads it back; null where nobody said so.</summary>
    public static OrderNote? OrderOf(TableEntity head)
    {
        ArgumentNullException.ThrowIfNull(head);
        var order = new OrderNote(head.GetString("By"), head.GetString("Reason"));
        return order == new OrderNote() ? null : order;
    }

    /// <summary>Filter for the rows of an operation's steps.</summary>
    public static string StepsOf(string id) =>
        TableClient.CreateQueryFilter($"PartitionKey eq {id} and RowKey ge {"step-"} and RowKey lt {"step."}");

    /// <summary>The steps of an operation so far, in order.</summary>
    public static async Task<IReadOnlyList<OperationStep>> ReadStepsAsync(
        TableClient table, string id, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(table);
        return await table.QueryAsync<TableEntity>(StepsOf(id), cancellationToken: cancellationToken)
            .Select(row => new OperationStep(row.GetString("Name")!, row.GetDateTimeOffset("At")!.Value, row.GetString("Detail")))
            .ToListAsync(cancellationToken).ConfigureAwait(false);
    }

    private static async Task<IReadOnlyList<Operation>> ReadAsync(
        TableClient table, IEnumerable<string> ids, CancellationToken cancellationToken)
    {
        var operations = await Task.WhenAll(ids.Select(id => ReadAsync(table, id, cancellationToken))).ConfigureAwait(false);
        return [.. operations.OfType<Operation>().OrderByDescending(o => o.StartedAt)];
    }
}
