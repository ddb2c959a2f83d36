using System.Text.Json.Serialization;
using Baton.Core.Coordination.Transactions;

namespace Baton.Core.Metadata;

/// <summary>Creates or replaces the producer of a transactional id.</summary>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record PutTransactionalProducer([property: JsonRequired] TransactionalProducer Producer) : MetadataCommand;

/// <summary>Forgets a transactional id.</summary>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record DeleteTransactionalProducer([property: JsonRequired] string TransactionalId) : MetadataCommand;

/// <summary>Creates a transaction, or adds to it: see <see cref="KafkaTransaction.Merge"/>.</summary>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record PutTransaction([property: JsonRequired] KafkaTransaction Transaction) : MetadataCommand;

/// <summary>The decision about an ongoing transaction. A commit applies its offsets.</summary>
/// <param name="TxnId">The transaction.</param>
/// <param name="Commit">Commit or abort.</param>
/// <param name="Version">Its producer's next version.</param>
/// <param name="LastLsns">Each <see cref="TransactionPartition.LastLsn"/>, in the order of its partitions, before 0.4.0.</param>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record DecideTransaction(
    [property: JsonRequired] long TxnId,
    [property: JsonRequired] bool Commit,
    [property: JsonRequired] long Version,
    IReadOnlyList<long>? LastLsns = null) : MetadataCommand;

/// <summary>Forgets a transaction.</summary>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record DeleteTransaction([property: JsonRequired] long TxnId) : MetadataCommand;

/// <summary>Replaces <see cref="CoordinatorState.Recovery"/>.</summary>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record SetTransactionReport([property: JsonRequired] TransactionReport Report) : MetadataCommand;

/// <summary>Replaces <see cref="CoordinatorState.KnownId"/>.</summary>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record SetKnownTransactions([property: JsonRequired] long KnownId) : MetadataCommand;
