using Baton.Core.Runtime.Json;

namespace Baton.Core.Coordination.Transactions;

/// <summary>
/// Without <c>partitions</c> it asks for the version. With them it asks for the ongoing transaction of that producer and epoch.
/// </summary>
/// <param name="TransactionalId">The request's transactional id.</param>
/// <param name="ProducerId">For a Produce, its producer.</param>
/// <param name="Epoch">Its epoch.</param>
/// <param name="Partitions">Its partitions, by Kafka's topic names; null for any other request.</param>
public sealed record TransactionLookup(
    string TransactionalId, long ProducerId = -1, short Epoch = -1, IReadOnlyList<PartitionKey>? Partitions = null) : IRequestBody;

/// <summary>The response to a <see cref="TransactionLookup"/>.</summary>
/// <param name="Version">See <see cref="TransactionCoordinator.VersionOf"/>.</param>
/// <param name="Error">For a Produce, why its producer has no ongoing transaction.</param>
/// <param name="TxnId">The ongoing transaction.</param>
/// <param name="NotIncluded">The partitions that it does not include.</param>
public sealed record TransactionFound(
    long Version, TransactionError Error = TransactionError.None, long TxnId = 0, IReadOnlyList<PartitionKey>? NotIncluded = null)
{
    /// <summary>The ongoing transaction has offsets to commit.</summary>
    public bool HasOffsets { get; init; }

    /// <summary>For a Produce, the id of each of its topics that exists, by Kafka's name.</summary>
    public IReadOnlyDictionary<string, long>? TopicIds { get; init; }
}

/// <summary>With <c>commit</c> it first writes the marker of <c>txnId</c>.</summary>
/// <param name="Channels">The partitions.</param>
/// <param name="TxnId">A transaction to report on; 0 for none.</param>
/// <param name="ProducerId">Its producer.</param>
/// <param name="Commit">Writes its marker first: true for a commit, false for an abort.</param>
/// <param name="SinceTxnId">After a promotion: writes the gap, and lists what is open and the markers from this id on.</param>
public sealed record PartitionsRequest(
    IReadOnlyList<string> Channels, long TxnId = 0, long ProducerId = -1, bool? Commit = null, long? SinceTxnId = null) : IRequestBody;

/// <summary>The response, by channel. A partition that could not be served is in <paramref name="Errors"/>.</summary>
public sealed record PartitionsResponse(
    IReadOnlyDictionary<string, PartitionTransactions> Partitions, IReadOnlyDictionary<string, string> Errors);

/// <summary>What one partition has of Kafka transactions.</summary>
/// <param name="MirroredLsn">The last LSN before the cluster's epoch.</param>
public sealed record PartitionTransactions(long MirroredLsn)
{
    /// <summary>The transactions that are open.</summary>
    public IReadOnlyList<OpenTransaction> Open { get; init; } = [];

    /// <summary>Each producer's last commit marker.</summary>
    public IReadOnlyList<LastCommit> LastCommits { get; init; } = [];

    /// <summary>The transaction of each producer's last marker, commit or abort.</summary>
    public IReadOnlyList<long> MarkedTxnIds { get; init; } = [];

    /// <summary>How many LSNs the promotion has voided.</summary>
    public long SetAside { get; init; }
}

/// <summary>A Kafka transaction that is open in a partition, and where its records begin and end.</summary>
public sealed record OpenTransaction(long TxnId, long ProducerId, long FirstLsn, long LastLsn);

/// <summary>A producer's last commit marker in a partition.</summary>
public sealed record LastCommit(long ProducerId, long TxnId);

/// <summary>A Kafka producer and its last batch.</summary>
/// <param name="ProducerId">The producer.</param>
/// <param name="Epoch">The epoch of its last batch.</param>
/// <param name="LastSequence">The sequence of its last record.</param>
/// <param name="LastWriteMs">When that was appended, in Unix milliseconds.</param>
/// <param name="OpenFromLsn">Where its open transaction begins; 0 for none.</param>
public sealed record KnownProducer(long ProducerId, short Epoch, int LastSequence, long LastWriteMs, long OpenFromLsn);

/// <summary>The Kafka producers of a partition.</summary>
public sealed record KnownProducers(IReadOnlyList<KnownProducer> Producers);
