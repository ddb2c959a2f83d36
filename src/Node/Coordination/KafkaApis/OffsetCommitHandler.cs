using Baton.Core.Coordination.Groups;
using Baton.Core.Http.Messages;
using Baton.Core.Metadata;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Limits;
using Baton.Core.Runtime.Text;
using Baton.Edge.Limits;
using Baton.Kafka;
using Baton.Kafka.Messages;
using Baton.Node.Coordination.Groups;
using Baton.Node.Metadata.Store;

namespace Baton.Node.Coordination.KafkaApis;

/// <summary>OffsetCommit. It writes the offsets of all partitions that exist.</summary>
internal sealed class OffsetCommitHandler(LimitMonitor limits) : IKafkaHandler<OffsetCommitRequest>
{
    public async Task<object> HandleAsync(
        Coordinator coordinator, OffsetCommitRequest request, RequestContext context, CancellationToken ct)
    {
        var (state, groupId) = (coordinator.Store.Cached, KafkaNames.GroupOf(request.GroupId));
        if (request.GroupId.Length == 0)
        {
            return Failed(request, KafkaError.InvalidGroupId);
        }

        var refusal = CheckMember(state);
        if (refusal != GroupError.None)
        {
            return Failed(request, refusal.ToKafka());
        }

        var errors = new List<PartitionErrors>();
        var commits = OffsetCommits.CommandsOf(state, request.GroupId, request.Topics, errors, limits);
        if (commits.Count > GroupCaps.OffsetsPerGroup.Max)
        {
            return Rejected(request, commits.Count, GroupCaps.OffsetsPerGroup);
        }

        var metadataLength = commits.Sum(c => OffsetState.After(c).TextLength);
        limits.Observe(GroupCaps.CommitMetadata, metadataLength);
        if (metadataLength > GroupCaps.CommitMetadata.Max)
        {
            return Rejected(request, commits.Count, GroupCaps.CommitMetadata);
        }

        using var pause = coordinator.ConsumerGroups.PauseSession(groupId, request.MemberId);
        try
        {
            if (commits.Count > 0)
            {
                await WriteAsync(context.Producer.For(groupId));
            }
        }
        catch (ApiException e) when (e.Error.Limit is { } limit)
        {
            return Rejected(request, commits.Count, limit);
        }
        catch (ApiException) when (refusal != GroupError.None)
        {
            // The change of members may only be queued. A gateway would repeat the commit until it is durable, and delay others.
            await coordinator.Store.FlushAsync();
            refusal = CheckMember(coordinator.Store.Cached);
            if (refusal == GroupError.None)
            {
                throw;
            }

            return Failed(request, refusal.ToKafka());
        }

        await coordinator.Starts.StoreHeldAsync(groupId, ct);
        limits.Observe(GroupCaps.OffsetsPerGroup, coordinator.Store.Cached.Groups.GetValueOrDefault(groupId)?.OffsetCount ?? 0);
        return new OffsetCommitResponse(0, errors);

        async Task WriteAsync(ProducerStamp? producer)
        {
            // Without members, only its commits keep a group from expiring, so those are always written.
            var isOfMember = request.MemberId.Length > 0 && request.Generation >= 0;
            if (!isOfMember || !coordinator.Commits.CanSkip(state, commits, producer))
            {
                MetadataCommand[] creation = state.Groups.ContainsKey(groupId) ? [] : [OffsetCommits.CreateGroup(request.GroupId)];
                var write = MetadataWrite.Of([.. creation, .. commits]) with
                {
                    Producer = producer,
                    Check = CheckAgain,
                };
                await coordinator.Store.WriteAsync(isOfMember ? write : coordinator.GroupAdmin.Audited(write, context.Author), ct);
            }
            else if (coordinator.Store.IsMirrored(commits))
            {
                await coordinator.Store.ReadConfirmedAsync(Confirmation.Replicated, ct);
            }

            coordinator.Commits.Acknowledged(producer);
            if (isOfMember)
            {
                await coordinator.UnreadPartitions.CommitStartsAsync(groupId, commits, ct);
            }
        }

        GroupError CheckMember(MetadataState at) =>
            coordinator.ConsumerGroups.CheckCommit(at, groupId, request.MemberId, request.Generation, request.Topics)
            ?? coordinator.ClassicGroups.CheckCommit(request.GroupId, request.MemberId, request.InstanceId, request.Generation);

        // Under the log's lock, so that no commit lands behind the record that gives its partition to another member.
        ApiError? CheckAgain(MetadataState head)
        {
            refusal = CheckMember(head);
            return refusal == GroupError.None ? null : new(ApiErrorCode.Unavailable, "the group's members have just changed: retry");
        }
    }

    private static OffsetCommitResponse Failed(OffsetCommitRequest request, KafkaError error)
    {
        var partitions = request.Topics.Select(t => new TopicPartitions(t.Name, [.. t.Partitions.Select(p => p.Index)]));
        return new(0, TransactionResponses.Each(partitions, (_, _) => error));
    }

    private OffsetCommitResponse Rejected(OffsetCommitRequest request, int offsets, Limit limit)
    {
        limits.Rejected(limit, $"a commit of {offsets} offsets by group {Names.Shown(request.GroupId)}");
        return Failed(request, IdleState.Tables.Contains(limit) ? KafkaError.PolicyViolation : KafkaError.InvalidCommitOffsetSize);
    }
}
