using Baton.Core.Api;
using Baton.Core.Cluster;
using Baton.Core.Groups;
using Baton.Core.Limits;
using Baton.Core.Metadata;
using Baton.Core.Transactions;
using Baton.Edge.Limits;
using Baton.Kafka;
using Baton.Kafka.Messages;
using Baton.Node.Channels;
using Baton.Node.Cluster;
using Baton.Node.Groups;
using Baton.Node.Metadata;
using BitFaster.Caching.Lru;
using Microsoft.Extensions.Options;

namespace Baton.Node.Transactions;

/// <summary>A transactional producer's request at the coordinator.</summary>
/// <param name="Led">The metadata log.</param>
/// <param name="SeenVersion">The producer's version when the request reached its gateway.</param>
/// <param name="Aborted">The gateway has given up this attempt.</param>
internal sealed record ProducerCall(LedChannel Led, long SeenVersion, CancellationToken Aborted);

/// <summary>The Kafka requests of transactional producers. <see cref="TransactionCoordinator"/> has the rules.</summary>
internal sealed class ProducerHandlers(
    CoordinatorLog coordinator,
    TransactionFinisher finisher,
    GroupCoordinator groups,
    ModernCoordinator modern,
    GroupOffsets groupOffsets,
    IdleEviction eviction,
    LimitMonitor limits,
    ClusterFeatures features,
    MetadataCopy copy,
    IOptions<MetadataSettings> settings,
    TimeProvider time)
{
    private const int MaxRememberedGroups = 10_000;

    /// <summary>
    /// The group that each producer last added. Its next transactions get it together with their partitions, so that AddOffsetsToTxn has
    /// nothing to write. A group without offsets has no effect on a transaction.
    /// </summary>
    private readonly ClassicLru<ProducerIdentity, string> _lastGroups = new(MaxRememberedGroups);

    /// <summary>What a request that reaches a gateway now belongs to.</summary>
    public async Task<TransactionFound> LookUpAsync(LedChannel led, TransactionLookup lookup, CancellationToken ct)
    {
        var state = copy.State;
        var rules = new TransactionCoordinator(state, time.GetUtcNow());
        if (lookup.Partitions is null)
        {
            return new TransactionFound(rules.VersionOf(lookup.TransactionalId));
        }

        var error = rules.Find(new(lookup.TransactionalId, lookup.ProducerId, lookup.Epoch), out var ongoing);
        var included = ongoing?.Partitions.Select(p => p.Key).ToHashSet() ?? [];
        PartitionKey[] others = [.. lookup.Partitions.Where(p => !included.Contains(p with { Topic = KafkaNames.TopicOf(p.Topic) }))];
        await (others.Length > 0 ? led.Mirror.ConfirmLeadershipAsync(ct) : Task.CompletedTask);
        return new TransactionFound(0, error, ongoing?.TxnId ?? 0, others)
        {
            HasOffsets = ongoing?.Offsets.Count > 0,
            TopicIds = lookup.Partitions.Select(p => p.Topic).Distinct(StringComparer.Ordinal)
                .Where(name => state.Topics.ContainsKey(KafkaNames.TopicOf(name)))
                .ToDictionary(name => name, name => state.Topics[KafkaNames.TopicOf(name)].TopicId, StringComparer.Ordinal),
        };
    }

    public async Task<object> InitProducerIdAsync(InitProducerIdRequest r, ProducerCall call)
    {
        var timeout = TransactionCaps.Timeout(settings.Value.MaxTransactionTimeoutMs);
        var invalid = Exceeds(TransactionCaps.IdLength, r.TransactionalId?.Length ?? 0, r.TransactionalId) ? KafkaError.InvalidRequest
            : TransactionForms.CheckId(r.TransactionalId) is not null || r.ProducerId < 0 != r.ProducerEpoch < 0 ? KafkaError.InvalidRequest
            : r.TransactionTimeoutMs < 1 ? KafkaError.InvalidTransactionTimeout
            : Exceeds(timeout, r.TransactionTimeoutMs, r.TransactionalId) ? KafkaError.InvalidTransactionTimeout
            : KafkaError.None;
        if (invalid != KafkaError.None)
        {
            return TransactionResponses.With(r, invalid);
        }

        if (copy.State.Transactions.LastId == 0 && await features.CheckAsync(Feature.Transactions, call.Aborted) is { } unsupported)
        {
            throw unsupported.ToException();
        }

        var who = new ProducerIdentity(r.TransactionalId!, r.ProducerId, r.ProducerEpoch);
        await FinishPreviousAsync(who.TransactionalId, call);

        // The decision follows the id's record in the log, so it need not wait for that.
        var newId = new TransactionCoordinator(copy.State, time.GetUtcNow()).MayNeedProducerId(who.TransactionalId)
            ? (await call.Led.QueueProducerIdAsync()).ProducerId
            : KafkaStamp.NewProducerId();
        var (decision, state) = await DecideAsync(
            who, call, (rules, _) => rules.Init(who, r.TransactionTimeoutMs, newId, call.SeenVersion));
        if (decision.Error != TransactionError.None)
        {
            return TransactionResponses.With(r, Of(decision.Error));
        }

        // Clients rely on the previous transaction being complete when they are initialised.
        var producer = (decision.Commands is [.., PutTransactionalProducer put] ? put.Producer : null)
            ?? state.Transactions.Producers[who.TransactionalId];
        return await FinishPreviousAsync(who.TransactionalId, call)
            ? new InitProducerIdResponse(0, KafkaError.None, producer.ProducerId, producer.Epoch)
            : TransactionResponses.With(r, KafkaError.ConcurrentTransactions);
    }

    public async Task<object> AddPartitionsAsync(AddPartitionsToTxnRequest r, ProducerCall call)
    {
        await FinishPreviousAsync(r.TransactionalId, call);
        var who = new ProducerIdentity(r.TransactionalId, r.ProducerId, r.ProducerEpoch);
        var wanted = r.Topics.SelectMany(t => t.Partitions.Select(p => new PartitionKey(KafkaNames.TopicOf(t.Name), p))).ToList();
        var (decision, state) = await DecideAsync(
            who,
            call,
            (rules, head) => wanted.All(p => Has(head, p))
                ? rules.Add(who, wanted, _lastGroups.TryGet(who, out var groupId) ? [groupId] : [], call.SeenVersion)
                : TransactionDecision.Of(TransactionError.None));
        var others = wanted.All(p => Has(state, p)) ? Of(decision.Error) : KafkaError.OperationNotAttempted;
        return new AddPartitionsToTxnResponse(0, TransactionResponses.Each(
            r.Topics, (topic, p) => Has(state, new(KafkaNames.TopicOf(topic), p)) ? others : KafkaError.UnknownTopicOrPartition));
    }

    public async Task<object> AddOffsetsAsync(AddOffsetsToTxnRequest r, ProducerCall call)
    {
        await FinishPreviousAsync(r.TransactionalId, call);
        var who = new ProducerIdentity(r.TransactionalId, r.ProducerId, r.ProducerEpoch);
        var groupId = KafkaNames.GroupOf(r.GroupId);
        if (await coordinator.IsDoneAsync(call.Led, rules => rules.Add(who, [], [groupId], call.SeenVersion), call.Aborted))
        {
            return TransactionResponses.With(r, KafkaError.None);
        }

        var (decision, _) = await DecideAsync(
            who,
            call,
            (rules, _) => rules.Add(who, [], [groupId], call.SeenVersion) is var added
                && added.Error == TransactionError.UnknownProducerId ? rules.DropOffsets(who, hasOffsets: false) : added);
        if (decision.Commands is [PutTransaction, ..])
        {
            _lastGroups.AddOrUpdate(who, groupId);
        }

        return TransactionResponses.With(r, Of(decision.Error));
    }

    public async Task<object> CommitOffsetsAsync(TxnOffsetCommitRequest r, ProducerCall call)
    {
        var (who, groupId) = (new ProducerIdentity(r.TransactionalId, r.ProducerId, r.ProducerEpoch), KafkaNames.GroupOf(r.GroupId));
        var topics = r.Topics.Select(t => new OffsetCommitTopic(
            t.Name, [.. t.Partitions.Select(p => new OffsetCommitPartition(p.Index, p.Offset, p.LeaderEpoch, p.Metadata))]));
        var (refused, errors, commits) = (GroupError.None, new List<PartitionErrors>(), new List<CommitOffset>());
        var (decision, _) = await DecideAsync(who, call, Decide, wanted: commits);
        var error = decision.Error != TransactionError.None ? Of(decision.Error) : GroupCalls.Of(refused);
        return error == KafkaError.None ? new TxnOffsetCommitResponse(0, errors) : TransactionResponses.With(r, error);

        // The member is checked under the log's lock. So its offsets are pending before a rebalance gives its partitions to another.
        TransactionDecision Decide(TransactionCoordinator rules, MetadataState head)
        {
            errors.Clear();
            commits.Clear();
            commits.AddRange(groupOffsets.CommandsOf(head, r.GroupId, topics, errors));
            var offsets = commits.Select(c => new TransactionOffset(groupId, c.Topic, c.Partition, c.Offset, c.Note));
            var pending = rules.CommitOffsets(who, groupId, offsets, call.SeenVersion);
            if (pending.Error == TransactionError.UnknownProducerId)
            {
                return rules.DropOffsets(who);
            }

            refused = r.GroupId.Length == 0 ? GroupError.InvalidGroupId
                : r is { Generation: < 0, MemberId: "", InstanceId: null } ? GroupError.None
                : modern.CheckCommit(call.Led, head, groupId, r.MemberId, r.Generation, topics)
                    ?? groups.Find(call.Led, r.GroupId, create: false)
                        ?.Ask((g, now) => g.CheckCommit(r.MemberId, r.InstanceId, r.Generation, now))
                    ?? (r.Generation < 0 ? GroupError.None : GroupError.UnknownMember);

            // Producers do not know the consumer protocol's error.
            refused = refused == GroupError.StaleMemberEpoch ? GroupError.IllegalGeneration : refused;

            // As in Kafka, a member of the new generation may commit before it has its assignment.
            refused = refused == GroupError.RebalanceInProgress ? GroupError.None : refused;
            return refused != GroupError.None ? pending with { Commands = [] }
                : pending.Commands.Count == 0 || head.Groups.ContainsKey(groupId) ? pending
                : pending with { Commands = [GroupOffsets.Create(r.GroupId), .. pending.Commands] };
        }
    }

    public async Task<object> EndAsync(EndTxnRequest r, ProducerCall call)
    {
        await (r.Committed ? coordinator.AdmitAsync(call.Led) : Task.CompletedTask);
        var who = new ProducerIdentity(r.TransactionalId, r.ProducerId, r.ProducerEpoch);
        var (decision, _) = await coordinator.DecideAsync(
            call.Led, (rules, _) => rules.End(who, r.Committed, call.SeenVersion), call.Aborted);

        // The decision is enough. Waiting for the markers lets the client read what it has committed, and begin again at once.
        await FinishPreviousAsync(r.TransactionalId, call);
        return TransactionResponses.With(r, Of(decision.Error));
    }

    private static KafkaError Of(TransactionError error) => (KafkaError)(short)error;

    private static bool Has(MetadataState state, PartitionKey key) =>
        key.Partition >= 0 && key.Partition < state.Topics.GetValueOrDefault(key.Topic)?.PartitionCount;

    private bool Exceeds(Limit limit, long used, string? transactionalId)
    {
        limits.Observe(limit, used);
        if (used > limit.Max)
        {
            limits.Rejected(limit, $"transactional id {Names.Shown(transactionalId)} asks for {used}");
        }

        return used > limit.Max;
    }

    /// <summary>Decides a request that counts against limits. A full table makes room, for <paramref name="wanted"/> if given.</summary>
    private async Task<(TransactionDecision Decision, MetadataState State)> DecideAsync(
        ProducerIdentity who,
        ProducerCall call,
        Func<TransactionCoordinator, MetadataState, TransactionDecision> decide,
        IReadOnlyList<CommitOffset>? wanted = null)
    {
        try
        {
            return await eviction.WithRoomAsync(
                call.Led, wanted ?? [], () => coordinator.DecideAsync(call.Led, Decide, call.Aborted), call.Aborted);
        }
        catch (ApiException e) when (e.Error.Limit is { } limit)
        {
            limits.Rejected(limit, $"a request of transactional id {Names.Shown(who.TransactionalId)}");
            return (TransactionDecision.Of(TransactionError.PolicyViolation), copy.State);
        }

        TransactionDecision Decide(TransactionCoordinator rules, MetadataState head)
        {
            var decision = decide(rules, head);
            foreach (var (limit, used) in decision.Usage)
            {
                limits.Observe(limit, used);
            }

            return decision.Exceeded is { } exceeded
                ? throw new ApiException(ApiError.InvalidArgument($"the limit {exceeded.Name} is reached") with { Limit = exceeded })
                : decision;
        }
    }

    /// <summary>Waits a while for the producer's decided or timed-out transaction. False if that is still not complete.</summary>
    private async Task<bool> FinishPreviousAsync(string transactionalId, ProducerCall call)
    {
        if (Previous() is { } previous)
        {
            await finisher.FinishAsync(call.Led, previous.TxnId).WaitAsync(CoordinatorLog.LongestWait, time, call.Aborted)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        return Previous() is null;

        KafkaTransaction? Previous() =>
            copy.State.Transactions is var table && table.Producers.TryGetValue(transactionalId, out var producer)
            && table.OpenOf(producer) is { } open && (open.NeedsMarkers || open.ExpiresAt <= time.GetUtcNow())
            && !call.Led.Metadata!.IsComplete(open.TxnId)
                ? open
                : null;
    }
}
