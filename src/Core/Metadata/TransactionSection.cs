using Baton.Core.Coordination.Transactions;

namespace Baton.Core.Metadata;

/// <summary>The <see cref="CoordinatorState"/> in a metadata snapshot.</summary>
internal sealed record TransactionSection(
    IReadOnlyList<TransactionalProducer> Producers,
    IReadOnlyList<KafkaTransaction> Transactions,
    long LastId,
    long KnownId,
    TransactionReport Recovery)
{
    /// <summary>Null where there is nothing to write.</summary>
    public static TransactionSection? Of(CoordinatorState state) => state is { LastId: 0, Recovery.Epoch: 0 }
        ? null
        : new([.. state.Producers.Values], [.. state.ById.Values], state.LastId, state.KnownId, state.Recovery);

    public CoordinatorState ToState() => new(
        CoordinatorState.Empty.Producers.SetItems(Producers.Select(p => KeyValuePair.Create(p.TransactionalId, p))),
        CoordinatorState.Empty.ById.SetItems(Transactions.Select(t => KeyValuePair.Create(t.TxnId, t))),
        LastId,
        Recovery)
    {
        KnownId = KnownId,
    };
}
