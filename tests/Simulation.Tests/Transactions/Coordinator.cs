using Baton.Core.Metadata;
using Baton.Core.Mirror;
using Baton.Core.Transactions;
using Baton.Simulation.Tests.Clusters;
using Baton.Simulation.Tests.Runtime;

namespace Baton.Simulation.Tests.Transactions;

/// <summary>The coordinator's response, with the producer as it was then.</summary>
internal sealed record Response(TransactionError Error, TransactionalProducer? Producer = null);

/// <summary>
/// The metadata leader, in the order of the node's ProducerHandlers, CoordinatorLog and TransactionFinisher. A null response stands for
/// Unavailable.
/// </summary>
internal sealed class Coordinator(World world, LedChannel log)
{
    private readonly HashSet<long> _finishing = [];

    private Node Node => log.Node;

    private Scheduler Scheduler => world.Scheduler;

    private DateTimeOffset Date => Node.Actor.GetUtcNow();

    private bool IsActive =>
        !log.HasEnded && Node.AcceptsWrites(log.Head) && log.Durable.Mirror == log.Head.Mirror && log.Durable.IsRecovered();

    /// <summary>The rules for a gateway's lookup, whose response may be late.</summary>
    public TransactionCoordinator? LookUp()
    {
        var old = log.Ledger.StateAt(Math.Max(0, log.DurableLsn - Scheduler.Random.Next(20)));
        var isStale = Scheduler.Chance(world.Network.FaultPercent) && old.Mirror == log.Durable.Mirror && old.IsRecovered();
        return IsActive ? new TransactionCoordinator(isStale ? old : log.Durable, Date) : null;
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
        return await DecideAsync("add", who, rules => rules.Add(who, partitions, groups, version));
    }

    public Task<Response?> CommitOffsetsAsync(ClientTransaction sentIn, long version) => DecideAsync("offsets", sentIn.Who, rules =>
    {
        var offsets = sentIn.Inputs
            .Select(i => new TransactionOffset(World.Group, World.Input, i.Partition, i.Offset + 1));
        var pending = rules.CommitOffsets(sentIn.Who, World.Group, offsets, version);
        var isMember = sentIn.Inputs.All(i => i.Generation == world.Generations[i.Partition]);
        return isMember || pending.Error != TransactionError.None ? pending : TransactionDecision.Of(TransactionError.PolicyViolation);
    });

