using System.Text.Json.Serialization;
using Baton.Core.Runtime.Json;

namespace Baton.Core.Coordination.Transactions;

/// <summary><c>POST /metadata/past-transactions</c>: asks whether this cluster got consumed offsets with Kafka transactions.</summary>
/// <param name="TxnIds">The transactions, by the <c>txnId</c> of their messages.</param>
/// <param name="Epoch">
/// Absent for transactions that this cluster has committed. For those of its former primary, the epoch in which that committed them. The
/// response then tells which commits the promotion has kept.
/// </param>
/// <schema name="txnIds">minItems: 1, maxItems: 20000</schema>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record PastTransactionsRequest([property: JsonRequired] IReadOnlyList<long> TxnIds, long? Epoch = null) : IRequestBody
{
    /// <summary>Transactions of one request.</summary>
    public const int MaxTxnIds = 20_000;
}

/// <summary>Its 200.</summary>
/// <param name="Transactions">Those that the metadata's history tells about. Absent while it is being read: repeat the request.</param>
public sealed record PastTransactionsResponse(IReadOnlyList<PastTransaction>? Transactions = null);

/// <summary>A committed Kafka transaction.</summary>
/// <param name="TxnId">Its id.</param>
/// <param name="Epoch">The epoch in which it committed.</param>
/// <param name="HasOffsets">This cluster got offsets of mirrored topics with it.</param>
public sealed record PastTransaction(long TxnId, long Epoch, bool HasOffsets);
