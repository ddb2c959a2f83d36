using Baton.Core.Coordination.Groups;
using Baton.Core.Metadata;
using Baton.Core.Restore;
using Baton.Core.Runtime.Limits;

namespace Baton.Core.Coordination.Transactions;

/// <summary>The coordinator's response, which holds once the commands are durable.</summary>
public sealed record TransactionDecision(TransactionError Error, IReadOnlyList<MetadataCommand> Commands)
{
    /// <summary>The limits that the request counts against, with their usage if it is accepted.</summary>
    public IReadOnlyList<(Limit Limit, long Used)> Usage { get; init; } = [];

    /// <summary>The limit that rejects the request; null if none does.</summary>
    public Limit? Exceeded => Usage.FirstOrDefault(u => u.Used > u.Limit.Max).Limit;

    /// <summary>A response that writes nothing.</summary>
    public static TransactionDecision Of(TransactionError error) => new(error, []);

    /// <summary>This decision, or a rejection if <paramref name="usage"/> exceeds a limit.</summary>
    internal TransactionDecision Within(params IReadOnlyList<(Limit Limit, long Used)> usage) =>
        (usage.Any(u => u.Used > u.Limit.Max) ? Of(TransactionError.PolicyViolation) : this) with { Usage = usage };
}

/// <summary>
/// The rules of Kafka's transaction coordinator, on one state of the metadata. The caller appends a decision's commands to that very state.
/// <code>
/// step                     writes                           a crash behind it leaves        who goes on
/// add partitions, offsets  metadata: Ongoing                an ongoing transaction          the client, or the timeout
/// batch                    partition: the batch             an open transaction there       the marker
/// decide                   metadata: Committing, Aborting   missing markers                 whoever leads the metadata
/// markers, in parallel     partitions: commit or rollback   some markers                    the same; a repeat writes nothing
/// complete                 metadata: gone                   nothing to do
/// </code>
/// A client's requests do not name their transaction, so a delayed one could be taken for the next. The gateway therefore reads the
/// producer's <see cref="TransactionalProducer.Version"/> when a request arrives, and sends it with every attempt as <c>seenVersion</c>.
/// An attempt that the producer has moved past writes nothing. In the same way a batch carries the id from <see cref="Find"/>.
/// </summary>
/// <param name="state">The metadata, with everything that was appended.</param>
/// <param name="now">The time.</param>
public sealed class TransactionCoordinator(MetadataState state, DateTimeOffset now)
{
    /// <summary>One epoch stays free, to fence a transaction that times out.</summary>
    private const short LastEpoch = short.MaxValue - 1;

    private static readonly TransactionDecision Done = TransactionDecision.Of(TransactionError.None);
    private static readonly TransactionDecision Retry = TransactionDecision.Of(TransactionError.ConcurrentTransactions);

    private readonly CoordinatorState _table = state.Transactions;
    private readonly long _nextId = TransactionIds.Next(state.Transactions.LastId, now);
    private readonly long _clusterEpoch = state.Mirror?.Epoch ?? 0;
    private readonly long? _fenceId = state.Mirror?.Sync is { Phase: Pairs.Protection.SyncPhase.Unconfirmed } sync ? sync.FenceId : null;

    /// <summary>The version to send with a request that arrives now.</summary>
    public long VersionOf(string transactionalId) => _table.Producers.GetValueOrDefault(transactionalId)?.Version ?? 0;

