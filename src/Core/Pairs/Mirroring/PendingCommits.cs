using Baton.Core.Coordination.Transactions;
using Baton.Core.Log.Channels;
using Baton.Core.Log.Wal;
using Baton.Core.Metadata;
using Baton.Core.Promotion;

namespace Baton.Core.Pairs.Mirroring;

/// <summary>A place in a partition's log, with the Kafka transactions that are open there.</summary>
public sealed record CutPoint(long KeptLsn, IReadOnlyList<OpenTransaction> Open)
{
    /// <summary>The place behind the next record; null if that is a commit which <paramref name="cut"/> has not decided.</summary>
    public CutPoint? After(long lsn, WalRecord record, CoordinatorState cut) => record switch
    {
        _ when TransactionMarker.CommitsRecords(record) && !cut.IsDecided(record.TxnId) => null,
        _ when TransactionMarker.Of(record) is not null => new(lsn, [.. Open.Where(t => t.TxnId != record.TxnId)]),
        { Type: WalRecordType.KafkaBatch, TxnId: not 0 } when Open.All(t => t.TxnId != record.TxnId) => new(
            lsn, [.. Open, new(record.TxnId, ProducerKey.Of(record.ProducerId ?? "").KafkaId ?? -1, lsn - record.Positions + 1, lsn)]),
        { Type: WalRecordType.Gap } => new(lsn, LogGap.Of(record).Open ?? []),
        _ => new(lsn, Open),
    };
}

/// <summary>Commit markers that follow each other in a partition.</summary>
/// <param name="Before">The place before the first.</param>
/// <param name="StableLsn">The last stable LSN there.</param>
/// <param name="LastTxnId">The transaction of the last.</param>
/// <param name="IsSingle">The first is the last.</param>
public sealed record MarkerRun(CutPoint Before, long StableLsn, long LastTxnId, bool IsSingle)
{
    internal MarkerRun Through(MarkerRun later) => this with { LastTxnId = later.LastTxnId, IsSingle = false };
}

/// <summary>
/// A partition's commit markers whose decisions the cut may lack. A promotion voids the log from the first such marker. Neighbours are
/// merged to bound the memory, and the promotion then reads the log from the start of the first run. Not thread-safe.
/// </summary>
/// <param name="saved">What a snapshot has: see <see cref="Merged"/>.</param>
public sealed class PendingCommits(MarkerRun? saved = null)
{
    /// <summary>Runs that are kept apart.</summary>
    public const int Capacity = 32;

    private readonly List<MarkerRun> _runs = saved is null ? [] : [saved];

    /// <summary>All markers as one run; null if there are none.</summary>
    public MarkerRun? Merged => _runs.Count > 1 ? _runs[0].Through(_runs[^1]) : _runs.FirstOrDefault();

    /// <summary>Takes the record that <paramref name="machine"/> has just applied.</summary>
    public void Apply(long lsn, WalRecord record, ChannelMachine machine)
    {
        if (record.Type == WalRecordType.Gap && machine.EpochGap?.Lsn > lsn - record.Positions)
        {
            // That promotion has settled them.
            _runs.Clear();
        }
        else if (TransactionMarker.CommitsRecords(record))
        {
            var ended = new OpenTransaction(record.TxnId, TransactionMarker.Of(record)!.Value.ProducerId, record.TxnBeginLsn, lsn - 1);
            var before = new CutPoint(lsn - 1, [.. machine.OpenKafkaTransactions, ended]);
            _runs.Add(new(before, Math.Min(machine.LastConfirmedLsn, ended.FirstLsn - 1), record.TxnId, IsSingle: true));
        }

        if (_runs.Count > Capacity)
        {
            var shortest = Enumerable.Range(0, _runs.Count - 2).MinBy(i => _runs[i + 2].Before.KeptLsn - _runs[i].Before.KeptLsn);
            _runs[shortest] = _runs[shortest].Through(_runs[shortest + 1]);
            _runs.RemoveAt(shortest + 1);
        }
    }

    /// <summary>Forgets what <paramref name="state"/> has decided, and returns the first run left. A single one is undecided.</summary>
    public MarkerRun? First(MetadataState state)
    {
        // Before its first cut, a secondary may still have the transactions of its own time as the primary.
        if (state is not { Mirror: { IsCopy: true, Sync: not null }, Cut: null })
        {
            // The markers of a complete transaction were written before this state, and so were the decisions of all markers before them.
            var table = state.Transactions;
            _runs.RemoveRange(0, _runs.FindLastIndex(run => table.IsComplete(run.LastTxnId)) + 1);
            _runs.RemoveRange(0, _runs.TakeWhile(run => run.IsSingle && table.IsDecided(run.LastTxnId)).Count());
        }

        return _runs.FirstOrDefault();
    }
}
