using Baton.Core.Api;
using Baton.Core.Metadata;

namespace Baton.Core.Transactions;

/// <summary>
/// What a promoted cluster does with Kafka transactions. The metadata and each partition were mirrored on their own, so each may be ahead
/// of the others. A commit is <em>visible</em> once a partition has both records and the marker of it.
/// <code>
/// the metadata has   records       visible   result
/// the commit         all arrived   any       gets its missing markers
/// the commit         some missing  no        aborted with the producer's later ones; the groups get their previous offsets back
/// the commit         some missing  yes       what arrived is committed; named
/// no decision        any           no        aborted
/// no decision        any           yes       what arrived is committed; named, since nothing tells whether that is all
/// </code>
/// An aborted transaction is only deleted here: see <see cref="TransactionCompletion.IsOver"/>. The commands may be written in several
/// batches. The report is the first of them, so the next leader keeps it, and it is also the last, which lets producers in.
/// Transactions are deleted newest first, so the next leader still finds the one that a later one is aborted for.
/// </summary>
public sealed class TransactionRecovery
{
    private readonly MetadataState _state;
    private readonly IReadOnlyDictionary<PartitionKey, PartitionTransactions> _partitions;
    private readonly ILookup<long, (PartitionKey Partition, OpenTransaction Open)> _open;
    private readonly ILookup<long, long> _lastCommitsByProducer;
    private readonly Dictionary<long, string> _names;
    private readonly SortedDictionary<long, TornTransaction> _torn = [];

    /// <summary>Every transaction that the metadata or a partition has, and whether it commits.</summary>
    private readonly SortedDictionary<long, (long ProducerId, bool Commits)> _outcomes = [];

    /// <param name="state">The metadata of the promoted cluster.</param>
    /// <param name="partitions">What each mirrored partition has, asked with <see cref="SinceTxnId"/>.</param>
    public TransactionRecovery(MetadataState state, IReadOnlyDictionary<PartitionKey, PartitionTransactions> partitions)
    {
        (_state, _partitions) = (state, partitions);
        _open = partitions.SelectMany(p => p.Value.Open.Select(open => (p.Key, open))).ToLookup(p => p.open.TxnId);
        _lastCommitsByProducer = partitions.Values.SelectMany(p => p.LastCommits).Distinct().ToLookup(c => c.ProducerId, c => c.TxnId);
        _names = Table.Producers.Values.DistinctBy(p => p.ProducerId).ToDictionary(p => p.ProducerId, p => p.TransactionalId);
        JudgeDecided();
        JudgeUndecided();
        Commands = Plan([.. RestoreOffsets()]);
    }

    /// <summary>What to write, in order.</summary>
    public IReadOnlyList<MetadataCommand> Commands { get; }

    /// <summary>All transactions that may be incomplete.</summary>
    public IEnumerable<TornTransaction> Torn => _torn.Values;

    private CoordinatorState Table => _state.Transactions;

    /// <summary>Partitions need not report commits before this one: the metadata is done with them.</summary>
    public static long SinceTxnId(MetadataState state) =>
        state.Transactions.ById.Values.Select(t => t.FirstTxnId).Append(state.Transactions.KnownId + 1).Min();

    private void JudgeDecided()
    {
        var interrupted = new HashSet<long>();
        var commitsOf = Table.ById.Values.Where(t => t.IsCommit).ToLookup(t => t.ProducerId, t => t.TxnId);
        foreach (var commit in Table.ById.Values.Where(t => t.IsCommit))
        {
            var missing = commit.Partitions.Where(p => p.LastLsn > (_partitions.GetValueOrDefault(p.Key)?.MirroredLsn ?? 0)).ToList();
            var isWhole = missing.Count == 0 && !interrupted.Contains(commit.ProducerId);
            var commits = isWhole || commit.Partitions.Any(p => IsVisible(commit, p));

            // A merge that was interrupted has left some of its parts.
            foreach (var txnId in commitsOf[commit.ProducerId].Where(id => id > commit.FirstTxnId && id <= commit.TxnId))
            {
                _outcomes[txnId] = (commit.ProducerId, commits);
            }

            _outcomes[commit.FirstTxnId] = (commit.ProducerId, commits);

            // Aborted transactions lie between those that were merged, and cannot be told from them.
            var unknown = _open.Where(o => o.Key > commit.FirstTxnId && o.Key < commit.TxnId).SelectMany(o => o)
                .Where(o => o.Open.ProducerId == commit.ProducerId).Select(o => o.Partition);
            if (!commits)
            {
                interrupted.Add(commit.ProducerId);
            }
            else if (missing.Select(p => p.Key).Union(unknown).Select(Shown).FirstOrDefault() is { } partition)
            {
                var whose = commit.MergedFrom is null ? "its records" : "records of it or of the producer's next transactions";
                Name(commit.ProducerId, commit.FirstTxnId, $"{whose} did not all arrive, for example in {partition}");
            }
        }
    }

    private void JudgeUndecided()
    {
        foreach (var (producerId, txnId) in _lastCommitsByProducer.SelectMany(p => p.Select(txnId => (p.Key, txnId))))
        {
            if (txnId > Table.KnownId || Table.ById.GetValueOrDefault(txnId) is { Phase: TransactionPhase.Ongoing })
            {
                _outcomes[txnId] = (producerId, true);
                Name(producerId, txnId, "its decision did not arrive: it and the producer's previous ones may lack records or offsets");
            }
        }

        foreach (var (txnId, producerId) in Table.ById.Values.Select(t => (t.TxnId, t.ProducerId))
            .Concat(_open.Select(o => (o.Key, o.First().Open.ProducerId))))
        {
            _outcomes.TryAdd(txnId, (producerId, false));
        }
    }

