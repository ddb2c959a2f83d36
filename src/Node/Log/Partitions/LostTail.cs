using System.Collections.Concurrent;
using Baton.Core.Coordination.Transactions;
using Baton.Core.Log.Wal;
using Baton.Core.Pairs.Cdc;
using Baton.Kafka.Records;
using Baton.Node.Log.Readers;
using Baton.Storage.Wal;

namespace Baton.Node.Log.Partitions;

/// <summary>Where a partition's log and the new primary's part.</summary>
/// <param name="KeptLsn">The last LSN that both have.</param>
/// <param name="LastLsn">The end of the tail that only this log has. The tail may be empty.</param>
/// <param name="HasGap">The new primary's gap and records follow it here.</param>
internal sealed record Fork(long KeptLsn, long LastLsn, bool HasGap);

/// <summary>
/// The committed messages that a <see cref="Fork"/> takes from readers.
/// <code>
/// message                                          is lost
/// in the tail, plain or committed                  always
/// of an HTTP transaction that the tail commits     always, since the gap rolls it back. It counts at its commit
/// before the tail, of a Kafka transaction that     unless the new primary has committed that transaction too
///   the tail or only the metadata commits
/// </code>
/// </summary>
/// <param name="log">The partition's log.</param>
/// <param name="fork">The fork.</param>
/// <param name="firstLsn">Records below it are deleted.</param>
internal sealed class LostTail(ChannelLog log, Fork fork, long firstLsn)
{
    /// <summary>Ranges before the tail, shared among the transactions. Each gets at least one.</summary>
    private const int MaxRuns = 100;

    /// <summary>For each Kafka transaction that spans the fork and committed here, its records before the tail.</summary>
    private readonly Dictionary<long, List<SalvageRange>> _spanning = [];
    private readonly ConcurrentDictionary<long, bool> _committedThere = new();
    private readonly List<long> _httpTxnIds = [];
    private long _count;

    /// <summary>The lowest LSN that its messages need.</summary>
    public long FromLsn { get; private set; } = Math.Max(firstLsn, fork.KeptLsn + 1);

    /// <summary>Where it ends.</summary>
    public long LastLsn => fork.LastLsn;

    /// <summary>When the last of its records was appended.</summary>
    public long WrittenAtMs { get; private set; }

    /// <summary>Whether it may have messages of a Kafka transaction.</summary>
    public bool HasKafkaTransactions { get; private set; }

    /// <summary>Transactions whose outcome at the new primary is not known yet. They count as lost meanwhile.</summary>
    public IReadOnlyList<long> Undecided => [.. _spanning.Keys.Where(id => !_committedThere.ContainsKey(id))];

    /// <summary>The lost transactions that have records before the tail.</summary>
    public IEnumerable<long> TxnIds => _spanning.Keys.Where(IsLost).Concat(_httpTxnIds);

    /// <summary>The lost messages.</summary>
    public IEnumerable<SalvageRange> Ranges => _spanning.Where(t => IsLost(t.Key)).SelectMany(t => t.Value)
        .Append(new SalvageRange(TailLsn, fork.LastLsn, _count)).Where(r => r.Count > 0);

    private long TailLsn => Math.Max(firstLsn, fork.KeptLsn + 1);

    /// <summary>Reads the log. Call it once, before anything else.</summary>
    /// <param name="outcomes">The outcomes in this log.</param>
    /// <param name="unmarked">Transactions that committed without a marker, and are open at the fork or behind it.</param>
    public async Task ScanAsync(SalvageOutcomes outcomes, IEnumerable<OpenTransaction> unmarked)
    {
        foreach (var transaction in unmarked)
        {
            AddCommit(transaction.TxnId, transaction.FirstLsn);
        }

        await foreach (var entry in ReadAsync(TailLsn, fork.LastLsn))
        {
            var record = entry.Record;
            if (TransactionMarker.Of(record) is { Commit: true })
            {
                AddCommit(record.TxnId, record.TxnBeginLsn);
                continue;
            }

            HasKafkaTransactions |= record is { Type: WalRecordType.KafkaBatch, TxnId: not 0 };
            _count += record.Type switch
            {
                WalRecordType.Message or WalRecordType.Broadcast => 1,
                WalRecordType.KafkaBatch when await outcomes.IsCommittedAsync(entry, CancellationToken.None) => CountOf(entry),
                WalRecordType.TxnCommit => await AddHttpCommitAsync(entry),
                _ => 0,
            };
        }

        await foreach (var entry in ReadAsync(FromLsn, _spanning.Count > 0 ? fork.KeptLsn : 0))
        {
            if (entry.Record.Type == WalRecordType.KafkaBatch && _spanning.TryGetValue(entry.Record.TxnId, out var runs))
            {
                AddBatch(runs, entry);
            }
        }
    }

    /// <summary>Takes the new primary's outcomes of <paramref name="txnIds"/>, in order; null for one that is still open.</summary>
    public void Decide(IReadOnlyList<long> txnIds, IEnumerable<bool?> committed)
    {
        foreach (var (txnId, outcome) in txnIds.Zip(committed).Where(pair => pair.Second is not null))
        {
            _committedThere.TryAdd(txnId, outcome!.Value);
        }
    }

    private bool IsLost(long txnId) => !_committedThere.GetValueOrDefault(txnId);

    private int CountOf(WalEntry batch) =>
        batch.FirstLsn >= firstLsn ? RecordBatch.First(batch.Record.Payload).Count : KafkaMessages.Of(batch, firstLsn).Count();

    private void AddCommit(long txnId, long beginLsn)
    {
        if (beginLsn > 0 && Math.Max(beginLsn, firstLsn) <= fork.KeptLsn)
        {
            _spanning[txnId] = [];
            HasKafkaTransactions = true;
            FromLsn = Math.Clamp(beginLsn, firstLsn, FromLsn);
        }
    }

    private ValueTask<int> AddHttpCommitAsync(WalEntry commit)
    {
        var (txnId, beginLsn) = (commit.Record.TxnId, commit.Record.TxnBeginLsn);
        if (beginLsn <= fork.KeptLsn)
        {
            _httpTxnIds.Add(txnId);
            FromLsn = Math.Clamp(beginLsn, firstLsn, FromLsn);
        }

        return ReadAsync(Math.Max(beginLsn, log.FirstLsn), commit.Lsn)
            .CountAsync(e => e.Record.Type == WalRecordType.TxnBody && e.Record.TxnId == txnId, CancellationToken.None);
    }

    private void AddBatch(List<SalvageRange> runs, WalEntry batch)
    {
        if (runs is [.., var last] && (last.LastLsn + 1 == batch.FirstLsn || runs.Count >= MaxRuns / _spanning.Count))
        {
            var txnId = last.LastLsn + 1 == batch.FirstLsn ? last.TxnId : batch.Record.TxnId;
            runs[^1] = last with { LastLsn = batch.Lsn, Count = last.Count + CountOf(batch), TxnId = txnId };
        }
        else
        {
            runs.Add(new SalvageRange(Math.Max(batch.FirstLsn, firstLsn), batch.Lsn, CountOf(batch)));
        }
    }

    private async IAsyncEnumerable<WalEntry> ReadAsync(long fromLsn, long throughLsn)
    {
        if (fromLsn > throughLsn)
        {
            yield break;
        }

        await foreach (var entry in log.AllRecordsAsync(fromLsn, throughLsn, CancellationToken.None))
        {
            log.ThrowIfEnded();
            WrittenAtMs = Math.Max(WrittenAtMs, MessageTimes.AppendMs(entry.Record));
            yield return entry;
        }
    }
}
