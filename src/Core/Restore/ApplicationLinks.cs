using Baton.Core.Coordination.Transactions;
using Baton.Core.Metadata;

namespace Baton.Core.Restore;

/// <summary>What one application writes and reads. Topics have their names in the metadata.</summary>
internal sealed class ApplicationLink
{
    /// <summary>The topics that it writes, each with the time at which a transaction last added it.</summary>
    public Dictionary<string, DateTimeOffset> Writes { get; } = new(StringComparer.Ordinal);

    /// <summary>The groups and topics in which it commits offsets.</summary>
    public HashSet<(string GroupId, string Topic)> Reads { get; } = [];
}

/// <summary>
/// Finds the topics and groups that belong together, from the transactions in the metadata's log. The metadata itself forgets a
/// transaction when it ends. One transactional id counts as one application.
/// </summary>
public sealed class ApplicationLinks
{
    private readonly Dictionary<string, ApplicationLink> _byProducer = new(StringComparer.Ordinal);

    /// <summary>The applications that were found.</summary>
    internal IEnumerable<ApplicationLink> All => _byProducer.Values;

    /// <summary>Takes a command that was appended at <paramref name="at"/>.</summary>
    public void Add(MetadataCommand command, DateTimeOffset at)
    {
        var applied = command is StageCommand staged ? staged.Command : command;
        if (applied is PutTransaction { Transaction: var transaction })
        {
            Add(transaction, at);
        }
    }

    /// <summary>Takes the transactions that were open at a moment. Their results count as later ones.</summary>
    public void AddOpen(MetadataState then, DateTimeOffset moment)
    {
        foreach (var transaction in then.Transactions.ById.Values.Where(txn => txn.Phase == TransactionPhase.Ongoing))
        {
            Add(transaction, moment.AddTicks(1));
        }
    }

    private void Add(KafkaTransaction transaction, DateTimeOffset at)
    {
        if (!_byProducer.TryGetValue(transaction.TransactionalId, out var link))
        {
            link = new ApplicationLink();
            _byProducer.Add(transaction.TransactionalId, link);
        }

        foreach (var partition in transaction.Partitions.Where(partition => at > link.Writes.GetValueOrDefault(partition.Topic)))
        {
            link.Writes[partition.Topic] = at;
        }

        link.Reads.UnionWith(transaction.Offsets.Select(offset => (offset.GroupId, offset.Topic)));
    }
}