    private bool IsVisible(KafkaTransaction commit, TransactionPartition of) =>
        of.LastLsn > 0 && _partitions.GetValueOrDefault(of.Key) is { } partition
        && partition.LastCommits.Any(c => c.ProducerId == commit.ProducerId && c.TxnId >= commit.FirstTxnId);

    // The groups' offsets were mirrored behind the transactions, so they may lack a commit's or have an aborted one's.
    private IEnumerable<MetadataCommand> RestoreOffsets()
    {
        var changed = new OrderedDictionary<(string, string, int), TransactionOffset>();
        var offsets = Table.ById.Values.SelectMany(t => t.Offsets.Select(o => (Offset: o, Of: t))).OrderBy(o => o.Offset.Version).ToList();
        foreach (var (offset, of) in offsets)
        {
            // Without the decision nothing tells whether later commits have arrived, so the offset must not go back.
            var isDue = of.IsCommit ? offset.Version > Table.KnownId : _outcomes[of.TxnId].Commits && offset.Offset > Current(offset);
            if (isDue)
            {
                changed[offset.Key] = offset;
            }
        }

        var lost = offsets.Where(o => o.Of.IsCommit && o.Offset.Version > 0 && !_outcomes[o.Of.TxnId].Commits).Reverse();
        foreach (var (offset, of) in lost.Where(o => Current(o.Offset) != o.Offset.Previous))
        {
            if (Current(offset) == offset.Offset && offset.Previous != TransactionOffset.NoPrevious)
            {
                changed[offset.Key] = offset with { Offset = offset.Previous, Note = null };
            }
            else
            {
                var group = Names.Shown(_state.Groups.GetValueOrDefault(offset.GroupId)?.Name ?? offset.GroupId);
                Name(of.ProducerId, of.FirstTxnId, $"it is aborted, but group {group} has since committed offsets behind its own");
            }
        }

        return changed.Values.Select(o => new CommitOffset(o.GroupId, o.Topic, o.Partition, o.Offset, o.Note))
            .Where(c => MetadataRules.Check(_state, c) is null);

        long Current(TransactionOffset o) => changed.GetValueOrDefault(o.Key)?.Offset
            ?? _state.Groups.GetValueOrDefault(o.GroupId)?.OffsetOf(o.Topic, o.Partition)?.Offset ?? 0;
    }

    private List<MetadataCommand> Plan(List<MetadataCommand> offsets)
    {
        var epoch = _state.Mirror!.Epoch;
        var unmarked = _outcomes.Where(o => o.Value.Commits && _open.Contains(o.Key)).Select(o => o.Key).ToList();
        var aborted = _outcomes.Count(o => !o.Value.Commits && Table.ById.GetValueOrDefault(o.Key)?.Phase != TransactionPhase.Aborting);
        var report = Table.Recovery.Epoch == epoch ? Table.Recovery : new(epoch, IsDone: false, aborted, unmarked.Count, _torn.Count)
        {
            Torn = [.. _torn.Values.Take(TransactionReport.MaxListed)],
        };
        var latest = _outcomes.GroupBy(o => o.Value.ProducerId).Where(p => _names.ContainsKey(p.Key)).Select(p => p.Last());
        var producers = from outcome in latest
                        let producer = Table.Producers[_names[outcome.Value.ProducerId]]
                        where outcome.Key >= producer.TxnId
                        select new PutTransactionalProducer(producer with { TxnId = outcome.Key, Committed = outcome.Value.Commits });
        var versions = Table.ById.Values.SelectMany(t => t.Offsets).Select(o => o.Version);
        return
        [
            new SetTransactionReport(report),
            .. offsets,
            .. unmarked.SelectMany(txnId => Committing(txnId).ToCommands()),
            .. producers,
            new SetKnownTransactions(_outcomes.Keys.Concat(versions).Append(Table.LastId).Max()),
            .. Table.ById.Keys.Except(unmarked).Reverse().Select(txnId => new DeleteTransaction(txnId)),
            new SetTransactionReport(report with { IsDone = true }),
        ];
    }

    private KafkaTransaction Committing(long txnId)
    {
        var producerId = _outcomes[txnId].ProducerId;
        return new(txnId, _names.GetValueOrDefault(producerId, ""), producerId, TransactionPhase.Committing, DateTimeOffset.UnixEpoch)
        {
            MergedFrom = Table.ById.GetValueOrDefault(txnId)?.MergedFrom,
            Partitions = [.. _open[txnId].Select(o => new TransactionPartition(o.Partition.Topic, o.Partition.Partition, o.Open.LastLsn))],
        };
    }

    private void Name(long producerId, long txnId, string reason) =>
        _torn.TryAdd(txnId, new(_names.GetValueOrDefault(producerId), producerId, txnId, TransactionIds.TimeOf(txnId), reason));

    private string Shown(PartitionKey key) =>
        $"{(_state.Topics.TryGetValue(key.Topic, out var topic) ? KafkaNames.Of(key.Topic, topic.Config) : key.Topic)}-{key.Partition}";
}
