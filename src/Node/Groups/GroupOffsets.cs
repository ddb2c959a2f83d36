using Baton.Core.Api;
using Baton.Core.Groups;
using Baton.Core.Limits;
using Baton.Core.Metadata;
using Baton.Core.Mirror;
using Baton.Core.Transactions;
using Baton.Edge.Limits;
using Baton.Kafka;
using Baton.Kafka.Messages;
using Baton.Node.Channels;
using Baton.Node.Metadata;
using Baton.Node.Mirror;

namespace Baton.Node.Groups;

/// <summary>Kafka's requests about where groups go on. The catalogue has that as LSNs.</summary>
internal sealed class GroupOffsets(
    GroupCoordinator coordinator,
    ModernCoordinator modern,
    TopicCatalogs catalogs,
    MetadataWriter writer,
    MetadataCopy copy,
    MirrorRole role,
    MetadataHandler secondaries,
    LimitMonitor limits,
    TimeProvider time)
{
    /// <summary>The LSN of a group that goes on nowhere: offset −1.</summary>
    private const long NoOffset = 0;

    private const string OfConsumers = "consumer";

    /// <summary>
    /// How long ago the secondaries may last have followed, for offsets that need not be stable. An idle secondary fetches once a second,
    /// so those cost no round trip. No automatic promotion is that quick.
    /// </summary>
    private static readonly TimeSpan UnstableMaxAge = TimeSpan.FromSeconds(2);

    private readonly UnchangedCommits _unchanged = new(time);

    /// <summary>Writes the offsets of all partitions that exist.</summary>
    public async Task<OffsetCommitResponse> CommitAsync(LedChannel led, OffsetCommitRequest r, ProducerStamp? stamp, CancellationToken ct)
    {
        var (groupId, state, errors) = (KafkaNames.GroupOf(r.GroupId), copy.State, new List<PartitionErrors>());
        var ofModern = CheckModern(state);
        var refused = r.GroupId.Length == 0 ? GroupError.InvalidGroupId : ofModern
            ?? coordinator.Find(led, r.GroupId, create: false)?.Ask((g, now) => g.CheckCommit(r.MemberId, r.InstanceId, r.Generation, now))
            ?? (r.Generation < 0 ? GroupError.None : GroupError.UnknownMember);
        if (refused != GroupError.None)
        {
            return Failed(GroupCalls.Of(refused));
        }

        var commits = CommandsOf(state, r.GroupId, r.Topics, errors);
        if (commits.Count > GroupCaps.OffsetsPerGroup.Max)
        {
            return Rejected(GroupCaps.OffsetsPerGroup);
        }

        try
        {
            MetadataCommand[] commands = state.Groups.ContainsKey(groupId) ? [.. commits] : [Create(r.GroupId), .. commits];
            if (commits.Count > 0)
            {
                // Without members, only its commits keep a group from expiring.
                var producer = stamp.For(groupId);
                await (r.MemberId.Length > 0 && r.Generation >= 0 && _unchanged.CanSkip(state, commits, producer)
                    ? writer.ConfirmSecondariesAsync(led, state.LastLsn, commits)
                    : writer.CommitAsync(led, commands, producer, CheckAgain, ct));
                _unchanged.Acknowledged(producer);
            }
        }
        catch (ApiException e) when (e.Error.Limit is { } limit)
        {
            return Rejected(limit);
        }

        limits.Observe(GroupCaps.OffsetsPerGroup, copy.State.Groups.GetValueOrDefault(groupId)?.OffsetCount ?? 0);
        return new OffsetCommitResponse(0, errors);

        GroupError? CheckModern(MetadataState at) => modern.CheckCommit(led, at, groupId, r.MemberId, r.Generation, r.Topics);

        // Under the log's lock, so that no commit lands behind the record that gives its partition to another member.
        ApiError? CheckAgain(MetadataState head) =>
            CheckModern(head) == ofModern ? null : new(ApiErrorCode.Unavailable, "the group's members have just changed: retry");

        OffsetCommitResponse Rejected(Limit limit)
        {
            limits.Rejected(limit, $"a commit of {commits.Count} offsets by group {Names.Shown(r.GroupId)}");
            return Failed(IdleState.Tables.Contains(limit) ? KafkaError.PolicyViolation : KafkaError.InvalidCommitOffsetSize);
        }

        OffsetCommitResponse Failed(KafkaError error) => new(0, TransactionResponses.Each(
            r.Topics.Select(t => new TopicPartitions(t.Name, [.. t.Partitions.Select(p => p.Index)])), (_, _) => error));
    }

    /// <summary>The commands for those offsets that are valid. Adds each partition's result to <paramref name="errors"/>.</summary>
    public List<CommitOffset> CommandsOf(
        MetadataState state, string groupName, IEnumerable<OffsetCommitTopic> topics, List<PartitionErrors> errors)
    {
        var (groupId, commands, longest) = (KafkaNames.GroupOf(groupName), new List<CommitOffset>(), 0);
        foreach (var topic in topics)
        {
            var known = state.Topics.GetValueOrDefault(KafkaNames.TopicOf(topic.Name));
            var partitions = new List<PartitionError>();
            foreach (var partition in topic.Partitions)
            {
                var error = !Has(known, partition.Index) ? KafkaError.UnknownTopicOrPartition
                    : partition.Metadata?.Length > MetadataLimits.MaxNoteLength ? KafkaError.OffsetMetadataTooLarge
                    : partition.Offset >= ExactNumbers.End - 1 ? KafkaError.OffsetOutOfRange
                    : KafkaError.None;
                longest = Math.Max(longest, partition.Metadata?.Length ?? 0);
                partitions.Add(new PartitionError(partition.Index, error));
                if (error == KafkaError.None)
                {
                    commands.Add(
                        new CommitOffset(
                            groupId,
                            known!.Name,
                            partition.Index,
                            partition.Offset < 0 ? NoOffset : partition.Offset + 1,
                            new OffsetNote(partition.Metadata, partition.LeaderEpoch).Encode(),
                            known.TopicId));
                }
            }

            errors.Add(new PartitionErrors(topic.Name, partitions));
        }

        limits.Observe(GroupCaps.OffsetMetadata, longest);
        if (longest > GroupCaps.OffsetMetadata.Max)
        {
            limits.Rejected(GroupCaps.OffsetMetadata, $"an offset of group {Names.Shown(groupName)} has {longest} characters of metadata");
        }

        return commands;
    }

    /// <summary>Creates a group that gets offsets before it has had members.</summary>
    public static MetadataCommand Create(string name) =>
        new SetGroupMembership(KafkaNames.GroupOf(name), name, new GroupMembership(0, null, null, null, []));

    /// <exception cref="ApiException">NotLeader; Unavailable or ReplicateViolation if this cluster may have been replaced.</exception>
    public async Task<OffsetFetchResponse> FetchAsync(LedChannel led, OffsetFetchRequest r, CancellationToken ct)
    {
        // A replaced leader, or a replaced primary, would have the consumer process again what was committed since.
        var hasTransactions = r.RequireStable && copy.State.Transactions.LastId > 0;
        await Task.WhenAll(
            hasTransactions ? led.Mirror.ConfirmLeadershipAsync(ct) : Task.CompletedTask,
            secondaries.ConfirmPrimaryAsync(led, r.RequireStable ? TimeSpan.Zero : UnstableMaxAge));
        if (CheckRole(r) is { } refusal)
        {
            throw refusal.ToException();
        }

        if (hasTransactions)
        {
            await led.AwaitCompletionsAsync();
        }

        var state = copy.State;
        var open = r.RequireStable ? state.Transactions.ById.Values.Where(t => t.Phase != TransactionPhase.Committed) : [];
        var pending = open.SelectMany(t => t.Offsets)
            .ToLookup(o => o.GroupId, o => new PartitionKey(o.Topic, o.Partition), StringComparer.Ordinal);
        return new(0, [], KafkaError.None, [.. r.Groups.Select(g => FetchAsMember(g, KafkaNames.GroupOf(g.GroupId)))]);

        FetchedGroup FetchAsMember(OffsetFetchGroup asked, string groupId) =>
            state.Groups.GetValueOrDefault(groupId)?.Modern?.CheckFetch(asked.MemberId, asked.MemberEpoch) is { } error
            && error != GroupError.None
                ? new(asked.GroupId, [], GroupCalls.Of(error))
                : Fetch(state, asked, [.. pending[groupId]]);
    }

    /// <summary>Null where the cluster's role lets it serve <paramref name="request"/>.</summary>
    public ApiError? CheckRole(OffsetFetchRequest request) =>
        MirrorAccess.ServesOffsets(role.Mirror, role.Metadata.Mirror, request.RequireStable) ? null : role.CheckGroups();

    /// <summary>Forgets offsets in topics that no member reads.</summary>
    public async Task<OffsetDeleteResponse> DeleteAsync(LedChannel led, OffsetDeleteRequest r, ProducerStamp? stamp, CancellationToken ct)
    {
        var state = copy.State;
        if (state.Groups.GetValueOrDefault(KafkaNames.GroupOf(r.GroupId)) is not { } group)
        {
            return new OffsetDeleteResponse(KafkaError.GroupIdNotFound, 0, []);
        }

        var read = modern.Find(led, state, group.GroupId) is { } members
            ? [.. members.Subscriptions.SelectMany(s => catalogs.Current.Resolve(s.Key, s.Value).Topics).Select(t => t.Name)]
            : coordinator.Find(led, r.GroupId, create: false) is { } session ? session.Ask((g, _) => TopicsOf(g)) : [];
        if (read is null)
        {
            return new OffsetDeleteResponse(KafkaError.NonEmptyGroup, 0, []);
        }

        var commands = new List<MetadataCommand>();
        var errors = new List<PartitionErrors>();
        foreach (var topic in r.Topics)
        {
            var known = state.Topics.GetValueOrDefault(KafkaNames.TopicOf(topic.Name));
            var error = read.Contains(topic.Name) ? KafkaError.GroupSubscribedToTopic : KafkaError.None;
            PartitionError[] partitions =
                [.. topic.Partitions.Select(p => new PartitionError(p, Has(known, p) ? error : KafkaError.UnknownTopicOrPartition))];
            errors.Add(new PartitionErrors(topic.Name, partitions));
            commands.AddRange(partitions
                .Where(p => p.Error == KafkaError.None && group.OffsetOf(known!.Name, p.Index) is not null)
                .Select(p => new CommitOffset(group.GroupId, known!.Name, p.Index, NoOffset, null, known.TopicId)));
        }

        if (commands.Count > 0)
        {
            await writer.CommitAsync(led, commands, stamp.For(group.GroupId), check: null, ct);
        }
        else
        {
            // It may be the retry of a deletion that timed out.
            await writer.ConfirmSecondariesAsync(led, state.LastLsn);
        }

        return new OffsetDeleteResponse(KafkaError.None, 0, errors);
    }

    private static bool Has(TopicState? topic, int partition) => partition >= 0 && partition < topic?.PartitionCount;

    /// <summary>What the members read; null where they do not say it as consumers do.</summary>
    private static HashSet<string>? TopicsOf(GroupCoordination group)
    {
        try
        {
            return group.Count == 0 || group.ProtocolType == OfConsumers
                ? [.. group.Offers.SelectMany(o => MessageCodec.ReadSubscription(o.Metadata).Topics)]
                : null;
        }
        catch (KafkaFormatException)
        {
            return null;
        }
    }

    private static FetchedGroup Fetch(MetadataState state, OffsetFetchGroup asked, HashSet<PartitionKey> pending)
    {
        var offsets = state.Groups.GetValueOrDefault(KafkaNames.GroupOf(asked.GroupId))?.Offsets;
        var all = offsets?.Select(t => new TopicPartitions(
            KafkaNames.Of(t.Key, state.Topics[t.Key].Config), [.. t.Value.Where(p => p.Value.Offset != NoOffset).Select(p => p.Key)]));
        var topics = asked.Topics ?? all?.Where(t => t.Partitions.Count > 0) ?? [];
        return new FetchedGroup(
            asked.GroupId,
            [
                .. topics.Select(t => new FetchedOffsets(t.Name, [.. t.Partitions.Select(p =>
                {
                    var found = offsets?.GetValueOrDefault(KafkaNames.TopicOf(t.Name))?.GetValueOrDefault(p);
                    var (lsn, note) = (found?.Offset ?? NoOffset, OffsetNote.Decode(found?.Note));
                    return pending.Count > 0 && pending.Contains(new(KafkaNames.TopicOf(t.Name), p))
                        ? new FetchedOffset(p, -1, -1, "", KafkaError.UnstableOffsetCommit)
                        : new FetchedOffset(p, lsn - 1, note.LeaderEpoch, note.Text ?? "", KafkaError.None);
                })])),
            ],
            KafkaError.None);
    }
}
