using Baton.Core.Coordination.Transactions;

namespace Baton.Core.Metadata;

// What the commands of the transaction coordinator change.
public sealed partial record MetadataState
{
    /// <summary>Kafka's transactional producers and their transactions.</summary>
    public CoordinatorState Transactions { get; internal init; } = CoordinatorState.Empty;

    private MetadataState WithTransactions(CoordinatorState next) =>
        this with { Transactions = Mirror?.IsCopy != true && this.IsRecovered() ? next with { KnownId = next.LastId } : next };

    private MetadataState Decided(DateTimeOffset at, DecideTransaction c)
    {
        var (next, open, offsets) = (this, Transactions.ById[c.TxnId], new List<TransactionOffset>());
        foreach (var offset in c.Commit ? open.Offsets : [])
        {
            // The group may have been deleted meanwhile.
            var commit = new CommitOffset(offset.GroupId, offset.Topic, offset.Partition, offset.Offset, offset.Note);
            var fits = MetadataFit.Problem(next, commit) is null;
            var previous = next.Groups.GetValueOrDefault(offset.GroupId)?.OffsetOf(offset.Topic, offset.Partition)?.Offset ?? 0;
            offsets.Add(fits ? offset with { Previous = previous, Version = c.Version } : offset);
            next = fits ? next.Committed(at, commit) : next;
        }

        var decided = open with
        {
            Phase = c.Commit ? TransactionPhase.Committing : TransactionPhase.Aborting,
            Partitions = c.LastLsns is null ? open.Partitions : [.. open.Partitions.Zip(c.LastLsns, (p, lsn) => p with { LastLsn = lsn })],
            Offsets = offsets,
        };
        var producer = Transactions.Producers[open.TransactionalId];
        return next.WithTransactions(
            Transactions.With(decided).With(producer with { Version = c.Version, IdleVersion = c.Version, Committed = c.Commit }));
    }
}
