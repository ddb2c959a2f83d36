using Baton.Core.Transactions;

namespace Baton.Core.Metadata;

// What the commands of the transaction coordinator change.
public sealed partial record MetadataState
{
    /// <summary>Kafka's transactional producers and their transactions.</summary>
    public CoordinatorState Transactions { get; internal init; } = CoordinatorState.Empty;

    private CoordinatorState Coordinated(MetadataCommand command) => command switch
    {
        PutTransactionalProducer c => Transactions.With(c.Producer),
        DeleteTransactionalProducer c => Transactions with { Producers = Transactions.Producers.Remove(c.TransactionalId) },
        PutTransaction { Transaction: var put } =>
            Transactions.With(Transactions.ById.GetValueOrDefault(put.TxnId, put.Header()).Merge(put)),
        DeleteTransaction c => Transactions with { ById = Transactions.ById.Remove(c.TxnId) },
        SetTransactionReport { Report: var report } =>
            Transactions with { Recovery = report, LastId = Math.Max(Transactions.LastId, report.IsDone ? report.LastTxnId : 0) },
        _ => throw new UnknownMetadataCommandException(command.GetType().Name, MetadataCodec.Version),
    };

    private MetadataState Decided(DateTimeOffset at, DecideTransaction c)
    {
        var (next, open, offsets) = (this, Transactions.ById[c.TxnId], new List<TransactionOffset>());
        foreach (var offset in c.Commit ? open.Offsets : [])
        {
            // The group may have been deleted meanwhile.
            var commit = new CommitOffset(offset.GroupId, offset.Topic, offset.Partition, offset.Offset, offset.Note);
            if (MetadataFit.Problem(next, commit) is null)
            {
                offsets.Add(offset with { Previous = next.Groups[offset.GroupId].OffsetOf(offset.Topic, offset.Partition)?.Offset ?? 0 });
                next = next.Committed(at, commit);
            }
        }

        var decided = open with
        {
            Phase = c.Commit ? TransactionPhase.Committing : TransactionPhase.Aborting,
            Partitions = c.LastLsns is null ? open.Partitions : [.. open.Partitions.Zip(c.LastLsns, (p, lsn) => p with { LastLsn = lsn })],
            Offsets = offsets,
        };
        var producer = Transactions.Producers[open.TransactionalId];
        return next with
        {
            Transactions = Transactions.With(decided)
                .With(producer with { Version = c.Version, IdleVersion = c.Version, Committed = c.Commit }),
        };
    }
}
