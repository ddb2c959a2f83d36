using Baton.Core.Coordination.Transactions;
using Baton.Core.Metadata;
using Baton.Core.Runtime.Errors;
using Baton.Node.Metadata.Store;

namespace Baton.Node.Coordination.Transactions;

/// <summary>Tells a gateway which transaction a request belongs to at the moment when it arrives there.</summary>
internal static class TransactionLookups
{
    /// <exception cref="ApiException">NotLeader.</exception>
    public static async Task<TransactionFound> FindAsync(
        MetadataStore store, TransactionLookup lookup, DateTimeOffset now, CancellationToken ct)
    {
        var state = store.Cached;
        var rules = new TransactionCoordinator(state, now);
        if (lookup.Partitions is null)
        {
            return new TransactionFound(rules.VersionOf(lookup.TransactionalId));
        }

        var error = rules.Find(new(lookup.TransactionalId, lookup.ProducerId, lookup.Epoch), out var ongoing);
        var others = NotIn(ongoing?.Partitions ?? [], lookup.Partitions);
        if (others.Length > 0)
        {
            // The producer's batches for these are rejected, and a successor may have added them.
            await store.ReadConfirmedAsync(Confirmation.Leader, ct);
        }

        return new TransactionFound(0, error, ongoing?.TxnId ?? 0, others)
        {
            HasOffsets = ongoing?.Offsets.Count > 0,
            TopicIds = lookup.Partitions.Select(p => p.Topic).Distinct(StringComparer.Ordinal)
                .Where(name => state.Topics.ContainsKey(KafkaNames.TopicOf(name)))
                .ToDictionary(name => name, name => state.Topics[KafkaNames.TopicOf(name)].TopicId, StringComparer.Ordinal),
        };
    }

    // The set is of the asked partitions. librdkafka asks for one at a time, of a transaction that may have thousands.
    private static PartitionKey[] NotIn(IEnumerable<TransactionPartition> included, IReadOnlyList<PartitionKey> asked)
    {
        var missing = asked.Select(Stored).ToHashSet();
        missing.ExceptWith(included.Select(partition => partition.Key));
        return [.. asked.Where(partition => missing.Contains(Stored(partition)))];

        static PartitionKey Stored(PartitionKey partition) => partition with { Topic = KafkaNames.TopicOf(partition.Topic) };
    }
}