    public async Task<Response?> EndAsync(ClientTransaction sentIn, bool commit, long version)
    {
        var (who, lastLsns) = (sentIn.Who, default(Dictionary<PartitionKey, long>));
        if (commit && Node.HasSecondary && IsActive)
        {
            new TransactionCoordinator(log.Durable, Date).Find(who, out var ongoing);
            var request = new PartitionsRequest([], ongoing?.TxnId ?? 0, who.ProducerId);
            if (await CallAsync(ongoing?.Partitions.Select(p => p.Key) ?? [], request) is not { } found)
            {
                return null;
            }

            lastLsns = found.ToDictionary(p => p.Key, p => p.Value.LastLsn);
        }

        var (decided, lsn) = (default(DecideTransaction), 0L);
        var response = await DecideAsync(commit ? "commit" : "abort", who, rules =>
        {
            var decision = rules.End(who, commit, lastLsns, version);
            (decided, lsn) = (decision.Commands.OfType<DecideTransaction>().FirstOrDefault(), log.Head.LastLsn + decision.Commands.Count);
            return decision;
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
        for (var forgetting = Task.CompletedTask; !log.HasEnded; await Node.Actor.Sleep(5, 30))
        {
            if (MirrorState.Leading(log.Head.Mirror, Node.Role, Node.Region.Id, Guid.Empty) is { } next && next != log.Head.Mirror)
            {
                await log.WriteAsync("lead", [new SetMirrorState(next)]);
            }
            else if (Node.AcceptsWrites(log.Head) && !log.Head.IsRecovered())
            {
                await RecoverAsync();
            }
            else if (IsActive && log.Head.Topics.IsEmpty)
            {
                CreateTopic[] topics = [new(World.Input, World.InputPartitions), new(World.Output, World.OutputPartitions)];
                await log.WriteAsync("create", [.. topics, new CreateConsumerGroup(World.Group)]);
            }
            else if (IsActive && !Decided.Transactions.ById.IsEmpty)
            {
                foreach (var due in Decided.Transactions.ById.Values.Where(t => IsDue(t) && world.Fault != PlantedFault.NoSweep))
                {
                    Scheduler.Start(FinishAsync(due.TxnId));
                }

                if (forgetting.IsCompleted)
                {
                    Scheduler.Start(forgetting = ForgetAsync());
                }
            }
        }
    }

    private MetadataState Decided => world.Fault == PlantedFault.MarkersBeforeDecision ? log.Head : log.Durable;

    private bool IsDue(KafkaTransaction t) => t.NeedsMarkers || (t.Phase == TransactionPhase.Ongoing && t.ExpiresAt <= Date);

    private async Task<Response?> DecideAsync(string kind, ProducerIdentity who, Func<TransactionCoordinator, TransactionDecision> decide)
    {
        if (!IsActive)
        {
            return null;
        }

        var decision = decide(new TransactionCoordinator(log.Head, Date));
        var durable = log.WriteAsync(kind, decision.Commands);
        var state = log.Head;
        if (world.Fault == PlantedFault.MarkersBeforeDecision && decision.Commands is [DecideTransaction { Commit: true } early])
        {
            Scheduler.Start(FinishAsync(early.TxnId));
            world.Interrupt(Node, "decision");
        }

        // Only a write would tell a replaced leader that its state is old.
        var isUnproven = decision is { Commands.Count: 0, Error: not TransactionError.ConcurrentTransactions };
        var isSafe = (world.Fault == PlantedFault.DecisionAcknowledgedEarly && kind == "commit")
            || (await durable && await log.ConfirmAsync(state.LastLsn) && (!isUnproven || await log.StillLeadsAsync()));
        return isSafe ? new Response(decision.Error, state.Transactions.Producers.GetValueOrDefault(who.TransactionalId)) : null;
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
        if (Decided.Transactions.ById[txnId] is { Phase: TransactionPhase.Ongoing } open
            && await DecideAsync("timeout", new(open.TransactionalId, -1, -1), rules => rules.Expire(txnId)) is null)
        {
            return;
        }

        if (Decided.Transactions.ById.GetValueOrDefault(txnId) is not { NeedsMarkers: true } decided
            || (world.Fault != PlantedFault.MarkersOvertakeDecision && !await log.ConfirmAsync(log.Durable.LastLsn)))
        {
            return;
        }

        var request = new PartitionsRequest([], txnId, decided.ProducerId, decided.Phase == TransactionPhase.Committing);
        if (await CallAsync(decided.Partitions.Select(p => p.Key), request) is { } written && IsActive)
        {
            var marked = written.Select(p => new TransactionPartition(p.Key.Topic, p.Key.Partition, p.Value.LastLsn, p.Value.MarkerLsn));
            var keeps = Node.HasSecondary && world.Fault != PlantedFault.CommitsNotKept;
            await log.WriteAsync("complete", TransactionCompletion.Complete(log.Head, txnId, keeps ? marked : null));
        }
    }

    private async Task RecoverAsync()
    {
        var version = Node.Standing.Version;
        var request = new PartitionsRequest([], SinceTxnId: TransactionRecovery.SinceTxnId(log.Head));
        if (await CallAsync(World.OutputKeys, request) is { } found && Node.Standing.Version == version)
        {
            var commands = new TransactionRecovery(log.Head, found).Commands;
            await log.WriteInBatchesAsync(
                "recover", [.. commands.Where(c => c is not CommitOffset || world.Fault != PlantedFault.OffsetsNotRestored)]);
        }
    }

    private async Task ForgetAsync()
    {
        var version = Node.Standing.Version;
        var kept = log.Durable.Transactions.ById.Values.Where(t => t.Phase == TransactionPhase.Committed).SelectMany(t => t.Partitions);
        var found = await CallAsync(kept.Select(p => p.Key).Distinct(), new([]));
        if (Node.Standing.Version == version)
        {
            var commands = TransactionCompletion.Forget(log.Durable, p => found?.GetValueOrDefault(p)?.AckedLsn ?? 0).ToList();
            await log.WriteInBatchesAsync(commands.Exists(c => c is PutTransaction) ? "merge" : "forget", commands);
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
            if ((await AttemptAsync(key) ?? await AttemptAsync(key)) is { } response)
            {
                found[key] = response;
            }
        }

        Task<PartitionTransactions?> AttemptAsync(PartitionKey key) =>
            Node.Region.CallAsync(Node.Actor, Node.Region.Partitions[key.Partition], led => new Partition(world, led).ServeAsync(request));
    }
}
