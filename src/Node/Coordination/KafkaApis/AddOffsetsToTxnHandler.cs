using Baton.Core.Coordination.Transactions;
using Baton.Core.Metadata;
using Baton.Kafka;
using Baton.Kafka.Messages;

namespace Baton.Node.Coordination.KafkaApis;

/// <summary>AddOffsetsToTxn. It writes nothing if the transaction has the group already.</summary>
internal sealed class AddOffsetsToTxnHandler : IProducerHandler<AddOffsetsToTxnRequest>
{
    public async Task<object> HandleAsync(
        Coordinator coordinator, AddOffsetsToTxnRequest request, RequestContext context, CancellationToken ct)
    {
        await coordinator.Finisher.FinishPreviousAsync(request.TransactionalId, ct);
        var who = new ProducerIdentity(request.TransactionalId, request.ProducerId, request.ProducerEpoch);
        var groupId = KafkaNames.GroupOf(request.GroupId);
        if (await coordinator.Transactions.IsDoneAsync(Add, ct))
        {
            return TransactionResponses.With(request, KafkaError.None);
        }

        var (decision, _) = await coordinator.Transactions.DecideWithinLimitsAsync(who.TransactionalId, Decide, ct);
        if (decision.Commands is [PutTransaction, ..])
        {
            coordinator.Transactions.LastGroups.AddOrUpdate(who, groupId);
        }

        return TransactionResponses.With(request, decision.Error.ToKafka());

        TransactionDecision Add(TransactionCoordinator rules) => rules.Add(who, [], [groupId], context.SeenVersion);

        TransactionDecision Decide(TransactionCoordinator rules, MetadataState head)
        {
            var added = Add(rules);
            return added.Error == TransactionError.UnknownProducerId ? rules.DropOffsets(who, hasOffsets: false) : added;
        }
    }
}
