using Baton.Core.Metadata;
using Baton.Core.Mirror;
using Baton.Core.Transactions;

namespace Baton.Core.Tests.Transactions.Model;

/// <summary>The coordinator's response, with the producer as it was then.</summary>
internal sealed record Response(TransactionError Error, TransactionalProducer? Producer = null);

/// <summary>
/// The metadata leader, in the order of the node's ProducerHandlers, CoordinatorLog and TransactionFinisher. A null response stands for
/// Unavailable.
/// </summary>
internal sealed class ModelCoordinator(TransactionWorld world, Region region)
{
    private readonly HashSet<(int Term, long TxnId)> _finishing = [];

    private MetadataLog Log => region.Metadata;

    private Scheduler Scheduler => world.Scheduler;

    private bool IsActive => region.AcceptsWrites(Log.Head) && Log.Durable.Mirror == Log.Head.Mirror && Log.Durable.IsRecovered();

    /// <summary>The rules for a gateway's lookup. A replaced leader may serve it from an old state.</summary>
    public TransactionCoordinator? LookUp()
    {
        var old = Log.At(Math.Max(0, Log.Durable.LastLsn - Scheduler.Random.Next(20)));
        var isStale = Scheduler.Chance(Scheduler.FaultPercent) && old.Mirror == Log.Durable.Mirror && old.IsRecovered();
        return IsActive ? new TransactionCoordinator(isStale ? old : Log.Durable, region.Date) : null;
    }

