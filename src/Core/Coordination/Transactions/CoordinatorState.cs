using System.Collections.Immutable;

namespace Baton.Core.Coordination.Transactions;

/// <summary>The transaction coordinator's part of the metadata.</summary>
/// <param name="Producers">By transactional id.</param>
/// <param name="ById">The transactions that are not complete.</param>
/// <param name="LastId">The highest transaction id or version so far.</param>
/// <param name="Recovery">What the last forced promotion did with transactions.</param>
public sealed record CoordinatorState(
    ImmutableSortedDictionary<string, TransactionalProducer> Producers,
    ImmutableSortedDictionary<long, KafkaTransaction> ById,
    long LastId,
    TransactionReport Recovery)
{
    /// <summary>Transactional ids of a cluster.</summary>
    public const int MaxProducers = 100_000;

    /// <summary>The state of a cluster that never had a transaction or a forced promotion.</summary>
    public static CoordinatorState Empty { get; } = new(
        ImmutableSortedDictionary.Create<string, TransactionalProducer>(StringComparer.Ordinal),
        ImmutableSortedDictionary<long, KafkaTransaction>.Empty,
        0,
        new TransactionReport(0, IsDone: true));

    /// <summary>
    /// Through this id or version nothing is missing, offsets included. On a primary it is <see cref="LastId"/>. A secondary takes its
    /// primary's at the end of each sync. Its own last id may be higher: by a sync that is half written, or from its time as the primary.
    /// </summary>
    public long KnownId { get; init; }

    /// <summary>The transaction of <paramref name="producer"/> that is not complete; null if it has none.</summary>
    public KafkaTransaction? OpenOf(TransactionalProducer producer) =>
        ById.GetValueOrDefault(producer.TxnId) is { Phase: not TransactionPhase.Committed } open ? open : null;

    /// <summary>Whether this state has the decision about a transaction.</summary>
    public bool IsDecided(long txnId) => txnId <= KnownId && ById.GetValueOrDefault(txnId) is not { Phase: TransactionPhase.Ongoing };

    /// <summary>Whether all its markers were written before this state.</summary>
    public bool IsComplete(long txnId) => txnId <= KnownId && !ById.ContainsKey(txnId);

    /// <summary>Whether it is known to have committed. That is forgotten when its producer goes on, or is initialised again.</summary>
    public bool HasCommitted(long txnId) => Producers.Values.Any(p => p.TxnId == txnId && p.Committed == true);

    internal CoordinatorState With(TransactionalProducer producer) => this with
    {
        Producers = Producers.SetItem(producer.TransactionalId, producer),
        LastId = Math.Max(LastId, Math.Max(producer.Version, producer.TxnId)),
    };

    internal CoordinatorState With(KafkaTransaction transaction) => this with
    {
        ById = ById.SetItem(transaction.TxnId, transaction),
        LastId = Math.Max(LastId, transaction.TxnId),
    };

    internal CoordinatorState WithoutTopic(string topic) => ById.IsEmpty ? this : this with
    {
        ById = ById.SetItems(ById.Select(t => KeyValuePair.Create(t.Key, t.Value.Only(name => name != topic)))),
    };
}

/// <summary>What a forced promotion did with Kafka transactions.</summary>
/// <param name="Epoch">The cluster epoch that the promotion began.</param>
/// <param name="IsDone">False until every partition is checked. Transactional producers wait for that.</param>
/// <param name="Aborted">Transactions that it aborted everywhere.</param>
/// <param name="Completed">Commits that get their missing markers.</param>
/// <param name="TornCount">Transactions of which a part may be visible and another lost.</param>
public sealed record TransactionReport(long Epoch, bool IsDone, int Aborted = 0, int Completed = 0, int TornCount = 0)
{
    /// <summary>So many fit into one record.</summary>
    public const int MaxListed = 120;

    /// <summary>The first 120 of those. The metadata leader logs all.</summary>
    public IReadOnlyList<TornTransaction> Torn { get; init; } = [];

    /// <summary>Transactions that stayed open; null unless the promotion was lossless.</summary>
    public int? Continued { get; init; }

    /// <summary>Producers that were initialised in this cluster epoch or later go on; null unless the promotion was lossless.</summary>
    public long? ProducersSince { get; init; }
}

/// <summary>A Kafka transaction that a forced promotion may have left incomplete.</summary>
/// <param name="TransactionalId">Null if it was never replicated.</param>
/// <param name="ProducerId">Its producer.</param>
/// <param name="TxnId">Its id, which HTTP readers see on its messages.</param>
/// <param name="StartedAt">When it began.</param>
/// <param name="Reason">What is missing.</param>
public sealed record TornTransaction(string? TransactionalId, long ProducerId, long TxnId, DateTimeOffset StartedAt, string Reason);
