using System.Text.Json.Serialization;
using Baton.Core.Metadata;
using Baton.Core.Runtime.Json;

namespace Baton.Core.Coordination.Transactions;

/// <summary>An open transaction, Kafka's or the HTTP API's, as operators see it.</summary>
/// <param name="TxnId">Its number. That of an HTTP transaction is unique only within its partition.</param>
/// <param name="StartedAt">When it began.</param>
public sealed record TransactionSummary(long TxnId, DateTimeOffset StartedAt)
{
    /// <summary>Absent for an HTTP transaction, and without Describe on the id.</summary>
    public string? TransactionalId { get; init; }

    /// <summary>How far the coordinator is with a Kafka transaction.</summary>
    public TransactionPhase? Phase { get; init; }

    /// <summary>When a Kafka transaction times out.</summary>
    public DateTimeOffset? ExpiresAt { get; init; }

    /// <summary>Of an HTTP transaction.</summary>
    public string? Partition { get; init; }

    /// <summary>A transaction that the coordinator has.</summary>
    public static TransactionSummary Of(KafkaTransaction transaction) => new(transaction.TxnId, TransactionIds.StartOf(transaction.TxnId))
    {
        TransactionalId = transaction.TransactionalId,
        Phase = transaction.Phase,
        ExpiresAt = transaction.ExpiresAt,
    };

    /// <summary>A transaction that is open in <paramref name="partition"/>, with what the metadata knows of it.</summary>
    public static TransactionSummary Of(MetadataState state, long txnId, string partition) =>
        state.Transactions.ById.TryGetValue(txnId, out var known)
            ? Of(known)
            : new(txnId, TransactionIds.StartOf(txnId)) { Partition = TransactionIds.IsKafka(txnId) ? null : partition };

    /// <summary>What a sentence calls it.</summary>
    public string Describe() => Partition is not null ? $"HTTP transaction {TxnId} in {Partition}"
        : TransactionalId is not null ? $"transaction {TxnId} of '{TransactionalId}'"
        : $"transaction {TxnId}";

    /// <summary>The operator's next step. The command has the number, which needs no quoting and never means a later transaction.</summary>
    public string Fix() => Phase is null or TransactionPhase.Ongoing
        ? $"If its producer will not come back, run `baton transactions abort {TxnId}{(Partition is null ? "" : " --partition ")}"
            + $"{Partition}`."
        : "Its outcome is decided. It ends once the leaders of its partitions have written the markers.";
}

/// <summary><c>GET /status/transactions</c>: the open transactions, the oldest first.</summary>
/// <param name="Transactions">The oldest 1,000.</param>
/// <param name="Total">How many there are.</param>
/// <param name="UnknownNodes">Nodes that did not list their HTTP transactions.</param>
public sealed record TransactionList(IReadOnlyList<TransactionRow> Transactions, int Total, IReadOnlyList<string> UnknownNodes)
{
    /// <summary>Transactions in one response.</summary>
    public const int MaxRows = 1_000;
}

/// <summary>A transaction in that list.</summary>
/// <param name="Transaction">The transaction.</param>
/// <param name="Topics">The topics that a Kafka transaction writes to.</param>
/// <param name="Groups">Those whose offsets it has. Their new members wait for it.</param>
public sealed record TransactionRow(TransactionSummary Transaction, IReadOnlyList<string> Topics, IReadOnlyList<string> Groups)
{
    /// <summary>A Kafka transaction, with Kafka's names.</summary>
    public static TransactionRow Of(MetadataState state, KafkaTransaction transaction)
    {
        var topics = transaction.Partitions.Select(p => p.Topic).Distinct(StringComparer.Ordinal).Where(state.Topics.ContainsKey);
        var groups = transaction.Offsets.Select(o => o.GroupId).Distinct(StringComparer.Ordinal);
        return new(
            TransactionSummary.Of(transaction),
            [.. topics.Select(name => KafkaNames.Of(name, state.Topics[name].Config))],
            [.. groups.Select(id => state.Groups.GetValueOrDefault(id)?.Name ?? id)]);
    }
}

/// <summary><c>POST /metadata/abort-transaction</c>: aborts a Kafka transaction, and fences its producer.</summary>
/// <param name="TransactionalId">The producer.</param>
/// <param name="TxnId">The transaction. A request that comes late or twice does not touch a later one.</param>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record AbortTransactionRequest(string TransactionalId, long TxnId) : IRequestBody;

/// <summary>The transaction is aborted.</summary>
/// <param name="WasOpen">This request has aborted it, and fenced its producer.</param>
/// <param name="IsComplete">All its partitions have the marker.</param>
public sealed record AbortTransactionResponse(bool WasOpen, bool IsComplete);