    public async Task<Response?> InitAsync(ProducerIdentity who, int timeoutMs, long version)
    {
        await FinishPreviousAsync(who);
        var response = await DecideAsync("init", who, rules => rules.Init(who, timeoutMs, world.NewProducerId(), version));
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
            .Select(i => new TransactionOffset(TransactionWorld.Group, TransactionWorld.Input, i.Partition, i.Offset + 1));
        var pending = rules.CommitOffsets(sentIn.Who, TransactionWorld.Group, offsets, version);
        var isMember = sentIn.Inputs.All(i => i.Generation == world.Generations[i.Partition]);
        return isMember || pending.Error != TransactionError.None ? pending : TransactionDecision.Of(TransactionError.PolicyViolation);
    });

    public async Task<Response?> EndAsync(ClientTransaction sentIn, bool commit, long version)
    {
        var (who, lastLsns) = (sentIn.Who, default(Dictionary<PartitionKey, long>));
        if (commit && region.HasSecondary && IsActive)
        {
            new TransactionCoordinator(Log.Durable, region.Date).Find(who, out var ongoing);
            var request = new PartitionsRequest([], ongoing?.TxnId ?? 0, who.ProducerId);
            if (await CallAsync(ongoing?.Partitions.Select(p => p.Key) ?? [], request) is not { } found)
            {
                return null;
            }

            lastLsns = found.ToDictionary(p => p.Key, p => p.Value.LastLsn);
        }

        var response = await DecideAsync(commit ? "commit" : "abort", who, rules =>
        {
            var decision = rules.End(who, commit, lastLsns, version);
            var endsItsOwn = decision.Commands.OfType<DecideTransaction>().All(c => c.TxnId == sentIn.TxnId);
            world.Rules.Check(Invariant.RetryEndsNoLaterTransaction, endsItsOwn, () => $"an EndTxn of {sentIn} ends another transaction");
            return decision;
        });
        await (world.Fault == TransactionFault.DecisionAcknowledgedEarly ? Task.CompletedTask : FinishPreviousAsync(who));
        return response;
    }

    /// <summary>The work that no client asks for.</summary>
    public async Task RunAsync()
    {
        for (var forgetting = Task.CompletedTask; ;)
        {
            await Scheduler.Sleep(5, 40);
            if (MirrorState.Leading(Log.Head.Mirror, region.Role, region.Id, Guid.Empty) is { } next && next != Log.Head.Mirror)
            {
                await region.WriteAsync("lead", [new SetMirrorState(next)]);
            }
            else if (region.AcceptsWrites(Log.Head) && !Log.Head.IsRecovered())
            {
                await RecoverAsync();
            }
            else if (IsActive)
            {
                foreach (var due in Decided.Transactions.ById.Values.Where(t => IsDue(t) && world.Fault != TransactionFault.NoSweep))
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

    private MetadataState Decided => world.Fault == TransactionFault.MarkersBeforeDecision ? Log.Head : Log.Durable;

    private bool IsDue(KafkaTransaction t) => t.NeedsMarkers || (t.Phase == TransactionPhase.Ongoing && t.ExpiresAt <= region.Date);

    private async Task<Response?> DecideAsync(string kind, ProducerIdentity who, Func<TransactionCoordinator, TransactionDecision> decide)
    {
        if (!IsActive)
        {
            return null;
        }

        var decision = decide(new TransactionCoordinator(Log.Head, region.Date));
        var durable = region.WriteAsync(kind, decision.Commands);
        var (state, term) = (Log.Head, Log.Term);
        if (world.Fault == TransactionFault.MarkersBeforeDecision && decision.Commands is [DecideTransaction { Commit: true } early])
        {
            Scheduler.Start(FinishAsync(early.TxnId));
            world.Interrupt(region, "decision");
        }

        var isSafe = (world.Fault == TransactionFault.DecisionAcknowledgedEarly && kind == "commit")
            || (await durable && await ConfirmAsync(state.LastLsn) && Log.Term == term);
        return isSafe ? new Response(decision.Error, state.Transactions.Producers.GetValueOrDefault(who.TransactionalId)) : null;
    }

    private Task<bool> ConfirmAsync(long lsn) => region.ConfirmAsync(() => Log.AckedLsn >= lsn);

    private async Task<bool> FinishPreviousAsync(ProducerIdentity who)
    {
        if (IsActive && Previous() is { } previous)
        {
            var key = (Log.Term, previous.TxnId);
            Scheduler.Start(FinishAsync(previous.TxnId));
            await Scheduler.Until(() => !_finishing.Contains(key), 15);
        }

        return Previous() is null;

        KafkaTransaction? Previous() => Log.Durable.Transactions is var table
            && table.Producers.TryGetValue(who.TransactionalId, out var producer) && table.OpenOf(producer) is { } open && IsDue(open)
                ? open
                : null;
    }

    private async Task FinishAsync(long txnId)
    {
        var term = Log.Term;
        if (_finishing.Add((term, txnId)))
        {
            await MarkAndCompleteAsync(term, txnId);
            _finishing.Remove((term, txnId));
        }
    }

    private async Task MarkAndCompleteAsync(int term, long txnId)
    {
        if (Decided.Transactions.ById[txnId] is { Phase: TransactionPhase.Ongoing } open
            && await DecideAsync("timeout", new(open.TransactionalId, -1, -1), rules => rules.Expire(txnId)) is null)
        {
            return;
        }

        if (Decided.Transactions.ById.GetValueOrDefault(txnId) is not { NeedsMarkers: true } decided
            || (world.Fault != TransactionFault.MarkersOvertakeDecision && !await ConfirmAsync(Log.Durable.LastLsn)))
        {
            return;
        }

        var request = new PartitionsRequest([], txnId, decided.ProducerId, decided.Phase == TransactionPhase.Committing);
        if (await CallAsync(decided.Partitions.Select(p => p.Key), request) is { } written && Log.Term == term && IsActive)
        {
            var marked = written.Select(p => new TransactionPartition(p.Key.Topic, p.Key.Partition, p.Value.LastLsn, p.Value.MarkerLsn));
            var keeps = region.HasSecondary && world.Fault != TransactionFault.CommitsNotKept;
            await region.WriteAsync("complete", TransactionCompletion.Complete(Log.Head, txnId, keeps ? marked : null));
        }
    }

    private async Task RecoverAsync()
    {
        var (term, version) = (Log.Term, region.Standing.Version);
        var request = new PartitionsRequest([], SinceTxnId: TransactionRecovery.SinceTxnId(Log.Head));
        if (await CallAsync(region.Partitions.Select(p => p.Key), request) is { } found
            && Log.Term == term && region.Standing.Version == version)
        {
            var commands = new TransactionRecovery(Log.Head, found).Commands;
            await region.WriteInBatchesAsync(
                "recover", [.. commands.Where(c => c is not CommitOffset || world.Fault != TransactionFault.OffsetsNotRestored)]);
        }
    }

    private async Task ForgetAsync()
    {
        var (term, version) = (Log.Term, region.Standing.Version);
        var kept = Log.Durable.Transactions.ById.Values.Where(t => t.Phase == TransactionPhase.Committed).SelectMany(t => t.Partitions);
        var found = await CallAsync(kept.Select(p => p.Key).Distinct(), new([]));
        if (Log.Term == term && region.Standing.Version == version)
        {
            var commands = TransactionCompletion.Forget(Log.Durable, p => found?.GetValueOrDefault(p)?.AckedLsn ?? 0).ToList();
            await region.WriteInBatchesAsync(commands.Exists(c => c is PutTransaction) ? "merge" : "forget", commands);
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
            Task<PartitionTransactions?> ServeAsync() => region.Partitions[key.Partition].ServeAsync(request);
            if ((await Scheduler.CallAsync(ServeAsync) ?? await Scheduler.CallAsync(ServeAsync)) is { } response)
            {
                found[key] = response;
            }
        }
    }
}
