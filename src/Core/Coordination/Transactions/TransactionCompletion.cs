using Baton.Core.Metadata;

namespace Baton.Core.Coordination.Transactions;

/// <summary>What the coordinator does behind a decision.</summary>
public static class TransactionCompletion
{
    /// <summary>Completes a transaction whose markers are all durable.</summary>
    public static IReadOnlyList<MetadataCommand> Complete(MetadataState state, long txnId) =>
        state.Transactions.ById.GetValueOrDefault(txnId) is { Phase: not TransactionPhase.Ongoing } ? [new DeleteTransaction(txnId)] : [];

    /// <summary>The Kafka names of the topics that a transaction writes to.</summary>
    public static IEnumerable<string> TopicsOf(this MetadataState state, KafkaTransaction transaction) =>
        transaction.Partitions.Select(p => Pairs.Roles.MirrorAccess.KafkaNameOf(p.Topic, state));

    /// <summary>Whether the transactions of the last forced promotion, if there was one, have been dealt with.</summary>
    public static bool IsRecovered(this MetadataState state) =>
        state.Transactions.Recovery is { IsDone: true } recovery && recovery.Epoch == (state.Mirror?.Epoch ?? 0);

    /// <summary>
    /// Whether no marker will come for a transaction any more, so that a partition where it is open must abort it. A node may judge by
    /// its own copy of the metadata: one that lags has not seen the id yet, or still has the transaction.
    /// </summary>
    /// <param name="state">The metadata.</param>
    /// <param name="txnId">The transaction.</param>
    /// <param name="isMirrored">The partition is mirrored. A secondary's other partitions have no coordinator.</param>
    public static bool IsOver(this MetadataState state, long txnId, bool isMirrored) => txnId <= state.Transactions.LastId
        && (state.Mirror is { IsCopy: true }
            ? !isMirrored
            : state.IsRecovered() && state.Transactions.ById.GetValueOrDefault(txnId) is null or { Phase: TransactionPhase.Committed });

    /// <summary>
    /// Whether a partition commits or aborts an open transaction for which no marker will come; null while it must wait. It commits only
    /// what committed while its topic was deleted. So the partition of a deleted topic waits, in case the topic is restored.
    /// </summary>
    public static bool? OutcomeOfOrphan(this MetadataState state, string channel, long txnId, bool isMirrored) =>
        state.IsOver(txnId, isMirrored) && !state.IsOfFormerTopic(channel)
            ? state.FindPartition(channel)?.Topic.Restored?.Commits.Contains(txnId) == true
            : null;
}