    /// <summary>InitProducerId: fences the previous epoch, and aborts what it left open.</summary>
    /// <param name="who">The sender.</param>
    /// <param name="timeoutMs">Its transaction timeout.</param>
    /// <param name="newProducerId">An unused producer id, in case one is needed.</param>
    /// <param name="seenVersion">See <see cref="TransactionCoordinator"/>.</param>
    public TransactionDecision Init(ProducerIdentity who, int timeoutMs, long newProducerId, long seenVersion)
    {
        var known = _table.Producers.GetValueOrDefault(who.TransactionalId);
        var open = known is null ? null : _table.OpenOf(known);
        var isCurrent = known?.ClusterEpoch == _clusterEpoch;
        if (known is not null && who.ProducerId >= 0)
        {
            if (isCurrent && !IsFrozen(known) && MayAdopt(known, who) && known.Epoch <= LastEpoch)
            {
                return open is null ? Done : Retry;
            }

            if (!MayAdopt(known, who) && Check(who, out _) is not (TransactionError.None or TransactionError.UnknownProducerId))
            {
                return TransactionDecision.Of(TransactionError.ProducerFenced);
            }
        }

        if (open is { NeedsMarkers: true } || seenVersion != VersionOf(who.TransactionalId))
        {
            return Retry;
        }

        // After a forced promotion the partitions may have seen later epochs of the old producer id than the metadata has.
        // A frozen producer skips the epoch that a promoted secondary gives it at a timeout.
        var raised = known is null ? 0 : known.Epoch + (IsFrozen(known) ? 2 : 1);

        // Flink aborts the transactions of its ids in turn, and stops at the first id that gets epoch 0.
        var first = known is not null && !isCurrent && _table.Recovery.ProducersSince is not null ? 1 : 0;
        var (producerId, epoch) = isCurrent && raised <= LastEpoch ? (known!.ProducerId, raised) : (newProducerId, first);
        var next = new TransactionalProducer(who.TransactionalId, producerId, (short)epoch, timeoutMs)
        {
            Version = _nextId,
            IdleVersion = _nextId,
            TxnId = open?.TxnId ?? 0,
            Committed = open is null ? null : false,
            LastProducerId = who.ProducerId,
            LastEpoch = who.Epoch,
            ClusterEpoch = _clusterEpoch,
            FenceId = _fenceId,
        };
        var put = new PutTransactionalProducer(next);
        return known is null ? Write(put).Within((TransactionCaps.Ids, _table.Producers.Count + 1))
            : open is null ? Write(put)
            : Write(Abort(open), put);
    }

    /// <summary>AddPartitionsToTxn and AddOffsetsToTxn. The first of them begins a transaction.</summary>
    public TransactionDecision Add(ProducerIdentity who, IEnumerable<PartitionKey> partitions, IEnumerable<string> groups, long seenVersion)
    {
        if (CheckWrite(who, out var producer) is not TransactionError.None and var error)
        {
            return TransactionDecision.Of(error);
        }

        var open = _table.OpenOf(producer!);
        if (seenVersion < producer!.IdleVersion || (open is not null && !IsOngoing(open)))
        {
            return Retry;
        }

        var transaction = open
            ?? new(_nextId, who.TransactionalId, who.ProducerId, TransactionPhase.Ongoing, now.AddMilliseconds(producer.TimeoutMs));
        var added = transaction.Header() with
        {
            Partitions = [.. partitions.Select(p => new TransactionPartition(p.Topic, p.Partition)).Except(transaction.Partitions)],
            Groups = [.. groups.Except(transaction.Groups, StringComparer.Ordinal)],
        };

        // The transaction goes first: whoever has seen its id, and does not find it, takes it for complete.
        var begun = producer with { TxnId = _nextId, Version = _nextId, Committed = null, CommitsOffsets = null };
        var decision = open is null ? Write(new PutTransaction(added), new PutTransactionalProducer(begun))
            : added.Partitions.Count + added.Groups.Count > 0 ? Write(new PutTransaction(added))
            : Done;
        return decision.Within(
            (TransactionCaps.Partitions, transaction.Partitions.Count + added.Partitions.Count),
            (TransactionCaps.Groups, transaction.Groups.Count + added.Groups.Count));
    }

    /// <summary>TxnOffsetCommit: the offsets wait for the decision.</summary>
    public TransactionDecision CommitOffsets(ProducerIdentity who, string groupId, IEnumerable<TransactionOffset> offsets, long seenVersion)
    {
        if (Find(who, out var open) is not TransactionError.None and var error)
        {
            return TransactionDecision.Of(error);
        }

        var producer = _table.Producers[who.TransactionalId];
        var next = producer with { Version = _nextId, CommitsOffsets = true };
        var sent = PendingOffsets.ChangesIn(_table, open!, offsets).Select(offset => offset with { Version = _nextId });
        var changed = open!.Header() with { Offsets = [.. sent] };
        return !open.Groups.Contains(groupId, StringComparer.Ordinal) ? TransactionDecision.Of(TransactionError.InvalidTxnState)
            : changed.Offsets.Count == 0 ? Done
            : seenVersion != producer.Version ? Retry
            : Write([.. open.ToAdd(changed.Offsets), new PutTransactionalProducer(next)])
                .Within(UsageOf(open.Merge(changed).Offsets, groupId));
    }

