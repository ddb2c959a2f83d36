using Baton.Core.Metadata;
using Baton.Core.Runtime.Limits;

namespace Baton.Core.Coordination.Transactions;

/// <summary>The limits of the transaction coordinator.</summary>
public static class TransactionCaps
{
    private const string Split = "Split the work over several transactions.";

    /// <summary>Transactional ids of a cluster. Idle ones are evicted.</summary>
    public static Limit Ids { get; } = new("transactional_ids", CoordinatorState.MaxProducers, "End the open transactions.");

    /// <summary>Characters of a transactional id.</summary>
    public static Limit IdLength { get; } =
        new("transactional_id_length", TransactionalProducer.MaxIdLength, "Shorten the producer's transactional.id.");

    /// <summary>Partitions of one transaction.</summary>
    public static Limit Partitions { get; } = new("transaction_partitions", KafkaTransaction.MaxEntries, Split);

    /// <summary>Groups of one transaction.</summary>
    public static Limit Groups { get; } = new("transaction_groups", KafkaTransaction.MaxEntries, Split);

    /// <summary>Offsets of one transaction.</summary>
    public static Limit Offsets { get; } = new("transaction_offsets", MetadataLimits.MaxOffsetsPerGroup, Split);

    /// <summary>Characters of the metadata of all offsets of one transaction.</summary>
    public static Limit MetadataLength { get; } = new("transaction_metadata_length", 2 * 1024 * 1024, "Commit shorter offset metadata.");

    /// <summary>A producer's transaction timeout, where the setting is <paramref name="maxMs"/>.</summary>
    public static Limit Timeout(int maxMs) =>
        new("transaction_timeout_ms", maxMs, "Lower the producer's transaction.timeout.ms, or raise Metadata:MaxTransactionTimeoutMs.");
}
