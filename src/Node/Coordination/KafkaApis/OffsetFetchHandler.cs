using Baton.Core.Coordination.Groups;
using Baton.Core.Coordination.Transactions;
using Baton.Core.Metadata;
using Baton.Core.Monitoring.Lag;
using Baton.Core.Pairs.Roles;
using Baton.Core.Runtime.Errors;
using Baton.Kafka;
using Baton.Kafka.Messages;
using Baton.Node.Cluster;
using Baton.Node.Coordination.Groups;
using Baton.Node.Metadata.Store;

namespace Baton.Node.Coordination.KafkaApis;

/// <summary>
/// OffsetFetch. It returns committed offsets as <see cref="ResumePositions"/> moves them. With RequireStable, an offset that an open
/// transaction may change is UNSTABLE_OFFSET_COMMIT.
/// </summary>
internal sealed class OffsetFetchHandler(MirrorRole role, ResumePositions resume) : IKafkaHandler<OffsetFetchRequest>
{
    // Whether the client wants the copy's offsets is known only when the request is handled.
    public ValueTask<ApiError?> CheckRoleAsync(Coordinator coordinator, OffsetFetchRequest request, CancellationToken ct) =>
        new(CheckRole(coordinator, readsCopy: true));

    public async Task<object> HandleAsync(Coordinator coordinator, OffsetFetchRequest request, RequestContext context, CancellationToken ct)
    {
        // A replaced leader, or a replaced primary, would have the consumer process again what was committed since.
        var hasTransactions = request.RequireStable && coordinator.Store.Cached.Transactions.LastId > 0;
        var proof = request.RequireStable ? Confirmation.Primary : Confirmation.RecentlyPrimary;
        if (hasTransactions)
        {
            proof |= Confirmation.Leader;
        }

        await coordinator.Store.ReadConfirmedAsync(proof, ct);
        if (CheckRole(coordinator, context.ReadsCopy) is { } refusal)
        {
            throw refusal.ToException();
        }

        var state = hasTransactions ? await coordinator.Transactions.ReadCompletedAsync() : coordinator.Store.Cached;
        var open = request.RequireStable ? state.Transactions.ById.Values.Where(t => t.Phase != TransactionPhase.Committed) : [];
        var pending = open.SelectMany(t => t.Offsets).Where(o => o.State().Kind != OffsetKind.Deleted)
            .ToLookup(o => o.GroupId, o => new PartitionKey(o.Topic, o.Partition), StringComparer.Ordinal);
        foreach (var asked in context.ClientId.Length > 0 ? request.Groups : [])
        {
            foreach (var topic in asked.Topics ?? [])
            {
                coordinator.Starts.LookedUp(context.ClientId, KafkaNames.GroupOf(asked.GroupId), topic.Name, topic.Partitions);
            }
        }

        var groups = request.Groups.Select(asked => Fetch(state, asked, [.. pending[KafkaNames.GroupOf(asked.GroupId)]])).ToList();
        return new OffsetFetchResponse(0, [], KafkaError.None, await ResumeAsync(state, groups, ct));
    }

    private static bool IsLogStart(FetchedOffset offset) =>
        new CommittedOffset(offset.Offset, offset.Metadata, -1) == CommittedOffset.LogStart;

    /// <summary>Null unless the offset is a place in the log. kafkajs commits negative ones, which read back unchanged.</summary>
    private static (GroupPosition Position, MetadataNode? Leader)? PositionOf(MetadataState state, string topicName, FetchedOffset offset)
    {
        if (!IsLogStart(offset) && (offset.Offset < 0 || !CommittedOffset.FitsLsn(offset.Offset)))
        {
            return null;
        }

        var topic = state.Topics[KafkaNames.TopicOf(topicName)];
        var leader = topic.Partitions.GetValueOrDefault(offset.Index)?.Leader;
        var position = new GroupPosition(topic.ChannelOf(offset.Index), topic.TopicId, IsLogStart(offset) ? 0 : offset.Offset + 1);
        return (position, leader is null ? null : state.Nodes.GetValueOrDefault(leader));
    }

    private ApiError? CheckRole(Coordinator coordinator, bool readsCopy) =>
        (readsCopy && role.Mirror is PairRole.ReadOnlyCopy or PairRole.Secondary)
        || MirrorAccess.ServesOffsets(role.Mirror, role.Metadata.Mirror)
            ? null
            : coordinator.Store.CheckRole();

    private async Task<List<FetchedGroup>> ResumeAsync(MetadataState state, List<FetchedGroup> groups, CancellationToken ct)
    {
        var positions = groups.SelectMany(g => g.Topics).SelectMany(t => t.Partitions.Select(p => PositionOf(state, t.Name, p)));
        var lsns = await resume.FindAsync(positions.OfType<(GroupPosition, MetadataNode?)>(), ct);
        return groups.ConvertAll(group => group with { Topics = [.. group.Topics.Select(ResumeTopic)] });

        FetchedOffsets ResumeTopic(FetchedOffsets topic) =>
            topic with { Partitions = [.. topic.Partitions.Select(p => Resume(topic.Name, p))] };

        FetchedOffset Resume(string topic, FetchedOffset offset)
        {
            if (PositionOf(state, topic, offset) is var (position, _) && lsns.TryGetValue(position, out var lsn))
            {
                return offset with { Offset = lsn - 1, Metadata = IsLogStart(offset) ? "" : offset.Metadata };
            }

            // No guess is safe: a consumer below the start would be reset to the end.
            return IsLogStart(offset)
                ? throw new ApiException(ApiErrorCode.Unavailable, $"the start of partition {topic}-{offset.Index} cannot be read")
                : offset;
        }
    }

    private static FetchedGroup Fetch(MetadataState state, OffsetFetchGroup asked, HashSet<PartitionKey> pending)
    {
        var group = state.Groups.GetValueOrDefault(KafkaNames.GroupOf(asked.GroupId));
        if (group?.Modern?.CheckFetch(asked.MemberId, asked.MemberEpoch) is { } error && error != GroupError.None)
        {
            return new FetchedGroup(asked.GroupId, [], error.ToKafka());
        }

        var topics = asked.Topics ?? Committed(state, group);
        var offsets = topics.Select(t =>
            new FetchedOffsets(t.Name, [.. t.Partitions.Select(p => OffsetOf(KafkaNames.TopicOf(t.Name), p))]));
        return new FetchedGroup(asked.GroupId, [.. offsets], KafkaError.None);

        FetchedOffset OffsetOf(string topic, int partition)
        {
            if (pending.Contains(new(topic, partition)))
            {
                return new FetchedOffset(partition, -1, -1, "", KafkaError.UnstableOffsetCommit);
            }

            var found = CommittedOffset.Of(group?.OffsetOf(topic, partition)) ?? CommittedOffset.None;

            // Every batch here has epoch 0, so a higher one was copied from Kafka. librdkafka would take its own progress for older than
            // that offset, and never commit again.
            var epoch = found.LeaderEpoch > 0 ? -1 : found.LeaderEpoch;
            return new FetchedOffset(partition, found.Offset, epoch, found.Metadata ?? "", KafkaError.None);
        }
    }

    private static IEnumerable<TopicPartitions> Committed(MetadataState state, ConsumerGroup? stored)
    {
        if (stored is null)
        {
            return [];
        }

        return from topic in stored.Offsets
               let partitions = topic.Value.Where(p => CommittedOffset.Of(p.Value) is not null).Select(p => p.Key).ToList()
               where partitions.Count > 0
               select new TopicPartitions(KafkaNames.Of(topic.Key, state.Topics[topic.Key].Config), partitions);
    }
}
