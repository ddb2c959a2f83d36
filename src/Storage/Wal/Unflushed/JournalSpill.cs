using Baton.Core.Log.Journals;

namespace Baton.Storage.Wal.Unflushed;

/// <summary>Moves a journal's unflushed batches to the local disk and back, so that each of many channels can fill a block.</summary>
internal sealed class JournalSpill(SpillFiles? files, Func<IEnumerable<IUnflushedLog>> logs, JournalBudget budget)
{
    /// <summary>A run is read whole, and a flush takes whole runs.</summary>
    private const long RunsPerBlock = 8;

    /// <summary>The disk space to use.</summary>
    public long BudgetBytes => budget.DiskBytes(files?.BudgetBytes ?? 0);

    /// <summary>This node has used the disk since its start.</summary>
    public bool HasSpilled => files is { HasWritten: true };

    public bool HasRoom => files?.UsedBytes + budget.StepBytes <= BudgetBytes;

    /// <summary>As <see cref="UnflushedBatches.Read"/>, but the batches themselves. None if the LSN is flushed or backlog by now.</summary>
    public async Task<List<WalRawBatch>> ReadAsync(UnflushedBatches unflushed, long lsn, long maxBytes)
    {
        List<WalRawBatch> batches = [];
        foreach (var part in unflushed.Read(lsn, maxBytes))
        {
            if (part.Run is not { } run)
            {
                batches.Add(part.Batch!);
            }
            else if (await files!.ReadAsync(run).ConfigureAwait(false) is { } read)
            {
                batches.AddRange(read.Where(b => b.LastLsn >= lsn));
            }
            else
            {
                // All runs are given up, so that one pass over the journal replaces them, and not a pass for each bad one.
                foreach (var writer in unflushed.Find(part.LastLsn)?.Run == run ? logs() : [])
                {
                    writer.Unflushed.DropSpilled();
                }

                break;
            }
        }

        return batches;
    }

    /// <summary>Writes one file, of the channels that take the most memory. Never fails.</summary>
    public async Task WriteAsync()
    {
        var roomBytes = budget.StepBytes;
        var runs = logs().Where(w => !w.Profile.HasTail).Select(w => w.Unflushed).OrderByDescending(u => u.MemoryBytes)
            .SelectMany(u => u.RunsInMemory(budget.BlockBytes / RunsPerBlock), (u, batches) => (Owner: u, Batches: batches))
            .TakeWhile((run, i) => (roomBytes -= run.Batches.Sum(b => b.MemoryBytes)) >= 0 || i == 0)
            .ToList();
        var spilled = runs.Count > 0 ? await files!.WriteAsync(runs.ConvertAll(run => run.Batches)).ConfigureAwait(false) : [];
        foreach (var ((owner, batches), run) in runs.Zip(spilled))
        {
            owner.Spilled(batches, run);
        }
    }
}
