using Baton.Core.Log.Broadcasts;

namespace Baton.Functions.Log.Broadcasts;

/// <summary>Collects tombstones by age and count, oldest first. Each batch is a transaction, so runs may overlap or crash.</summary>
internal sealed class TombstoneSweep(
    BroadcastStore broadcasts, TombstoneStore tombstones, TombstoneOptions options, TimeProvider time, ILogger<TombstoneSweep> logger)
{
    public const int MaxPerRun = 1_800;

    private const int MaxParallelReads = 15;

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        // The oldest come first, so the rest cannot affect this run.
        var ended = await tombstones.ListAsync(options.MaxCount + MaxPerRun, cancellationToken);
        var removed = 0;
        var due = TombstoneRule.Collect(ended, options.MaxAge, options.MaxCount, TombstoneOptions.LeastAge, time.GetUtcNow());
        foreach (var batch in due.Take(MaxPerRun).Chunk(TombstoneStore.MaxBatch))
        {
            var tasks = await ReadAsync(batch, cancellationToken);
            if (tasks.Count > 0 && !await tombstones.RemoveAsync(tasks, cancellationToken))
            {
                // Another run is deleting them.
                break;
            }

            removed += tasks.Count;
        }

        if (removed > 0)
        {
            logger.LogInformation("Deleted {Count} broadcast tombstones", removed);
        }
    }

    private async Task<IReadOnlyList<StoredBroadcast>> ReadAsync(IReadOnlyList<long> ids, CancellationToken cancellationToken)
    {
        var tasks = new List<StoredBroadcast>();
        foreach (var chunk in ids.Chunk(MaxParallelReads))
        {
            tasks.AddRange((await Task.WhenAll(chunk.Select(id => broadcasts.ReadAsync(id, cancellationToken)))).OfType<StoredBroadcast>());
        }

        return [.. tasks.Where(t => t.Task.State is BroadcastState.Tombstone or BroadcastState.Done)];
    }
}
