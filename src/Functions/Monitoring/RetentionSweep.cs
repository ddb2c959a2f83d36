using Azure;
using Azure.Data.Tables;
using Baton.Functions.Cluster.Operations;
using Baton.Functions.Runtime;

namespace Baton.Functions.Monitoring;

/// <summary>One unit of a <see cref="RetentionSweep"/>'s work. It is safe to interrupt, to repeat, and to run twice at once.</summary>
/// <param name="What">What it deletes, for the log.</param>
/// <param name="RunAsync">Deletes it.</param>
internal sealed record Deletion(string What, Func<Task> RunAsync);

/// <summary>
/// Deletes history that is older than <see cref="RetentionOptions"/> allows. The timer calls it every five minutes. One row says when the
/// next sweep is due: an hour after a sweep that left nothing, otherwise at once. Until then a call costs one point read.
/// <para>
/// The parts do not depend on each other, and each finds its work by a query, so the next sweep finds whatever a crash has left. Only an
/// operation takes several writes: <see cref="OperationDeletion"/> has their order. Two sweeps at once only duplicate work.
/// </para>
/// </summary>
internal sealed class RetentionSweep(
    RetentionOptions options,
    ControlPlaneTables tables,
    ExpiryReader reader,
    ExpiredOrchestrations orchestrations,
    ExpiredOperations operations,
    ExpiredEntries entries,
    ExpiredCdcTasks cdcTasks,
    TimeProvider time,
    ILogger<RetentionSweep> logger)
{
    /// <summary>The most orchestrations, operations, notes and tasks that one sweep deletes, of each.</summary>
    public const int MaxItems = 500;

    /// <summary>The most batches that one sweep deletes from the timeline, and from the recovery log.</summary>
    public const int MaxBatches = 10;

    /// <summary>A part gives up after so many failed deletions. Fewer do not hold up the items behind them.</summary>
    public const int MaxFailures = 10;

    private const string Partition = "retention";
    private const string RowKey = "next";
    private const string DueColumn = "DueAt";

    // A little less than an hour, so that the timer's twelfth run is not just too early.
    private static readonly TimeSpan Interval = TimeSpan.FromMinutes(58);

    // All parts together end before the timer's next run.
    private static readonly TimeSpan PartTimeout = TimeSpan.FromSeconds(40);

    /// <summary>Sweeps if a sweep is due.</summary>
    public async Task RunAsync(DurableTaskClient client, CancellationToken cancellationToken)
    {
        var now = time.GetUtcNow();
        if (options.KeepsForever || now < await ReadDueAsync(cancellationToken))
        {
            return;
        }

        var expiry = await reader.ReadAsync(now.AddDays(-options.Days), cancellationToken);
        bool[] complete =
        [
            await DeleteAsync("orchestrations", MaxItems, ct => orchestrations.ListAsync(client, expiry, ct), cancellationToken),
            await DeleteAsync("operations", MaxItems, ct => operations.ListAsync(expiry, ct), cancellationToken),
            await DeleteAsync("operation notes", MaxItems, ct => operations.ListNotesAsync(expiry, ct), cancellationToken),
            await DeleteAsync("timeline batches", MaxBatches, ct => entries.ListTimelineAsync(expiry, ct), cancellationToken),
            await DeleteAsync("recovery log batches", MaxBatches, ct => entries.ListRecoveryLogAsync(expiry, ct), cancellationToken),
            await DeleteAsync("replication tasks", MaxItems, ct => cdcTasks.ListAsync(expiry, ct), cancellationToken),
        ];
        if (complete.All(c => c))
        {
            var next = new TableEntity(Partition, RowKey) { [DueColumn] = now + Interval };
            await tables.Operations.UpsertEntityAsync(next, TableUpdateMode.Replace, cancellationToken);
        }
    }

    private async Task<DateTimeOffset?> ReadDueAsync(CancellationToken cancellationToken)
    {
        var row = await tables.Operations.GetEntityIfExistsAsync<TableEntity>(Partition, RowKey, cancellationToken: cancellationToken);
        return row.HasValue ? row.Value!.GetDateTimeOffset(DueColumn) : null;
    }

    // Returns whether the part has left nothing for the next sweep.
    private async Task<bool> DeleteAsync(
        string part, int limit, Func<CancellationToken, IAsyncEnumerable<Deletion>> list, CancellationToken cancellationToken)
    {
        using var timeout = new CancellationTokenSource(PartTimeout, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellationToken);
        var (deleted, failed, complete) = (0, 0, false);
        try
        {
            await foreach (var deletion in list(either.Token))
            {
                var succeeded = await TryAsync(deletion, either.Token);
                (deleted, failed) = succeeded ? (deleted + 1, failed) : (deleted, failed + 1);
                if (deleted == limit || failed == MaxFailures)
                {
                    break;
                }
            }

            complete = deleted < limit && failed == 0;
        }
        catch (Exception e) when (timeout.IsCancellationRequested)
        {
            logger.LogWarning(e, "Deleting expired {Part} timed out. The timer continues within 5 minutes", part);
        }
        catch (Exception e) when (!cancellationToken.IsCancellationRequested)
        {
            logger.LogError(e, "Failed to list expired {Part}. The timer retries within 5 minutes", part);
        }

        if (deleted > 0)
        {
            logger.LogInformation("Deleted {Count} {Part} older than {Days} days", deleted, part, options.Days);
        }

        return complete;
    }

    private async Task<bool> TryAsync(Deletion deletion, CancellationToken cancellationToken)
    {
        try
        {
            await deletion.RunAsync();
            return true;
        }
        catch (RequestFailedException e) when (ConditionalWrite.IsLostRace(e))
        {
            logger.LogInformation("Skipped deleting {What}: a request or another sweep changed it first", deletion.What);
        }
        catch (Exception e) when (!cancellationToken.IsCancellationRequested)
        {
            logger.LogError(e, "Failed to delete {What}. The timer retries within 5 minutes", deletion.What);
        }

        return false;
    }
}
