using Baton.Core.Metadata;
using Baton.Core.Promotion;

namespace Baton.Core.Coordination.Transactions;

/// <summary>
/// What a promoted cluster does with Kafka transactions, once every partition has its gap.
/// <code>
/// the metadata has   lossless    at a cut    keeping all
/// the decision       completed   completed   completed
/// no decision        continues   aborted     aborted; if a partition has its commit marker, committed and named as possibly torn
/// </code>
/// An aborted transaction is only deleted here: see <see cref="TransactionCompletion.IsOver"/>. The commands may be written in several
/// batches. The report is the first of them, so the next leader keeps it, and it is also the last, which lets producers in.
/// </summary>
public sealed class TransactionRecovery
{
    private readonly MetadataState _state;
    private readonly ILookup<long, (PartitionKey Partition, OpenTransaction Open)> _open;
    private readonly Dictionary<long, string> _names;
    private readonly SortedDictionary<long, TornTransaction> _torn = [];

    /// <summary>Every transaction that the metadata or a partition has, and whether it commits; null if it continues.</summary>
    private readonly SortedDictionary<long, (long ProducerId, bool? Commits)> _outcomes = [];

    /// <param name="state">The metadata of the promoted cluster.</param>
    /// <param name="partitions">What each mirrored partition has, asked with <see cref="SinceTxnId"/>.</param>
    public TransactionRecovery(MetadataState state, IReadOnlyDictionary<PartitionKey, PartitionTransactions> partitions)
    {
        _state = state;
        _open = partitions.SelectMany(p => p.Value.Open.Select(open => (p.Key, open))).ToLookup(p => p.open.TxnId);
        _names = Table.Producers.Values.DistinctBy(p => p.ProducerId).ToDictionary(p => p.ProducerId, p => p.TransactionalId);

        // Under RPO 0 no marker overtakes its decision. One that has proves that the primary stopped waiting.
        var isLossless = IsResumed ? Table.Recovery.ProducersSince is not null
            : state.Mirror!.Promotion is { Mode: PromotionMode.Lossless }
                && partitions.Values.All(p => p.SetAside == 0 && p.MarkedTxnIds.All(Table.IsDecided));
        foreach (var known in Table.ById.Values)
        {
            var continues = isLossless && known.Phase == TransactionPhase.Ongoing;
            _outcomes[known.TxnId] = _outcomes[known.FirstTxnId] = (known.ProducerId, continues ? null : known.IsCommit);
        }

        if (state.Mirror!.Promotion is null)
        {
            KeepAll(partitions);
        }

        // An added topic may lack the marker of a complete transaction. Its partition aborts that by itself, and the outcome stays.
        foreach (var open in _open.Where(o => state.Mirror.Promotion is null || !Table.IsComplete(o.Key)))
        {
            _outcomes.TryAdd(open.Key, (open.First().Open.ProducerId, false));
        }

        Report = IsResumed ? Table.Recovery : NewReport(isLossless);
    }

    /// <summary>All transactions that may be incomplete.</summary>
    public IEnumerable<TornTransaction> Torn => _torn.Values;

    private TransactionReport Report { get; }

    private CoordinatorState Table => _state.Transactions;

    private bool IsResumed => Table.Recovery.Epoch == _state.Mirror!.Epoch;

    private IEnumerable<long> Unmarked => _outcomes.Where(o => o.Value.Commits == true && _open.Contains(o.Key)).Select(o => o.Key);

    /// <summary>Partitions need not report markers before this transaction: the metadata is done with them.</summary>
    public static long SinceTxnId(MetadataState state) =>
        state.Transactions.ById.Values.Select(t => t.FirstTxnId).Append(state.Transactions.KnownId + 1).Min();

    /// <summary>Keeps a lossless promotion from continuing a transaction: it times out at once. Empty in any other state.</summary>
    public static IReadOnlyList<MetadataCommand> Expire(MetadataState state, string transactionalId, long txnId) =>
        state.Mirror is { IsCopy: false, Promotion.Mode: PromotionMode.Lossless } && !state.IsRecovered()
        && state.Transactions.ById.GetValueOrDefault(txnId) is { Phase: TransactionPhase.Ongoing } open
        && open.TransactionalId == transactionalId
            ? [new PutTransaction(open.Header() with { ExpiresAt = DateTimeOffset.UnixEpoch })]
            : [];

