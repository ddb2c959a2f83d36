using Baton.Core.Coordination.Transactions;
using Baton.Core.Metadata;

namespace Baton.Core.Pairs.Mirroring;

/// <summary>The coordinator's state in <see cref="PortableMetadata"/>: all of it, or what has changed.</summary>
/// <param name="Producers">Producers that are new or changed.</param>
/// <param name="Transactions">Transactions that are new or changed, without topics that are not mirrored or still being added.</param>
/// <param name="DeletedProducers">Transactional ids that are gone.</param>
/// <param name="DeletedTransactions">Transactions that are gone.</param>
/// <param name="KnownId">See <see cref="CoordinatorState.KnownId"/>.</param>
/// <param name="Recovery">The report of the last forced promotion.</param>
public sealed record PortableTransactions(
    IReadOnlyList<TransactionalProducer> Producers,
    IReadOnlyList<KafkaTransaction> Transactions,
    IReadOnlyList<string> DeletedProducers,
    IReadOnlyList<long> DeletedTransactions,
    long KnownId,
    TransactionReport Recovery)
{
    /// <summary>What stands for a state without anything.</summary>
    internal static PortableTransactions None { get; } = new([], [], [], [], 0, CoordinatorState.Empty.Recovery);

    /// <summary>Null where nothing has changed.</summary>
    internal static PortableTransactions? Between(CoordinatorState before, MetadataState state)
    {
        var now = state.Transactions;
        var (producers, byId) = (TableChanges.Between(before.Producers, now.Producers), TableChanges.Between(before.ById, now.ById));
        return ReferenceEquals(before, now)
            ? null
            : new(producers.Changed, [.. byId.Changed.Select(Mirrored)], producers.Deleted, byId.Deleted, now.KnownId, now.Recovery);

        // An ongoing transaction cannot go on at another cluster without its other topics, so there it has timed out.
        KafkaTransaction Mirrored(KafkaTransaction whole) =>
            whole.Only(IsProtected) is var part
            && ReferenceEquals(part, whole) ? whole : part with { ExpiresAt = DateTimeOffset.UnixEpoch };

        bool IsProtected(string name) => state.Topics.TryGetValue(name, out var topic) && state.Mirror!.Topics.Matches(topic)
            && state.Mirror.Added?.Contains(topic) != true;
    }

    /// <summary>The commands that go before the groups' offsets: a commit must be known before its offsets are.</summary>
    internal IEnumerable<MetadataCommand> Updates(CoordinatorState own)
    {
        if (own.KnownId > KnownId)
        {
            yield return new SetKnownTransactions(KnownId);
        }

        foreach (var command in Transactions.SelectMany(theirs => Updates(own.ById.GetValueOrDefault(theirs.TxnId), theirs)))
        {
            yield return command;
        }

        foreach (var theirs in Producers.Where(p => p != own.Producers.GetValueOrDefault(p.TransactionalId)))
        {
            yield return new PutTransactionalProducer(theirs);
        }
    }

    /// <summary>The commands that go behind them.</summary>
    internal IEnumerable<MetadataCommand> Removals(CoordinatorState own, bool isComplete)
    {
        var transactions = isComplete ? own.ById.Keys.Except(Transactions.Select(t => t.TxnId)) : DeletedTransactions;
        var producers = isComplete
            ? own.Producers.Keys.Except(Producers.Select(p => p.TransactionalId), StringComparer.Ordinal)
            : DeletedProducers;
        IEnumerable<MetadataCommand> removals =
            [.. transactions.Select(id => new DeleteTransaction(id)), .. producers.Select(id => new DeleteTransactionalProducer(id))];
        removals = KnownId > own.KnownId ? removals.Prepend(new SetKnownTransactions(KnownId)) : removals;
        return (Recovery.Epoch, Recovery.IsDone) == (own.Recovery.Epoch, own.Recovery.IsDone)
            ? removals
            : removals.Append(new SetTransactionReport(Recovery));
    }

    // The commands may be cut off anywhere. So a commit counts as decided only once all its offsets are there.
    private static IEnumerable<MetadataCommand> Updates(KafkaTransaction? known, KafkaTransaction theirs) =>
        known == theirs ? []
        : known is not null && known.Merge(theirs) != theirs ? [new DeleteTransaction(theirs.TxnId), .. Updates(null, theirs)]
        : theirs is { IsCommit: true, Offsets.Count: > 0 } && known?.IsCommit != true
            ? [.. (theirs with { Phase = TransactionPhase.Ongoing }).ToCommands(), new PutTransaction(theirs.Header())]
        : theirs.ToCommands();
}
