using Baton.Core.Coordination.Transactions;
using Baton.Core.Metadata;
using Baton.Core.Runtime.Limits;
using Baton.Core.Runtime.Text;
using Baton.Edge.Limits;
using Baton.Kafka;
using Baton.Kafka.Messages;
using Baton.Node.Runtime.Settings;
using Microsoft.Extensions.Options;

namespace Baton.Node.Coordination.KafkaApis;

/// <summary>InitProducerId, for a transactional id. It fences earlier producers of that id, and ends their transaction.</summary>
internal sealed class InitProducerIdHandler(LimitMonitor limits, IOptions<MetadataSettings> settings)
    : IProducerHandler<InitProducerIdRequest>
{
    public async Task<object> HandleAsync(
        Coordinator coordinator, InitProducerIdRequest request, RequestContext context, CancellationToken ct)
    {
        var invalid = Validate(request);
        if (invalid != KafkaError.None)
        {
            return TransactionResponses.With(request, invalid);
        }

        var who = new ProducerIdentity(request.TransactionalId!, request.ProducerId, request.ProducerEpoch);
        await coordinator.Finisher.FinishPreviousAsync(who.TransactionalId, ct);

        // The decision follows the id's record in the log, so it need not wait for that.
        var (newId, _) = await coordinator.Store.QueueProducerIdAsync();
        var (decision, state) = await coordinator.Transactions.DecideWithinLimitsAsync(
            who.TransactionalId, (rules, _) => rules.Init(who, request.TransactionTimeoutMs, newId, context.SeenVersion), ct);
        if (decision.Error != TransactionError.None)
        {
            return TransactionResponses.With(request, decision.Error.ToKafka());
        }

        // Clients rely on the previous transaction being complete when they are initialised.
        if (!await coordinator.Finisher.FinishPreviousAsync(who.TransactionalId, ct))
        {
            return TransactionResponses.With(request, KafkaError.ConcurrentTransactions);
        }

        var producer = decision.Commands is [.., PutTransactionalProducer { Producer: { } written }]
            ? written
            : state.Transactions.Producers[who.TransactionalId];
        return new InitProducerIdResponse(0, KafkaError.None, producer.ProducerId, producer.Epoch);
    }

    private KafkaError Validate(InitProducerIdRequest request)
    {
        var id = request.TransactionalId;
        if (Exceeds(TransactionCaps.IdLength, id?.Length ?? 0, id) || TransactionForms.CheckId(id) is not null
            || (request.ProducerId < 0) != (request.ProducerEpoch < 0))
        {
            return KafkaError.InvalidRequest;
        }

        var timeout = TransactionCaps.Timeout(settings.Value.MaxTransactionTimeoutMs);
        if (request.TransactionTimeoutMs < 1 || Exceeds(timeout, request.TransactionTimeoutMs, id))
        {
            return KafkaError.InvalidTransactionTimeout;
        }

        return KafkaError.None;
    }

    private bool Exceeds(Limit limit, long used, string? transactionalId)
    {
        limits.Observe(limit, used);
        if (used > limit.Max)
        {
            limits.Rejected(limit, $"transactional id {Names.Shown(transactionalId)} asks for {used}");
        }

        return used > limit.Max;
    }
}
