using Baton.Core.Coordination.Transactions;
using Baton.Core.Log.Import;
using Baton.Kafka.Messages;

namespace Baton.Node.Coordination.KafkaApis;

/// <summary>EndTxn. The transaction is committed or aborted when the decision is confirmed; the markers follow.</summary>
internal sealed class EndTxnHandler : IProducerHandler<EndTxnRequest>
{
    public async Task<object> HandleAsync(Coordinator coordinator, EndTxnRequest request, RequestContext context, CancellationToken ct)
    {
        var who = new ProducerIdentity(request.TransactionalId, request.ProducerId, request.ProducerEpoch);
        var (decision, state) = await coordinator.Transactions.DecideAsync(
            (rules, _) => rules.End(who, request.Committed, context.SeenVersion), ct, waitsForLag: request.Committed);

        // The decision is enough. Waiting for the markers lets the client read what it has committed, and begin again at once.
        await coordinator.Finisher.FinishPreviousAsync(request.TransactionalId, ct);
        var error = request.Committed ? SourceCommits.ErrorOf(state, who, decision.Error) : decision.Error;
        if (request.Committed && error == TransactionError.None && coordinator.Finisher.AwaitsSecondaries(request.TransactionalId, state))
        {
            error = TransactionError.ConcurrentTransactions;
        }

        return TransactionResponses.With(request, error.ToKafka());
    }
}
