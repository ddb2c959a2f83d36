using Baton.Core.Api;
using Baton.Core.Metadata;
using Baton.Core.Transactions;
using Baton.Node.Coordination.Store;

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
        var included = ongoing?.Partitions.Select(p => p.Key).ToHashSet() ?? [];
        PartitionKey[] others = [.. lookup.Partitions.Where(p => !included.Contains(p with { Topic = KafkaNames.TopicOf(p.Topic) }))];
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
}
