using Baton.Core.Coordination.Transactions;
using Baton.Core.Metadata;
using Baton.Kafka;
using Baton.Kafka.Messages;
using Baton.Node.Coordination.Groups;

namespace Baton.Node.Coordination.KafkaApis;

/// <summary>AddPartitionsToTxn. It begins a transaction if none is open, and adds all partitions or none.</summary>
internal sealed class AddPartitionsToTxnHandler : IProducerHandler<AddPartitionsToTxnRequest>
{
    public async Task<object> HandleAsync(
        Coordinator coordinator, AddPartitionsToTxnRequest request, RequestContext context, CancellationToken ct)
    {
        await coordinator.Finisher.FinishPreviousAsync(request.TransactionalId, ct);
        var who = new ProducerIdentity(request.TransactionalId, request.ProducerId, request.ProducerEpoch);
        var wanted = request.Topics.SelectMany(t => t.Partitions.Select(p => new PartitionKey(KafkaNames.TopicOf(t.Name), p))).ToList();
        var (decision, state) = await coordinator.Transactions.DecideWithinLimitsAsync(who.TransactionalId, Decide, ct);
        var ofKnown = wanted.TrueForAll(p => Exists(state, p)) ? decision.Error.ToKafka() : KafkaError.OperationNotAttempted;
        return new AddPartitionsToTxnResponse(0, TransactionResponses.Each(
            request.Topics, (topic, p) => Exists(state, new(KafkaNames.TopicOf(topic), p)) ? ofKnown : KafkaError.UnknownTopicOrPartition));

        TransactionDecision Decide(TransactionCoordinator rules, MetadataState head)
        {
            if (!wanted.TrueForAll(p => Exists(head, p)))
            {
                return TransactionDecision.Of(TransactionError.None);
            }

            return rules.Add(
                who, wanted, coordinator.Transactions.LastGroups.TryGet(who, out var group) ? [group] : [], context.SeenVersion);
        }
    }

    private static bool Exists(MetadataState state, PartitionKey key) =>
        OffsetCommits.HasPartition(state.Topics.GetValueOrDefault(key.Topic), key.Partition);
}
