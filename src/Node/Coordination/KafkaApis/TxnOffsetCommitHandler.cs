using Baton.Core.Coordination.Groups;
using Baton.Core.Coordination.Transactions;
using Baton.Core.Metadata;
using Baton.Edge.Limits;
using Baton.Kafka;
using Baton.Kafka.Messages;
using Baton.Node.Coordination.Groups;

namespace Baton.Node.Coordination.KafkaApis;

/// <summary>TxnOffsetCommit. The offsets stay in the transaction, and reach the group with its commit.</summary>
internal sealed class TxnOffsetCommitHandler(LimitMonitor limits) : IProducerHandler<TxnOffsetCommitRequest>
{
    public async Task<object> HandleAsync(
        Coordinator coordinator, TxnOffsetCommitRequest request, RequestContext context, CancellationToken ct)
    {
        var who = new ProducerIdentity(request.TransactionalId, request.ProducerId, request.ProducerEpoch);
        var groupId = KafkaNames.GroupOf(request.GroupId);
        var topics = request.Topics.Select(t => new OffsetCommitTopic(
            t.Name, [.. t.Partitions.Select(p => new OffsetCommitPartition(p.Index, p.Offset, p.LeaderEpoch, p.Metadata))]));
        var (refusal, errors, commits) = (GroupError.None, new List<PartitionErrors>(), new List<CommitOffset>());
        var (decision, _) = await coordinator.Transactions.DecideWithinLimitsAsync(
            who.TransactionalId, Decide, ct, roomFor: commits, ifTooLarge: TransactionError.InvalidCommitOffsetSize);
        await coordinator.Starts.StoreHeldAsync(groupId, ct);
        var error = decision.Error != TransactionError.None ? decision.Error.ToKafka() : refusal.ToKafka();
        if (error == KafkaError.None && request.Generation >= 0)
        {
            await coordinator.UnreadPartitions.CommitStartsAsync(groupId, commits, ct);
        }

        return error == KafkaError.None ? new TxnOffsetCommitResponse(0, errors) : TransactionResponses.With(request, error);

        // The member is checked under the log's lock. So its offsets are pending before a rebalance gives its partitions to another.
        TransactionDecision Decide(TransactionCoordinator rules, MetadataState head)
        {
            errors.Clear();
            commits.Clear();
            commits.AddRange(OffsetCommits.CommandsOf(head, request.GroupId, topics, errors, limits));
            var offsets = commits.Select(c => new TransactionOffset(groupId, c.Topic, c.Partition, c.Offset, c.Note));
            var pending = rules.CommitOffsets(who, groupId, offsets, context.SeenVersion);
            if (pending.Error == TransactionError.UnknownProducerId)
            {
                return rules.DropOffsets(who);
            }

            refusal = CheckMember(coordinator, head, request, topics);
            if (refusal != GroupError.None)
            {
                return pending with { Commands = [] };
            }

            if (pending.Commands.Count > 0 && !head.Groups.ContainsKey(groupId))
            {
                return pending with { Commands = [OffsetCommits.CreateGroup(request.GroupId), .. pending.Commands] };
            }

            return pending;
        }
    }

    private static GroupError CheckMember(
        Coordinator coordinator, MetadataState head, TxnOffsetCommitRequest request, IEnumerable<OffsetCommitTopic> topics)
    {
        if (request.GroupId.Length == 0)
        {
            return GroupError.InvalidGroupId;
        }

        if (request is { Generation: < 0, MemberId: "", InstanceId: null })
        {
            return GroupError.None;
        }

        var (name, memberId, generation) = (request.GroupId, request.MemberId, request.Generation);
        var error = coordinator.ConsumerGroups.CheckCommit(head, KafkaNames.GroupOf(name), memberId, generation, topics)
            ?? coordinator.ClassicGroups.CheckCommit(name, memberId, request.InstanceId, generation, isTransactional: true);

        // Producers do not know the consumer protocol's error.
        return error == GroupError.StaleMemberEpoch ? GroupError.IllegalGeneration : error;
    }
}
