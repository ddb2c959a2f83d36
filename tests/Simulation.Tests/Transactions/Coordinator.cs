using Baton.Core.Coordination.Transactions;
using Baton.Core.Metadata;
using Baton.Core.Pairs.Protection;
using Baton.Core.Pairs.Roles;
using Baton.Simulation.Tests.Clients;
using Baton.Simulation.Tests.Clusters;
using Baton.Simulation.Tests.Runtime;

namespace Baton.Simulation.Tests.Transactions;

/// <summary>The coordinator's response, with the producer as it was then.</summary>
internal sealed record Response(TransactionError Error, TransactionalProducer? Producer = null, long ClusterEpoch = 0);

/// <summary>
/// The metadata leader, in the order of the node's transaction handlers, TransactionDecisions, MetadataStore and TransactionFinisher.
/// A null response stands for Unavailable.
/// </summary>
internal sealed class Coordinator(World world, ModelChannel log)
{
    /// <summary>Kafka's UNKNOWN_MEMBER_ID.</summary>
    public const TransactionError UnknownMember = (TransactionError)25;

    private readonly HashSet<long> _finishing = [];

    private SimNode Node => log.Node;

    private Scheduler Scheduler => world.Scheduler;

    private DateTimeOffset Date => Node.Actor.GetUtcNow();

    private bool IsActive =>
        !log.HasEnded && Node.AcceptsWrites(log.Head) && Node.AcceptsWrites(log.Durable) && log.Durable.IsRecovered();

    /// <summary>The rules for a gateway's lookup, whose response may be late.</summary>
    public TransactionCoordinator? LookUp()
    {
        var old = log.Ledger.StateAt(Math.Max(0, log.DurableLsn - Scheduler.Random.Next(20)));
        var isStale = Scheduler.Chance(world.Network.FaultPercent) && old.Mirror == log.Durable.Mirror && old.IsRecovered();
        return IsActive ? RulesOn(isStale ? old : log.Durable) : null;
    }

    public async Task<Response?> InitAsync(ProducerIdentity who, int timeoutMs, long version)
    {
        await FinishPreviousAsync(who);
        var response = await DecideAsync("init", who, rules => rules.Init(who, timeoutMs, world.NewId(), version));
        return response?.Error != TransactionError.None || await FinishPreviousAsync(who)
            ? response
            : new Response(TransactionError.ConcurrentTransactions);
    }

    public async Task<Response?> AddAsync(ProducerIdentity who, PartitionKey[] partitions, string[] groups, long version)
    {
        await FinishPreviousAsync(who);
        return await DecideAsync("add", who, rules => rules.Add(who, partitions, groups, version) is var added
            && added.Error == TransactionError.UnknownProducerId && groups.Length > 0 ? rules.DropOffsets(who, hasOffsets: false) : added);
    }

    public Task<Response?> CommitOffsetAsync(ProducerIdentity who, Member member, TransactionOffset offset, long version) =>
        DecideAsync("offsets", who, rules =>
        {
            var pending = rules.CommitOffsets(who, member.Group, [offset], version);
            return pending.Error == TransactionError.UnknownProducerId ? rules.DropOffsets(who)
                : pending.Error != TransactionError.None || Groups.Has(log.Head, member) ? pending
                : TransactionDecision.Of(UnknownMember);
        });

    public async Task<Response?> EndAsync(ClientTransaction sentIn, bool commit, long version)
    {
        var (who, decided, lsn) = (sentIn.Who, default(DecideTransaction), 0L);
        var response = await DecideAsync(commit ? "commit" : "abort", who, rules =>
        {
            var decision = rules.End(who, commit, version);
            (decided, lsn) = (decision.Commands.OfType<DecideTransaction>().FirstOrDefault(), log.Head.LastLsn + decision.Commands.Count);
            var isTakenForRetry = world.Fault == PlantedFault.LostCommitTakenForRetry
                && log.Head.Transactions.Producers.GetValueOrDefault(who.TransactionalId) is { Committed: true } known
                && (known.ProducerId, known.Epoch) == (who.ProducerId, who.Epoch);
            return isTakenForRetry ? TransactionDecision.Of(TransactionError.None) : decision;
        });

        // A replaced leader may decide on an old state, but cannot make that durable.
        var endsItsOwn = decided is null || decided.TxnId == sentIn.TxnId || log.DurableLsn < lsn;
        world.Check(Invariant.RetryEndsNoLaterTransaction, endsItsOwn, () => $"an EndTxn of {sentIn} ends another transaction");
        await (world.Fault == PlantedFault.DecisionAcknowledgedEarly ? Task.CompletedTask : FinishPreviousAsync(who));
        return response;
    }

    /// <summary>The work that no client asks for.</summary>
    public async Task RunAsync()
    {
        for (; !log.HasEnded; await Node.Actor.Sleep(5, 30))
        {
            if (Node.AcceptsWrites(log.Head) && !log.Head.IsRecovered())
            {
                await RecoverAsync();
            }
            else if (IsActive && log.Head.Topics.IsEmpty)
            {
                await log.WriteAsync("create", [new CreateTopic(World.Topic, World.PartitionCount)]);
            }
            else if (IsActive && !Decided.Transactions.ById.IsEmpty)
            {
                foreach (var due in Decided.Transactions.ById.Values.Where(t => IsDue(t) && world.Fault != PlantedFault.NoSweep))
                {
                    Scheduler.Start(FinishAsync(due.TxnId));
                }
            }
        }
    }

    private MetadataState Decided => world.Fault == PlantedFault.MarkersBeforeDecision ? log.Head : log.Durable;

    private TransactionCoordinator RulesOn(MetadataState state) => new(
        world.Fault != PlantedFault.ProducersNotFrozen ? state
            : state.Apply(state.LastLsn + 1, Date, new SetMirrorState(state.Mirror! with { Sync = SyncState.Off })),
        Date);