    /// <summary>What to write, in order.</summary>
    /// <param name="now">Continuing transactions count their timeout from here: their producers could not commit during the outage.</param>
    public IReadOnlyList<MetadataCommand> Commands(DateTimeOffset now)
    {
        var producers = from outcome in _outcomes.GroupBy(o => o.Value.ProducerId).Select(p => p.Last())
                        where Report.ProducersSince is null && _names.ContainsKey(outcome.Value.ProducerId)
                        let producer = Table.Producers[_names[outcome.Value.ProducerId]]
                        where outcome.Key >= producer.TxnId
                        select new PutTransactionalProducer(producer with { TxnId = outcome.Key, Committed = outcome.Value.Commits });

        // One with a topic that is not mirrored has arrived as expired, and stays so.
        var renewed = from open in Table.ById.Values
                      where _outcomes[open.TxnId].Commits is null && open.ExpiresAt != DateTimeOffset.UnixEpoch
                      let expiresAt = now.AddMilliseconds(Table.Producers[open.TransactionalId].TimeoutMs)
                      select new PutTransaction(open.Header() with { ExpiresAt = expiresAt });
        var over = Table.ById.Values.Where(t => !t.NeedsMarkers && _outcomes[t.TxnId].Commits is not null).Select(t => t.TxnId);
        var versions = Table.ById.Values.SelectMany(t => t.Offsets).Select(o => o.Version);
        return
        [
            new SetTransactionReport(Report),
            .. MissingOffsets(),
            .. Unmarked.SelectMany(txnId => Committing(txnId).ToCommands()),
            .. producers,
            .. renewed,
            new SetKnownTransactions(_outcomes.Keys.Concat(versions).Append(Table.LastId).Max()),
            .. over.Except(Unmarked).Select(txnId => new DeleteTransaction(txnId)),
            new SetTransactionReport(Report with { IsDone = true }),
        ];
    }

    // Without a cut, the metadata and each partition may be ahead of the others.
    private void KeepAll(IReadOnlyDictionary<PartitionKey, PartitionTransactions> partitions)
    {
        foreach (var (producerId, txnId) in partitions.Values.SelectMany(p => p.LastCommits).Where(c => !Table.IsDecided(c.TxnId)))
        {
            _outcomes[txnId] = (producerId, true);
            Name(producerId, txnId, "its decision did not arrive: it and the producer's previous ones may lack records or offsets");
        }

        foreach (var commit in Table.ById.Values.Where(t => t.IsCommit))
        {
            if (commit.Partitions.FirstOrDefault(p => p.LastLsn > (partitions.GetValueOrDefault(p.Key)?.MirroredLsn ?? 0)) is { } missing)
            {
                Name(commit.ProducerId, commit.FirstTxnId, $"its records did not all arrive, for example in {Shown(missing.Key)}");
            }
        }

        foreach (var (partition, open) in _open.Where(o => Table.IsComplete(o.Key) && !_outcomes.ContainsKey(o.Key)).Select(o => o.First()))
        {
            Name(open.ProducerId, open.TxnId, $"its marker did not arrive in {Shown(partition)}, where it is aborted");
        }
    }

    // Only without a cut can a commit lack its offsets. Later commits may have arrived, so no offset goes back.
    private IEnumerable<MetadataCommand> MissingOffsets() =>
        from commit in Table.ById.Values
        where _outcomes[commit.TxnId].Commits == true
        from o in commit.Offsets
        where !commit.IsCommit || o.Version > Table.KnownId
        where o.Offset > (_state.Groups.GetValueOrDefault(o.GroupId)?.OffsetOf(o.Topic, o.Partition)?.Offset ?? 0)
        orderby o.Offset
        let command = new CommitOffset(o.GroupId, o.Topic, o.Partition, o.Offset, o.Note)
        where MetadataRules.Check(_state, command) is null
        select command;

    private TransactionReport NewReport(bool isLossless)
    {
        var aborted = _outcomes.Count(o => o.Value.Commits == false && Table.ById.GetValueOrDefault(o.Key) is not { NeedsMarkers: true });
        return new(_state.Mirror!.Epoch, IsDone: false, aborted, Unmarked.Count(), _torn.Count)
        {
            Torn = [.. _torn.Values.Take(TransactionReport.MaxListed)],
            Continued = isLossless ? _outcomes.Values.Count(o => o.Commits is null) : null,
            ProducersSince = isLossless ? Table.Recovery.ProducersSince ?? Table.Recovery.Epoch : null,
        };
    }

    private KafkaTransaction Committing(long txnId)
    {
        var producerId = _outcomes[txnId].ProducerId;
        return new(txnId, _names.GetValueOrDefault(producerId, ""), producerId, TransactionPhase.Committing, DateTimeOffset.UnixEpoch)
        {
            MergedFrom = Table.ById.GetValueOrDefault(txnId)?.MergedFrom,
            Partitions = [.. _open[txnId].Select(o => new TransactionPartition(o.Partition.Topic, o.Partition.Partition))],
        };
    }

    private void Name(long producerId, long txnId, string reason) =>
        _torn.TryAdd(txnId, new(_names.GetValueOrDefault(producerId), producerId, txnId, TransactionIds.TimeOf(txnId), reason));

    private string Shown(PartitionKey key) =>
        $"{(_state.Topics.TryGetValue(key.Topic, out var topic) ? KafkaNames.Of(key.Topic, topic.Config) : key.Topic)}-{key.Partition}";
}
