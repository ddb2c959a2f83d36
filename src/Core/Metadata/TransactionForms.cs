using Baton.Core.Coordination.Transactions;
using Baton.Core.Runtime.Json;

namespace Baton.Core.Metadata;

/// <summary>Whether the commands of the transaction coordinator are well-formed. Each check returns the problem, or null.</summary>
public static class TransactionForms
{
    /// <summary>Checks a transactional id.</summary>
    public static string? CheckId(string? id) =>
        id is { Length: > 0 and <= TransactionalProducer.MaxIdLength } && MetadataForms.IsWellFormed(id)
            ? null
            : $"A transactional id must be 1 to {TransactionalProducer.MaxIdLength} characters of valid text.";

    internal static string? Check(MetadataCommand command) => command switch
    {
        PutTransactionalProducer { Producer: var p } => CheckId(p.TransactionalId) ?? Id(p.Version),
        PutTransaction { Transaction: var t } => Id(t.TxnId)
            ?? (t.Partitions.Contains(null) || t.Offsets.Contains(null) || t.Groups.Any(g => g is null) ? "An entry is null." : null),
        DecideTransaction c => Id(c.Version),
        SetKnownTransactions { KnownId: not 0 } c => Id(c.KnownId),
        SetTransactionReport { Report.Torn: var torn } when torn.Contains(null) => "An entry is null.",
        _ => null,
    };

    private static string? Id(long id) => ExactNumbers.IsPosition(id) ? null : "An id or version must be 1 or above, and below 2^53.";
}
