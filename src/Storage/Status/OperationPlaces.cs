using System.Globalization;
using Azure.Data.Tables;
using Baton.Core.Cluster.Operations;

namespace Baton.Storage.Status;

/// <summary>A run of an operation that may be at work.</summary>
/// <param name="Id">The operation.</param>
/// <param name="FirstAttempt">The attempt that the run began with.</param>
public sealed record OperationRun(string Id, int FirstAttempt);

/// <summary>
/// Rows that lead to the heads of operations, so that few are found among many. They stand in the heads' partition, so that one
/// transaction writes a head that begins and its places, and behind all heads, whose ids begin with a letter or digit.
/// <code>
/// row key                  what it says
/// ~                        every operation has its places; without it some are still to be made
/// ~0-{id}-{first attempt}  this run of the operation may be at work. It goes with a sweep after its end
/// ~1-{ticks}-{id}          when the operation was begun last; the newest come first. The head names it
/// </code>
/// </summary>
public static class OperationPlaces
{
    /// <summary>The row that says that all are there.</summary>
    public const string Complete = "~";

    private const string Running = "~0-";
    private const string BehindRunning = "~0.";
    private const string Begun = "~1-";
    private const int TicksLength = 19;

    /// <summary>The place of a run that may be at work.</summary>
    public static TableEntity Of(OperationRun run)
    {
        ArgumentNullException.ThrowIfNull(run);
        return new(OperationRow.Heads, string.Create(CultureInfo.InvariantCulture, $"{Running}{run.Id}-{run.FirstAttempt}"));
    }

    /// <summary>The place of a beginning.</summary>
    public static TableEntity Of(string id, DateTimeOffset startedAt)
    {
        var backwards = DateTime.MaxValue.Ticks - startedAt.UtcTicks;
        return new(OperationRow.Heads, string.Create(CultureInfo.InvariantCulture, $"{Begun}{backwards:D19}-{id}"));
    }

    /// <summary>What may be running. Some may have ended since.</summary>
    public static async Task<IReadOnlyList<OperationRun>> ListRunningAsync(TableClient table, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(table);
        var filter = TableClient.CreateQueryFilter(
            $"PartitionKey eq {OperationRow.Heads} and RowKey ge {Complete} and RowKey lt {BehindRunning}");
        var keys = await table.QueryAsync<TableEntity>(filter, select: ["RowKey"], cancellationToken: cancellationToken)
            .Select(row => row.RowKey).ToListAsync(cancellationToken).ConfigureAwait(false);
        if (keys is [Complete, .. var runs])
        {
            return [.. runs.Select(RunAt)];
        }

        // Every head is looked at, as long as there are some that have no place.
        var running = TableClient.CreateQueryFilter(
            $"PartitionKey eq {OperationRow.Heads} and Status eq {nameof(OperationStatus.Running)}");
        return await table.QueryAsync<TableEntity>(running, select: ["RowKey", "FirstAttempt"], cancellationToken: cancellationToken)
            .Select(row => new OperationRun(row.RowKey, row.GetInt32("FirstAttempt")!.Value))
            .ToListAsync(cancellationToken).ConfigureAwait(false);
    }

    /// <summary>The ids of the operations that were begun last, the newest first.</summary>
    public static async Task<IReadOnlyList<string>> ListNewestAsync(TableClient table, int last, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(table);
        var filter = TableClient.CreateQueryFilter($"PartitionKey eq {OperationRow.Heads} and RowKey ge {Begun}");
        return await table.QueryAsync<TableEntity>(filter, maxPerPage: last, select: ["RowKey"], cancellationToken: cancellationToken)
            .Take(last)
            .Select(row => row.RowKey[(Begun.Length + TicksLength + 1)..])
            .ToListAsync(cancellationToken).ConfigureAwait(false);
    }

    private static OperationRun RunAt(string key)
    {
        var end = key.LastIndexOf('-');
        return new OperationRun(key[Running.Length..end], int.Parse(key.AsSpan(end + 1), NumberStyles.None, CultureInfo.InvariantCulture));
    }
}