    private bool IsDue(KafkaTransaction t) => t.NeedsMarkers || (t.Phase == TransactionPhase.Ongoing && t.ExpiresAt <= Date);

    private async Task<Response?> DecideAsync(string kind, ProducerIdentity who, Func<TransactionCoordinator, TransactionDecision> decide)
    {
        if (!IsActive)
        {
            return null;
        }

        var decision = decide(RulesOn(log.Head));
        var durable = log.WriteAsync(kind, decision.Commands);
        var (state, role) = (log.Head, Node.Role);
        if (world.Fault == PlantedFault.MarkersBeforeDecision && decision.Commands is [DecideTransaction { Commit: true } early])
        {
            Scheduler.Start(FinishAsync(early.TxnId));
            world.Interrupt(Node, "decision");
        }

        // Only a write would tell a replaced leader that its state is old.
        var isUnproven = decision is { Commands.Count: 0, Error: not TransactionError.ConcurrentTransactions };
        var isSafe = (world.Fault == PlantedFault.DecisionAcknowledgedEarly && kind == "commit")
            || (await durable && await log.ConfirmAsync(state.LastLsn, role) && !IsFencedSince(state)
                && (!isUnproven || await log.StillLeadsAsync()));
        var producer = state.Transactions.Producers.GetValueOrDefault(who.TransactionalId);
        return isSafe ? new Response(decision.Error, producer, state.Mirror!.Epoch) : null;
    }

    private bool IsFencedSince(MetadataState state) => Node.Sync is { Phase: SyncPhase.Unconfirmed } sync && sync != state.Mirror!.Sync;

    private async Task<bool> ExpireAsync(KafkaTransaction open)
    {
        var isEarly = Node.Role.Basis.Origin is RoleOrigin.Promotion && Node.Standing.Version == Node.Region.Standing.Version
            && Date < Node.Region.PromotedAt.AddMilliseconds(log.Head.Transactions.Producers[open.TransactionalId].TimeoutMs);
        world.Check(Invariant.NoErrorWithoutLoss, !isEarly, () => $"the outage counts against the timeout of {open.TransactionalId}");
        return await DecideAsync("timeout", new(open.TransactionalId, -1, -1), rules => rules.Expire(open.TxnId)) is not null;
    }

    private async Task<bool> FinishPreviousAsync(ProducerIdentity who)
    {
        if (IsActive && Previous() is { } previous)
        {
            Scheduler.Start(FinishAsync(previous.TxnId));
            await Node.Actor.Until(() => !_finishing.Contains(previous.TxnId), 15);
        }

        return Previous() is null;

        KafkaTransaction? Previous() => log.Durable.Transactions is var table
            && table.Producers.TryGetValue(who.TransactionalId, out var producer) && table.OpenOf(producer) is { } open && IsDue(open)
                ? open
                : null;
    }

    private async Task FinishAsync(long txnId)
    {
        if (_finishing.Add(txnId))
        {
            await MarkAndCompleteAsync(txnId);
            _finishing.Remove(txnId);
        }
    }

    private async Task MarkAndCompleteAsync(long txnId)
    {
        if (Decided.Transactions.ById[txnId] is { Phase: TransactionPhase.Ongoing } open && !await ExpireAsync(open))
        {
            return;
        }

        if (Decided.Transactions.ById.GetValueOrDefault(txnId) is not { NeedsMarkers: true } decided
            || (world.Fault != PlantedFault.MarkersOvertakeDecision && !await log.ConfirmAsync(log.Durable.LastLsn, Node.Role)))
        {
            return;
        }

        var request = new PartitionsRequest([], txnId, decided.ProducerId, decided.Phase == TransactionPhase.Committing);
        if (await CallAsync(decided.Partitions.Select(p => p.Key), request) is not null && IsActive)
        {
            await log.WriteAsync("complete", TransactionCompletion.Complete(log.Head, txnId));
        }
    }

    private async Task RecoverAsync()
    {
        var version = Node.Standing.Version;
        var request = new PartitionsRequest([], SinceTxnId: TransactionRecovery.SinceTxnId(log.Head));
        if (await CallAsync(World.PartitionKeys, request) is { } found && Node.Standing.Version == version)
        {
            var commands = new TransactionRecovery(log.Head, found).Commands(Date).Where(c =>
                world.Fault != PlantedFault.TimeoutNotRenewed || c is not PutTransaction { Transaction.Phase: TransactionPhase.Ongoing });
            await log.WriteInBatchesAsync("recover", [.. commands]);
        }
    }

    /// <summary>Calls the partitions in parallel, each twice at most. Null unless all have responded.</summary>
    private async Task<Dictionary<PartitionKey, PartitionTransactions>?> CallAsync(
        IEnumerable<PartitionKey> keys, PartitionsRequest request)
    {
        var found = new Dictionary<PartitionKey, PartitionTransactions>();
        var calls = keys.Select(CallOneAsync).ToList();
        foreach (var call in calls)
        {
            await call;
        }

        return found.Count == calls.Count ? found : null;

        async Task CallOneAsync(PartitionKey key)
        {
            var partition = Node.Region.Partitions[key.Partition];
            if ((await AttemptAsync(partition) ?? await AttemptAsync(partition)) is { } response)
            {
                found[key] = response;
            }
        }

        Task<PartitionTransactions?> AttemptAsync(Ledger partition) => world.HasRealDataPath
            ? Node.Region.CallRealAsync(Node.Actor, partition, leader => leader.Led.Partition!.Transactions.ServeAsync(request))
            : Node.Region.CallAsync(Node.Actor, partition, led => new Partition(world, led).ServeAsync(request));
    }
}