    /// <summary>
    /// Accepts and drops the offsets of a producer that is unknown since a forced promotion; its commit then fails. librdkafka gets a new
    /// producer id only after an error from AddPartitionsToTxn or EndTxn. After one for offsets it would abort and fail again, for ever.
    /// </summary>
    /// <param name="who">The sender.</param>
    /// <param name="hasOffsets">False for AddOffsetsToTxn. A frozen producer's offsets are rejected: it might commit elsewhere.</param>
    public TransactionDecision DropOffsets(ProducerIdentity who, bool hasOffsets = true)
    {
        if (Check(who, out var producer) == TransactionError.None)
        {
            return hasOffsets ? TransactionDecision.Of(TransactionError.UnknownProducerId) : Done;
        }

        // Its commit is then known not to be a retry.
        return producer is not null && MayBeRetry(producer, who)
            ? Write(new PutTransactionalProducer(producer with { Committed = false }))
            : Done;
    }

    /// <summary>EndTxn: the decision.</summary>
    /// <param name="who">The sender.</param>
    /// <param name="commit">Commit or abort.</param>
    /// <param name="seenVersion">See <see cref="TransactionCoordinator"/>.</param>
    public TransactionDecision End(ProducerIdentity who, bool commit, long seenVersion)
    {
        if (Check(who, out var producer) is not TransactionError.None and var error)
        {
            var mayBeLost = _clusterEpoch > 0 || error == TransactionError.UnknownProducerId;
            return TransactionDecision.Of(mayBeLost ? AfterPromotion(error, producer, who, commit) : error);
        }

        if (!commit && IsFrozen(producer!))
        {
            return !MayBeOpenElsewhere(producer!) ? Done
                : new(TransactionError.ProducerFenced, _table.OpenOf(producer!) is { NeedsMarkers: false } left ? [Abort(left)] : []);
        }

        if (_table.OpenOf(producer!) is not { Phase: TransactionPhase.Ongoing } open)
        {
            return producer!.Committed == commit ? Done : TransactionDecision.Of(TransactionError.InvalidTxnState);
        }

        if (seenVersion != producer!.Version || !IsOngoing(open))
        {
            return Retry;
        }

        var superseded = commit ? PendingOffsets.SupersededBy(_table, open) : [];
        return Write([new DecideTransaction(open.TxnId, commit, _nextId), .. superseded]);
    }

    /// <summary>
    /// Aborts a transaction that <see cref="MustAbort"/>. Its producer may still send parts of it, and so must initialise again. It is
    /// fenced after a timeout, as in Kafka. If a change of the primary has ended the transaction, it gets an abortable error.
    /// </summary>
    public TransactionDecision Expire(long txnId)
    {
        if (_table.ById.GetValueOrDefault(txnId) is not { Phase: TransactionPhase.Ongoing } open || IsOngoing(open))
        {
            return Done;
        }

        var producer = _table.Producers[open.TransactionalId] with { Version = _nextId, IdleVersion = _nextId, Committed = false };
        var next = open.ExpiresAt == DateTimeOffset.UnixEpoch
            ? producer with { ClusterEpoch = TransactionalProducer.UnknownClusterEpoch }
            : producer with { Epoch = (short)(producer.Epoch + 1), LastProducerId = producer.ProducerId, LastEpoch = producer.Epoch };
        return Write(Abort(open), new PutTransactionalProducer(next));
    }

    /// <summary>Whether an open transaction has timed out, or has lost its part in a topic that a restore has replaced.</summary>
    public bool MustAbort(KafkaTransaction open) => now >= open.ExpiresAt
        || state.Restorable.Undecided.Any(topic => topic.Undecided.Any(t => t.TxnId == open.TxnId) && IsReplaced(topic));

    /// <summary>The ongoing transaction of <paramref name="who"/>, or why there is none.</summary>
    public TransactionError Find(ProducerIdentity who, out KafkaTransaction? ongoing)
    {
        var error = CheckWrite(who, out var producer);
        ongoing = error == TransactionError.None && _table.OpenOf(producer!) is { Phase: TransactionPhase.Ongoing } open ? open : null;
        return error == TransactionError.None && ongoing is null ? TransactionError.InvalidTxnState : error;
    }

    private static bool MayAdopt(TransactionalProducer producer, ProducerIdentity who) =>
        (producer.LastProducerId, producer.LastEpoch) == (who.ProducerId, who.Epoch);

