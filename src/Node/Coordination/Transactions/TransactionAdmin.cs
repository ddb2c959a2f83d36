using Baton.Core.Coordination.Transactions;
using Baton.Core.Monitoring.Audit;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Text;
using Baton.Node.Cluster;
using Baton.Node.Metadata.Store;

namespace Baton.Node.Coordination.Transactions;

/// <summary>An operator's abort of a Kafka transaction.</summary>
internal sealed class TransactionAdmin(MetadataStore store, TransactionDecisions decisions, TransactionFinisher finisher, AuditTrail audit)
{
    /// <summary>
    /// Initialises the transactional id as a new producer would, if that very transaction is still ongoing. Unlike after a timeout, the old
    /// producer cannot adopt the new epoch.
    /// </summary>
    /// <exception cref="ApiException">As a metadata write; Conflict: it has committed, or is not the producer's latest.</exception>
    public async Task<AbortTransactionResponse> AbortAsync(AbortTransactionRequest request, Author author, CancellationToken ct)
    {
        var (id, txnId) = request;
        var subject = $"{txnId} of '{Names.Shown(id)}'";
        if (await TryExpireInPromotionAsync(request, ct))
        {
            audit.Record([new MetadataChange("Aborted", "transaction", subject)], author);
            return new(true, false);
        }

        var (wasOpen, before) = await FenceAsync(request, ct);
        var producer = before.Producers.GetValueOrDefault(id);
        var committed = producer?.TxnId == txnId ? producer.Committed : null;
        if (wasOpen)
        {
            audit.Record([new MetadataChange("Aborted", "transaction", subject)], author);
        }
        else if (committed != false)
        {
            throw new ApiException(ApiErrorCode.Conflict, $"transaction {subject} {(committed == true ? "has committed" : "is not open")}");
        }

        return new(wasOpen, await finisher.FinishPreviousAsync(id, ct));
    }

    /// <summary>Only the decision of <see cref="AbortAsync"/>, and the state that it was made on.</summary>
    private async Task<(bool WasOpen, CoordinatorState Before)> FenceAsync(AbortTransactionRequest request, CancellationToken ct)
    {
        if (await decisions.CheckAsync(ct) is { } refusal)
        {
            throw refusal.ToExceptionWithRetryAfter();
        }

        var (id, txnId) = request;
        var (spareId, _) = await store.QueueProducerIdAsync();
        var (decision, before) = await decisions.DecideAsync((rules, head) => Fence(rules, head.Transactions), ct);
        return (decision.Commands.Count > 0, before.Transactions);

        TransactionDecision Fence(TransactionCoordinator rules, CoordinatorState table) =>
            table.ById.GetValueOrDefault(txnId) is { Phase: TransactionPhase.Ongoing } open && open.TransactionalId == id
                ? rules.Init(new(id, ProducerId: -1, Epoch: -1), table.Producers[id].TimeoutMs, spareId, rules.VersionOf(id))
                : TransactionDecision.Of(TransactionError.None);
    }

    // The recovery may be waiting for a damaged partition, whose repair waits for this abort.
    private async Task<bool> TryExpireInPromotionAsync(AbortTransactionRequest request, CancellationToken ct)
    {
        if (store.Cached.IsRecovered() || store.CheckRole() is not null)
        {
            return false;
        }

        var expiry = MetadataWrite.Decided(head => TransactionRecovery.Expire(head, request.TransactionalId, request.TxnId));
        return (await store.WriteAsync(expiry with { Level = WriteLevel.Durable }, ct)).Commands > 0;
    }
}