    private static bool MayBeRetry(TransactionalProducer producer, ProducerIdentity who) =>
        producer.Committed == true && (producer.ProducerId, producer.Epoch) == (who.ProducerId, who.Epoch);

    // The producer's next transaction would be merged there with one that it has given up here, so it must not go on.
    private static bool MayBeOpenElsewhere(TransactionalProducer producer) => producer is { TxnId: not 0, Committed: not true };

    /// <summary>
    /// A retry of the last commit cannot be told from a commit of which nothing arrived. A producer that commits offsets aborts and
    /// rewinds, which is right for both. Any other would send its records twice, so it gets a fatal error. Flink repeats a commit at every
    /// restore, and never gets past <see cref="TransactionError.InvalidProducerIdMapping"/>.
    /// </summary>
    private static TransactionError AfterPromotion(
        TransactionError error, TransactionalProducer? known, ProducerIdentity who, bool commit) =>
        error != TransactionError.UnknownProducerId ? TransactionError.ProducerFenced
        : !commit ? TransactionError.None
        : known is { CommitsOffsets: not true } && MayBeRetry(known, who) ? TransactionError.ProducerFenced
        : TransactionError.UnknownProducerId;

    private static TransactionDecision Write(params IReadOnlyList<MetadataCommand> commands) => new(TransactionError.None, commands);

    private DecideTransaction Abort(KafkaTransaction open) => new(open.TxnId, Commit: false, _nextId);

    private bool IsOngoing(KafkaTransaction open) => open.Phase == TransactionPhase.Ongoing && !MustAbort(open);

    // Any other deletion lets the transaction go on, as in Kafka.
    private bool IsReplaced(RestorableTopic deleted) => state.Topics.GetValueOrDefault(deleted.Name)?.Restored is not null;

    /// <summary>A secondary that still relies on RPO 0 would let this producer commit, so it may add nothing here.</summary>
    private bool IsFrozen(TransactionalProducer producer) => _fenceId is not null && producer.FenceId != _fenceId;

    private TransactionError CheckWrite(ProducerIdentity who, out TransactionalProducer? producer) =>
        Check(who, out producer) is not TransactionError.None and var error ? error
        : !IsFrozen(producer!) ? TransactionError.None
        : MayBeOpenElsewhere(producer!) ? TransactionError.ProducerFenced
        : TransactionError.UnknownProducerId;

    private TransactionError Check(ProducerIdentity who, out TransactionalProducer? producer)
    {
        if (!_table.Producers.TryGetValue(who.TransactionalId, out producer))
        {
            // The id may have been lost with the old primary, and the other error is fatal to Java's client from 4.0 on.
            return _clusterEpoch > 0 ? TransactionError.UnknownProducerId : TransactionError.InvalidProducerIdMapping;
        }

        // Parts of the sender's transaction may have been lost with the old primary, without a trace here. It must not commit the rest.
        // Another producer id may be one that was replaced long ago, and a promotion must not let that back in.
        var lostNothing = producer.ClusterEpoch >= _table.Recovery.ProducersSince && who.Epoch == producer.Epoch;
        return producer.ProducerId != who.ProducerId ? TransactionError.InvalidProducerIdMapping
            : who.Epoch < producer.Epoch ? TransactionError.ProducerFenced
            : producer.ClusterEpoch != _clusterEpoch && !lostNothing ? TransactionError.UnknownProducerId
            : who.Epoch != producer.Epoch ? TransactionError.ProducerFenced
            : TransactionError.None;
    }

    // The decision cannot be refused, so the limits of groups are checked here.
    private (Limit Limit, long Used)[] UsageOf(IReadOnlyList<TransactionOffset> offsets, string groupId)
    {
        var group = state.Groups.GetValueOrDefault(groupId);
        var added = offsets.Count(o => o.GroupId == groupId && group?.OffsetOf(o.Topic, o.Partition) is null);
        return
        [
            (TransactionCaps.Offsets, offsets.Count),
            (TransactionCaps.MetadataLength, offsets.Sum(o => o.Note?.Length ?? 0)),
            (GroupCaps.OffsetsPerGroup, (group?.OffsetCount ?? 0) + added),

            // Concurrent transactions can overfill the table. That must not stop those that add nothing to it.
            (GroupCaps.Offsets, added == 0 ? Math.Min(state.OffsetCount, GroupCaps.Offsets.Max) : state.OffsetCount + added),
        ];
    }
}
